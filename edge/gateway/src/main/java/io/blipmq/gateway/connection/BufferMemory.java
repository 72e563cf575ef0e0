package io.blipmq.gateway.connection;

import io.netty.buffer.Unpooled;
import io.netty.channel.Channel;
import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.ChannelOutboundBuffer;
import java.net.SocketAddress;
import java.time.Duration;
import java.util.ArrayList;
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
 * The memory that all connections together may hold for requests of which more is to come, and for
 * answers and deliveries that their peers have not read. Any thread.
 *
 * <p>Once half of it is used, a connection is given more only when its peer has read what it had.
 * Beyond the limit, connections are closed, the one first whose buffer has made no progress for the
 * longest time: a peer that stops in the middle takes nothing from those that send and read. Within
 * a second nobody is closed, unless twice the limit is reached, so that a disk or a network may
 * stand still for a moment.
 *
 * <p>Buffers of up to {@value #UNCOUNTED_BYTES} bytes do not count: there are no more of them than
 * connections.
 */
public final class BufferMemory {
  private static final long UNCOUNTED_BYTES = 1_024;
  private static final long PATIENCE_NANOS = TimeUnit.SECONDS.toNanos(1);

  private final long limit;
  private final GatewayStats stats;

  /** Those that count, the one without progress for the longest time first. Guarded by this. */
  private final Set<Buffer> held = new LinkedHashSet<>();

  /** Those that are to be closed, but whose event loop has not done so yet. */
  private final Queue<Buffer> victims = new ConcurrentLinkedQueue<>();

  /** Written under the lock. */
  private volatile long used;

  /** Memory of that many bytes. */
  public BufferMemory(long limitBytes, GatewayStats stats) {
    this.limit = limitBytes;
    this.stats = stats;
  }

  /**
   * Something that a connection holds of what its peer sends.
   *
   * @param bytes how much that is; asked on the connection's event loop
   */
  public Buffer received(Channel channel, LongSupplier bytes) {
    return new Buffer(channel, bytes);
  }

  /** What is written to a connection, and has not gone to the peer yet. */
  public Buffer written(Channel channel) {
    return new Written(channel);
  }

  /** Whether connections should hold less than usual. */
  boolean isShort() {
    return used > limit / 2;
  }

  /**
   * A connection whose peer takes nothing of what is written to it.
   *
   * @param bytes what waits for it, about
   * @param since for how long
   */
  record Stalled(SocketAddress peer, long bytes, Duration since) {}

  /** Connections that could not be written to for longer than that, the longest first. */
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
   * A buffer holds so much now.
   *
   * @param progress whether it has got rid of what it held before
   */
  private synchronized void count(Buffer buffer, long bytes, boolean progress) {
    long total = used + bytes - buffer.counted;
    if (progress || buffer.counted == 0) {
      held.remove(buffer);
      buffer.sinceNanos = System.nanoTime();
    }
    buffer.counted = bytes;
    if (bytes > 0) {
      held.add(buffer);
    }
    Buffer longest = longest(total);
    while (longest != null) {
      held.remove(longest);
      total -= longest.counted;
      longest.counted = 0;
      victims.add(longest);
      ChannelExecutor.of(longest.channel).execute(longest::evict);
      longest = longest(total);
    }
    used = total;
  }

  /**
   * Closes the victims of the caller's event loop now. Their own tasks may wait behind hundreds of
   * others, each of which writes a large message to another reader that has stopped.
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

  /** The buffer that has to go first, if one has to. */
  private @Nullable Buffer longest(long total) {
    if (total <= limit || held.isEmpty()) {
      return null;
    }
    Buffer first = held.iterator().next();
    boolean due = total > 2 * limit || System.nanoTime() - first.sinceNanos >= PATIENCE_NANOS;
    return due && !first.channel.eventLoop().isShuttingDown() ? first : null;
  }

  /** Bytes that one connection holds. On its event loop, but for what the memory guards. */
  public class Buffer {
    final Channel channel;
    private final LongSupplier bytes;

    /** What was counted last. */
    private long last;

    private boolean everCounted;

    // Guarded by the memory.
    private long counted;
    private long sinceNanos;

    private Buffer(Channel channel, LongSupplier bytes) {
      this.channel = channel;
      this.bytes = bytes;
    }

    /** It may hold more or less than before. */
    public void changed() {
      long now = now();
      if (now != last) {
        count(now, now < last);
      }
    }

    final long now() {
      long now = channel.isOpen() ? bytes.getAsLong() : 0;
      return now <= UNCOUNTED_BYTES ? 0 : now;
    }

    final void count(long now, boolean progress) {
      last = now;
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

    /** As far as was known, it was the longest without progress; the peer may have read since. */
    private void closeUnlessProgress() {
      long now = now();
      if (now == 0 || (now < last && used <= 2 * limit)) {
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
      stats
          .incidents()
          .log(DetailEvent.CONNECTION_EVICTED, ClientConnection.of(channel).address(), now, limit);
      // From the head: a handler behind it may want to say goodbye, and wait for an answer.
      var ignored = head().close();
    }

    final ChannelHandlerContext head() {
      return Objects.requireNonNull(channel.pipeline().firstContext());
    }
  }

  /** Where memory is short, its channel is not writable until the peer has read all of it. */
  private final class Written extends Buffer {
    private static final int WRITABILITY = 1;
    private boolean paused;

    Written(Channel channel) {
      super(
          channel,
          () -> {
            ChannelOutboundBuffer written = channel.unsafe().outboundBuffer();
            return written == null
                ? 0
                : written.totalPendingWriteBytes() - written.currentProgress();
          });
    }

    /** Whoever writes more has seen that the channel was writable: the peer has read something. */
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
