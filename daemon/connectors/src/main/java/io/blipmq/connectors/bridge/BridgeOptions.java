package io.blipmq.connectors.bridge;

import io.blipmq.api.BlipException;
import io.blipmq.api.TopicName;
import io.blipmq.api.internal.Patterns;
import io.blipmq.api.internal.Printable;
import java.util.List;

/**
 * The remote broker and the topics of a bridge.
 *
 * @param name the name of the bridge: 1 to 64 letters, digits, {@code .}, {@code _} or {@code -}.
 *     It must differ from that of every other bridge to the same broker, because it names the
 *     groups on both sides and the MQTT session, and marks forwarded messages to prevent loops.
 *     Only {@linkplain Bridge#mirror(io.blipmq.api.BlipMQ, BridgeOptions) mirrors} may share a
 *     name.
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

  /**
   * Checks that these options suit a {@linkplain Bridge#mirror(io.blipmq.api.BlipMQ, BridgeOptions)
   * mirror}.
   *
   * @throws BlipException.InvalidRequest if the remote broker is not a BlipMQ broker, if there is
   *     no usable {@code in} pattern, or if a topic matches both {@code in} and {@code out}
   */
  public void checkMirror() {
    if (!(remote instanceof Remote.Blip)) {
      throw new BlipException.InvalidRequest("a mirror needs a URL with blip:// or blips://");
    }
    if (in.stream().allMatch(pattern -> pattern.startsWith("$"))) {
      throw new BlipException.InvalidRequest(
          "a mirror needs an \"in\" pattern that does not begin with $");
    }
    for (String mirrored : in) {
      for (String sent : out) {
        if (Patterns.overlap(mirrored, sent)) {
          throw new BlipException.InvalidRequest(
              Printable.of("\"in\" has " + mirrored + " and \"out\" has " + sent)
                  + ", but a mirror cannot send a topic that it receives; publish that topic at the"
                  + " source");
        }
      }
    }
  }

  /** Returns the name of the group that tracks the bridge's position on each side. */
  public String group() {
    return "bridge-" + name;
  }
}
