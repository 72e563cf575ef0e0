package io.blipmq.core.delivery;

import io.blipmq.api.SubscribeOptions;
import io.blipmq.core.topic.Partition;
import java.util.BitSet;
import java.util.List;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/**
 * A client that asks for messages on behalf of a consumer, and that the {@link Dispatcher} signals.
 * A connection has one; a lease owner has one for each blocked request. Immutable.
 */
final class Poller {
  /** The consumer that holds the messages. */
  final ConsumerState consumer;

  /** The preferred topics, the most urgent first. */
  final List<String> priority;

  private final @Nullable BitSet partitions;
  private final Runnable ready;

  Poller(ConsumerState consumer, SubscribeOptions options, Runnable ready) {
    this.consumer = consumer;
    this.ready = ready;
    this.priority = options.priority();
    this.partitions = options.partitions().isEmpty() ? null : new BitSet();
    options.partitions().forEach(number -> Objects.requireNonNull(this.partitions).set(number));
  }

  /** Returns whether the client reads only some partitions. */
  boolean hasPartitionFilter() {
    return partitions != null;
  }

  boolean reads(Partition partition) {
    return reads(partition.index());
  }

  boolean reads(int partition) {
    return partitions == null || partitions.get(partition);
  }

  /** Returns whether the client reads a cursor, and it belongs to the topic if one is given. */
  boolean reads(Cursor cursor, @Nullable String topic) {
    return reads(cursor.partition()) && (topic == null || topic.equals(cursor.topic()));
  }

  /** Returns whether the client would act on a signal. Requires the subscription's lock. */
  boolean listens() {
    return consumer.role.listens(this);
  }

  /** Signals the client once the subscription's lock is free. */
  void signal() {
    consumer.subscription.lock.later(ready);
  }
}
