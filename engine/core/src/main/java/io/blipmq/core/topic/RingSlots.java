package io.blipmq.core.topic;

import io.blipmq.api.Message;
import io.blipmq.api.QoS;
import io.blipmq.core.port.Blocking;
import java.nio.ByteBuffer;
import org.jspecify.annotations.Nullable;

/**
 * The slots of a chunk whose messages are in the {@link HistoryRing}. Written under the partition's
 * lock; any thread may read the slots of visible messages.
 *
 * <pre>
 *   entry:   time (29 bits) │ used │ QoS 1 │ detailed │ record's length (16) │ memory (16)
 *            arrival number (33 bits) │ position (31)
 *   record:  the payload; if detailed, after its {@link RecordMetadata}
 * </pre>
 *
 * <p>The time, the arrival number and the position are distances from those of the first message.
 * Only {@link #message} reads the ring, so everything else stays valid after a page is recycled.
 */
final class RingSlots {
  /** A larger message could leave much of a page empty. */
  private static final int MAX_MEMORY_BYTES = 33 << 10;

  private static final int SIZE_BITS = 16;
  private static final int SIZE_MASK = (1 << SIZE_BITS) - 1;
  private static final long DETAILED = 1L << 32;
  private static final long AT_LEAST_ONCE = 1L << 33;
  private static final long USED = 1L << 34;
  private static final int TIME_SHIFT = 35;
  private static final int ARRIVAL_SHIFT = 31;
  private static final byte[] NO_METADATA = {};

  private final HistoryRing ring;
  private final PartitionLock lock;
  private final long firstMillis;
  private final long firstArrival;

  /** Two numbers for each slot. */
  private final long[] entries;

  /** Negative until the first message is in the ring. */
  private long firstPosition = -1;

  /**
   * The page of its first record, and its neighbors among the owners. Guarded by the ring's lock.
   */
  long firstPage;

  @Nullable RingSlots older;
  @Nullable RingSlots newer;

  /** The time from each message's creation to its receipt; null while all are 0. */
  private int @Nullable [] lagsMillis;

  /** Null once the ring may recycle the records. */
  private volatile @Nullable Chunk chunk;

  RingSlots(HistoryRing ring, PartitionLock lock, Chunk chunk, Message first, long arrival) {
    this.ring = ring;
    this.lock = lock;
    this.chunk = chunk;
    this.firstMillis = first.createdMillis();
    this.firstArrival = arrival;
    this.entries = new long[2 * chunk.size()];
  }

  /** Returns whether a message is small enough, and has nothing that a copy would lack. */
  static boolean accepts(Message message) {
    return message.memoryBytes() <= MAX_MEMORY_BYTES
        && message.delayMillis() == 0
        && message.visibleMillis() == message.receivedMillis()
        && message.referenceOrNull() == null;
  }

  /** Copies a message that it {@link #accepts} into a slot; false if that does not fit. */
  boolean append(int slot, Message message, long arrival) {
    long time = message.createdMillis() - firstMillis;
    long lag = message.receivedMillis() - message.createdMillis();
    if (!fits(time, TIME_SHIFT)
        || !fits(arrival - firstArrival, ARRIVAL_SHIFT)
        || (int) lag != lag) {
      return false;
    }
    boolean detailed = RecordMetadata.isNeeded(message);
    byte[] metadata = detailed ? RecordMetadata.of(message) : NO_METADATA;
    long position = ring.append(metadata, message, firstPosition < 0 ? this : null);
    if (position < 0) {
      return false;
    }
    if (firstPosition < 0) {
      firstPosition = position;
    }
    if (lagsMillis == null && lag != 0) {
      lagsMillis = new int[entries.length / 2];
    }
    if (lagsMillis != null) {
      lagsMillis[slot] = (int) lag;
    }
    long flags =
        (message.qos() == QoS.AT_LEAST_ONCE ? AT_LEAST_ONCE : 0) | (detailed ? DETAILED : 0);
    long sizes = (long) (metadata.length + message.size()) << SIZE_BITS | message.memoryBytes();
    entries[2 * slot] = time << TIME_SHIFT | USED | flags | sizes;
    entries[2 * slot + 1] = (arrival - firstArrival) << ARRIVAL_SHIFT | (position - firstPosition);
    return true;
  }

  private static boolean fits(long distance, int shift) {
    return distance << shift >> shift == distance;
  }

  /** Empties a slot that is not visible. */
  void clear(int slot) {
    entries[2 * slot] = 0;
    Blocking.reached(HistoryRing.Path.REFUSED_IN_RING);
  }

  boolean has(int slot) {
    return entries[2 * slot] != 0;
  }

  /** Returns a copy of a slot's message; null if it has been moved out or released. */
  @Nullable Message message(int slot) {
    long entry = entries[2 * slot];
    long position = firstPosition + (entries[2 * slot + 1] & Integer.MAX_VALUE);
    int length = (int) entry >> SIZE_BITS & SIZE_MASK;
    byte[] record = chunk == null ? null : ring.copy(position, length);
    if (record == null) {
      return null;
    }
    Message.Builder message =
        (entry & DETAILED) == 0
            ? Message.builder(record)
            : RecordMetadata.read(ByteBuffer.wrap(record));
    message.qos(qos(slot)).createdMillis(createdMillis(slot)).brokerTimes(receivedMillis(slot), 0);
    return ring.largeMessages.share(position, message.build());
  }

  long arrival(int slot) {
    return firstArrival + (entries[2 * slot + 1] >> ARRIVAL_SHIFT);
  }

  long createdMillis(int slot) {
    return firstMillis + (entries[2 * slot] >> TIME_SHIFT);
  }

  long receivedMillis(int slot) {
    int[] lags = lagsMillis;
    return createdMillis(slot) + (lags == null ? 0 : lags[slot]);
  }

  int memoryBytes(int slot) {
    return (int) entries[2 * slot] & SIZE_MASK;
  }

  QoS qos(int slot) {
    return (entries[2 * slot] & AT_LEAST_ONCE) == 0 ? QoS.AT_MOST_ONCE : QoS.AT_LEAST_ONCE;
  }

  /** Puts its messages into the chunk as objects, because the ring is about to wrap. */
  void moveOut() {
    lock.lock();
    try {
      Chunk owner = chunk;
      if (owner != null && owner.leaveRing()) {
        Blocking.reached(HistoryRing.Path.MOVED_OUT_OF_RING);
      }
    } finally {
      lock.unlock();
    }
  }

  /** Lets the ring recycle the records, because nobody can read them anymore. */
  void release() {
    disown();
    Blocking.reached(HistoryRing.Path.RELEASED_RECORDS);
  }

  /** Gives up the records. */
  void disown() {
    chunk = null;
    ring.forget(this);
  }

  /** Loads the memory of a slot's entry; see {@link PartitionPrefetch}. */
  long prefetch(int slot) {
    return entries[2 * slot + 1];
  }
}
