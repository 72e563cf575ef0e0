package io.blipmq.core.topic;

import io.blipmq.api.Message;
import io.blipmq.core.runtime.Handles;
import io.blipmq.core.topic.memory.MemoryPressure;
import java.lang.invoke.MethodHandles;
import java.lang.invoke.VarHandle;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/**
 * A reader, as the partition sees it. A reader that finds nothing calls {@link Partition#await},
 * and the next append wakes it once. The partition calls these methods without holding a lock.
 */
public abstract class PartitionReader {
  private static final VarHandle WAITING =
      Handles.of(MethodHandles.lookup(), "waiting", boolean.class);

  /** Whether this reader is among the waiting readers. Only the partition changes it. */
  volatile boolean waiting;

  @Nullable PartitionReader nextWaiting;

  /** Whether this reader has stopped reading. Only the partition changes it. */
  volatile boolean gone;

  /** Whether it has put off a record until the {@link UnloggedTail} closes. */
  volatile boolean deferred;

  /**
   * Whether it is one of the {@link OrderedReaders}, and whether it is idle; guarded by the
   * partition's lock.
   */
  boolean ordered;

  boolean idle;

  /** Null unless it is in the partition's {@link NameIndex}. Set under the partition's lock. */
  volatile @Nullable NameMatches matches;

  /** Whether a message that it has yet to read may be missing from the log. Any thread. */
  final boolean mayAwaitQos0() {
    NameMatches own = matches;
    return own == null || own.mayBeMemoryOnly(position());
  }

  /** Sets {@code waiting}; returns false if it was set. */
  final boolean beginWaiting() {
    return WAITING.compareAndSet(this, false, true);
  }

  /**
   * Called when a publication is being stored, after {@link Partition#awaitArrival} found none.
   * Unlike the other methods, this one is called under the partition's lock, and must not take any.
   */
  protected void arrived() {}

  /** Called when there may be something to read. */
  protected abstract void wake();

  /** Called when the messages before {@link Partition#purged} have been deleted. */
  protected abstract void purged();

  protected abstract void topicDeleted();

  /** Called when the deadlines that it has copied for the selected messages are out of date. */
  protected void renewDeadlines(Predicate<Message> which) {}

  /** Called when the {@link UnloggedTail} has closed, if this reader has deferred a record. */
  protected void recordDeferred() {}

  /** Whether it has put off a record until the {@link UnloggedTail} closes. Any thread. */
  public final boolean hasDeferred() {
    return deferred;
  }

  /**
   * The chunk that it reads next, which stays in memory with its successors; null if it reads from
   * the log. Any thread.
   */
  protected abstract @Nullable Chunk chunk();

  /** Whether it is close enough to the end that its next message is in memory. Any thread. */
  public final boolean readsFromMemory() {
    return chunk() != null;
  }

  /** The offset it will read next. Any thread. */
  protected abstract long position();

  /**
   * Applies its overflow policy and the topic's retention now instead of at its next read, and
   * switches to the log if it is too far behind. Unless memory has run out, the caller does not
   * wait for a consumer that holds the subscription's lock: that consumer does the work.
   */
  protected abstract void enforce(MemoryPressure memoryPressure);

  /**
   * The first offset that this reader has read or skipped, or else its position; {@code
   * Long.MAX_VALUE} if its reading does not affect what is kept. Any thread.
   */
  protected abstract long start();

  /**
   * The end of the range from {@link #start} that it has read, or settled in the case of dead
   * letters. Any thread.
   */
  protected abstract long readTo();

  /** Whether it has read and settled everything. Any thread. */
  protected boolean isCaughtUp() {
    return false;
  }

  /** Whether it loses messages rather than make a publisher wait or fail. Any thread. */
  protected boolean isPassive() {
    return false;
  }

  /** Whether it reads from the log, and must get the QoS 0 messages that the log lacks. */
  final boolean awaitsQos0FromLog() {
    return chunk() == null && !isPassive() && capacity() > 0 && mayAwaitQos0();
  }

  /** How many unread QoS 0 messages are kept for it while it reads from the log. Any thread. */
  protected int capacity() {
    return 0;
  }

  /** Whether it loses the newest messages beyond that capacity, and not the oldest. Any thread. */
  protected boolean dropsNew() {
    return false;
  }

  /** Whether this reader may still read an inclusive range of offsets from the log. */
  protected abstract boolean needs(long first, long last);

  /**
   * How many messages publishers may be ahead of {@link #position} under the policies block and
   * fail; {@code Long.MAX_VALUE} under the others.
   */
  protected abstract long publisherLimit();

  /** Whether publishers wait at that limit; otherwise they are refused. */
  protected abstract boolean publishersWait();
}
