package io.blipmq.gateway.connection;

import io.netty.buffer.ByteBuf;
import io.netty.buffer.Unpooled;
import io.netty.channel.Channel;
import io.netty.channel.ChannelHandler;
import java.nio.ByteBuffer;
import java.util.function.LongSupplier;
import org.jspecify.annotations.Nullable;

/**
 * Collects the output of one connection in a single buffer, which goes to the socket in one write.
 * It holds no memory between writes, unless a large payload waits in {@link SlicedOutput}. Used
 * only on the connection's event loop.
 */
public final class OutboundBuffer {
  private static final int MIN_CAPACITY = 256;
  private static final int MAX_CAPACITY = 512 * 1024;
  private static final int OVERFULL_BYTES = 1024 * 1024;
  private static final int MIN_SHARED_BYTES = 32 * 1024;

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
  private @Nullable SlicedOutput sliced;

  /** Marks a handler that accepts only whole packets, so that nothing is written in slices. */
  public interface WholePackets extends ChannelHandler {}

  public OutboundBuffer(Channel channel, GatewayStats stats, BufferMemory memory) {
    this.channel = channel;
    this.connection = ClientConnection.of(channel);
    this.stats = stats;
    this.memory = memory;
    this.unread = memory.written(channel, this::waitingBytes);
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
   * Returns the buffer to encode into, which is valid until {@link #flush} or {@link #share}. After
   * the connection has ended, it is a scratch buffer that needs no release.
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

  /** Returns whether a payload of this size should go to {@link #share} and not to the buffer. */
  public boolean shouldShare(int payloadBytes) {
    return payloadBytes >= MIN_SHARED_BYTES
        && !memory.isMostlyUnused()
        && channel.pipeline().get(WholePackets.class) == null;
  }

  /** Appends bytes that never change, if possible without a copy for this connection. */
  public void share(byte[] array, int start, int length) {
    ByteBuf before = buffer();
    if (!channel.isOpen() || !memory.share(array)) {
      before.writeBytes(array, start, length);
      return;
    }
    if (sliced == null) {
      sliced = new SlicedOutput(channel, memory, unread);
    }
    gathered = null;
    countSent(before.readableBytes() + length);
    sliced.addCopy(before);
    sliced.addShared(ByteBuffer.wrap(array, start, length));
  }

  private long waitingBytes() {
    return sliced == null ? 0 : sliced.ownBytes();
  }

  private int currentFullBytes() {
    if (memory.isPlentiful()) {
      return FULL_BYTES_IF_PLENTIFUL;
    }
    return memory.isShort() ? FULL_BYTES_IF_SHORT : FULL_BYTES;
  }

  /** Returns whether the buffer should be flushed before more is added. */
  public boolean isFull() {
    return gatheredBytes() >= fullBytes || waitingBytes() > 0;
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
    return waiting > OVERFULL_BYTES - waitingBytes() && waiting != Long.MAX_VALUE;
  }

  /** Returns whether the socket accepts more. If not, a writability event follows when it does. */
  public boolean writable() {
    return channel.isWritable();
  }

  /** Writes the buffer to the socket. */
  public void flush() {
    flushGathered();
    if (sliced != null) {
      sliced.write();
    }
  }

  /** Flushes, and runs an action once the channel has been given all output. */
  void flushThen(Runnable action) {
    flush();
    if (sliced != null && waitingBytes() > 0) {
      sliced.whenEmpty(action);
    } else {
      action.run();
    }
  }

  /** Limits the wait of {@link #flushThen}; see {@link SlicedOutput#giveUpAfter}. */
  void giveUpAfter(long millis) {
    if (sliced != null && waitingBytes() > 0) {
      sliced.giveUpAfter(millis);
    }
  }

  private void flushGathered() {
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
    countSent(bytes);
    if (sliced != null && waitingBytes() > 0) {
      sliced.addCopy(buffer);
    } else {
      var ignored = channel.writeAndFlush(buffer, channel.voidPromise());
    }
    unread.changed();
  }

  private void countSent(int bytes) {
    stats.countFlush(bytes);
    connection.countSent(bytes);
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
