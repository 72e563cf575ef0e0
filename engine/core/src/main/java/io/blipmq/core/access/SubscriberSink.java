package io.blipmq.core.access;

import io.blipmq.api.Gap;
import io.blipmq.api.Message;
import io.blipmq.core.delivery.DeliverySink;

/**
 * Receives the messages and notices of a {@link Subscriber}, in order. Must not block, and may call
 * only {@link Subscriber#bookmark}.
 */
public interface SubscriberSink extends DeliverySink {
  /** Reports that messages are missing before the next one, or may be. */
  void gap(Gap gap);

  /** Reports that a scan of the retained values begins, or begins again. */
  void syncing();

  /**
   * Offers a retained value, at QoS 0. An empty one is a removal, and can come outside a scan.
   *
   * @param offset its offset in the partition; -1 if that is unknown
   * @return false if there is no room; the value is then offered again by the next poll
   */
  boolean retained(String topic, int partition, long offset, Message message);

  /**
   * Reports that each topic with a retained value has had a message since {@link #syncing}, from
   * the scan or as a change. So every other topic has no value.
   */
  void synced();
}
