package io.blipmq.gateway.connection;

import io.netty.buffer.ByteBuf;
import io.netty.buffer.Unpooled;
import io.netty.channel.Channel;
import java.util.function.LongSupplier;
import org.jspecify.annotations.Nullable;

/**
 * Collects the output of one connection in a single buffer, which goes to the socket in one write.
 * It holds no memory between writes. Used only on the connection's event loop.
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

  /** Returns the peer's address, such as {@code 127.0.0.1:51402}. Any thread. */
  public String peer() {
    return connection.address();
  }

  PendingInput input() {
    return PendingInput.of(channel);
  }

  public ClientConnection connection() {
    return connection;
  }

  /** Returns a memory account for input that the connection holds. */
  BufferMemory.Buffer received(LongSupplier bytes) {
    return memory.received(channel, bytes);
  }

  /**
   * Returns the buffer to encode into, which is valid until the next {@link #flush}. After the
   * connection has ended, it is a scratch buffer that needs no release.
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

  /** Returns whether the buffer should be flushed before more is added. */
  public boolean isFull() {
    return gatheredBytes() >= enough;
  }

  private int gatheredBytes() {
    return gathered == null ? 0 : gathered.readableBytes();
  }

  /**
   * Returns whether the unread output far exceeds what deliveries alone can cause. Flushes first if
   * the buffer is large.
   */
  public boolean overfull() {
    if (gatheredBytes() >= LARGEST) {
      flush();
    }
    // Once the output is closed, answers are discarded, so requests need not wait for them.
    long waiting = channel.bytesBeforeWritable();
    return waiting > OVERFULL && waiting != Long.MAX_VALUE;
  }

  /** Returns whether the socket accepts more. If not, a writability event follows when it does. */
  public boolean writable() {
    return channel.isWritable();
  }

  /** Writes the buffer to the socket. */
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

  /** Discards the buffer after the connection has ended. */
  public void discard() {
    gone = true;
    if (gathered != null) {
      gathered.release();
      gathered = null;
    }
  }
}
