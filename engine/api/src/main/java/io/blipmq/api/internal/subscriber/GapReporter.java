package io.blipmq.api.internal.subscriber;

import io.blipmq.api.Gap;
import io.blipmq.api.GapListener;
import io.blipmq.api.SubscribeOptions;
import io.blipmq.api.internal.Warnings;
import java.time.Duration;
import java.util.function.Consumer;
import java.util.function.LongSupplier;
import org.jspecify.annotations.Nullable;

/**
 * Tells a program about the gaps of one consumer: through its listener, or else with at most one
 * warning a minute. A program without a logger gets the warning on standard error. Any thread.
 */
public final class GapReporter {
  private static final long QUIET_NANOS = Duration.ofMinutes(1).toNanos();

  private final String pattern;
  private final @Nullable GapListener listener;
  private final String advice;
  private final LongSupplier nanos;
  private final Consumer<String> warnings;
  private boolean warned;
  private long warnedNanos;
  private long withheld;

  /** Creates the reporter for a consumer of a topic or pattern. */
  public GapReporter(String pattern, SubscribeOptions options) {
    this(pattern, options, System::nanoTime, line -> Warnings.warn(GapReporter.class, line));
  }

  GapReporter(
      String pattern, SubscribeOptions options, LongSupplier nanos, Consumer<String> warnings) {
    this.pattern = pattern;
    this.listener = options.gapListener().orElse(null);
    this.advice =
        options.hasRetained()
            ? "the current retained values are delivered again, so a copy of them catches up by"
                + " itself; SubscribeOptions.withGapListener"
                + " replaces this warning"
            : "use a group, or handle gaps with SubscribeOptions.withGapListener";
    this.nanos = nanos;
    this.warnings = warnings;
  }

  /** Reports a gap. If the listener throws, the thread's uncaught exception handler gets that. */
  public void report(Gap gap) {
    if (listener == null) {
      warnUnlessRecent(gap);
      return;
    }
    try {
      listener.onGap(gap);
    } catch (RuntimeException | AssertionError thrown) {
      Thread thread = Thread.currentThread();
      thread.getUncaughtExceptionHandler().uncaughtException(thread, thrown);
    }
  }

  private synchronized void warnUnlessRecent(Gap gap) {
    long now = nanos.getAsLong();
    if (warned && now - warnedNanos < QUIET_NANOS) {
      withheld++;
      return;
    }
    warnings.accept(
        "event=subscriber_gap topic=%s certain=%s earlier_gaps=%s reason=\"%s\" %s"
            .formatted(pattern, gap.isCertain(), withheld, gap, advice));
    warned = true;
    warnedNanos = now;
    withheld = 0;
  }
}
