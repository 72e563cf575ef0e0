package io.blipmq.core.explain;

import io.blipmq.api.DropStats;
import io.blipmq.core.topic.BrokerTopic;
import io.blipmq.core.topic.TrafficCounters;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.function.Consumer;

/** Checks whether subscriptions have recently missed messages because they were too far behind. */
record MissedMessageCheck(EngineView engine) implements Check {
  private static final Duration LATELY = Duration.ofMinutes(5);

  @Override
  public String name() {
    return "missed-messages";
  }

  @Override
  public void run(Consumer<Finding> found) {
    for (BrokerTopic topic : engine.topics()) {
      Optional<Duration> since =
          topic.counted().flatMap(counted -> counted.sinceMissed(engine.services().nanos()));
      if (since.isPresent() && since.get().compareTo(LATELY) < 0) {
        found.accept(finding(topic, topic.tally(), since.get()));
      }
    }
  }

  private static Finding finding(BrokerTopic topic, TrafficCounters counted, Duration since) {
    DropStats drops = counted.drops();
    List<String> reasons = new ArrayList<>();
    add(reasons, drops.capacity(), "because their backlog reached its capacity");
    add(reasons, drops.retention(), "because retention removed them first");
    add(reasons, drops.memory(), "because they were evicted from memory");
    return new Finding(
            "messages-missed",
            Severity.WARNING,
            "Subscriptions of " + topic.name() + " are missing messages",
            "Since the broker started, they have missed %s; the last was %s ago."
                .formatted(String.join(", ", reasons), Amounts.duration(since)),
            "Speed up or add consumers, raise the capacity or the retention, or set the"
                + " overflow policy to block, which makes publishers wait.")
        .about(topic.name());
  }

  private static void add(List<String> reasons, long messages, String because) {
    if (messages > 0) {
      reasons.add(Amounts.count(messages, "message") + " " + because);
    }
  }
}
