package io.blipmq.connectors.bridge;

import io.blipmq.api.Delivery;
import java.time.Duration;
import java.time.InstantSource;
import java.util.List;
import java.util.function.LongSupplier;

/**
 * Measures how far a {@link Mirror} is behind: the time since the latest moment up to which it has
 * all of its source's messages. Any thread.
 *
 * <p>Messages come in the order of publication, so each shows that the mirror has reached its
 * creation time. Silence shows nothing, because a slow link is silent during a large frame. A probe
 * does: its answer queues behind the source's messages, so if none comes first, none was waiting.
 */
final class MirrorLag {
  private static final Duration WARNING_LAG = Duration.ofSeconds(30);

  private final LongSupplier nanos;
  private final InstantSource wall;
  private final Warnings warnings;

  // Guarded by this.
  private long reachedNanos;
  private long probeNanos;
  private boolean writing;
  private boolean quiet;

  MirrorLag(LongSupplier nanos, InstantSource wall, Warnings warnings) {
    this.nanos = nanos;
    this.wall = wall;
    this.warnings = warnings;
    this.reachedNanos = nanos.getAsLong();
  }

  synchronized Duration current() {
    return Duration.ofNanos(nanos.getAsLong() - reachedNanos);
  }

  synchronized void received(List<Delivery> batch) {
    writing = !batch.isEmpty();
    quiet &= !writing;
  }

  synchronized void written(List<Delivery> batch) {
    writing = false;
    long now = wall.millis();
    batch.stream()
        .filter(one -> !one.isRetained())
        .mapToLong(
            one -> Math.max(0, now - one.message().createdMillis()) - one.message().delayMillis())
        .min()
        .ifPresent(ageMillis -> limitTo(Duration.ofMillis(Math.max(0, ageMillis))));
  }

  synchronized void probeSent() {
    probeNanos = nanos.getAsLong();
    quiet = !writing;
  }

  synchronized void probeAnswered() {
    if (quiet) {
      limitTo(Duration.ofNanos(nanos.getAsLong() - probeNanos));
    }
  }

  /** Notes that the mirror is at most this far behind. */
  synchronized void limitTo(Duration lag) {
    if (lag.compareTo(current()) < 0) {
      reachedNanos = nanos.getAsLong() - lag.toNanos();
    }
  }

  /** Raises or ends the warning. A missing connection has a report of its own. */
  void report(boolean connected) {
    Duration lag = current();
    if (connected && lag.compareTo(WARNING_LAG) >= 0) {
      warnings.raise(
          "behind",
          "The mirror is "
              + lag.toSeconds()
              + " seconds behind its source, so its subscribers get old messages. Give it a faster"
              + " link, more processor time or fewer topics, and check the publishers' clocks.",
          WARNING_LAG);
    } else {
      warnings.set("behind", "");
    }
  }
}
