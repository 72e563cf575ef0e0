package io.blipmq.gateway.flatbuffers;

import io.blipmq.api.BlipException;
import io.blipmq.api.Message;
import io.blipmq.api.QoS;
import io.blipmq.core.topic.DeliverySource;
import io.blipmq.gateway.connection.Feed;
import io.blipmq.gateway.connection.FeedScheduler;
import io.netty.buffer.ByteBuf;
import java.util.function.Consumer;

/** A subscription to one topic, which writes its messages as buffers. On the connection's loop. */
final class MessageFeed extends Feed {
  /**
   * The low bits of an id, which hold the position in the topic. The others hold the topic's
   * number.
   */
  private static final int PLACE_BITS = 40;

  private static final long PLACE_MASK = (1L << PLACE_BITS) - 1;

  private final long topicBits;
  private final Consumer<BlipException> whenEnded;

  MessageFeed(FeedScheduler scheduler, int topicId, Consumer<BlipException> whenEnded) {
    super(scheduler);
    this.topicBits = (long) topicId << PLACE_BITS;
    this.whenEnded = whenEnded;
  }

  @Override
  protected boolean write(
      ByteBuf out, DeliverySource cursor, long offset, int attempt, QoS qos, Message message) {
    int partitions = cursor.partitionCount();
    long place = offset * partitions + cursor.partitionIndex();
    ServerBuffers.message(out, topicBits | (place & PLACE_MASK), message);
    return true;
  }

  @Override
  protected void ended(BlipException reason) {
    whenEnded.accept(reason);
  }
}
