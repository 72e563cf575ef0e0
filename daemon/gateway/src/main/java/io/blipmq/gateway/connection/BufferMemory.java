package io.blipmq.gateway.connection;

import io.netty.buffer.ByteBuf;
import io.netty.buffer.Unpooled;
import io.netty.channel.Channel;
import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.ChannelOutboundBuffer;
import java.net.SocketAddress;
import java.time.Duration;
import java.util.ArrayList;
import java.util.IdentityHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Objects;
import java.util.Queue;
import java.util.Set;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.TimeUnit;
import java.util.function.LongSupplier;
import org.jspecify.annotations.Nullable;

/**
 * Limits the memory that all connections together hold for incomplete requests, and for output that
 * their peers have not read. Any thread.
 *
 * <p>Once half of it is used, a connection gets more output only after its peer has read the
 * previous output. Above the limit, connections are closed, starting with the one whose buffer has
 * been stalled longest, so that stalled peers make room for active ones. A request that only grows
 * counts as stalled, or a trickle of bytes could hold its memory for ever. A stall of less than a
 * second is tolerated, since a disk or network may pause, unless twice the limit is reached. The
 * victim is chosen from input or output buffers, whichever take more memory. Otherwise many
 * non-reading subscribers would disconnect a publisher in the middle of a large message.
 *
 * <p>A buffer counts with its capacity, because a partly sent one still holds all of it. Reads and
 * writes are larger while the memory is {@linkplain #isPlentiful plentiful}.
 *
 * <p>Buffers of up to {@value #UNCOUNTED_BYTES} bytes are not counted, because the number of
 * connections bounds them.
 */
public final class BufferMemory {
  private static final long UNCOUNTED_BYTES = 1_024;
  private static final long PATIENCE_NANOS = TimeUnit.SECONDS.toNanos(1);

  /** The limit with a heap of 512 MiB. Up to that heap size, Netty does not pool large buffers. */
  private static final long SMALL_LIMIT_BYTES = 64 << 20;

  private final WriteBuffers writeBuffers = new WriteBuffers(this);
  private final long limit;
  private final GatewayStats stats;

  /** The counted buffers, the longest stalled first. Guarded by this. */
  private final Set<Buffer> held = new LinkedHashSet<>();

  /** The buffers whose connections must close, until their event loops have closed them. */
  private final Queue<Buffer> victims = new ConcurrentLinkedQueue<>();

  /** Written under the lock. */
  private volatile long used;

  /** The part of the used memory that is unsent output. Guarded by this. */
  private long output;

  /** The arrays of shared payloads, each with the number of its holders. Guarded by this. */
  private final IdentityHashMap<byte[], Integer> payloads = new IdentityHashMap<>();

  private long payloadBytes;

  public BufferMemory(long limitBytes, GatewayStats stats) {
    this.limit = limitBytes;
    this.stats = stats;
  }

  /** Makes a new connection size its reads and writes by the state of this memory. */
  public void install(Channel channel) {
    channel.config().setRecvByteBufAllocator(new ReadBuffers(channel, this));
    channel.pipeline().addFirst(writeBuffers);
  }

  /**
   * Returns the account for a connection's unprocessed input.
   *
   * @param bytes returns its size; called on the connection's event loop
   */
  public Buffer received(Channel channel, LongSupplier bytes) {
    return new Buffer(channel, bytes);
  }

  /** Returns the account for a connection's unsent output. */
  public Buffer written(Channel channel) {
    return written(channel, () -> 0);
  }

  /** Like {@link #written(Channel)}, with further output that waits outside the channel. */
  Buffer written(Channel channel, LongSupplier waitingBytes) {
    return new Written(channel, waitingBytes);
  }

  public long limitBytes() {
    return limit;
  }

  /**
   * Counts memory that connections share; a negative size frees it. It must be a small part of the
   * limit, because closing one connection does not free it.
   */
  public synchronized void countShared(long bytes) {
    used += bytes;
  }

  /** Whether so little is used that each connection may copy a payload, which is faster. */
  boolean isMostlyUnused() {
    return used < limit / 8;
  }

  /**
   * Counts a payload's array once, however many connections hold it. Returns false if such arrays
   * would exceed a quarter of the limit, because closing one connection does not free them.
   */
  synchronized boolean share(byte[] array) {
    if (!payloads.containsKey(array)) {
      if (payloadBytes + array.length > limit / 4) {
        return false;
      }
      countPayload(array.length);
    }
    payloads.merge(array, 1, Integer::sum);
    return true;
  }

  /** Undoes one successful {@link #share}. */
  synchronized void unshare(byte[] array) {
    payloads.merge(array, -1, Integer::sum);
    if (payloads.getOrDefault(array, 0) == 0) {
      payloads.remove(array);
      countPayload(-array.length);
    }
  }

  private void countPayload(long bytes) {
    payloadBytes += bytes;
    output += bytes;
    countShared(bytes);
  }

  /** Whether connections should hold less than usual. */
  boolean isShort() {
    return used > limit / 2;
  }

  /** Whether connections may hold more than usual: the limit is high and mostly unused. */
  boolean isPlentiful() {
    return limit > SMALL_LIMIT_BYTES && isMostlyUnused();
  }

  /** Whether a connection has been chosen for eviction, but still holds its memory. */
  boolean isEvicting() {
    return !victims.isEmpty();
  }

  /**
   * A connection whose peer has stopped reading.
   *
   * @param bytes the approximate size of its unsent output
   * @param since how long it has been stalled
   */
  record Stalled(SocketAddress peer, long bytes, Duration since) {}

  /** Returns the connections that have been unwritable for longer than the limit, longest first. */
  synchronized List<Stalled> stalled(Duration limit) {
    long now = System.nanoTime();
    List<Stalled> found = new ArrayList<>();
    for (Buffer buffer : held) {
      Duration since = Duration.ofNanos(now - buffer.sinceNanos);
      if (since.compareTo(limit) < 0) {
        return found;
      }
      if (!buffer.channel.isWritable()) {
        found.add(new Stalled(Origin.of(buffer.channel).address(), buffer.counted, since));
      }
    }
    return found;
  }

  /**
   * Updates a buffer's size.
   *
   * @param progress whether its earlier contents have been consumed
   */
  private synchronized void count(Buffer buffer, long bytes, boolean progress) {
    long total = used + bytes - buffer.counted;
    if (progress || buffer.counted == 0) {
      held.remove(buffer);
      buffer.sinceNanos = System.nanoTime();
    }
    setCounted(buffer, bytes);
    if (bytes > 0) {
      held.add(buffer);
    }
    Buffer longest = longest(total);
    while (longest != null) {
      held.remove(longest);
      total -= longest.counted;
      setCounted(longest, 0);
      victims.add(longest);
      ChannelExecutor.of(longest.channel).execute(longest::evict);
      longest = longest(total);
    }
    used = total;
  }

  private void setCounted(Buffer buffer, long bytes) {
    output += buffer instanceof Written ? bytes - buffer.counted : 0;
    buffer.counted = bytes;
  }

  /**
   * Closes the victims on the caller's event loop immediately. Their own tasks may be queued behind
   * hundreds of others, each of which writes a large message to another stalled reader.
   */
  private void evictOnThisLoop(Channel caller) {
    for (Buffer victim : victims) {
      if (!victim.channel.equals(caller)
          && victim.channel.isRegistered()
          && victim.channel.eventLoop().inEventLoop()) {
        victim.evict();
      }
    }
  }

  /** Returns the next buffer to evict, or null if none has to be evicted. */
  private @Nullable Buffer longest(long total) {
    if (total <= limit) {
      return null;
    }
    boolean mostlyOutput = output > total / 2;
    for (Buffer first : held) {
      if ((first instanceof Written) == mostlyOutput) {
        boolean due = total > 2 * limit || System.nanoTime() - first.sinceNanos >= PATIENCE_NANOS;
        return due && !first.channel.eventLoop().isShuttingDown() ? first : null;
      }
    }
    return null;
  }

  /**
   * The account of one connection's buffer. Used on its event loop, except for the guarded fields.
   */
  public class Buffer {
    final Channel channel;
    private final LongSupplier bytes;

    /** The size that was last counted. */
    private long last;

    /** The value of {@link #remaining} when the size was last counted. */
    private long lastRemaining;

    private boolean everCounted;

    // Guarded by the BufferMemory.
    private long counted;
    private long sinceNanos;

    private Buffer(Channel channel, LongSupplier bytes) {
      this.channel = channel;
      this.bytes = bytes;
    }

    /** Recounts the buffer after its size may have changed. */
    public void changed() {
      long now = now();
      if (now != last) {
        count(now, now < last);
      }
    }

    /** Recounts the buffer after some of it was consumed, which ends a stall at any size. */
    public void advanced() {
      long now = now();
      if (now != 0 || last != 0) {
        count(now, true);
      }
    }

    final long now() {
      long now = channel.isOpen() ? bytes.getAsLong() : 0;
      return now <= UNCOUNTED_BYTES ? 0 : now;
    }

    /** Returns a figure that falls when the peer makes progress. */
    long remaining() {
      return now();
    }

    final void count(long now, boolean progress) {
      last = now;
      lastRemaining = remaining();
      if (!everCounted) {
        everCounted = true;
        channel.closeFuture().addListener(closed -> BufferMemory.this.count(this, 0, true));
      }
      BufferMemory.this.count(this, now, progress);
    }

    private void evict() {
      if (victims.remove(this)) {
        closeUnlessProgress();
      }
    }

    /** Closes the connection, unless its peer has made progress since it was chosen. */
    private void closeUnlessProgress() {
      long now = now();
      if (now == 0 || (remaining() < lastRemaining && used <= 2 * limit)) {
        count(now, true);
        return;
      }
      ClientConnection.of(channel)
          .closing(
              Cause.NOT_READING,
              ("it held %d bytes without progress while the total for all connections"
                      + " exceeded the limit of %d")
                  .formatted(now, limit));
      stats.countEvicted();
      // Closes from the pipeline's head, because a later handler might wait for a closing
      // handshake.
      var ignored = head().close();
    }

    final ChannelHandlerContext head() {
      return Objects.requireNonNull(channel.pipeline().firstContext());
    }
  }

  /**
   * Unsent output. While memory is short, the channel is unwritable until the peer has read it all.
   */
  private final class Written extends Buffer {
    private static final int WRITABILITY = 1;
    private boolean paused;

    Written(Channel channel, LongSupplier waitingBytes) {
      super(
          channel,
          () -> unsentBytes(channel) + otherBytesOfFirstBuffer(channel) + waitingBytes.getAsLong());
    }

    private static long unsentBytes(Channel channel) {
      ChannelOutboundBuffer written = channel.unsafe().outboundBuffer();
      return written == null ? 0 : written.totalPendingWriteBytes() - written.currentProgress();
    }

    /** Returns the bytes of the buffer being sent that are unused or have been sent already. */
    private static long otherBytesOfFirstBuffer(Channel channel) {
      ChannelOutboundBuffer written = channel.unsafe().outboundBuffer();
      return written != null && written.current() instanceof ByteBuf first
          ? first.capacity() - first.readableBytes()
          : 0;
    }

    @Override
    long remaining() {
      return unsentBytes(channel);
    }

    /** Counts a further write as progress, because it implies that the channel was writable. */
    @Override
    public void changed() {
      long now = now();
      if (now != super.last) {
        count(now, true);
        if (!victims.isEmpty()) {
          evictOnThisLoop(channel);
        }
      }
      if (now > 0 && isShort() && !paused) {
        pause();
      }
    }

    private void pause() {
      paused = true;
      setWritable(false);
      head()
          .writeAndFlush(Unpooled.EMPTY_BUFFER)
          .addListener(read -> {
            paused = false;
            setWritable(true);
          });
    }

    private void setWritable(boolean writable) {
      ChannelOutboundBuffer written = channel.unsafe().outboundBuffer();
      if (written != null) {
        written.setUserDefinedWritability(WRITABILITY, writable);
      }
    }
  }
}
