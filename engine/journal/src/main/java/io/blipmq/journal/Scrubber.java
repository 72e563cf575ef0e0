package io.blipmq.journal;

import io.blipmq.api.BlipException;
import io.blipmq.journal.recovery.JournalHealth;
import io.blipmq.journal.segment.SegmentIndexes;
import java.util.List;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.LongSupplier;
import org.jspecify.annotations.Nullable;

/**
 * The background check: reads the sealed segments now and then, to find damage before their
 * messages are needed. Any thread may call it; the work and the state belong to the reading thread.
 *
 * <p>It stores nothing, so it cannot know when an earlier run checked. The first check therefore
 * begins soon after a start, or a broker that restarts every day would never be checked.
 */
final class Scrubber {
  private static final long SECOND_NANOS = 1_000_000_000;

  /** The wait for the first check, and for another try at segments that could not be read. */
  private static final long SOON_NANOS = 600 * SECOND_NANOS;

  private final JournalContext context;
  private final SegmentIndexes indexes;
  private final ReadingThread thread;
  private final LongSupplier nanos;
  private final long intervalNanos;
  private final long bytesPerSecond;

  /** Whether a step is queued or running. */
  private final AtomicBoolean busy = new AtomicBoolean();

  private final AtomicBoolean checksFiles = new AtomicBoolean();

  /** The time before which there is nothing to do. */
  private volatile long idleUntilNanos;

  private long dueNanos;
  private @Nullable CheckPass pass;
  private Set<Long> unreadable = Set.of();

  Scrubber(
      JournalConfig config, JournalContext context, SegmentIndexes indexes, ReadingThread thread) {
    this.context = context;
    this.indexes = indexes;
    this.thread = thread;
    nanos = config.nanos();
    intervalNanos = config.check().interval().toNanos();
    bytesPerSecond = config.check().bytesPerSecond();
    dueNanos = nanos.getAsLong() + Math.min(SOON_NANOS, intervalNanos);
    idleUntilNanos = dueNanos;
  }

  /** Continues as far as the rate allows. Call it about once a second. */
  void tick() {
    if (intervalNanos > 0
        && nanos.getAsLong() - idleUntilNanos >= 0
        && busy.compareAndSet(false, true)) {
      try {
        thread.background(this::step);
      } catch (OutOfMemoryError e) {
        busy.set(false);
        throw e;
      }
    }
  }

  /** Looks for the files of damage that have been moved away, even if the check is turned off. */
  void checkDamageFiles() {
    if (!context.health().reportedDamages().isEmpty() && checksFiles.compareAndSet(false, true)) {
      thread.background(() -> {
        checksFiles.set(false);
        context.health().dismissMoved(context.disk());
      });
    }
  }

  private void step() {
    try {
      advance();
    } finally {
      busy.set(false);
    }
    if (pass != null) {
      tick();
    }
  }

  private void advance() {
    long now = nanos.getAsLong();
    CheckPass running = pass == null ? begin(now) : pass;
    pass = running;
    long before = running.readBytes();
    if (!running.isDone()) {
      running.step();
    }
    long creditNanos = Math.min(now - idleUntilNanos, SECOND_NANOS);
    idleUntilNanos =
        now - creditNanos + (running.readBytes() - before) * SECOND_NANOS / bytesPerSecond;
    if (running.isDone()) {
      finish(running, now);
    }
  }

  private CheckPass begin(long now) {
    if (now - dueNanos < 0) {
      return new CheckPass(context, indexes, unreadable);
    }
    dueNanos = now + intervalNanos;
    return new CheckPass(context, indexes, context.log().sealed());
  }

  private void finish(CheckPass done, long now) {
    pass = null;
    unreadable = done.failures().keySet();
    long waitNanos = unreadable.isEmpty() ? dueNanos - now : Math.min(dueNanos - now, SOON_NANOS);
    idleUntilNanos = now + Math.max(waitNanos, idleUntilNanos - now);
    JournalHealth health = context.health();
    String failure = done.failures().values().stream().findFirst().orElse("");
    health.checkFailed(failure);
    if (!failure.isEmpty()) {
      health
          .log()
          .error(
              "event=journal_check_failed segments={} reason=\"{}\"", unreadable.size(), failure);
    } else if (done.readBytes() > 0) {
      health
          .log()
          .info(
              "event=journal_checked bytes={} damages={}",
              done.readBytes(),
              health.damages().size());
    }
  }

  /** Checks one segment at full speed. */
  CompletableFuture<Void> check(long segment) {
    var one = new CheckPass(context, indexes, List.of(segment));
    var done = new CompletableFuture<Void>();
    thread.submit(
        new ReadingThread.Task() {
          @Override
          public void run() {
            try {
              step();
            } catch (RuntimeException | Error e) {
              done.completeExceptionally(e);
              throw e;
            }
          }

          private void step() {
            one.step();
            String failure = one.failures().get(segment);
            if (!one.isDone()) {
              thread.submit(this);
            } else if (failure == null) {
              done.complete(null);
            } else {
              done.completeExceptionally(new BlipException.StorageFailed(failure));
            }
          }

          @Override
          public void refuse() {
            done.completeExceptionally(
                new BlipException.ShuttingDown("the journal is closed; connect again later"));
          }
        });
    return done;
  }
}
