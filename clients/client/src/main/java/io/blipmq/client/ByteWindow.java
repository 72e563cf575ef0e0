package io.blipmq.client;

import io.blipmq.wire.FrameDescriptor;

/**
 * Limits the payload bytes that are on their way to a consumer, or wait in its inbox without having
 * been offered to the program. Event loop only.
 *
 * <p>The broker holds back a message that exceeds its byte credit. So the credit is renewed as soon
 * as the largest message would not fit, unless the program still has plenty to read.
 */
final class ByteWindow {
  /** The credit is renewed only while at most this much waits in the inbox. */
  static final int LOW_BYTES = 4 << 20;

  private static final int WINDOW_BYTES = FrameDescriptor.MAX_LENGTH + 2 * LOW_BYTES;

  private final Inbox inbox;

  private long creditLeft;

  ByteWindow(Inbox inbox) {
    this.inbox = inbox;
  }

  /** Returns the first credit of a new connection. It is never 0, which would mean no limit. */
  int open() {
    creditLeft = 1;
    return 1 + grant();
  }

  void arrived(int bytes) {
    creditLeft -= bytes;
  }

  /** Returns whether the broker may be waiting for credit. */
  boolean isLow() {
    return creditLeft < FrameDescriptor.MAX_LENGTH;
  }

  /** Returns the credit to add now, and counts it as granted. */
  int grant() {
    if (!isLow()) {
      return 0;
    }
    long waiting = inbox.watchUnofferedBytes();
    int credit = waiting > LOW_BYTES ? 0 : (int) (WINDOW_BYTES - waiting - creditLeft);
    creditLeft += credit;
    return credit;
  }
}
