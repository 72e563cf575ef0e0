package io.blipmq.core.delivery;

import io.blipmq.api.Message;
import io.blipmq.api.QoS;
import io.blipmq.api.internal.LibraryThreads;
import io.blipmq.api.internal.subscriber.RetainedTopics;
import io.blipmq.core.runtime.Timeout;
import io.blipmq.core.topic.DeliverySource;
import io.blipmq.core.topic.memory.MemoryBudget;
import java.util.HashMap;
import java.util.Map;
import java.util.Objects;
import java.util.Queue;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.BiPredicate;
import org.jspecify.annotations.Nullable;

/**
 * The topics whose retained values have ended without a message that one subscriber gets. Any
 * thread adds them, and the subscriber's poll takes them.
 *
 * <p>A removal is due once the subscriber has read every message that was stored before it, so the
 * ended value cannot follow it. The subscriber leaves it out if the topic may have an accepted
 * value again: that value is delivered, and its own end comes here too.
 *
 * <p>A queue may hold as much memory as all queues together have left. Beyond that it overflows,
 * and a scan of all values takes the place of its removals.
 *
 * <p>Values end under other locks, so the subscriber is signaled from the timer thread. This
 * object's lock guards the changes, and only the timer's lock is taken inside it.
 */
public final class RemovalQueue extends Timeout {
  private static final int ENTRY_BYTES = 48;

  /** A subscriber can pass a message without a delivery, and so without a signal. */
  private static final long RECHECK_NANOS = 50_000_000;

  /** A topic, and the last arrival number when its value ended. */
  public record Entry(String topic, long arrival) {
    private long bytes() {
      return ENTRY_BYTES + MemoryBudget.textBytes(topic);
    }
  }

  private final Subscription subscription;
  private final MessageFilter filter;
  private final AtomicLong freeBytes;
  private final Runnable ready;
  private final Queue<Entry> entries = new ConcurrentLinkedQueue<>();
  private final AtomicBoolean signalDue = new AtomicBoolean();

  /** The delayed changes that the running poll has delivered, by topic. Polling thread only. */
  private final Map<String, Message> delayed = new HashMap<>();

  private long bytes;
  private volatile boolean overflowed;
  private boolean closed;

  /** Creates a queue that takes its memory from {@code freeBytes}, which all queues share. */
  public RemovalQueue(Subscription subscription, AtomicLong freeBytes, Runnable ready) {
    this.subscription = subscription;
    this.filter = MessageFilter.parse(subscription.identity().filter());
    this.freeBytes = freeBytes;
    this.ready = ready;
  }

  /** Returns whether the subscriber's filter accepts a message. */
  public boolean accepts(Message message) {
    return filter.test(message);
  }

  /** Notes the end of a value, unless the subscriber never gets it or gets its successor. */
  public void ended(String topic, Message value, @Nullable Message successor) {
    if (accepts(value) && (successor == null || !accepts(successor))) {
      add(new Entry(topic, subscription.services().arrivals().last()));
    }
  }

  /** Returns a sink that queues a removal again if an ended value is redelivered after it. */
  public DeliverySink watching(DeliverySink sink) {
    return new DeliverySink() {
      @Override
      public boolean accept(
          DeliverySource cursor, long offset, int attempt, QoS qos, Message message) {
        boolean taken = sink.accept(cursor, offset, attempt, qos, message);
        if (taken && RetainedTopics.isChange(message)) {
          if (Cursor.wasRead(cursor, offset) && message.size() > 0) {
            ended(cursor.topicOf(message), message, null);
          }
          if (message.isDelayed()) {
            delayed.put(cursor.topicOf(message), message);
          }
        }
        return taken;
      }

      @Override
      public void revoked(Cursor cursor, long offset) {
        sink.revoked(cursor, offset);
      }

      @Override
      public void gone(Cursor cursor) {
        sink.gone(cursor);
      }
    };
  }

  /**
   * Overflows if a poll has delivered a delayed change that is out of date. A journal can hold such
   * a message, which follows its successor. Call it after each poll, outside the subscription's
   * lock.
   */
  public void checkDelayed(BiPredicate<String, Message> isCurrent) {
    for (Map.Entry<String, Message> change : delayed.entrySet()) {
      if (!isCurrent.test(change.getKey(), change.getValue())) {
        overflowed = true;
      }
    }
    delayed.clear();
  }

  private synchronized void add(Entry entry) {
    if (closed || overflowed) {
      return;
    }
    if (bytes + entry.bytes() > freeBytes.get()) {
      overflowed = true;
      clear();
    } else {
      count(entry.bytes());
      entries.add(entry);
    }
    signalAfter(0);
    if (subscription.services().environment().stopped()) {
      // No timer runs until the application's test moves its clock.
      LibraryThreads.dispatch(ready);
    }
  }

  /** Returns the oldest removal if it is due; it stays until {@link #remove}. */
  public @Nullable Entry due() {
    Entry first = entries.peek();
    return first != null && hasPassed(first.arrival) ? first : null;
  }

  public synchronized void remove(Entry entry) {
    if (entries.remove(entry)) {
      count(-entry.bytes());
    }
  }

  /**
   * Returns whether the subscriber has read all messages up to an arrival number, including those
   * that still wait for the journal. If it has not, it is signaled again.
   */
  public boolean hasPassed(long arrival) {
    SubscriberState state = Objects.requireNonNull(subscription.subscriber);
    boolean passed = subscription.lock.call(() -> state.finishedThrough(false) >= arrival);
    if (!passed) {
      signalAfter(RECHECK_NANOS);
    }
    return passed;
  }

  /** Makes the subscriber scan all values again. */
  public void requestScan() {
    overflowed = true;
    signalAfter(0);
  }

  /** Returns whether removals were dropped since the last call; the caller must then scan. */
  public boolean takeOverflow() {
    if (!overflowed) {
      return false;
    }
    overflowed = false;
    return true;
  }

  public synchronized void close() {
    closed = true;
    clear();
  }

  private void clear() {
    entries.clear();
    count(-bytes);
  }

  private void count(long more) {
    bytes += more;
    freeBytes.addAndGet(-more);
    subscription.services().budget().take(more);
  }

  private void signalAfter(long nanos) {
    if (signalDue.compareAndSet(false, true)) {
      subscription.services().timers().schedule(this, subscription.services().nanos() + nanos);
    }
  }

  @Override
  protected void fire() {
    signalDue.set(false);
    ready.run();
  }
}
