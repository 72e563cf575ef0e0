package io.blipmq.gateway.frame;

import io.blipmq.api.Message;
import io.blipmq.api.QoS;
import io.blipmq.core.delivery.ConsumerState;
import io.blipmq.core.delivery.DeliverySink;
import io.blipmq.core.delivery.Disposition;
import io.blipmq.core.topic.DeliverySource;
import io.blipmq.gateway.connection.OutboundBuffer;
import io.blipmq.wire.PollFrameCodec;

/**
 * A version 1 subscription, which sends one message per POLL. A delivery tag has the partition in
 * its highest 16 bits, and the offset plus one in the others. Used on the connection's event loop.
 */
final class PollSubscription implements DeliverySink {
  private static final int PARTITION_SHIFT = 48;
  private static final long OFFSET_MASK = (1L << PARTITION_SHIFT) - 1;

  private final ConsumerState consumer;
  private final OutboundBuffer outbound;
  private int[] cursorOfPartition = {0};

  /** The latest delivery of each partition supplies the high bits that a tag has no room for. */
  private long[] latestOffsets = {0};

  private long pollId;

  PollSubscription(ConsumerState consumer, OutboundBuffer outbound) {
    this.consumer = consumer;
    this.outbound = outbound;
  }

  ConsumerState consumer() {
    return consumer;
  }

  /** Sends the next message; false if there is none. */
  boolean poll(long correlationId) {
    pollId = correlationId;
    if (consumer.credit() == 0) {
      consumer.addCredit(1, 0);
    }
    return consumer.poll(this, 1) > 0;
  }

  @Override
  public boolean accept(DeliverySource cursor, long offset, int attempt, QoS qos, Message message) {
    int partition = cursor.partitionIndex();
    if (partition >= cursorOfPartition.length) {
      cursorOfPartition = java.util.Arrays.copyOf(cursorOfPartition, partition + 1);
      latestOffsets = java.util.Arrays.copyOf(latestOffsets, partition + 1);
    }
    cursorOfPartition[partition] = cursor.id();
    latestOffsets[partition] = offset;
    long id =
        qos == QoS.AT_LEAST_ONCE
            ? ((long) partition << PARTITION_SHIFT) | ((offset + 1) & OFFSET_MASK)
            : pollId;
    PollFrameCodec.publish(outbound.buffer(), id, qos, cursor.topicOf(message), message);
    return true;
  }

  /** Settles a delivery; false if there is none of that tag. */
  boolean accept(long tag) {
    int partition = (int) (tag >>> PARTITION_SHIFT);
    if (partition >= cursorOfPartition.length) {
      return false;
    }
    long latest = latestOffsets[partition];
    long offset = latest + (((tag - 1 - latest) << Short.SIZE) >> Short.SIZE);
    return offset >= 0
        && cursorOfPartition[partition] != 0
        && consumer.settle(cursorOfPartition[partition], offset, offset, Disposition.ACCEPT) == 0;
  }
}
