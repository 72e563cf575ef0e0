package io.blipmq.core.embedded;

import io.blipmq.api.Delivery;
import io.blipmq.api.Gap;
import io.blipmq.api.Message;
import io.blipmq.api.SubscribeOptions;
import io.blipmq.api.internal.subscriber.GapReporter;
import io.blipmq.api.internal.subscriber.RetainedTopics;
import java.util.ArrayDeque;
import java.util.Objects;
import java.util.Queue;
import org.jspecify.annotations.Nullable;

/**
 * What an embedded subscriber must learn before its next message: a gap, and then the values that
 * were cleared during it. Guarded by the consumer's lock, except for {@link #report}.
 */
final class Notices {
  private final GapReporter reporter;
  private final @Nullable RetainedTopics retained;
  private final Queue<String> cleared = new ArrayDeque<>(0);
  private @Nullable Gap gap;

  /** The thread that is reporting a gap. */
  private @Nullable Thread reporting;

  Notices(String pattern, SubscribeOptions options) {
    this.reporter = new GapReporter(pattern, options);
    this.retained = options.hasRetained() ? new RetainedTopics() : null;
  }

  /** Whether the consumer may take no message yet. */
  boolean holdBack() {
    return gap != null || !cleared.isEmpty();
  }

  /** Whether a gap waits for its report, or another thread is reporting one. */
  boolean awaitReport() {
    return gap != null || (reporting != null && !reporting.equals(Thread.currentThread()));
  }

  /** Whether a gap waits, and no thread is reporting an earlier one. */
  boolean isReportDue() {
    return gap != null && reporting == null;
  }

  void add(Gap found) {
    gap = gap != null && gap.isCertain() ? gap : found;
  }

  /** Hands the gap to the thread that will {@link #report} it. */
  Gap beginReport(Thread thread) {
    Gap due = Objects.requireNonNull(gap);
    gap = null;
    reporting = thread;
    return due;
  }

  /** Calls the program. The caller holds no lock. */
  void report(Gap due) {
    reporter.report(due);
  }

  void endReport() {
    reporting = null;
  }

  void syncing() {
    Objects.requireNonNull(retained).syncing();
  }

  void saw(String topic, Message message, boolean fromScan) {
    if (retained != null) {
      retained.saw(topic, message, fromScan);
    }
  }

  void synced() {
    cleared.addAll(Objects.requireNonNull(retained).synced());
  }

  /** Moves up to {@code max} deliveries that clear a value to a queue; returns how many. */
  int takeCleared(Queue<Delivery> to, long max) {
    int count = 0;
    for (; count < max && gap == null && !cleared.isEmpty(); count++) {
      to.add(RetainedTopics.cleared(cleared.remove()));
    }
    return count;
  }
}
