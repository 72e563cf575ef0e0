package io.blipmq.core.explain;

import io.blipmq.core.delivery.Cursor;
import io.blipmq.core.delivery.Subscription;
import io.blipmq.core.topic.BrokerTopic;
import io.blipmq.core.topic.HeldPublishers;
import io.blipmq.core.topic.Partition;
import java.time.Duration;
import java.util.LinkedHashMap;
import java.util.Map;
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

  /** Reports a subscription once, however many of its topics it blocks. */
  @Override
  public void run(Consumer<Finding> found) {
    Map<Subscription, Blocked> bySubscription = new LinkedHashMap<>();
    for (BrokerTopic topic : engine.topics()) {
      blocked(topic)
          .ifPresent(one ->
              one.slow()
                  .ifPresentOrElse(
                      slow -> bySubscription.merge(slow, one, Blocked::plus),
                      () -> found.accept(finding(one))));
    }
    bySubscription.values().forEach(one -> found.accept(finding(one)));
  }

  @Override
  public void run(BrokerTopic topic, Consumer<Finding> found) {
    blocked(topic).map(PublisherCheck::finding).ifPresent(found);
  }

  /** A number of blocked topics, and the one that has been blocked the longest. */
  private record Blocked(BrokerTopic topic, HeldPublishers held, int topics) {
    Optional<Subscription> slow() {
      return held.behind()
          .filter(Cursor.class::isInstance)
          .map(one -> ((Cursor) one).subscription());
    }

    Blocked plus(Blocked other) {
      Blocked longest = other.held.since().compareTo(held.since()) > 0 ? other : this;
      return new Blocked(longest.topic, longest.held, topics + other.topics);
    }
  }

  private static Optional<Blocked> blocked(BrokerTopic topic) {
    return topic.partitions().stream()
        .map(Partition::heldPublishers)
        .flatMap(Optional::stream)
        .filter(held -> held.since().compareTo(PATIENCE) >= 0)
        .findFirst()
        .map(held -> new Blocked(topic, held, 1));
  }

  private static Finding finding(Blocked blocked) {
    String topic = blocked.topic().name();
    Optional<Subscription> slow = blocked.slow();
    int others = blocked.topics() - 1;
    String who = slow.map(one -> Names.of(one) + " is").orElse("The topic is");
    Finding finding =
        new Finding(
            "publishers-held-back",
            Severity.ERROR,
            "Publishing to %s%s is blocked"
                .formatted(
                    topic, others == 0 ? "" : " and " + Amounts.count(others, "other topic")),
            "%s full, and no space has been freed for %s."
                .formatted(who, Amounts.duration(blocked.held().since())),
            "Consume the backlog, raise the capacity or retention, or choose an overflow"
                + " policy that drops messages.");
    return finding.about(
        slow.map(Subscription::pattern).filter(one -> others > 0 && !one.isEmpty()).orElse(topic),
        slow.filter(Subscription::named).map(Subscription::name).orElse(""));
  }
}
