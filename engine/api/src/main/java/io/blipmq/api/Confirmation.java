package io.blipmq.api;

/**
 * The broker's confirmation that it has accepted a message or batch.
 *
 * @param partition the partition that the message was stored in
 * @param offset the offset of the message, or of the first message of a batch; may be {@link
 *     #UNKNOWN_OFFSET}
 * @param count the number of messages confirmed; their offsets are contiguous
 * @param durability how durable the message was at the time of the confirmation
 */
public record Confirmation(int partition, long offset, int count, Durability durability) {
  /**
   * The offset reported when the real one is not known. This applies to a QoS 0 message sent to a
   * remote broker, to a delayed message (which gets its offset when it becomes visible), and to a
   * duplicate, whether it was resent after a reconnect or has a known {@linkplain
   * Message.Builder#dedupId deduplication id}.
   */
  public static final long UNKNOWN_OFFSET = -1;
}
