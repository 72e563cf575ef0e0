package io.blipmq.gateway.jsonlines;

import io.blipmq.api.Message;
import io.blipmq.api.QoS;
import io.blipmq.api.StartPosition;
import io.blipmq.api.SubscribeOptions;
import io.blipmq.core.delivery.ConsumerState;
import io.blipmq.core.delivery.DeliverySink;
import io.blipmq.core.topic.BrokerTopic;
import io.blipmq.core.topic.DeliverySource;
import io.blipmq.gateway.connection.Connection;

/**
 * Finds the start of a topic's cache, by scanning the engine's recent messages and counting those
 * that belong in it. It keeps no messages. Used by one thread.
 */
final class Cached implements DeliverySink {
  /** How many messages are scanned per cache entry, since some do not belong in the cache. */
  private static final int SCAN_FACTOR = 10;

  private final SingleDeliveries singles;
  private final String topic;
  private final long end;

  /** A ring buffer of the most recently found offsets. */
  private final long[] found;

  private int count;

  /** Whether the cache has messages addressed to one subscriber, which this subscriber takes. */
  private boolean singlesFound;

  private Cached(SingleDeliveries singles, String topic, long end, int most) {
    this.singles = singles;
    this.topic = topic;
    this.end = end;
    this.found = new long[most];
  }

  /**
   * Returns the offset of a new subscriber's first message, or the topic's end if the cache is
   * empty. The topic must have one partition.
   *
   * @param name differs from the topic's own name in a pattern topic
   * @param most the size of the cache
   */
  static long start(
      Connection connection, SingleDeliveries singles, BrokerTopic topic, String name, int most) {
    long end = topic.endOffset(0);
    if (most == 0) {
      return end;
    }
    long kept = Math.max(topic.firstKept(0), singles.cacheBegin(topic.id(), name));
    long oldest = Math.max(kept, end - (long) most * SCAN_FACTOR);
    long inMemory = Math.min(end, Math.max(oldest, topic.firstInMemory(0)));
    Cached cached = new Cached(singles, name, end, most);
    if (inMemory < end) {
      cached.scan(connection, inMemory);
    }
    // The journal has no messages of this protocol, so all that it has belong in the cache.
    long start =
        cached.count < most && oldest < inMemory
            ? Math.max(oldest, inMemory - (most - cached.count))
            : cached.first();
    if (cached.singlesFound) {
      singles.cacheBegins(topic.id(), name, start);
    }
    return start;
  }

  private void scan(Connection connection, long from) {
    SubscribeOptions options =
        SubscribeOptions.unnamed().withQos(QoS.AT_MOST_ONCE).from(new StartPosition.Offset(from));
    ConsumerState consumer = connection.checkedBroker().subscribe(topic, options, () -> {});
    try {
      consumer.addCredit(found.length * SCAN_FACTOR, 0);
      consumer.poll(this, found.length * SCAN_FACTOR);
    } finally {
      connection.services().broker().unsubscribe(consumer);
    }
  }

  private long first() {
    return count == 0 ? end : found[count <= found.length ? 0 : count % found.length];
  }

  @Override
  public boolean accept(DeliverySource cursor, long offset, int attempt, QoS qos, Message message) {
    if (offset >= end) {
      return false;
    }
    if (isCached(singles, topic, message)) {
      found[count++ % found.length] = offset;
      singlesFound |= SendCommand.isForOne(message);
    }
    return true;
  }

  /** Returns whether an earlier message belongs in the cache. */
  static boolean isCached(SingleDeliveries singles, String topic, Message message) {
    return !SendCommand.isUncached(message)
        && (!SendCommand.isForOne(message)
            || singles.isWaiting(topic, -SendCommand.recipient(message)));
  }
}
