package io.blipmq.core.explain;

import io.blipmq.api.DropStats;
import io.blipmq.core.topic.BrokerTopic;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.function.Consumer;
import java.util.stream.Stream;

/** Checks whether subscriptions have recently missed messages because they were too far behind. */
record MissedMessageCheck(EngineView engine) implements Check {
  private static final Duration LATELY = Duration.ofMinutes(5);

  /** More topics share one finding, because one slow group on a pattern can miss in thousands. */
  private static final int MAX_TOPICS = 5;

  @Override
  public String name() {
    return "missed-messages";
  }

  @Override
  public void run(Consumer<Finding> found) {
    List<Missed> first = all().limit(MAX_TOPICS + 1).toList();
    (first.size() > MAX_TOPICS ? all().reduce(Missed::plus).stream() : first.stream())
        .map(MissedMessageCheck::finding)
        .forEach(found);
  }

  private Stream<Missed> all() {
    return engine.topics().stream().flatMap(topic -> missed(topic).stream());
  }

  @Override
  public void run(BrokerTopic topic, Consumer<Finding> found) {
    missed(topic).map(MissedMessageCheck::finding).ifPresent(found);
  }

  /** The messages missed in a number of topics, and the topic with the latest of them. */
  private record Missed(
      String topic, Duration since, int topics, long capacity, long retention, long memory) {
    Missed plus(Missed other) {
      Missed latest = other.since.compareTo(since) < 0 ? other : this;
      return new Missed(
          latest.topic,
          latest.since,
          topics + other.topics,
          capacity + other.capacity,
          retention + other.retention,
          memory + other.memory);
    }
  }

  private Optional<Missed> missed(BrokerTopic topic) {
    return topic
        .counted()
        .flatMap(counted -> counted.sinceMissed(engine.services().nanos()))
        .filter(since -> since.compareTo(LATELY) < 0)
        .map(since -> {
          DropStats drops = topic.tally().drops();
          return new Missed(
              topic.name(), since, 1, drops.capacity(), drops.retention(), drops.memory());
        });
  }

  private static Finding finding(Missed missed) {
    List<String> reasons = new ArrayList<>();
    add(reasons, missed.capacity(), "because their backlog reached its capacity");
    add(reasons, missed.retention(), "because retention removed them first");
    add(reasons, missed.memory(), "because they were evicted from memory");
    int others = missed.topics() - 1;
    return new Finding(
            "messages-missed",
            Severity.WARNING,
            "Subscriptions of %s%s are missing messages"
                .formatted(
                    missed.topic(),
                    others == 0 ? "" : " and " + Amounts.count(others, "other topic")),
            "Since the broker started, they have missed %s; the last was %s ago."
                .formatted(String.join(", ", reasons), Amounts.duration(missed.since())),
            "Speed up or add consumers, raise the capacity or the retention, or set the"
                + " overflow policy to block, which makes publishers wait.")
        .about(missed.topic());
  }

  private static void add(List<String> reasons, long messages, String because) {
    if (messages > 0) {
      reasons.add(Amounts.count(messages, "message") + " " + because);
    }
  }
}
