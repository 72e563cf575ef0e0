package io.blipmq.gateway.connection;

import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/**
 * Holds back the commands of a connection whose login is above its rate. The unread commands fill
 * the socket, which slows the client. Used on the connection's event loop.
 *
 * <p>The client's pings wait among those commands, so the protocol is regularly asked to show that
 * the connection is alive.
 */
final class Throttle {
  /** Lets a fast publisher go on in batches, which lose it nothing: its bucket fills meanwhile. */
  private static final long MIN_HOLD_NANOS = TimeUnit.MILLISECONDS.toNanos(10);

  private static final long SIGN_OF_LIFE_NANOS = TimeUnit.MILLISECONDS.toNanos(250);

  private final StreamConnection connection;
  private final ChannelExecutor executor;
  private final ReadGate gate;
  private long untilNanos;
  private long nextSignNanos;
  private @Nullable Future<?> timer;

  Throttle(StreamConnection connection, ReadGate gate) {
    this.connection = connection;
    this.executor = connection.executor();
    this.gate = gate;
    this.nextSignNanos = executor.nanoTime() + SIGN_OF_LIFE_NANOS;
  }

  /** Takes no further command for this long. */
  void hold(long nanos) {
    long holdNanos = Math.max(nanos, MIN_HOLD_NANOS);
    untilNanos = executor.nanoTime() + holdNanos;
    if (timer == null) {
      gate.overRate(true);
      wakeIn(holdNanos);
    }
  }

  private void wakeIn(long nanos) {
    timer =
        executor.schedule(this::wake, Math.min(nanos, SIGN_OF_LIFE_NANOS), TimeUnit.NANOSECONDS);
  }

  private void wake() {
    if (connection.isClosing()) {
      return;
    }
    if (gate.why().isPresent() && executor.nanosUntil(nextSignNanos) <= 0) {
      nextSignNanos = executor.nanoTime() + SIGN_OF_LIFE_NANOS;
      connection.heldBack();
    }
    long leftNanos = executor.nanosUntil(untilNanos);
    if (leftNanos > 0) {
      wakeIn(leftNanos);
    } else {
      timer = null;
      gate.overRate(false);
    }
    try {
      connection.proceed();
    } catch (RuntimeException e) {
      connection.context().pipeline().fireExceptionCaught(e);
    }
  }

  void stop() {
    if (timer != null) {
      timer.cancel(false);
    }
  }
}
