package io.blipmq.gateway.connection;

import io.netty.buffer.ByteBuf;
import io.netty.buffer.ByteBufAllocator;
import io.netty.channel.AdaptiveRecvByteBufAllocator;
import io.netty.channel.Channel;
import io.netty.handler.codec.ByteToMessageDecoder;
import io.netty.util.UncheckedBooleanSupplier;

/**
 * Sizes one connection's reads by its recent traffic and by the state of {@link BufferMemory}. Used
 * on the connection's event loop.
 *
 * <p>An event loop reads from all ready sockets before it runs any task, so an evicted connection
 * keeps its memory until those reads are over. Reads are therefore small while an eviction is
 * pending.
 *
 * <p>A refusal costs far more time than its few bytes suggest. Reads are therefore also small after
 * one with many refusals, so that a flood of bad requests does not hold up the loop's other
 * clients.
 */
@SuppressWarnings("deprecation") // Netty deprecates Handle, but newHandle must return one
final class ReadBuffers extends AdaptiveRecvByteBufAllocator {
  private static final int MIN_BYTES = 256;
  private static final int SMALL_BYTES = 2_048;
  private static final int USUAL_BYTES = 128 * 1024;
  private static final int LARGE_BYTES = 512 * 1024;

  /**
   * The most consecutive reads while each fills its buffer. Requests that arrive together should be
   * answered together; once split, they would continue as two alternating halves.
   */
  private static final int MAX_READS = 4;

  private static final int REFUSALS_PER_READ = 64;

  private final Channel channel;
  private final ClientConnection connection;
  private final BufferMemory memory;

  ReadBuffers(Channel channel, BufferMemory memory) {
    super(MIN_BYTES, SMALL_BYTES, LARGE_BYTES);
    this.channel = channel;
    this.connection = ClientConnection.of(channel);
    this.memory = memory;
    maxMessagesPerRead(MAX_READS);
  }

  @Override
  public Handle newHandle() {
    return new Limited((ExtendedHandle) super.newHandle());
  }

  private int limit(int wantedBytes) {
    if (wantedBytes > SMALL_BYTES && memory.isEvicting()) {
      return SMALL_BYTES;
    }
    // The decoders of TLS, HTTP and WebSocket keep a whole buffer for an incomplete last part.
    return wantedBytes <= USUAL_BYTES
            || (memory.isPlentiful() && channel.pipeline().get(ByteToMessageDecoder.class) == null)
        ? wantedBytes
        : USUAL_BYTES;
  }

  /** Applies the limit to the size that Netty has predicted. */
  private final class Limited extends DelegatingHandle implements ExtendedHandle {
    private final ExtendedHandle predicted;

    /** The size of the last read that had any bytes, and the count of incidents before it. */
    private int lastBytes;

    private long incidentsBefore;

    Limited(ExtendedHandle predicted) {
      super(predicted);
      this.predicted = predicted;
    }

    @Override
    public int guess() {
      int bytes = limit(predicted.guess());
      long refusals = connection.incidentCount() - incidentsBefore;
      if (refusals < REFUSALS_PER_READ / 2) {
        return bytes;
      }
      long fairBytes = (long) lastBytes * REFUSALS_PER_READ / refusals;
      return (int) Math.min(bytes, Math.max(SMALL_BYTES, fairBytes));
    }

    @Override
    public void lastBytesRead(int bytes) {
      super.lastBytesRead(bytes);
      if (bytes > 0) {
        if (channel.eventLoop() instanceof EventLoops.Loop loop) {
          loop.scheduler().tasks.countRead(bytes);
        }
        lastBytes = bytes;
        incidentsBefore = connection.incidentCount();
      }
    }

    @Override
    public ByteBuf allocate(ByteBufAllocator allocator) {
      return allocator.ioBuffer(guess());
    }

    @Override
    public boolean continueReading(UncheckedBooleanSupplier maybeMoreData) {
      return predicted.continueReading(maybeMoreData);
    }
  }
}
