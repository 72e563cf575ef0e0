package io.blipmq.connectors.bridge;

import io.blipmq.api.TopicName;
import java.util.List;
import java.util.regex.Pattern;

/**
 * The {@code in} patterns of a bridge, divided into those that it subscribes to and those that
 * cannot work. Immutable.
 *
 * @param skipped the patterns that match only topics beginning with {@code $}, which the local
 *     broker would refuse
 */
record InboundPatterns(List<String> subscribed, List<String> skipped) {
  /** The prefix of a shared subscription: MQTT's own, or the short form of EMQX. */
  private static final Pattern SHARED = Pattern.compile("^\\$(share/[^/+#]+|queue)/(?=.)");

  static InboundPatterns of(BridgeOptions options) {
    boolean mqtt = options.remote() instanceof Remote.Mqtt;
    List<String> skipped =
        options.in().stream()
            .filter(pattern -> (mqtt ? topics(pattern) : pattern).startsWith("$"))
            .toList();
    return new InboundPatterns(
        options.in().stream().filter(pattern -> !skipped.contains(pattern)).toList(), skipped);
  }

  static boolean isShared(String pattern) {
    return SHARED.matcher(pattern).find();
  }

  /** Returns the pattern of the topics under which a subscription's messages arrive. */
  static String topics(String pattern) {
    return isShared(pattern) ? SHARED.matcher(pattern).replaceFirst("") : pattern;
  }

  /** Returns whether one of the subscriptions delivers the topic. */
  boolean matches(String topic) {
    return subscribed.stream()
        .anyMatch(each -> TopicName.matches(each.startsWith("$") ? topics(each) : each, topic));
  }
}
