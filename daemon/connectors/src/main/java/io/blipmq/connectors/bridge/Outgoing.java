package io.blipmq.connectors.bridge;

/** A packet on its way to an MQTT broker. The writer thread updates it; any thread may read it. */
final class Outgoing {
  enum Kind {
    /** The broker does not answer, or its answer is not tracked. */
    PLAIN,

    /** A PUBLISH at QoS 1. */
    ANSWERED,
    PING,

    /** A WebSocket pong, which is a frame already. */
    PONG
  }

  /**
   * The pauses with which {@link Suspects} has a packet written in three steps: its header, its
   * body, and its last byte.
   *
   * @param leadNanos the pause before the header
   * @param pauseNanos the pause after the header, and after the body
   */
  record Steps(long leadNanos, long pauseNanos) {
    static final Steps NONE = new Steps(0, 0);
  }

  final Kind kind;
  final int size;
  final Steps steps;

  /** The position of its end in the connection's bytes, once the writer has begun it. */
  volatile long end = Long.MAX_VALUE;

  /** When its header or its last byte was last written as a step; meaningful once it has begun. */
  volatile long stepNanos;

  volatile boolean written;

  Outgoing(Kind kind, int size, Steps steps) {
    this.kind = kind;
    this.size = size;
    this.steps = steps;
  }

  boolean hasBegun() {
    return end != Long.MAX_VALUE;
  }
}
