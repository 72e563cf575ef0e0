package io.blipmq.core.topic;

import io.blipmq.api.Message;
import io.blipmq.api.QoS;
import io.blipmq.core.port.Blocking;
import io.blipmq.core.port.Varints;
import java.nio.ByteBuffer;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/**
 * The small messages that a busy partition has copied into a chunk's pages as they arrived. The
 * collector never sees them, because their objects die young and the pages are recycled. Written
 * under the partition's lock; any thread may read the slots of visible messages.
 *
 * <pre>
 *   entry:  time after the first (31 bits) │ used │ QoS 1 │ detailed │ start (18) │ memory (12)
 *   bytes:  the payload; or, if detailed: length of the rest (2) │ TTL │ metadata │ payload
 * </pre>
 *
 * <p>Only {@link #message} reads the pages, so everything else stays valid after they are freed.
 */
final class PagedMessages extends HistoryPages implements CopiedMessages {
  private static final int MEMORY_BITS = 12;
  private static final int MEMORY_MASK = (1 << MEMORY_BITS) - 1;
  private static final long DETAILED = 1L << 30;
  private static final long AT_LEAST_ONCE = 1L << 31;
  private static final long USED = 1L << 32;
  private static final int TIME_SHIFT = 33;

  /** What a message without a key and headers counts beside its payload. */
  static final int OVERHEAD_BYTES = Message.of("").memoryBytes();

  /** Two numbers for each slot: its entry, and its arrival number. */
  private final long[] entries;

  private final long firstMillis;

  /** The time from each message's creation to its receipt; null while all are 0. */
  private int @Nullable [] lagsMillis;

  /** The messages before this slot have been moved out. */
  private int moved;

  /** How many messages have been neither moved out nor refused. */
  private int held;

  /**
   * Whether the log has refused a message. Retries would fill pages with bytes that nobody counts.
   */
  private boolean refused;

  PagedMessages(HistoryPagePool pool, int slots, long firstMillis) {
    // Four of the largest payloads fill a page, and a round may leave a page partly empty.
    super(pool, slots / 4 + 2);
    this.entries = new long[2 * slots];
    this.firstMillis = firstMillis;
  }

  /** Returns whether a message is small enough, and has nothing that a copy would lack. */
  static boolean accepts(Message message) {
    return PackedMessages.isPackable(message) && message.memoryBytes() <= MEMORY_MASK;
  }

  /** Copies a message that it {@link #accepts} into a slot; false if that does not fit. */
  boolean append(int slot, Message message, long arrival) {
    long time = message.createdMillis() - firstMillis;
    long lag = PackedMessages.lagMillis(message);
    int memory = message.memoryBytes();
    int start = end();
    boolean plain = memory == OVERHEAD_BYTES + message.size() && message.ttlMillis() == 0;
    if (refused
        || time << TIME_SHIFT >> TIME_SHIFT != time
        || (int) lag != lag
        || start == MAX_BYTES
        || !(plain ? appendPayload(message) : appendDetailed(message))) {
      return false;
    }
    if (lagsMillis == null && lag != 0) {
      lagsMillis = new int[entries.length / 2];
    }
    if (lagsMillis != null) {
      lagsMillis[slot] = (int) lag;
    }
    long qos = message.qos() == QoS.AT_LEAST_ONCE ? AT_LEAST_ONCE : 0;
    entries[2 * slot] =
        time << TIME_SHIFT | USED | qos | (plain ? 0 : DETAILED) | start << MEMORY_BITS | memory;
    entries[2 * slot + 1] = arrival;
    held++;
    return true;
  }

  private boolean appendPayload(Message message) {
    boolean fits = reserve(message.size(), message.memoryBytes());
    if (fits) {
      message.readPayload(this);
    }
    return fits;
  }

  private boolean appendDetailed(Message message) {
    ByteBuffer out = ByteBuffer.allocate(message.memoryBytes()).position(Short.BYTES);
    Varints.put(out, message.ttlMillis());
    PackedMetadata.write(message, out);
    int length = out.position() + message.size();
    boolean fits = reserve(length, message.memoryBytes());
    if (fits) {
      read(out.putShort(0, (short) (length - Short.BYTES)).array(), 0, out.position());
      message.readPayload(this);
    }
    return fits;
  }

  /** Empties a slot that is not visible. */
  void clear(int slot) {
    if (has(slot)) {
      refused = true;
      held--;
      Blocking.reached(HistoryPagePool.Path.REFUSED_IN_PAGE);
    }
    entries[2 * slot] = 0;
  }

  boolean isEmpty() {
    return held == 0;
  }

  boolean has(int slot) {
    return entries[2 * slot] != 0;
  }

  @Override
  public @Nullable Message message(int slot) {
    Message.Builder message = (entries[2 * slot] & DETAILED) == 0 ? plain(slot) : detailed(slot);
    return message == null
        ? null
        : message
            .qos(qos(slot))
            .createdMillis(createdMillis(slot))
            .brokerTimes(receivedMillis(slot), 0)
            .build();
  }

  private Message.@Nullable Builder plain(int slot) {
    byte[] payload = copy(start(slot), memoryBytes(slot) - OVERHEAD_BYTES);
    return payload == null ? null : Message.builder(payload);
  }

  private Message.@Nullable Builder detailed(int slot) {
    byte[] length = copy(start(slot), Short.BYTES);
    byte[] bytes =
        length == null ? null : copy(start(slot) + Short.BYTES, ByteBuffer.wrap(length).getShort());
    if (bytes == null) {
      return null;
    }
    ByteBuffer in = ByteBuffer.wrap(bytes);
    long ttlMillis = Varints.get(in);
    return PackedMetadata.read(in).ttlMillis(ttlMillis);
  }

  long arrival(int slot) {
    return entries[2 * slot + 1];
  }

  private int start(int slot) {
    return (int) (entries[2 * slot] >> MEMORY_BITS) & (MAX_BYTES - 1);
  }

  @Override
  public long createdMillis(int slot) {
    return firstMillis + (entries[2 * slot] >> TIME_SHIFT);
  }

  @Override
  public long receivedMillis(int slot) {
    int[] lags = lagsMillis;
    return createdMillis(slot) + (lags == null ? 0 : lags[slot]);
  }

  @Override
  public int memoryBytes(int slot) {
    return (int) entries[2 * slot] & MEMORY_MASK;
  }

  @Override
  public QoS qos(int slot) {
    return (entries[2 * slot] & AT_LEAST_ONCE) == 0 ? QoS.AT_MOST_ONCE : QoS.AT_LEAST_ONCE;
  }

  /** Puts its messages before a visible slot into the chunk's slots, and then frees their pages. */
  void moveOut(int to, Chunk chunk) {
    for (; moved < to; moved++) {
      if (has(moved)) {
        chunk.fill(moved, Objects.requireNonNull(message(moved)), arrival(moved));
        held--;
      }
    }
    Blocking.reached(HistoryPagePool.Path.MOVED_OUT_OF_PAGE);
    int next = moved;
    while (2 * next < entries.length && !has(next)) {
      next++;
    }
    freeBefore(2 * next < entries.length ? start(next) : end());
  }

  /** Loads the memory of a slot's entry; see {@link PartitionPrefetch}. */
  long prefetchEntry(int slot) {
    return entries[2 * slot + 1];
  }
}
