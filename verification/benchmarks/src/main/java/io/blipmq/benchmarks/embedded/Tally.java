package io.blipmq.benchmarks.embedded;

import java.util.concurrent.CountDownLatch;

/**
 * Counts the messages that one consumer gets. Only the consumer's thread calls {@link #received};
 * {@link #expect} is called while no message is in flight.
 */
final class Tally {
  private final int payloadBytes;
  private volatile CountDownLatch done = new CountDownLatch(1);
  private long left;

  Tally(int payloadBytes) {
    this.payloadBytes = payloadBytes;
  }

  /** Prepares an exchange: the latch is counted down after this many messages. */
  void expect(long messages, CountDownLatch latch) {
    left = messages;
    done = latch;
  }

  /** Counts a received message. */
  void received(int bytes) {
    if (bytes != payloadBytes) {
      throw new IllegalStateException("got " + bytes + " bytes instead of " + payloadBytes);
    }
    if (--left == 0) {
      done.countDown();
    }
  }
}
