package io.blipmq.core.topic;

import io.blipmq.api.Headers;
import io.blipmq.api.Message;
import io.blipmq.api.QoS;
import java.nio.ByteBuffer;
import java.util.Arrays;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/**
 * Consecutive small messages that differ only in payload and creation time, stored in one array.
 * The garbage collector then copies two objects for the run, instead of two or more for each
 * message. Immutable, and all fields are final, so a reader that finds it without a lock sees it
 * complete.
 *
 * <pre>
 *   for each message: creation time (8 bytes), start of its payload (4) │ the payloads
 * </pre>
 */
final class PackedMessages {
  /** Beside a larger payload, the overhead of a message is not worth a copy. */
  private static final int MAX_PAYLOAD_BYTES = 1_024;

  private static final int ENTRY_BYTES = Long.BYTES + Integer.BYTES;

  private final int firstSlot;
  private final int count;
  private final byte[] bytes;
  private final @Nullable String key;
  private final Headers headers;
  private final QoS qos;
  private final long ttlMillis;

  private PackedMessages(@Nullable Object[] slots, int from, int to) {
    Message first = at(slots, from);
    firstSlot = from;
    count = to - from;
    key = first.keyOrNull();
    headers = first.headers();
    qos = first.qos();
    ttlMillis = first.ttlMillis();
    int size = count * ENTRY_BYTES;
    for (int slot = from; slot < to; slot++) {
      size += at(slots, slot).size();
    }
    ByteBuffer out = ByteBuffer.allocate(size).position(count * ENTRY_BYTES);
    Message.PayloadReader append = out::put;
    for (int i = 0; i < count; i++) {
      Message message = at(slots, from + i);
      out.putLong(i * ENTRY_BYTES, message.createdMillis());
      out.putInt(i * ENTRY_BYTES + Long.BYTES, out.position());
      message.readPayload(append);
    }
    bytes = out.array();
  }

  private static Message at(@Nullable Object[] slots, int slot) {
    return (Message) Objects.requireNonNull(slots[slot]);
  }

  /** Replaces each run of similar messages in a range of slots. The end is exclusive. */
  static void pack(@Nullable Object[] slots, int from, int to) {
    int start = from;
    while (start < to) {
      int end = start + 1;
      if (slots[start] instanceof Message first && isPackable(first)) {
        while (end < to && slots[end] instanceof Message next && continues(first, next)) {
          end++;
        }
      }
      if (end - start > 1) {
        Arrays.fill(slots, start, end, new PackedMessages(slots, start, end));
      }
      start = end;
    }
  }

  private static boolean isPackable(Message message) {
    return message.size() <= MAX_PAYLOAD_BYTES
        && message.delayMillis() == 0
        && message.referenceOrNull() == null;
  }

  private static boolean continues(Message first, Message next) {
    return isPackable(next)
        && first.qos() == next.qos()
        && first.ttlMillis() == next.ttlMillis()
        && Objects.equals(first.keyOrNull(), next.keyOrNull())
        && areEqualInOrder(first.headers(), next.headers());
  }

  /** {@link Headers#equals} ignores the order, which subscribers can see. */
  private static boolean areEqualInOrder(Headers one, Headers other) {
    boolean equal = one.size() == other.size();
    for (int i = 0; equal && i < one.size(); i++) {
      equal = one.name(i).equals(other.name(i)) && one.value(i).equals(other.value(i));
    }
    return equal;
  }

  /** Returns a copy of the message that was in a slot. The copy keeps no other payload alive. */
  Message message(int slot) {
    int index = Objects.checkIndex(slot - firstSlot, count);
    return Message.builder(Arrays.copyOfRange(bytes, start(index), start(index + 1)))
        .key(key)
        .headers(headers)
        .qos(qos)
        .ttlMillis(ttlMillis)
        .createdMillis(ByteBuffer.wrap(bytes).getLong(index * ENTRY_BYTES))
        .build();
  }

  private int start(int index) {
    return index == count
        ? bytes.length
        : ByteBuffer.wrap(bytes).getInt(index * ENTRY_BYTES + Long.BYTES);
  }
}
