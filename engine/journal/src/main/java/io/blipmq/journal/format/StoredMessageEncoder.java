package io.blipmq.journal.format;

import io.blipmq.api.Headers;
import io.blipmq.api.Message;
import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.util.List;

/** Encodes messages as {@link StoredMessageDescriptor} describes. Not thread-safe. */
final class StoredMessageEncoder implements Message.PayloadReader {
  private ByteBuffer target = ByteBuffer.allocate(0).order(ByteOrder.LITTLE_ENDIAN);

  /** Returns the encoded size of a message. Any thread. */
  static long bytes(Message message) {
    long bytes = (long) StoredMessageDescriptor.FIXED_BYTES + message.size();
    String key = message.keyOrNull();
    bytes += key == null ? 0 : TextEncoder.bytes(key);
    bytes += message.createdMillis() == 0 ? 0 : Long.BYTES;
    bytes += message.ttlMillis() == 0 ? 0 : Long.BYTES;
    bytes += message.delayMillis() == 0 ? 0 : Long.BYTES;
    bytes += received(message) == 0 ? 0 : Long.BYTES;
    bytes += visible(message) == 0 ? 0 : Long.BYTES;
    Headers headers = message.headers();
    String name = message.nameOrNull();
    if (hasHeaders(message)) {
      bytes += Short.BYTES + (name == null ? 0 : Integer.BYTES + TextEncoder.bytes(name));
      for (int i = 0; i < headers.size(); i++) {
        bytes += TextEncoder.bytes(headers.name(i)) + TextEncoder.bytes(headers.value(i));
      }
    }
    return bytes;
  }

  void encode(Message message, ByteBuffer buffer) {
    buffer.put((byte) flags(message)).putInt(message.size());
    putUnlessZero(message.createdMillis(), buffer);
    putUnlessZero(message.ttlMillis(), buffer);
    putUnlessZero(message.delayMillis(), buffer);
    putUnlessZero(received(message), buffer);
    putUnlessZero(visible(message), buffer);
    String key = message.keyOrNull();
    if (key != null) {
      TextEncoder.encode(key, buffer);
    }
    Headers headers = message.headers();
    if (hasHeaders(message)) {
      String name = message.nameOrNull();
      buffer.putShort((short) (headers.size() + (name == null ? 0 : 1)));
      if (name != null) {
        TextEncoder.encode(name, buffer.putInt(0));
      }
      for (int i = 0; i < headers.size(); i++) {
        TextEncoder.encode(headers.name(i), buffer);
        TextEncoder.encode(headers.value(i), buffer);
      }
    }
    target = buffer;
    message.readPayload(this);
  }

  @Override
  public void read(byte[] array, int start, int length) {
    target.put(array, start, length);
  }

  private static boolean hasHeaders(Message message) {
    return message.headers().size() > 0 || message.nameOrNull() != null;
  }

  private static int flags(Message message) {
    return message.qos().level()
        | (message.keyOrNull() == null ? 0 : StoredMessageDescriptor.KEY)
        | (hasHeaders(message) ? StoredMessageDescriptor.HEADERS : 0)
        | (message.ttlMillis() == 0 ? 0 : StoredMessageDescriptor.TTL)
        | (message.delayMillis() == 0 ? 0 : StoredMessageDescriptor.DELAY)
        | (message.createdMillis() == 0 ? 0 : StoredMessageDescriptor.CREATED)
        | (received(message) == 0 ? 0 : StoredMessageDescriptor.RECEIVED)
        | (visible(message) == 0 ? 0 : StoredMessageDescriptor.VISIBLE);
  }

  /** Returns whether one of the messages has the broker's times. */
  static boolean hasBrokerTimes(List<Message> messages) {
    for (int i = 0; i < messages.size(); i++) {
      if (messages.get(i).hasBrokerTimes()) {
        return true;
      }
    }
    return false;
  }

  /** Returns the time of receipt, or 0 if the creation time implies it. */
  private static long received(Message message) {
    return message.hasBrokerTimes() && message.receivedMillis() != message.createdMillis()
        ? message.receivedMillis()
        : 0;
  }

  /** Returns the time of visibility, or 0 if the time of receipt implies it. */
  private static long visible(Message message) {
    return message.hasBrokerTimes() && message.visibleMillis() != message.receivedMillis()
        ? message.visibleMillis()
        : 0;
  }

  private static void putUnlessZero(long value, ByteBuffer buffer) {
    if (value != 0) {
      buffer.putLong(value);
    }
  }
}
