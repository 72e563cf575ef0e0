package io.blipmq.gateway.mqtt;

import io.blipmq.gateway.connection.ChannelExecutor;
import io.blipmq.gateway.connection.ClientConnection;
import io.blipmq.gateway.connection.PendingInput;
import io.netty.channel.Channel;
import java.util.concurrent.TimeUnit;

/**
 * Lets a connection handle what its client has sent before another connection gets the session. A
 * sensor that publishes, closes and connects again may be faster than its last packets, which are
 * still in a buffer or in the socket. On the connection's event loop.
 */
final class Takeover {
  private static final long PAUSE_MILLIS = 1;

  /** A client that keeps sending is cut off after this time. */
  private static final long PATIENCE_NANOS = TimeUnit.SECONDS.toNanos(2);

  private final Channel channel;
  private final Runnable leave;
  private final long deadlineNanos = System.nanoTime() + PATIENCE_NANOS;
  private long receivedBytes = -1;

  private Takeover(Channel channel, Runnable leave) {
    this.channel = channel;
    this.leave = leave;
  }

  /** Runs {@code leave} once the socket has nothing more to read. */
  static void begin(Channel channel, Runnable leave) {
    new Takeover(channel, leave).check();
  }

  private void check() {
    long received = ClientConnection.of(channel).receivedBytes();
    boolean quiet = received == receivedBytes && channel.config().isAutoRead();
    receivedBytes = received;
    if (!channel.isOpen() || System.nanoTime() - deadlineNanos >= 0) {
      leave.run();
    } else if (quiet) {
      PendingInput.of(channel).whenHandled(leave);
    } else {
      var ignored =
          ChannelExecutor.of(channel).schedule(this::check, PAUSE_MILLIS, TimeUnit.MILLISECONDS);
    }
  }
}
