package io.blipmq.core.topic;

import java.util.concurrent.atomic.AtomicBoolean;
import org.jspecify.annotations.Nullable;

/**
 * A reader of a partition, as the partition sees it. A follower that has found nothing to read
 * calls {@link Partition#await}; the next append wakes it once. The partition calls these methods
 * without holding a lock.
 */
public abstract class PartitionReader {
  /** Whether this follower is on the partition's list of those that wait; owned by Partition. */
  final AtomicBoolean waiting = new AtomicBoolean();

  @Nullable PartitionReader nextWaiting;

  /** Whether it has stopped following; owned by Partition. */
  volatile boolean gone;

  /**
   * Whether it is one of the {@link OrderedReaders}, and an idle one; under the partition's lock.
   */
  boolean ordered;

  boolean idle;

  /**
   * A publication is being stored, after {@link Partition#awaitArrival} found none. Unlike the
   * other methods, this one is called under the partition's lock, and must not take any.
   */
  protected void arrived() {}

  /** There may be something to read. */
  protected abstract void wake();

  /** What lies before {@link Partition#purged} is gone. */
  protected abstract void purged();

  /** The topic has been deleted. */
  protected abstract void topicDeleted();

  /**
   * The chunk it will read next, from which on everything stays in memory; null if it reads from
   * the log. Any thread.
   */
  protected abstract @Nullable Chunk chunk();

  /** The offset it will read next. Any thread. */
  protected abstract long position();

  /**
   * Applies its overflow policy and the topic's retention now, instead of when it reads next, and
   * goes over to the log if it is too far behind for memory. Unless memory is out, publishers do
   * not wait for a consumer that is busy with it: that one does it then.
   */
  protected abstract void enforce(MemoryPressure memoryPressure);

  /**
   * The first offset that it has read or was moved over, or reads next if there is none; {@code
   * Long.MAX_VALUE} if its reading makes no difference to what is kept. Any thread.
   */
  protected abstract long start();

  /**
   * From {@link #start} to before this offset it has read everything; of dead letters, settled. Any
   * thread.
   */
  protected abstract long readTo();

  /** Whether it has read and settled everything. Any thread. */
  protected boolean isCaughtUp() {
    return false;
  }

  /** Whether it may still ask the log for something between two offsets, both included. */
  protected abstract boolean needs(long first, long last);

  /**
   * How far publishers may go ahead of {@link #position}, for the policies that hold them back;
   * {@code Long.MAX_VALUE} for the others.
   */
  protected abstract long publisherLimit();

  /** Whether publishers wait at that limit, or are refused. */
  protected abstract boolean publishersWait();
}
