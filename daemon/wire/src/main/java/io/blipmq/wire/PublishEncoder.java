package io.blipmq.wire;

import static io.blipmq.wire.PublishDescriptor.TOPIC_LENGTH_OFFSET;

import io.blipmq.api.Durability;
import io.blipmq.api.Message;
import io.blipmq.api.Routing;
import io.netty.buffer.ByteBuf;

/**
 * Writes a PUBLISH frame of version 2, message by message: {@link #begin}, any number of {@link
 * #append}, {@link #end}. Stateless.
 */
public final class PublishEncoder {
  private PublishEncoder() {}

  /**
   * Begins a frame.
   *
   * @param correlationId the id for the answer; with 0, only a failure is answered
   * @param topic the topic's name in UTF-8, at most 65,535 bytes
   * @return the frame's start index, for {@link #end}
   */
  public static int begin(ByteBuf out, long correlationId, PublishHeader header, byte[] topic) {
    int start = FrameEncoder.begin(out, FrameDescriptor.PUBLISH, correlationId);
    Durability atLeast = header.atLeast();
    out.writeByte(flags(header))
        .writeByte(atLeast == Durability.MEMORY ? 0 : ChoiceCodes.of(atLeast))
        .writeInt(header.deadlineMillis())
        .writeLong(header.producer())
        .writeLong(header.sequence())
        .writeShort(topic.length)
        .writeBytes(topic);
    if (header.routing() instanceof Routing.ToPartition to) {
      out.writeShort(to.partition());
    }
    out.writeInt(0);
    return start;
  }

  private static int flags(PublishHeader header) {
    int routing =
        switch (header.routing()) {
          case Routing.ByKey ignored -> 0;
          case Routing.RoundRobin ignored -> PublishDescriptor.ROUND_ROBIN;
          case Routing.Random ignored -> PublishDescriptor.RANDOM;
          case Routing.ToPartition ignored -> PublishDescriptor.TO_PARTITION;
        };
    return routing
        | (header.unit() ? PublishDescriptor.UNIT : 0)
        | (header.waits() ? 0 : PublishDescriptor.NO_WAIT);
  }

  /**
   * Adds a message.
   *
   * @throws io.blipmq.api.BlipException.InvalidRequest as {@link MessageEncoder#encode} does
   */
  public static void append(ByteBuf out, Message message) {
    MessageEncoder.encode(out, message, message.qos());
  }

  /** Sends the message that was just added at an index, and those after it, to another topic. */
  public static void name(ByteBuf out, int messageIndex, String topic) {
    MessageEncoder.name(out, messageIndex, topic);
  }

  /** Completes the frame that begins at {@code start} with its message count and length. */
  public static void end(ByteBuf out, int start, int count) {
    int behindTopic =
        start + TOPIC_LENGTH_OFFSET + 2 + out.getUnsignedShort(start + TOPIC_LENGTH_OFFSET);
    int routing = out.getByte(start + FrameDescriptor.PAYLOAD_OFFSET) & PublishDescriptor.ROUTING;
    out.setInt(behindTopic + (routing == PublishDescriptor.TO_PARTITION ? 2 : 0), count);
    FrameEncoder.end(out, start);
  }
}
