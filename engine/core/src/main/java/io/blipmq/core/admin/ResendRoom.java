package io.blipmq.core.admin;

import io.blipmq.api.BlipException;
import io.blipmq.api.Message;
import io.blipmq.api.Retention;
import io.blipmq.api.TopicOptions;
import io.blipmq.api.WhenFull;
import io.blipmq.core.delivery.Subscription;
import io.blipmq.core.delivery.SubscriptionSettings;
import io.blipmq.core.delivery.WaitingMessages;
import io.blipmq.core.topic.EngineServices;
import io.blipmq.core.topic.Partition;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.locks.LockSupport;

/**
 * Keeps a resend from pushing out messages that its group has not settled, such as the dead letters
 * that it has just resent. A topic's retention and a subscription's overflow policy would both do
 * that without refusing the publish. For threads that may wait.
 *
 * @param readers the group, or all unnamed subscriptions of the topic
 */
record ResendRoom(EngineServices services, List<Subscription> readers) {
  /** How long to wait for the group to make room for one resent message. */
  private static final long PATIENCE_NANOS = Duration.ofSeconds(3).toNanos();

  private static final long PAUSE_NANOS = Duration.ofMillis(2).toNanos();

  /**
   * Waits until the message fits.
   *
   * @throws BlipException.QueueFull if the group makes no room in time
   */
  void await(Partition partition, Message message) {
    long deadline = services.nanos() + PATIENCE_NANOS;
    for (Optional<String> obstacle = obstacle(partition, message);
        obstacle.isPresent();
        obstacle = obstacle(partition, message)) {
      if (services.environment().manual()
          || services.nanos() - deadline >= 0
          || Thread.currentThread().isInterrupted()) {
        throw new BlipException.QueueFull(obstacle.get());
      }
      LockSupport.parkNanos(PAUSE_NANOS);
    }
  }

  private Optional<String> obstacle(Partition partition, Message message) {
    // Under the other overflow policies, the publish itself waits or fails.
    TopicOptions options = partition.topic().options();
    Optional<Retention> retention =
        options.whenFull() == WhenFull.EVICT_OLDEST ? options.retention() : Optional.empty();
    if (retention.isEmpty() && !partition.droppable(message)) {
      return Optional.empty();
    }
    for (Subscription reader : readers) {
      List<Long> waiting = new WaitingMessages(reader).waitingRanges(partition);
      if (waiting.isEmpty()) {
        continue;
      }
      if (retention.isPresent()
          && !fits(
              retention.get(), partition, firstUnsettled(reader, partition, waiting), message)) {
        return Optional.of(
            "the retention of topic %s has no room for more; let the group catch up, or raise the"
                    .formatted(partition.topic().name())
                + " retention");
      }
      SubscriptionSettings settings = reader.settings();
      if (partition.droppable(message)
          && !settings.holdsPublishersBack()
          && count(waiting) >= settings.capacity()) {
        return Optional.of(
            "the group's backlog has reached its capacity of %d; let the group catch up"
                .formatted(settings.capacity()));
      }
    }
    return Optional.empty();
  }

  /** Returns the first unsettled offset, ignoring in-flight messages that retention has removed. */
  private static long firstUnsettled(Subscription reader, Partition partition, List<Long> waiting) {
    long kept = partition.firstKept();
    long committed = reader.positions().committed(partition);
    if (committed >= kept) {
      return committed;
    }
    for (int i = 0; i < waiting.size(); i += 2) {
      if (waiting.get(i + 1) > kept) {
        return Math.max(kept, waiting.get(i));
      }
    }
    return partition.visible();
  }

  private static boolean fits(Retention most, Partition partition, long from, Message message) {
    long end = partition.visible();
    return (most.messages() == 0 || end - from < most.messages())
        && (most.bytes() == 0
            || partition.bytes(from, end) + message.memoryBytes() <= most.bytes());
  }

  private static long count(List<Long> ranges) {
    long count = 0;
    for (int i = 0; i < ranges.size(); i += 2) {
      count += ranges.get(i + 1) - ranges.get(i);
    }
    return count;
  }
}
