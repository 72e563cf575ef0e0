package io.blipmq.core.subscription;

import io.blipmq.api.Position;
import io.blipmq.api.SubscriptionStats;
import io.blipmq.core.port.LogNeeds;
import io.blipmq.core.topic.BrokerTopic;
import io.blipmq.core.topic.Partition;
import java.time.Duration;
import java.util.Comparator;
import java.util.List;
import java.util.function.Predicate;

/** Sums up a subscription's figures for a topic. Use it under the subscription's lock. */
record SubscriptionReport(
    Subscription subscription, List<Cursor> cursors, List<ConsumerState> consumers) {

  SubscriptionStats of(BrokerTopic topic) {
    Cursor.Counters all = new Cursor.Counters();
    long lag = 0;
    long oldest = 0;
    for (Cursor cursor : cursors) {
      if (cursor.brokerTopic() == topic) {
        all.add(cursor.counters);
        lag += cursor.lag();
        long created = cursor.oldestUnsettledMillis();
        oldest = created == 0 || (oldest != 0 && oldest < created) ? oldest : created;
      }
    }
    long inFlight = 0;
    for (ConsumerState consumer : consumers) {
      inFlight += consumer.inFlight.count(topic);
    }
    long age = oldest == 0 ? 0 : subscription.services().clock().ageMillis(oldest);
    return new SubscriptionStats(
        subscription.pattern(),
        subscription.name(),
        subscription.isPaused(),
        consumers.size(),
        lag,
        inFlight,
        all.delivered,
        all.acknowledged,
        all.redelivered,
        all.expired,
        all.dropped,
        all.lost,
        all.deadLettered,
        Duration.ofMillis(age),
        pinnedBytes(topic),
        positions(subscription, cursors, partition -> partition.topic() == topic));
  }

  /** Returns its positions in some partitions, ordered by topic and partition. */
  static List<Position> positions(
      Subscription subscription, List<Cursor> cursors, Predicate<Partition> which) {
    long now = subscription.services().millis();
    return cursors.stream()
        .filter(cursor -> which.test(cursor.partition()))
        .map(cursor -> cursor.standing(now))
        .sorted(Comparator.comparing(Position::topic).thenComparingInt(Position::partition))
        .toList();
  }

  /** Returns the size of the log segments that hold its unsettled messages of a topic. */
  long pinnedBytes(BrokerTopic topic) {
    long bytes = 0;
    long counted = 0;
    for (LogNeeds.Pin pin : subscription.services().pins().get()) {
      if (pin.topic() == topic.id() && pin.segment() != counted && pins(pin)) {
        bytes += pin.bytes();
        counted = pin.segment();
      }
    }
    return bytes;
  }

  /** Returns whether a log segment holds one of its unsettled messages. */
  boolean pins(LogNeeds.Pin pin) {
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
