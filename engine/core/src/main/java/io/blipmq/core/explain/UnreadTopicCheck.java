package io.blipmq.core.explain;

import io.blipmq.api.KeptResults;
import io.blipmq.api.Schedule;
import io.blipmq.api.ScheduleStatus;
import io.blipmq.core.port.LogRecord.TopicOrigin;
import io.blipmq.core.topic.BrokerTopic;
import io.blipmq.core.topic.Partition;
import io.blipmq.core.topic.TopicContents;
import io.blipmq.core.topic.schedule.Scheduler;
import io.blipmq.core.topic.table.Table;
import java.time.Duration;
import java.util.Optional;
import java.util.function.Consumer;
import java.util.stream.Stream;

/**
 * Finds topics and schedules whose messages nobody has ever read, which usually means a mistyped
 * name. It leaves out topics that are meant to wait: declared ones, those with a retained message,
 * and kept results.
 */
public record UnreadTopicCheck(EngineView engine, Scheduler scheduler, Table retained)
    implements Check {
  /** Producers often start before their workers. */
  private static final Duration PATIENCE = Duration.ofMinutes(5);

  /** One mistyped prefix can make thousands of topics. */
  private static final int MAX_TOPICS = 5;

  @Override
  public String name() {
    return "groups";
  }

  @Override
  public void run(Consumer<Finding> found) {
    engine.topics().stream()
        .flatMap(topic -> unreadTopic(topic).stream())
        .limit(MAX_TOPICS)
        .forEach(found);
    unreadSchedules().limit(MAX_TOPICS).forEach(found);
  }

  @Override
  public void run(BrokerTopic topic, Consumer<Finding> found) {
    unreadTopic(topic).ifPresent(found);
    unreadSchedules().filter(finding -> finding.topic().equals(topic.name())).forEach(found);
  }

  private Optional<Finding> unreadTopic(BrokerTopic topic) {
    if (topic.origin() != TopicOrigin.IMPLICIT || !isUnread(topic)) {
      return Optional.empty();
    }
    Partition partition = topic.partitions().getFirst();
    Duration age = partition.oldestAge();
    if (age.compareTo(PATIENCE) < 0 || partition.contents() != TopicContents.UNREAD) {
      return Optional.empty();
    }
    return Optional.of(
        new Finding(
                "topic-unread",
                Severity.INFO,
                "Nobody reads topic " + topic.name(),
                "It has %s, the oldest from %s ago, and no subscription."
                    .formatted(
                        Amounts.count(partition.visible() - partition.firstKept(), "message"),
                        Amounts.duration(age)),
                "Check that publishers and consumers spell its name alike, and start a consumer."
                    + " If the messages are meant to wait, create the topic explicitly.")
            .about(topic.name())
            .with(new Action.ReadMessages(topic.name())));
  }

  private boolean isUnread(BrokerTopic topic) {
    return !topic.isSubscribed()
        && !topic.name().startsWith("$")
        && !topic.name().startsWith(KeptResults.PREFIX)
        && retained.get(topic.name()) == null
        && topic.partitions().stream().noneMatch(partition -> partition.eviction().wasRead());
  }

  private Stream<Finding> unreadSchedules() {
    return scheduler
        .after("")
        .filter(status -> status.last().isPresent())
        .map(ScheduleStatus::schedule)
        .filter(
            schedule -> engine.awake().apply(schedule.topic()).filter(this::isUnread).isPresent())
        .map(UnreadTopicCheck::finding);
  }

  private static Finding finding(Schedule schedule) {
    return new Finding(
            "schedule-unread",
            Severity.WARNING,
            "Nobody reads the messages of schedule " + schedule.name(),
            "It publishes to %s, which has no subscription.".formatted(schedule.topic()),
            "Check that the schedule and its workers spell the topic alike, and start a worker.")
        .about(schedule.topic());
  }
}
