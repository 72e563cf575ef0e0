package io.blipmq.journal.format;

import io.blipmq.api.Headers;
import io.blipmq.api.Message;
import io.blipmq.api.QoS;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;

/** Decodes stored messages; the inverse of {@link StoredMessageEncoder}. Stateless. */
public final class StoredMessageDecoder {
  /** The size of a header with an empty name and value. */
  private static final int MIN_HEADER_BYTES = 2 * Integer.BYTES;

  private StoredMessageDecoder() {}

  public static Message decode(ByteBuffer source) throws MalformedRecordException {
    int flags = Byte.toUnsignedInt(source.get());
    int size = source.getInt();
    long created = number(flags, StoredMessageDescriptor.CREATED, source);
    long ttl = number(flags, StoredMessageDescriptor.TTL, source);
    long delay = number(flags, StoredMessageDescriptor.DELAY, source);
    long received = number(flags, StoredMessageDescriptor.RECEIVED, source);
    long visible = number(flags, StoredMessageDescriptor.VISIBLE, source);
    String key = (flags & StoredMessageDescriptor.KEY) == 0 ? null : text(source);
    int count =
        (flags & StoredMessageDescriptor.HEADERS) == 0 ? 0 : Short.toUnsignedInt(source.getShort());
    String name = null;
    if (count > 0 && source.remaining() >= Integer.BYTES && source.getInt(source.position()) == 0) {
      skip(source, Integer.BYTES);
      name = text(source);
      count--;
    }
    Headers headers = count == 0 ? Headers.empty() : headers(source, count);
    return Message.builder(bytes(source, size))
        .qos(QoS.of(flags & StoredMessageDescriptor.QOS_ONE))
        .createdMillis(created)
        .brokerTimes(received, visible)
        .ttlMillis(ttl)
        .delayMillis(delay)
        .key(key)
        .name(name)
        .headers(headers)
        .build();
  }

  /** Advances the buffer's position past one message. */
  public static void skip(ByteBuffer source) throws MalformedRecordException {
    int flags = source.get();
    int size = source.getInt();
    skip(source, Integer.bitCount(flags & StoredMessageDescriptor.TIMES) * Long.BYTES);
    if ((flags & StoredMessageDescriptor.KEY) != 0) {
      skip(source, source.getInt());
    }
    if ((flags & StoredMessageDescriptor.HEADERS) != 0) {
      for (int texts = 2 * Short.toUnsignedInt(source.getShort()); texts > 0; texts--) {
        skip(source, source.getInt());
      }
    }
    skip(source, size);
  }

  private static void skip(ByteBuffer source, int length) throws MalformedRecordException {
    if (length < 0 || length > source.remaining()) {
      throw new MalformedRecordException(
          "a length of " + length + " with " + source.remaining() + " bytes left");
    }
    source.position(source.position() + length);
  }

  static String text(ByteBuffer source) throws MalformedRecordException {
    return new String(bytes(source, source.getInt()), StandardCharsets.UTF_8);
  }

  private static long number(int flags, int flag, ByteBuffer source) {
    return (flags & flag) == 0 ? 0 : source.getLong();
  }

  private static Headers headers(ByteBuffer source, int count) throws MalformedRecordException {
    if (count * MIN_HEADER_BYTES > source.remaining()) {
      throw new MalformedRecordException(
          count + " headers with " + source.remaining() + " bytes left");
    }
    String[] pairs = new String[2 * count];
    for (int i = 0; i < pairs.length; i++) {
      pairs[i] = text(source);
    }
    return Headers.ofPairs(pairs);
  }

  private static byte[] bytes(ByteBuffer source, int length) throws MalformedRecordException {
    if (length < 0 || length > source.remaining()) {
      throw new MalformedRecordException(
          "a length of " + length + " with " + source.remaining() + " bytes left");
    }
    byte[] bytes = new byte[length];
    source.get(bytes);
    return bytes;
  }
}
