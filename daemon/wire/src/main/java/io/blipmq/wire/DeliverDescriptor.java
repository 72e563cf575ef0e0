package io.blipmq.wire;

/**
 * The layout of a DELIVER payload.
 *
 * <pre>
 *   0               1               2               3
 *  +---------------+---------------+---------------+---------------+
 *  |                     u32 subscription id                       |
 *  +---------------------------------------------------------------+
 *  |                     u32 cursor id                             |
 *  +---------------------------------------------------------------+
 *  |                     u32 count                                 |
 *  +===============================================================+
 *  |                     u64 offset                                |  count
 *  |                                                               |  times
 *  +---------------------------------------------------------------+
 *  |                     u32 attempt                               |
 *  +---------------------------------------------------------------+
 *  |  message                                                     ...
 *  +===============================================================+
 * </pre>
 */
final class DeliverDescriptor {
  /** The offset of the count from the start of the frame. */
  static final int COUNT_OFFSET = FrameDescriptor.PAYLOAD_OFFSET + 8;

  /** The offset of the message from the start of its delivery. */
  static final int MESSAGE_OFFSET = 12;

  static final int MIN_DELIVERY_BYTES = MESSAGE_OFFSET + MessageDescriptor.MIN_BYTES;

  private DeliverDescriptor() {}
}
