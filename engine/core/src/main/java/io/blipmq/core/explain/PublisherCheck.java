package io.blipmq.core.explain;

import io.blipmq.core.delivery.Cursor;
import io.blipmq.core.delivery.Subscription;
import io.blipmq.core.topic.BrokerTopic;
import io.blipmq.core.topic.HeldPublishers;
import io.blipmq.core.topic.Partition;
import java.time.Duration;
import java.util.Optional;
import java.util.function.Consumer;

/** Checks whether a full topic or subscription blocks publishers for more than a moment. */
record PublisherCheck(EngineView engine) implements Check {
  /** Short waits are normal: that is how back pressure paces publishers. */
  private static final Duration PATIENCE = Duration.ofSeconds(5);

  @Override
  public String name() {
    return "publishers";
  }

  @Override
  public void run(Consumer<Finding> found) {
    for (BrokerTopic topic : engine.topics()) {
      topic.partitions().stream()
          .map(Partition::heldPublishers)
          .flatMap(Optional::stream)
          .filter(held -> held.since().compareTo(PATIENCE) >= 0)
          .findFirst()
          .ifPresent(held -> found.accept(finding(topic, held)));
    }
  }

  private static Finding finding(BrokerTopic topic, HeldPublishers held) {
    Optional<Subscription> slow =
        held.behind().filter(Cursor.class::isInstance).map(one -> ((Cursor) one).subscription());
    String who = slow.map(one -> Names.of(one) + " is").orElse("The topic is");
    Finding finding =
        new Finding(
            "publishers-held-back",
            Severity.ERROR,
            "Publishing to " + topic.name() + " is blocked",
            "%s full, and no space has been freed for %s."
                .formatted(who, Amounts.duration(held.since())),
            "Consume the backlog, raise the capacity or retention, or choose an overflow"
                + " policy that drops messages.");
    return finding.about(
        topic.name(), slow.filter(Subscription::named).map(Subscription::name).orElse(""));
  }
}
