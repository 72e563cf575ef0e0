package io.blipmq.core.admin;

import io.blipmq.api.TopicName;
import io.blipmq.core.port.LogRecord.TopicOrigin;
import io.blipmq.core.registry.Registry;
import io.blipmq.core.topic.BrokerTopic;
import io.blipmq.core.topic.PatternTopics;
import java.util.ArrayList;
import java.util.List;

/**
 * The existing topics that a new pattern topic would match. The lists have the first few names.
 *
 * @param automatic how many would pass their names on to it
 * @param kept how many would keep their names, because they are declared
 */
public record Takeover(
    long automatic, List<String> automaticNames, long kept, List<String> keptNames) {
  private static final int MAX_AUTOMATIC_NAMES = 10;
  private static final int MAX_KEPT_NAMES = 100;

  /** Works it out without waking a topic. Any thread. */
  static Takeover of(Registry registry, String pattern) {
    long[] counts = {0, 0};
    List<String> automatic = new ArrayList<>();
    List<String> kept = new ArrayList<>();
    if (TopicName.isPattern(pattern)) {
      registry
          .topics()
          .entries(pattern.split("/?[+#]", -1)[0], "")
          .filter(one -> TopicName.matches(pattern, one.name()))
          .filter(one -> !one.name().equals(pattern) && !PatternTopics.isReserved(one.name()))
          .forEach(one -> {
            if (one instanceof BrokerTopic topic && topic.origin() != TopicOrigin.IMPLICIT) {
              if (counts[1]++ < MAX_KEPT_NAMES) {
                kept.add(one.name());
              }
            } else if (counts[0]++ < MAX_AUTOMATIC_NAMES) {
              automatic.add(one.name());
            }
          });
    }
    return new Takeover(counts[0], List.copyOf(automatic), counts[1], List.copyOf(kept));
  }
}
