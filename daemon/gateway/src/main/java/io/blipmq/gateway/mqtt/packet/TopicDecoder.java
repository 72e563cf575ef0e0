package io.blipmq.gateway.mqtt.packet;

import io.netty.buffer.ByteBuf;

/**
 * Reads the topic of a PUBLISH. It caches the previous topic, because most clients repeat it. Used
 * by one thread.
 */
final class TopicDecoder {
  /** Longer topics are not cached. */
  private static final int MAX_CACHED_BYTES = 256;

  /** A client whose topic has changed this often in a row gets it cached only as often. */
  private static final int CHANGES = 8;

  private static final long[] NO_WORDS = {};

  private String cached = "";

  /** The size of the cached topic on the wire, including its length field; 0 for none. */
  private int bytes;

  /** The encoded topic, as {@link #word} reads it. */
  private long[] words = NO_WORDS;

  private int changes;

  String decode(ByteBuf in) {
    int start = in.readerIndex();
    if (bytes > 0 && bytes <= in.readableBytes() && isCached(in, start)) {
      in.readerIndex(start + bytes);
      changes = 0;
      return cached;
    }
    String topic = TopicSyntax.name(in, "topic");
    changes = changes < 2 * CHANGES ? changes + 1 : CHANGES + 1;
    if ((changes < CHANGES || changes == 2 * CHANGES)
        && in.readerIndex() - start <= MAX_CACHED_BYTES) {
      cached = topic;
      bytes = in.readerIndex() - start;
      int count = Math.ceilDiv(bytes, Long.BYTES);
      words = words.length == count ? words : new long[count];
      for (int i = 0; i < count; i++) {
        words[i] = word(in, start, i);
      }
    }
    return topic;
  }

  private boolean isCached(ByteBuf in, int start) {
    for (int i = 0; i < words.length; i++) {
      if (words[i] != word(in, start, i)) {
        return false;
      }
    }
    return true;
  }

  /** Reads up to eight bytes of the topic. The last word may overlap the one before it. */
  private long word(ByteBuf in, int start, int index) {
    if (bytes >= Long.BYTES) {
      return in.getLong(start + Math.min(index * Long.BYTES, bytes - Long.BYTES));
    }
    long word = 0;
    for (int i = 0; i < bytes; i++) {
      word = word << Byte.SIZE | in.getUnsignedByte(start + i);
    }
    return word;
  }
}
