package io.blipmq.wire;

import static io.blipmq.wire.PublishDescriptor.ALL_FLAGS;
import static io.blipmq.wire.PublishDescriptor.FIXED_BYTES;
import static io.blipmq.wire.PublishDescriptor.NO_WAIT;
import static io.blipmq.wire.PublishDescriptor.RANDOM;
import static io.blipmq.wire.PublishDescriptor.ROUND_ROBIN;
import static io.blipmq.wire.PublishDescriptor.ROUTING;
import static io.blipmq.wire.PublishDescriptor.TO_PARTITION;
import static io.blipmq.wire.PublishDescriptor.UNIT;

import io.blipmq.api.BlipException;
import io.blipmq.api.Durability;
import io.blipmq.api.Message;
import io.blipmq.api.Routing;
import io.netty.buffer.ByteBuf;
import io.netty.buffer.ByteBufUtil;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.List;

/**
 * Decodes a version 2 PUBLISH payload in place: call {@link #header}, then {@link #topic}, then
 * {@link #messages}. One thread reuses an instance for successive payloads.
 */
public final class PublishDecoder {
  private int topicFrom;
  private int topicBytes;
  private byte[] lastName = {};
  private String lastTopic = "";

  /**
   * Reads the fields before the messages, and leaves the reader index at the message count.
   *
   * @throws MalformedFrameException if they are malformed; never fatal
   */
  public PublishHeader header(ByteBuf payload) {
    Fields.need(payload, FIXED_BYTES);
    int flags = payload.readUnsignedByte();
    if ((flags & ~ALL_FLAGS) != 0) {
      throw MalformedFrameException.payload("PUBLISH flags " + flags + "; use 0 to " + ALL_FLAGS);
    }
    Durability atLeast = ChoiceCodes.durability(payload.readUnsignedByte());
    int deadline = Fields.readCount(payload);
    long producer = payload.readLong();
    long sequence = payload.readLong();
    topicBytes = payload.readUnsignedShort();
    Fields.need(payload, topicBytes);
    topicFrom = payload.readerIndex();
    payload.skipBytes(topicBytes);
    return new PublishHeader(
        (flags & UNIT) != 0,
        atLeast,
        deadline,
        producer,
        sequence,
        (flags & NO_WAIT) == 0,
        routing(flags, payload));
  }

  private static Routing routing(int flags, ByteBuf payload) {
    return switch (flags & ROUTING) {
      case ROUND_ROBIN -> Routing.roundRobin();
      case RANDOM -> Routing.random();
      case TO_PARTITION -> toPartition(Fields.readShort(payload));
      default -> Routing.byKey();
    };
  }

  private static Routing toPartition(int partition) {
    try {
      return Routing.toPartition(partition);
    } catch (BlipException.InvalidRequest e) {
      throw MalformedFrameException.payload(String.valueOf(e.getMessage()));
    }
  }

  /**
   * Returns the topic's name, reusing the previous payload's string if it is the same.
   *
   * @throws MalformedFrameException if it is not UTF-8; never fatal
   */
  public String topic(ByteBuf payload) {
    if (isLastTopic(payload)) {
      return lastTopic;
    }
    byte[] name = ByteBufUtil.getBytes(payload, topicFrom, topicBytes);
    String topic = new String(name, StandardCharsets.UTF_8);
    // Decoding replaces ill-formed bytes with U+FFFD.
    if (topic.indexOf('\uFFFD') >= 0
        && !ByteBufUtil.isText(payload, topicFrom, topicBytes, StandardCharsets.UTF_8)) {
      throw MalformedFrameException.payload("topic is not UTF-8");
    }
    lastName = name;
    lastTopic = topic;
    return topic;
  }

  private boolean isLastTopic(ByteBuf payload) {
    if (topicBytes != lastName.length) {
      return false;
    }
    // A client's topics usually share their first levels.
    for (int i = topicBytes - 1; i >= 0; i--) {
      if (payload.getByte(topicFrom + i) != lastName[i]) {
        return false;
      }
    }
    return true;
  }

  /**
   * Reads the messages. They do not refer to the buffer. One without a {@linkplain
   * Message#nameOrNull name} is for the frame's topic, and precedes all those with a name.
   *
   * @throws MalformedFrameException if one is malformed; never fatal
   * @throws BlipException.TooLarge if they would take too much of the heap
   */
  public List<Message> messages(ByteBuf payload) {
    return messages(payload, new BatchOverhead());
  }

  List<Message> messages(ByteBuf payload, BatchOverhead overhead) {
    int count = Fields.readElements(payload, MessageDescriptor.MIN_BYTES);
    if (count == 0) {
      throw MalformedFrameException.payload("PUBLISH without a message; send at least one");
    }
    overhead.expect(count);
    MessageDecoder decoder = new MessageDecoder();
    List<Message> messages = new ArrayList<>(count);
    for (int i = 0; i < count; i++) {
      Message message = decoder.decodeNamed(payload);
      overhead.add(message);
      messages.add(message);
    }
    Fields.end(payload);
    return messages;
  }
}
