package io.blipmq.wire;

import static io.blipmq.wire.MessageDescriptor.AGE;
import static io.blipmq.wire.MessageDescriptor.ALL_FLAGS;
import static io.blipmq.wire.MessageDescriptor.CREATED;
import static io.blipmq.wire.MessageDescriptor.DELAY;
import static io.blipmq.wire.MessageDescriptor.HEADERS;
import static io.blipmq.wire.MessageDescriptor.KEY;
import static io.blipmq.wire.MessageDescriptor.MIN_BYTES;
import static io.blipmq.wire.MessageDescriptor.MIN_HEADER_BYTES;
import static io.blipmq.wire.MessageDescriptor.NAME;
import static io.blipmq.wire.MessageDescriptor.QOS;
import static io.blipmq.wire.MessageDescriptor.TTL;
import static io.blipmq.wire.MessageDescriptor.USUAL_FLAGS;

import io.blipmq.api.BlipException;
import io.blipmq.api.Headers;
import io.blipmq.api.Message;
import io.blipmq.api.QoS;
import io.netty.buffer.ByteBuf;
import org.jspecify.annotations.Nullable;

/** Decodes the messages of one batch in order. Used by one thread, for one batch. */
final class MessageDecoder {
  private long nowMillis;

  /** The last name in the batch; null if it has had none. */
  private @Nullable String name;

  Message decode(ByteBuf in) {
    return decode(in, ALL_FLAGS);
  }

  /** Like {@link #decode(ByteBuf)}, for a message that may have a name. */
  Message decodeNamed(ByteBuf in) {
    return decode(in, ALL_FLAGS | NAME);
  }

  /**
   * Decodes a message from a subscription. If it has a TTL, it gets a time of receipt by this
   * process's clock; without an age, it counts as just received.
   */
  Message decodeDelivered(ByteBuf in) {
    return decode(in, ALL_FLAGS | AGE);
  }

  /** Like {@link #decodeDelivered}, for a message that may have a name. */
  Message decodeNamedDelivery(ByteBuf in) {
    return decode(in, ALL_FLAGS | AGE | NAME);
  }

  private Message decode(ByteBuf in, int allowed) {
    Fields.need(in, MIN_BYTES);
    int flags = in.readUnsignedByte();
    int length = in.readInt();
    if ((flags & ~allowed) != 0) {
      throw MalformedFrameException.payload("message flags " + flags + "; use at most " + allowed);
    }
    String key = null;
    Headers headers = Headers.empty();
    long ttl = 0;
    long delay = 0;
    if ((flags & ~USUAL_FLAGS) != 0) {
      key = (flags & KEY) == 0 ? null : Fields.readText(in);
      headers = (flags & HEADERS) == 0 ? headers : readHeaders(in);
      ttl = (flags & TTL) == 0 ? 0 : Fields.readNotNegative(in, "TTL");
      delay = (flags & DELAY) == 0 ? 0 : Fields.readNotNegative(in, "delay");
    }
    long created = (flags & CREATED) == 0 ? now() : Fields.readNotNegative(in, "creation time");
    long age = (flags & AGE) == 0 ? 0 : Fields.readNotNegative(in, "age");
    long received = ttl == 0 || (allowed & AGE) == 0 ? 0 : Math.max(1, now() - age);
    Fields.need(in, Integer.toUnsignedLong(length));
    Message.Builder message = Message.builder(Payloads.read(in, length));
    name = (flags & NAME) == 0 ? name : Fields.readText(in);
    return message
        .name(name)
        .qos((flags & QOS) == 0 ? QoS.AT_MOST_ONCE : QoS.AT_LEAST_ONCE)
        .key(key)
        .headers(headers)
        .ttlMillis(ttl)
        .delayMillis(delay)
        .createdMillis(created)
        .brokerTimes(received, 0)
        .build();
  }

  /** Returns the current time. Reads the clock once per batch. */
  private long now() {
    if (nowMillis == 0) {
      nowMillis = System.currentTimeMillis();
    }
    return nowMillis;
  }

  private static Headers readHeaders(ByteBuf in) {
    int count = Fields.readShort(in);
    Fields.need(in, (long) count * MIN_HEADER_BYTES);
    String[] pairs = new String[2 * count];
    for (int i = 0; i < pairs.length; i += 2) {
      pairs[i] = Fields.readText(in);
      pairs[i + 1] = Fields.readText(in, Fields.readElements(in, 1));
    }
    try {
      return Headers.ofPairs(pairs);
    } catch (BlipException.InvalidRequest e) {
      throw MalformedFrameException.payload(String.valueOf(e.getMessage()));
    }
  }
}
