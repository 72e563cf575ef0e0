package io.blipmq.wire;

import io.blipmq.api.Message;
import io.netty.buffer.ByteBuf;

/** Decodes a DELIVER payload. Stateless. */
public final class DeliverDecoder {
  private DeliverDecoder() {}

  /**
   * Passes each delivery to the visitor.
   *
   * @throws MalformedFrameException if a delivery is malformed, after the earlier ones have been
   *     passed on; never fatal
   */
  public static void decode(ByteBuf payload, Visitor visitor) {
    int subscription = Fields.readInt(payload);
    int cursor = Fields.readInt(payload);
    int count = Fields.readElements(payload, DeliverDescriptor.MIN_DELIVERY_BYTES);
    MessageDecoder decoder = new MessageDecoder();
    visitor.begin(subscription, cursor, count);
    for (int i = 0; i < count; i++) {
      Fields.need(payload, DeliverDescriptor.MIN_DELIVERY_BYTES);
      long offset = payload.readLong();
      int attempt = payload.readInt();
      visitor.delivery(offset, attempt, decoder.decodeNamedDelivery(payload));
    }
    Fields.end(payload);
  }

  /** Receives the contents of a DELIVER frame. */
  public interface Visitor {
    /** Announces the frame's cursor and its number of deliveries. */
    void begin(int subscription, int cursor, int count);

    /** Receives the next delivery, whose message has its QoS and, in a pattern topic, its name. */
    void delivery(long offset, int attempt, Message message);
  }
}
