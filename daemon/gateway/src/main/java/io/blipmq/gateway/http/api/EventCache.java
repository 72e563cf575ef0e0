package io.blipmq.gateway.http.api;

import io.blipmq.api.Message;
import io.blipmq.core.delivery.Bookmark;
import io.blipmq.gateway.connection.BufferMemory;
import java.lang.ref.WeakReference;
import java.util.concurrent.atomic.AtomicLong;
import java.util.concurrent.atomic.AtomicReferenceArray;
import org.jspecify.annotations.Nullable;

/**
 * Keeps recently encoded messages, so that one encoding serves all event streams. Any thread.
 *
 * <p>A stream gets only the bytes that it would have encoded itself: an entry matches if it is for
 * the same message object, the same place, and the same permission to see payloads. The engine has
 * applied the stream's topics and filter before that. Ids can differ between streams, so they are
 * kept separately, by bookmark.
 *
 * <p>The cache exists while a stream is open, and counts in {@link BufferMemory} with its whole
 * capacity. When it is full, it begins again empty. It does not keep a message alive.
 */
final class EventCache {
  private static final int MAX_BYTES = 4 << 20;

  /** The cache takes at most this fraction of the memory for buffers. */
  private static final int LIMIT_DIVISOR = 64;

  /** One entry takes at most this fraction of the cache. */
  private static final int ENTRY_DIVISOR = 4;

  private static final int ENTRY_OVERHEAD_BYTES = 128;
  private static final int BYTES_PER_SLOT = 256;
  private static final int SLOT_BYTES = 8;
  private static final int BYTES_PER_ID = 4_096;

  /** The size of the largest {@link Id}, with its slot. */
  private static final int ID_BYTES = 400;

  /** Null while no stream is open. Replaced under the lock. */
  private volatile @Nullable Table table;

  /** Guarded by this. */
  private int streams;

  private static final class Table {
    final long capacityBytes;
    final AtomicReferenceArray<@Nullable Entry> slots;
    final AtomicReferenceArray<@Nullable Id> ids;

    /** Includes the entries that others have replaced. */
    final AtomicLong usedBytes;

    Table(long capacityBytes) {
      this.capacityBytes = capacityBytes;
      this.slots = new AtomicReferenceArray<>(count(BYTES_PER_SLOT));
      this.ids = new AtomicReferenceArray<>(count(BYTES_PER_ID));
      this.usedBytes =
          new AtomicLong((long) slots.length() * SLOT_BYTES + (long) ids.length() * ID_BYTES);
    }

    private int count(int bytesForEach) {
      return Integer.highestOneBit((int) Math.max(1, capacityBytes / bytesForEach));
    }

    /** Gives consecutive messages of a partition different slots. */
    int slot(MessageJson.Place place) {
      int spread = (place.topic().hashCode() * 31 + place.partition()) * 0x9E3779B9;
      return ((spread >>> 16) + (int) place.offset()) & (slots.length() - 1);
    }
  }

  private static final class Entry extends WeakReference<Message> {
    final MessageJson.Place place;
    final boolean payloads;
    final byte[] event;

    Entry(MessageJson.Place place, Message message, boolean payloads, byte[] event) {
      super(message);
      this.place = place;
      this.payloads = payloads;
      this.event = event;
    }
  }

  private static final class Id {
    final Bookmark bookmark;
    final byte[] line;

    Id(Bookmark bookmark) {
      this.bookmark = bookmark;
      this.line = EventBuffer.encodeId(bookmark);
    }
  }

  /** Counts a stream, until {@link #leave}. All streams must pass the same memory. */
  synchronized void join(BufferMemory memory) {
    if (streams++ == 0) {
      memory.countShared(capacityBytes(memory));
      table = new Table(capacityBytes(memory));
    }
  }

  synchronized void leave(BufferMemory memory) {
    if (--streams == 0) {
      table = null;
      memory.countShared(-capacityBytes(memory));
    }
  }

  private static long capacityBytes(BufferMemory memory) {
    return Math.min(MAX_BYTES, memory.limitBytes() / LIMIT_DIVISOR);
  }

  /** Returns a message's event without its id. The caller must not change the array. */
  byte[] event(MessageJson.Place place, Message message, boolean payloads) {
    Table current = table;
    if (current == null) {
      return EventBuffer.encode(place, message, payloads);
    }
    int slot = current.slot(place);
    Entry known = current.slots.get(slot);
    if (known != null
        && known.refersTo(message)
        && known.payloads == payloads
        && known.place.equals(place)) {
      return known.event;
    }
    byte[] event = EventBuffer.encode(place, message, payloads);
    // The entry may outlast the topic, and then holds its name.
    long bytes = ENTRY_OVERHEAD_BYTES + 2L * place.topic().length() + event.length;
    if (bytes <= current.capacityBytes / ENTRY_DIVISOR) {
      Table withRoom = reserve(current, bytes);
      if (withRoom != null) {
        withRoom.slots.lazySet(slot, new Entry(place, message, payloads, event));
      }
    }
    return event;
  }

  /** Returns the line with a bookmark as its id. The caller must not change the array. */
  byte[] id(Bookmark bookmark) {
    Table current = table;
    if (current == null) {
      return EventBuffer.encodeId(bookmark);
    }
    Bookmark.Mark mark = bookmark.finished();
    int slot = (int) (mark.number() * 0x9E3779B9L + mark.offset()) & (current.ids.length() - 1);
    Id known = current.ids.get(slot);
    if (known == null || !known.bookmark.equals(bookmark)) {
      known = new Id(bookmark);
      current.ids.lazySet(slot, known);
    }
    return known.line;
  }

  /** Returns the table that has counted the bytes; null if the last stream has ended. */
  private @Nullable Table reserve(Table first, long bytes) {
    Table current = first;
    while (current != null && current.usedBytes.addAndGet(bytes) > current.capacityBytes) {
      current = replace(current);
    }
    return current;
  }

  private synchronized @Nullable Table replace(Table full) {
    if (table == full) {
      table = new Table(full.capacityBytes);
    }
    return table;
  }
}
