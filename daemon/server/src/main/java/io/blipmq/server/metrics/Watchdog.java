package io.blipmq.server.metrics;

import io.blipmq.api.internal.Supervisor;
import io.blipmq.api.spi.Logger;
import io.blipmq.core.port.Heartbeat;
import java.util.EnumMap;
import java.util.HashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;
import java.util.function.Function;

/**
 * Finds the parts of a server that have work but make no progress. Its own thread checks their
 * heartbeats every second; any thread may ask for the result.
 *
 * <p>It counts checks and reads no clock. A process that was suspended for an hour has missed its
 * checks too, so it raises no alarm when it continues.
 */
final class Watchdog implements AutoCloseable {
  private static final Logger LOG = Logger.of(Watchdog.class);

  /** A part is stalled once it has been in one step for this many checks. */
  private static final long STALLED_SECONDS = 10;

  /** What can stall. */
  enum Part {
    EVENT_LOOP(
        "an event loop",
        "its clients are not served; take a thread dump, and restart the broker if this lasts"),
    JOURNAL(
        "the journal",
        "messages do not reach the disk; check the disk and the limit on open files"),
    JOURNAL_READER(
        "the journal's reader",
        "backlogs are not delivered, and no disk space is freed; check the disk, and take a thread"
            + " dump"),
    TIMER(
        "the timer",
        "delayed messages, retries and retention wait; take a thread dump, and look for a callback"
            + " that blocks");

    private final String subject;
    private final String advice;

    Part(String subject, String advice) {
      this.subject = subject;
      this.advice = advice;
    }

    /** Returns its name on the status pages and in the log. */
    String label() {
      return name().toLowerCase(Locale.ROOT);
    }

    String reason(long seconds) {
      return subject + " has made no progress for " + seconds + " seconds, so " + advice;
    }
  }

  private record Seen(long step, long seconds) {}

  private final Function<Part, List<Heartbeat>> heartbeats;
  private final CountDownLatch closed = new CountDownLatch(1);
  private Map<Heartbeat, Seen> seen = Map.of();
  private volatile Map<Part, Long> stalls = Map.of();

  /** Creates a watchdog. The function returns a part's current heartbeats, and must not block. */
  Watchdog(Function<Part, List<Heartbeat>> heartbeats) {
    this.heartbeats = heartbeats;
  }

  void start() {
    var ignored = Supervisor.start("blipmq-watchdog", Supervisor.duty("watchdog", this::run));
  }

  /** Returns the stalled parts, each with the seconds for which it has made no progress. */
  Map<Part, Long> stalls() {
    return stalls;
  }

  private void run() {
    try {
      while (!closed.await(1, TimeUnit.SECONDS)) {
        check();
      }
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
    }
  }

  /** Runs one check, which stands for one second. */
  void check() {
    Map<Heartbeat, Seen> now = new HashMap<>();
    Map<Part, Long> found = new EnumMap<>(Part.class);
    for (Part part : Part.values()) {
      for (Heartbeat heartbeat : heartbeats.apply(part)) {
        long step = heartbeat.step();
        Seen last = seen.get(heartbeat);
        long seconds = last != null && last.step() == step ? last.seconds() + 1 : 0;
        if (step != Heartbeat.IDLE) {
          now.put(heartbeat, new Seen(step, seconds));
        }
        if (seconds >= STALLED_SECONDS) {
          found.merge(part, seconds, Math::max);
        }
      }
    }
    seen = now;
    Map<Part, Long> before = stalls;
    // Publish first, because a program's own logging may be what has stalled.
    stalls = found;
    logChanges(before, found);
  }

  private static void logChanges(Map<Part, Long> before, Map<Part, Long> now) {
    now.forEach((part, seconds) -> {
      if (!before.containsKey(part)) {
        LOG.error("event=stalled part={} reason=\"{}\"", part.label(), part.reason(seconds));
      }
    });
    before.forEach((part, seconds) -> {
      if (!now.containsKey(part)) {
        LOG.warn("event=stall_ended part={} seconds={}", part.label(), seconds);
      }
    });
  }

  @Override
  public void close() {
    closed.countDown();
  }
}
