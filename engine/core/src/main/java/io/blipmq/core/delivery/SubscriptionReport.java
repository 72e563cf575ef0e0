package io.blipmq.core.delivery;

import io.blipmq.api.Message;
import io.blipmq.api.SubscriptionStats;
import io.blipmq.core.delivery.attempt.Failure;
import io.blipmq.core.port.LogNeeds;
import io.blipmq.core.topic.BrokerTopic;
import io.blipmq.core.topic.Partition;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.function.ToLongFunction;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/** Reads a subscription's figures, and the status of its messages. Any thread. */
public record SubscriptionReport(Subscription subscription) {
  /** Returns the progress; a group's lag leaves out the {@link ExpiredMessages}. */
  public Progress progressWithoutExpired() {
    return subscription.lock.call(() -> {
      Progress all = subscription.progress();
      if (all.lag() <= all.inFlight()
          || !subscription.named()
          || subscription.pattern().isEmpty()) {
        return all;
      }
      long expired = new ExpiredMessages().count(subscription);
      return all.withLag(Math.max(all.inFlight(), all.lag() - expired));
    });
  }

  /** Returns the filter that is in force. */
  public MessageFilter filter() {
    return subscription.lock.call(subscription.filter::current);
  }

  /** Returns how many messages a group's filters have skipped since the broker started. */
  public long filteredOut() {
    return subscription.lock.call(subscription.filter::skipped);
  }

  /** Returns the failed messages that wait for another attempt. */
  public Retries retries() {
    return subscription.lock.call(
        () -> Retries.of(subscription.cursors.awake.all(), subscription.services().nanos()));
  }

  /** Returns the delivered, unsettled messages in memory before an offset, by offset. */
  public Map<Long, Message> heldBefore(Partition partition, long end) {
    return subscription.lock.call(() ->
        Optional.ofNullable(subscription.cursor(partition)).stream()
            .flatMap(cursor -> cursor.taken().delivered().stream())
            .filter(one -> one.offset < end)
            .collect(Collectors.toMap(one -> one.offset, one -> one.message)));
  }

  /**
   * Returns the status of a message; empty if it does not read that partition.
   *
   * @param message null if it cannot be read any more
   */
  public Optional<MessageStatus> status(
      Partition partition, long offset, @Nullable Message message) {
    return subscription.lock.call(() -> {
      Cursor cursor = subscription.cursor(partition);
      return Optional.ofNullable(cursor)
          .map(found -> new MessageLocator(found, offset, message).locate());
    });
  }

  /** Returns the memory of the messages that have been read and not settled, in bytes. */
  public long heldBytes() {
    return subscription.lock.call(() ->
        subscription.cursors.awake.all().stream().mapToLong(one -> one.taken().heldBytes()).sum());
  }

  /** Reads how an unsettled message's last failed attempt ended. Completes on any thread. */
  public CompletableFuture<Optional<Failure>> lastFailure(Partition partition, long offset) {
    return subscription.lock.call(() -> {
      Cursor cursor = subscription.cursor(partition);
      if (cursor != null && cursor.attempts != null) {
        return cursor.attempts.lastFailure(offset);
      }
      UnackedMessage unacked = cursor == null ? null : cursor.taken().findDelivered(offset);
      return CompletableFuture.completedFuture(
          Optional.ofNullable(unacked).map(one -> one.failure));
    });
  }

  /** Returns whether an unsettled message has been delivered since the broker started. */
  public boolean wasDelivered(Partition partition, long offset) {
    return subscription.lock.call(() -> {
      Cursor cursor = subscription.cursor(partition);
      return cursor != null && cursor.taken().deliveries(offset) >= 0;
    });
  }

  /** Returns how many of the messages in flight their consumers have started on. */
  public long started() {
    return subscription.lock.call(() ->
        subscription.consumers.all().stream()
            .mapToLong(consumer -> consumer.inFlight.count(unacked -> unacked.started))
            .sum());
  }

  /** Returns the counters and positions for one topic. */
  public SubscriptionStats stats(BrokerTopic topic) {
    return subscription.lock.call(() -> stats(topic, subscription.cursors.of(topic)));
  }

  /** Returns the size of the log segments that its unsettled messages of a topic keep on disk. */
  public long pinnedBytes(BrokerTopic topic) {
    return subscription.lock.call(() -> pinnedBytes(topic, subscription.cursors.of(topic)));
  }

  /** Returns whether its unsettled messages keep a log segment on disk. */
  public boolean pins(LogNeeds.Pin pin) {
    return subscription.lock.call(() -> pins(pin, subscription.cursors()));
  }

  private static long sum(List<Cursor> cursors, ToLongFunction<CursorCounters> counter) {
    return cursors.stream().map(cursor -> cursor.counters()).mapToLong(counter).sum();
  }

  private SubscriptionStats stats(BrokerTopic topic, List<Cursor> cursors) {
    List<ConsumerState> consumers = subscription.consumers.all();

    long lag = 0;
    long oldest = 0;
    for (Cursor cursor : cursors) {
      if (cursor.brokerTopic() == topic) {

        lag += cursor.lag();
        long created = cursor.oldestUnsettledMillis();
        oldest = created == 0 || (oldest != 0 && oldest < created) ? oldest : created;
      }
    }
    long inFlight = 0;
    for (ConsumerState consumer : consumers) {
      inFlight += consumer.inFlight.count(unacked -> unacked.cursor.brokerTopic() == topic);
    }
    long age = oldest == 0 ? 0 : subscription.services().clock().ageMillis(oldest);
    return new SubscriptionStats(
        subscription.pattern(),
        subscription.name(),
        subscription.isPaused(),
        consumers.size(),
        lag,
        inFlight,
        sum(cursors, one -> one.delivered),
        sum(cursors, one -> one.acknowledged),
        sum(cursors, one -> one.redelivered),
        sum(cursors, one -> one.expired),
        sum(cursors, one -> one.dropped),
        sum(cursors, one -> one.lost),
        sum(cursors, one -> one.deadLettered),
        Duration.ofMillis(age),
        pinnedBytes(topic, cursors),
        Cursors.positions(subscription, cursors, partition -> partition.topic() == topic));
  }

  private long pinnedBytes(BrokerTopic topic, List<Cursor> cursors) {
    long bytes = 0;
    long counted = 0;
    for (LogNeeds.Pin pin : subscription.services().pins().get()) {
      if (pin.topic() == topic.id() && pin.segment() != counted && pins(pin, cursors)) {
        bytes += pin.bytes();
        counted = pin.segment();
      }
    }
    return bytes;
  }

  private boolean pins(LogNeeds.Pin pin, List<Cursor> cursors) {
    for (Cursor cursor : cursors) {
      if (cursor.brokerTopic().id() == pin.topic()
          && cursor.partitionIndex() == pin.partition()
          && cursor.needs(pin.firstOffset(), pin.lastOffset())) {
        return true;
      }
    }
    return false;
  }
}
