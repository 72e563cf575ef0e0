package io.blipmq.gateway.frame;

import io.netty.buffer.ByteBuf;

/** A connection that has said which version it speaks. On the connection's event loop. */
interface FrameSession {
  /**
   * A frame that is neither HELLO nor AUTH.
   *
   * @throws io.blipmq.wire.MalformedFrameException if it can't be read
   * @throws io.blipmq.api.BlipException if it can't be done
   */
  void frame(int type, long correlationId, ByteBuf payload);

  /** All frames that have come are read. */
  default void framesRead() {}

  /** Writes the deliveries and replies that are due, as far as the socket takes them. */
  default void writeDue() {}

  /** The server is going down. */
  default void goingDown() {}

  /** The connection is gone. */
  void closed();
}
