package io.blipmq.client;

import io.netty.channel.EventLoop;
import org.jspecify.annotations.Nullable;

/**
 * Detects dead connections. It sends a PING after a period of silence, sooner if the client has
 * sent data since, and closes the connection if no response arrives. Event loop only.
 *
 * <p>There is one timer. Only the first frame after an idle period reschedules it; when it fires,
 * it computes how long the broker has been silent.
 *
 * <p>With several hosts, the kernel's keep-alive watches idle connections, because a PING each
 * second from thousands of clients would load the broker.
 */
final class Heartbeat {
  private final Connection connection;
  private final Timing timing;
  private final EventLoop loop;
  private final long idleNanos;
  private final long unansweredNanos;
  private final long graceNanos;
  private long lastReceived;
  private boolean unanswered;
  private boolean pinged;
  private boolean checkingSoon;
  private @Nullable Runnable cancel;

  Heartbeat(Connection connection, EventLoop loop, Timing timing, ClientConfig config) {
    this.connection = connection;
    this.loop = loop;
    this.timing = timing;
    idleNanos = config.keepAlive().toNanos();
    unansweredNanos = config.unanswered().toNanos();
    graceNanos = config.pingTimeout().toNanos();
  }

  void start() {
    received();
    checkAfter(idleNanos);
  }

  void received() {
    lastReceived = timing.nanoTime();
    unanswered = false;
    pinged = false;
  }

  /** Notes that data was sent, whether or not it needs a response. */
  void sent() {
    unanswered = true;
    if (cancel != null && !checkingSoon && unansweredNanos < idleNanos) {
      cancel.run();
      checkingSoon = true;
      checkAfter(unansweredNanos);
    }
  }

  void stop() {
    if (cancel != null) {
      cancel.run();
      cancel = null;
    }
  }

  private void checkAfter(long nanos) {
    cancel = timing.after(loop, nanos, this::check);
  }

  private void check() {
    long quiet = timing.nanoTime() - lastReceived;
    long enough = unanswered ? unansweredNanos : idleNanos;
    if (pinged) {
      connection.close("received nothing from the broker for " + quiet / 1_000_000 + " ms");
    } else if (quiet >= enough) {
      checkingSoon = true;
      pinged = true;
      checkAfter(graceNanos);
      connection.ping();
    } else {
      checkingSoon = unanswered;
      checkAfter(enough - quiet);
    }
  }
}
