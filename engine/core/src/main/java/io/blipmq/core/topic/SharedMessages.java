package io.blipmq.core.topic;

import io.blipmq.api.Message;
import io.blipmq.core.port.LogPage;
import io.blipmq.core.port.ReadRequest;
import java.lang.ref.WeakReference;
import java.util.concurrent.atomic.AtomicReferenceArray;
import org.jspecify.annotations.Nullable;

/**
 * Gives all subscriptions that read a large message back, from the log or the ring, the same copy
 * of it. A page has at least one message, however little memory is left, so hundreds of subscribers
 * that are behind on one topic would otherwise fill the heap with copies. Any thread.
 *
 * <p>The table is direct-mapped, and its references are weak: it keeps no message alive.
 */
final class SharedMessages {
  /** Smaller messages fit into the smallest page, which is charged before it is read. */
  private static final int MIN_BYTES = 16 << 10;

  private static final int SLOTS = 1_024;

  private final AtomicReferenceArray<@Nullable Entry> slots = new AtomicReferenceArray<>(SLOTS);

  private record Place(int topic, int partition, long offset, long createdMillis) {}

  private record Entry(Object place, WeakReference<Message> message) {}

  /** Replaces a page's large messages with the shared copies. */
  LogPage share(ReadRequest request, LogPage page) {
    return page.replacing((offset, message) -> shared(request, offset, message));
  }

  private Message shared(ReadRequest request, long offset, Message message) {
    if (message.memoryBytes() < MIN_BYTES) {
      return message;
    }
    Place place = new Place(request.topic(), request.partition(), offset, message.createdMillis());
    // Neighbors in a partition never take each other's slot.
    long number = offset + 97L * request.topic() + 389L * request.partition();
    return shared(place, number, message);
  }

  /** Returns the shared copy of the message at a position in the ring. */
  Message share(long position, Message message) {
    return message.memoryBytes() < MIN_BYTES
        ? message
        : shared(position, position / MIN_BYTES, message);
  }

  private Message shared(Object place, long number, Message message) {
    int slot = Math.floorMod(number, SLOTS);
    Entry entry = slots.get(slot);
    Message known = entry != null && entry.place().equals(place) ? entry.message().get() : null;
    if (known != null) {
      return known;
    }
    slots.set(slot, new Entry(place, new WeakReference<>(message)));
    return message;
  }
}
