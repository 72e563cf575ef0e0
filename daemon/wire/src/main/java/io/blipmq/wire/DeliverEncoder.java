package io.blipmq.wire;

import io.blipmq.api.Message;
import io.blipmq.api.QoS;
import io.netty.buffer.ByteBuf;

/**
 * Writes a DELIVER frame, message by message: {@link #begin}, any number of {@link #append}, {@link
 * #end}. Stateless.
 */
public final class DeliverEncoder {
  private DeliverEncoder() {}

  /** Begins a frame for one cursor, and returns its start index for {@link #end}. */
  public static int begin(ByteBuf out, int subscription, int cursor) {
    int start = FrameEncoder.begin(out, FrameDescriptor.DELIVER, 0);
    out.writeInt(subscription).writeInt(cursor).writeInt(0);
    return start;
  }

  /** Adds a delivery at a QoS that may be lower than the message's own. */
  public static void append(ByteBuf out, long offset, int attempt, QoS qos, Message message) {
    append(out, offset, attempt, qos, message, MessageEncoder.NO_AGE);
  }

  /** Adds a delivery with the time since its receipt, or {@link MessageEncoder#NO_AGE}. */
  public static void append(
      ByteBuf out, long offset, int attempt, QoS qos, Message message, long ageMillis) {
    out.writeLong(offset).writeInt(attempt);
    MessageEncoder.encode(out, message, qos, ageMillis);
  }

  /** Names the delivery that was just added at an index, and those after it in the frame. */
  public static void name(ByteBuf out, int deliveryIndex, String name) {
    MessageEncoder.name(out, deliveryIndex + DeliverDescriptor.MESSAGE_OFFSET, name);
  }

  /** Completes the frame that begins at {@code start} with its message count and length. */
  public static void end(ByteBuf out, int start, int count) {
    out.setInt(start + DeliverDescriptor.COUNT_OFFSET, count);
    FrameEncoder.end(out, start);
  }
}
