package io.blipmq.api.internal.subscriber;

import io.blipmq.api.Gap;
import io.blipmq.api.GapListener;
import io.blipmq.api.SubscribeOptions;
import io.blipmq.api.internal.LibraryThreads;
import io.blipmq.api.internal.NonBlocking;
import io.blipmq.api.internal.Warnings;
import java.util.concurrent.Executor;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * Tells a program about the gaps of one consumer: through its listener, or else with a warning. The
 * gaps in the minute after a warning share one warning at its end, but a certain gap does not wait
 * behind a possible one. A program without a logger gets the warning on standard error. Any thread.
 */
public final class GapReporter {
  private final String pattern;
  private final @Nullable GapListener listener;
  private final String advice;
  private final Consumer<String> warnings;
  private final Executor minuteLater;

  /** The gap of the last warning; null if there was none, or its minute has ended. */
  private @Nullable Gap warned;

  /** The gap that the next warning describes; null if every gap has been reported. */
  private @Nullable Gap waiting;

  private long unreported;

  /** Creates the reporter for a consumer of a topic or pattern. */
  public GapReporter(String pattern, SubscribeOptions options) {
    this(
        pattern,
        options,
        task -> {
          var ignored = LibraryThreads.after(TimeUnit.MINUTES.toNanos(1), task);
        },
        line -> Warnings.warn(GapReporter.class, line));
  }

  GapReporter(
      String pattern, SubscribeOptions options, Executor minuteLater, Consumer<String> warnings) {
    this.pattern = pattern;
    this.listener = options.gapListener().orElse(null);
    this.advice =
        options.hasRetained()
            ? "the current retained values are delivered again, so a copy of them catches up by"
                + " itself; SubscribeOptions.withGapListener"
                + " replaces this warning"
            : "use a group on a broker with a journal, make publishers wait for a slow reader with"
                + " SubscribeOptions.withOverflow(OverflowPolicy.BLOCK), or handle gaps with"
                + " SubscribeOptions.withGapListener";
    this.minuteLater = minuteLater;
    this.warnings = warnings;
  }

  boolean mayBlock() {
    return !(listener instanceof NonBlocking);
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
    unreported++;
    if (warned == null) {
      warn(gap);
      minuteLater.execute(this::endMinute);
    } else if (gap.isCertain() && !warned.isCertain()) {
      warn(gap);
    } else if (waiting == null || gap.isCertain() || !waiting.isCertain()) {
      waiting = gap;
    }
  }

  private synchronized void endMinute() {
    warned = null;
    if (waiting != null) {
      warn(waiting);
      minuteLater.execute(this::endMinute);
    }
  }

  private void warn(Gap gap) {
    warnings.accept(
        "event=subscriber_gap topic=%s certain=%s earlier_gaps=%s reason=\"%s\" %s"
            .formatted(pattern, gap.isCertain(), unreported - 1, gap, advice));
    warned = gap;
    waiting = null;
    unreported = 0;
  }
}
