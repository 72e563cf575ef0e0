package io.blipmq.journal;

import io.blipmq.api.spi.Logger;
import io.blipmq.core.port.LogNeeds;
import io.blipmq.journal.compaction.SegmentCopy;
import io.blipmq.journal.compaction.SegmentUsage;
import io.blipmq.journal.compaction.UsageSurvey;
import io.blipmq.journal.format.MalformedRecordException;
import io.blipmq.journal.format.SegmentDescriptor;
import io.blipmq.journal.segment.LogSegments;
import io.blipmq.journal.segment.SegmentIndexes;
import io.blipmq.journal.segment.SegmentReader;
import java.io.IOException;
import java.util.HashSet;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.function.LongConsumer;
import java.util.function.LongSupplier;
import org.jspecify.annotations.Nullable;

/**
 * Runs one compaction at a time, as short tasks between the reading thread's page reads.
 *
 * <p>The engine answers from its memory, which is ahead of the log. So a finished copy waits until
 * the engine's state is stored, and in a cluster committed, and then syncs the log. Only then, and
 * only if no seek has made a dropped message needed again, does it replace its segments. Any other
 * outcome deletes the copy and changes nothing.
 */
final class Compactor {
  private static final Logger LOG = Logger.of(Compactor.class);

  /** The longest wait for the engine, and the longest pause after failures. */
  private static final long MAX_WAIT_NANOS = 60_000_000_000L;

  private static final long FIRST_PAUSE_NANOS = 500_000_000;

  private final JournalContext context;
  private final SegmentIndexes indexes;
  private final SegmentRemover remover;
  private final ReadingThread thread;
  private final LongSupplier nanos;
  private final SegmentReader reader = new SegmentReader();
  private final UsageSurvey survey;

  /** The segments in which a copy has met damage. They stay as they are, for a repair. */
  private final Set<Long> damaged = new HashSet<>();

  private @Nullable Run running;
  private boolean awaitsEngine;
  private long pauseNanos;
  private long lastStepNanos;

  /** A compaction, and the listener that gets the id of the new segment. */
  private record Run(SegmentCopy copy, LogNeeds needs, LongConsumer replaced) {}

  private interface Step {
    void run() throws IOException, MalformedRecordException;
  }

  Compactor(
      JournalContext context,
      SegmentIndexes indexes,
      SegmentRemover remover,
      ReadingThread thread,
      LongSupplier nanos) {
    this.context = context;
    this.indexes = indexes;
    this.remover = remover;
    this.thread = thread;
    this.nanos = nanos;
    survey = new UsageSurvey(context.disk(), context.log(), indexes, reader, nanos);
  }

  /** Adds samples to the segments that may be compacted; empty if that takes another call. */
  Optional<List<SegmentUsage>> survey(List<SegmentUsage> segments, LogNeeds needs) {
    context.health().damages().forEach(damage -> damaged.add(damage.segment()));
    List<Long> ids =
        segments.stream()
            .filter(one -> one.need() != LogNeeds.Need.NONE && !damaged.contains(one.id()))
            .map(SegmentUsage::id)
            .toList();
    return survey.update(ids, needs)
        ? Optional.of(segments.stream().map(survey::refine).toList())
        : Optional.empty();
  }

  /** Returns whether several compactions in a row have failed. */
  boolean isFailing() {
    return pauseNanos > 2 * FIRST_PAUSE_NANOS;
  }

  boolean isRunning() {
    return running != null;
  }

  /** Returns whether a segment is being compacted. */
  boolean uses(long segment) {
    return running != null && running.copy().uses(segment);
  }

  /** Returns whether there are segments, and they and the compactor are free. */
  boolean mayBegin(List<Long> segments) {
    long idleNanos = nanos.getAsLong() - lastStepNanos;
    if (running != null && awaitsEngine && idleNanos > MAX_WAIT_NANOS) {
      giveUp();
      return false;
    }
    return running == null
        && !segments.isEmpty()
        && (pauseNanos == 0 || idleNanos >= pauseNanos)
        && context.health().failure().isEmpty()
        && !remover.isAnyHeld(segments);
  }

  /** Begins to compact segments. Ask {@link #mayBegin} first. */
  void begin(List<Long> segments, long roomBytes, LogNeeds needs, LongConsumer replaced) {
    List<LogSegments.View> sources =
        segments.stream().map(id -> Objects.requireNonNull(context.log().view(id))).toList();
    try {
      var run =
          new Run(
              SegmentCopy.open(context.disk(), indexes, reader, sources, needs, roomBytes),
              needs,
              replaced);
      running = run;
      awaitsEngine = false;
      later(run, () -> copy(run));
    } catch (IOException e) {
      failed(e.toString());
    }
  }

  private void later(Run run, Step step) {
    thread.background(() -> {
      if (!run.equals(running)) {
        return;
      }
      try {
        step.run();
        lastStepNanos = nanos.getAsLong();
      } catch (MalformedRecordException e) {
        long segment = run.copy().segments().getLast();
        damaged.add(segment);
        failed(
            "segment %s is damaged: %s; check the journal with blipmq wal verify"
                .formatted(SegmentDescriptor.name(segment), e.getMessage()));
      } catch (IOException | RuntimeException | Error e) {
        failed(e.toString());
      }
    });
  }

  private void copy(Run run) throws IOException, MalformedRecordException {
    long before = run.copy().bytes();
    boolean more = run.copy().step();
    context.counters().copied(run.copy().bytes() - before);
    if (more) {
      later(run, () -> copy(run));
    } else {
      awaitsEngine = true;
      run.needs().afterStored(stored -> later(run, stored ? () -> swap(run) : this::giveUp));
    }
  }

  private void swap(Run run) throws IOException {
    List<Long> segments = run.copy().segments();
    long before = segments.stream().mapToLong(context.log()::bytes).sum();
    survey.forget(segments.getFirst());
    if (!remover.sync() || run.copy().isOutdated()) {
      giveUp();
      return;
    }
    if (!remover.replace(run.copy())) {
      close();
      return;
    }
    running = null;
    pauseNanos = 0;
    long after = context.log().bytes(segments.getFirst());
    context.counters().compacted(Math.max(0, before - after));
    LOG.info(
        "event=journal_compacted segments={} bytes_before={} bytes_after={}",
        segments.size(),
        before,
        after);
    run.replaced().accept(segments.getFirst());
  }

  private void failed(String reason) {
    LOG.warn(
        "event=journal_compaction_failed folder={} reason=\"{}\"", context.disk().place(), reason);
    giveUp();
  }

  private void giveUp() {
    lastStepNanos = nanos.getAsLong();
    pauseNanos = Math.clamp(2 * pauseNanos, FIRST_PAUSE_NANOS, MAX_WAIT_NANOS);
    close();
  }

  /** Deletes an unfinished copy. Another thread may call it once the reading thread has ended. */
  synchronized void close() {
    Run run = running;
    running = null;
    if (run != null) {
      try {
        run.copy().close();
        context.disk().delete(SegmentDescriptor.COMPACTING);
      } catch (IOException e) {
        // The next compaction overwrites the file, and the next start deletes it.
      }
    }
  }
}
