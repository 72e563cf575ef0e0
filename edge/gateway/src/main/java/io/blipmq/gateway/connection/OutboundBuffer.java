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
  private static final int MIN_CAPACITY = 256;
  private static final int MAX_CAPACITY = 512 * 1024;
  private static final int OVERFULL_BYTES = 1024 * 1024;

  // The size at which the buffer is full, by the state of the BufferMemory. The largest leaves room
  // for one more message, so that the buffer rarely has to grow by copying.
  private static final int FULL_BYTES_IF_SHORT = 16 * 1024;
  private static final int FULL_BYTES = 128 * 1024;
  private static final int FULL_BYTES_IF_PLENTIFUL = MAX_CAPACITY - 64 * 1024;

  private final Channel channel;
  private final ClientConnection connection;
  private final GatewayStats stats;
  private final BufferMemory memory;
  private final BufferMemory.Buffer unread;
  private @Nullable ByteBuf gathered;
  private int expectedBytes = MIN_CAPACITY;
  private int fullBytes = FULL_BYTES;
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
      fullBytes = currentFullBytes();
      int capacity = Math.min(expectedBytes, 2 * fullBytes);
      buffer = gone ? Unpooled.buffer(MIN_CAPACITY) : channel.alloc().ioBuffer(capacity);
      gathered = buffer;
    }
    return buffer;
  }

  private int currentFullBytes() {
    if (memory.isPlentiful()) {
      return FULL_BYTES_IF_PLENTIFUL;
    }
    return memory.isShort() ? FULL_BYTES_IF_SHORT : FULL_BYTES;
  }

  /** Returns whether the buffer should be flushed before more is added. */
  public boolean isFull() {
    return gatheredBytes() >= fullBytes;
  }

  private int gatheredBytes() {
    return gathered == null ? 0 : gathered.readableBytes();
  }

  /**
   * Returns whether the unread output far exceeds what deliveries alone can cause. Flushes first if
   * the buffer is large.
   */
  public boolean overfull() {
    if (gatheredBytes() >= MAX_CAPACITY) {
      flush();
    }
    // A closed output reports MAX_VALUE. Its answers are discarded, so requests need not wait.
    long waiting = channel.bytesBeforeWritable();
    return waiting > OVERFULL_BYTES && waiting != Long.MAX_VALUE;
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
    // The estimate falls slowly, because a buffer that is too small grows by copying.
    long estimate = Math.max(Integer.highestOneBit(bytes) * 2L, expectedBytes / 2);
    expectedBytes = Math.clamp(estimate, MIN_CAPACITY, MAX_CAPACITY);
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
