package io.blipmq.gateway.connection;

import io.netty.buffer.ByteBuf;
import io.netty.buffer.Unpooled;
import io.netty.channel.Channel;
import java.util.function.LongSupplier;
import org.jspecify.annotations.Nullable;

/**
 * The bytes on their way to one connection: frames are encoded into one buffer, which goes to the
 * socket in one write. On the connection's event loop only. Between writes it holds nothing.
 */
public final class OutboundBuffer {
  private static final int SMALLEST = 256;
  private static final int LARGEST = 512 * 1024;
  private static final int OVERFULL = 1024 * 1024;
  private static final int ENOUGH = 128 * 1024;
  private static final int ENOUGH_WHERE_SHORT = 16 * 1024;

  private final Channel channel;
  private final ClientConnection connection;
  private final GatewayStats stats;
  private final BufferMemory memory;
  private final BufferMemory.Buffer unread;
  private @Nullable ByteBuf gathered;
  private int expectedBytes = SMALLEST;
  private int enough = ENOUGH;
  private boolean gone;

  public OutboundBuffer(Channel channel, GatewayStats stats, BufferMemory memory) {
    this.channel = channel;
    this.connection = ClientConnection.of(channel);
    this.stats = stats;
    this.memory = memory;
    this.unread = memory.written(channel);
  }

  /** Where it goes: {@code 127.0.0.1:51402}. Any thread. */
  public String peer() {
    return connection.address();
  }

  PendingInput input() {
    return PendingInput.of(channel);
  }

  /** The connection that it writes to. */
  public ClientConnection connection() {
    return connection;
  }

  /** Something that the connection holds of what its peer sends. */
  BufferMemory.Buffer received(LongSupplier bytes) {
    return memory.received(channel, bytes);
  }

  /**
   * Where to encode to; valid until the next {@link #flush}. An answer that comes when the
   * connection is gone goes nowhere, into memory that nobody has to release.
   */
  public ByteBuf buffer() {
    assert channel.eventLoop().inEventLoop();
    ByteBuf buffer = gathered;
    if (buffer == null) {
      enough = memory.isShort() ? ENOUGH_WHERE_SHORT : ENOUGH;
      int capacity = Math.min(expectedBytes, 2 * enough);
      buffer = gone ? Unpooled.buffer(SMALLEST) : channel.alloc().ioBuffer(capacity);
      gathered = buffer;
    }
    return buffer;
  }

  /** Whether so much is gathered that it should be written before more is added. */
  public boolean isFull() {
    return gatheredBytes() >= enough;
  }

  private int gatheredBytes() {
    return gathered == null ? 0 : gathered.readableBytes();
  }

  /**
   * Whether far more than deliveries alone can amount to waits for a peer that does not read.
   * Writes what is gathered first if that is much.
   */
  public boolean overfull() {
    if (gatheredBytes() >= LARGEST) {
      flush();
    }
    // Once the output is closed, answers go nowhere, and requests need not wait for them.
    long waiting = channel.bytesBeforeWritable();
    return waiting > OVERFULL && waiting != Long.MAX_VALUE;
  }

  /** Whether the socket takes more; if not, a change of writability says when it does. */
  public boolean writable() {
    return channel.isWritable();
  }

  /** Writes what is gathered. */
  public void flush() {
    ByteBuf buffer = gathered;
    if (buffer == null) {
      return;
    }
    gathered = null;
    int bytes = buffer.readableBytes();
    if (bytes == 0) {
      buffer.release();
      return;
    }
    expectedBytes = Math.clamp(Integer.highestOneBit(bytes) * 2L, SMALLEST, LARGEST);
    stats.countFlush(bytes);
    connection.countSent(bytes);
    var ignored = channel.writeAndFlush(buffer, channel.voidPromise());
    unread.changed();
  }

  /** Forgets what is gathered; the connection is gone. */
  public void discard() {
    gone = true;
    if (gathered != null) {
      gathered.release();
      gathered = null;
    }
  }
}
