package io.blipmq.connectors.bridge;

import io.blipmq.api.BlipException;
import io.blipmq.api.TopicName;
import java.util.List;

/**
 * The remote broker and the topics of a bridge.
 *
 * @param name the name of the bridge: 1 to 64 letters, digits, {@code .}, {@code _} or {@code -}.
 *     It must differ from that of every other bridge to the same broker, because it names the
 *     groups on both sides and the MQTT session, and marks forwarded messages to prevent loops.
 * @param remote the remote broker
 * @param out the patterns of topics to send to the remote broker
 * @param in the patterns of topics to receive from the remote broker
 */
public record BridgeOptions(String name, Remote remote, List<String> out, List<String> in) {
  public BridgeOptions {
    out = List.copyOf(out);
    in = List.copyOf(in);
    if (!name.matches("[A-Za-z0-9._-]{1,64}")) {
      throw new BlipException.InvalidRequest(
          "a bridge's name must have 1 to 64 letters, digits, \".\", \"_\" and \"-\"");
    }
    if (out.isEmpty() && in.isEmpty()) {
      throw new BlipException.InvalidRequest(
          "bridge " + name + " has no topics; give it at least one \"out\" or \"in\" pattern");
    }
    out.forEach(TopicName::checkPattern);
    in.forEach(TopicName::checkPattern);
  }

  /** Returns the name of the group that tracks the bridge's position on each side. */
  public String group() {
    return "bridge-" + name;
  }
}
