package io.blipmq.gateway.connection;

import io.netty.buffer.ByteBuf;
import java.util.ArrayDeque;
import java.util.function.LongSupplier;

/**
 * The bytes that were read from a connection but not yet consumed by its protocol. They are passed
 * on while the protocol accepts them and the peer reads its answers. Reading stops while any are
 * left, or too many answers are unread. Used on the connection's event loop.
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

  /** The protocol that consumes the bytes. */
  @FunctionalInterface
  interface Taker {
    /**
     * Consumes at least one byte, unless the protocol cannot continue.
     *
     * @return false if it cannot continue now; call {@link #feed} when it can
     */
    boolean take(ByteBuf bytes);
  }

  /**
   * Creates an empty buffer.
   *
   * @param begun returns how many bytes of an incomplete command the protocol holds
   */
  InboundBuffer(OutboundBuffer outbound, ReadGate gate, Taker taker, LongSupplier begun) {
    this.outbound = outbound;
    this.gate = gate;
    this.taker = taker;
    this.begun = begun;
    this.held = outbound.received(this::heldBytes);
    this.input = outbound.input();
    input.measureWith(this::unhandledBytes);
  }

  private long unhandledBytes() {
    return waiting.stream().mapToLong(ByteBuf::readableBytes).sum();
  }

  private long heldBytes() {
    long bytes = begun.getAsLong();
    for (ByteBuf each : waiting) {
      bytes += each.capacity();
    }
    return bytes;
  }

  /** Takes ownership of received bytes. */
  void add(ByteBuf bytes) {
    outbound.connection().countReceived(bytes.readableBytes());
    waiting.addLast(bytes);
    if (waiting.size() == 1) {
      feed();
    }
  }

  /** Passes bytes on. Call it after new input, a change of writability, or the end of a pause. */
  void feed() {
    if (feeding) {
      // This is a reentrant call, caused by a write that changed the writability.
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

  /** Releases the bytes after the connection has ended. */
  void release() {
    released = true;
    waiting.forEach(ByteBuf::release);
    waiting.clear();
    input.pending(false);
  }
}
