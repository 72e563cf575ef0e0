package io.blipmq.gateway.connection;

import io.netty.buffer.ByteBuf;
import java.util.ArrayDeque;
import java.util.function.LongSupplier;

/**
 * What has been read from a connection and not been taken yet; the first buffer perhaps in part. It
 * is taken as long as the protocol goes on and the peer reads its answers. While something is left,
 * or the answers are too many, nothing more is read. On the connection's event loop.
 */
final class InboundBuffer {
  private final OutboundBuffer outbound;
  private final ReadGate gate;
  private final Taker taker;
  private final LongSupplier begun;
  private final BufferMemory.Buffer held;
  private final ArrayDeque<ByteBuf> waiting = new ArrayDeque<>(1);
  private final PendingInput input;
  private boolean feeding;
  private boolean released;

  /** The protocol. */
  @FunctionalInterface
  interface Taker {
    /**
     * Takes at least something of what has come, unless it can't go on.
     *
     * @return false if it can't for now; whoever makes it go on calls {@link #feed}
     */
    boolean take(ByteBuf bytes);
  }

  /**
   * Nothing has come yet.
   *
   * @param begun bytes that the protocol has taken of a command that is not complete
   */
  InboundBuffer(OutboundBuffer outbound, ReadGate gate, Taker taker, LongSupplier begun) {
    this.outbound = outbound;
    this.gate = gate;
    this.taker = taker;
    this.begun = begun;
    this.held = outbound.received(this::heldBytes);
    this.input = outbound.input();
  }

  private long heldBytes() {
    long bytes = begun.getAsLong();
    for (ByteBuf each : waiting) {
      bytes += each.capacity();
    }
    return bytes;
  }

  /** Something has been read; it is this one's now. */
  void add(ByteBuf bytes) {
    outbound.connection().countReceived(bytes.readableBytes());
    waiting.addLast(bytes);
    if (waiting.size() == 1) {
      feed();
    }
  }

  /** Goes on: something has come, the socket takes more, or the protocol can. */
  void feed() {
    if (feeding) {
      // A write has changed the writability while something is being taken.
      return;
    }
    feeding = true;
    boolean on = true;
    while (on && !waiting.isEmpty()) {
      ByteBuf bytes = waiting.getFirst();
      try {
        on = taker.take(bytes);
      } finally {
        if (!released && !bytes.isReadable()) {
          waiting.removeFirst().release();
        }
      }
    }
    feeding = false;
    held.changed();
    input.pending(!waiting.isEmpty());
    if (!waiting.isEmpty() || outbound.overfull()) {
      gate.close(ReadGate.Reason.UNREAD_ANSWERS);
    } else {
      gate.open(ReadGate.Reason.UNREAD_ANSWERS);
    }
  }

  /** The connection is gone. */
  void release() {
    released = true;
    waiting.forEach(ByteBuf::release);
    waiting.clear();
    input.pending(false);
  }
}
