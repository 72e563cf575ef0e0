package io.blipmq.core.topic.delay;

import io.blipmq.core.port.LogRecord;
import io.blipmq.core.runtime.SortedBlocks;
import io.blipmq.core.runtime.Timeout;
import io.blipmq.core.topic.BrokerTopic;
import java.util.Comparator;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * The delayed messages of one partition, in the order of their release, and the timer for the
 * first. A full partition holds back only its own lane. Guarded by the {@link DelayIndex}.
 */
final class Lane extends Timeout {
  private static final Comparator<Delayed> ORDER =
      (a, b) ->
          a.dueNanos == b.dueNanos
              ? Delayed.BY_TIME.compare(a, b)
              : Long.compare(a.dueNanos, b.dueNanos);

  final BrokerTopic topic;

  /**
   * {@link LogRecord.Delay#BY_KEY} for messages without a key, which take the partitions in turn.
   */
  final int partition;

  /**
   * Messages that are not journaled have their own lane, so that a full disk does not hold them.
   */
  final boolean memoryOnly;

  final SortedBlocks<Delayed> queue = new SortedBlocks<>(ORDER);
  private final Consumer<Lane> due;

  /** The number of messages, including those that are ending. */
  int size;

  long pausedToNanos = Long.MIN_VALUE;

  /** Whether {@link Releases} will visit the lane without its timer. */
  boolean active;

  Lane(BrokerTopic topic, int partition, boolean memoryOnly, Consumer<Lane> due) {
    this.topic = topic;
    this.partition = partition;
    this.memoryOnly = memoryOnly;
    this.due = due;
  }

  /** Returns the first message if it may be released now. */
  @Nullable Delayed firstDue(long nowNanos) {
    Delayed first = queue.first();
    return first != null && Math.max(first.dueNanos, pausedToNanos) <= nowNanos ? first : null;
  }

  @Override
  protected boolean survivesShortage() {
    return true;
  }

  @Override
  protected void fire() {
    due.accept(this);
  }
}
