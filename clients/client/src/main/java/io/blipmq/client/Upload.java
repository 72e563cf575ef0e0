package io.blipmq.client;

import io.netty.channel.Channel;
import io.netty.channel.ChannelOption;
import io.netty.channel.ChannelOutboundBuffer;
import java.util.concurrent.TimeUnit;

/**
 * Tells a slow upload from a dead connection, over all connections of a client. Event loop only.
 *
 * <p>The broker is silent until a whole frame has arrived, and a PING waits behind that frame. The
 * client sees progress only while the socket's buffer is full, and the kernel may buffer megabytes.
 * So the bytes under way earn a limited allowance. If a connection times out even so, the link
 * counts as slow: the next connection gets a small buffer, which shows the progress. A small buffer
 * limits the throughput, so the link counts as slow only for as long as it needs the extra time.
 *
 * <p>The broker confirms each frame as it arrives, so the frames behind the oldest one earn no
 * allowance; a busy publisher would otherwise be the last to notice a dead link. They do count on a
 * slow link, in case the broker is holding the oldest frame back.
 *
 * <p>With several hosts, only a slow link gets an allowance, so that a failover is not delayed.
 */
final class Upload {
  private static final int BYTES_PER_SECOND = 4 << 10;
  private static final int MAX_ALLOWANCE_SECONDS = 30;
  private static final int MAX_DOUBLINGS = 4;
  private static final int SMALL_BUFFER_BYTES = 16 << 10;
  private static final int LARGE_BUFFER_BYTES = 2 << 20;
  private static final long SLOW_NANOS = TimeUnit.MINUTES.toNanos(10);

  private final PublishWindow window;

  /** How many connections in a row have timed out in an upload; 0 unless the link is slow. */
  private int stalls;

  private long slowUntilNanos;
  private boolean otherHosts;
  private long writtenBytes;
  private long writtenWhenHeard;

  /** The bytes that the kernel had taken at the last look; negative unless more were waiting. */
  private long takenBytes;

  Upload(PublishWindow window) {
    this.window = window;
  }

  /** Starts a connection, on which a slow link must need extra time by the given instant. */
  void begin(Channel channel, boolean otherHosts, long slowUntilNanos) {
    this.otherHosts = otherHosts;
    this.slowUntilNanos = slowUntilNanos;
    writtenBytes = 0;
    writtenWhenHeard = 0;
    takenBytes = -1;
    if (stalls > 0 && channel.isActive()) {
      channel.config().setOption(ChannelOption.SO_SNDBUF, SMALL_BUFFER_BYTES);
    }
  }

  void wrote(int bytes) {
    writtenBytes += bytes;
  }

  /** Notes that bytes have arrived from the broker. */
  void heard(Channel channel, long nowNanos) {
    writtenWhenHeard = writtenBytes;
    if (stalls > 0 && nowNanos - slowUntilNanos > 0 && channel.isActive()) {
      stalls = 0;
      channel.config().setOption(ChannelOption.SO_SNDBUF, LARGE_BUFFER_BYTES);
    }
  }

  /** Notes that a frame got through, so that the allowance is large enough. */
  void confirmed() {
    stalls = Math.min(stalls, 1);
  }

  /** Returns whether the socket's buffer was full at the last call, and has drained since. */
  boolean advanced(Channel channel) {
    ChannelOutboundBuffer queue = channel.unsafe().outboundBuffer();
    if (queue == null) {
      return false;
    }
    long before = takenBytes;
    long waiting = queue.totalPendingWriteBytes() - queue.currentProgress();
    long taken = Math.max(0, writtenBytes - waiting);
    takenBytes = waiting > 0 ? taken : -1;
    return before >= 0 && taken > before;
  }

  /** Returns how long the bytes under way may still need after the last visible progress. */
  long allowanceNanos() {
    long bytes = bytesUnderWay() - (stalls > 0 ? 0 : window.bytesInFlight() - window.oldestBytes());
    long nanos =
        TimeUnit.SECONDS.toNanos(Math.min(bytes / BYTES_PER_SECOND, MAX_ALLOWANCE_SECONDS));
    return stalls > 0 ? nanos << Math.min(stalls - 1, MAX_DOUBLINGS) : otherHosts ? 0 : nanos;
  }

  /** Notes that the connection has been given extra time. */
  void extended(long nowNanos) {
    slowUntilNanos = nowNanos + SLOW_NANOS;
  }

  void timedOut() {
    stalls = bytesUnderWay() >= BYTES_PER_SECOND ? stalls + 1 : stalls;
  }

  private long bytesUnderWay() {
    return Math.max(window.bytesInFlight(), writtenBytes - writtenWhenHeard);
  }
}
