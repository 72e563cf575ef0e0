package io.blipmq.journal.compaction;

import io.blipmq.core.port.LogNeeds;
import io.blipmq.journal.disk.Disk;
import io.blipmq.journal.disk.SegmentFile;
import io.blipmq.journal.format.SegmentDescriptor;
import io.blipmq.journal.segment.LogSegments;
import io.blipmq.journal.segment.SegmentIndexes;
import io.blipmq.journal.segment.SegmentReader;
import java.io.IOException;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.function.LongSupplier;

/**
 * Keeps a sample of each needed segment, and the engine's latest answers about it. A call does a
 * limited amount of work, because reads wait for it. Reading thread only.
 */
public final class UsageSurvey {
  private static final long SAMPLING_NANOS = 50_000_000;
  private static final long REFRESH_NANOS = 10_000_000;
  private static final int MIN_REFRESHED = 16;

  private final Disk disk;
  private final LogSegments log;
  private final SegmentIndexes indexes;
  private final SegmentReader reader;
  private final LongSupplier nanos;

  /** By segment, with the oldest answers first. */
  private final Map<Long, Surveyed> surveyed = new LinkedHashMap<>();

  private record Surveyed(
      long size, SegmentSample sample, Map<LogNeeds.Need, List<SegmentSample.Point>> answers) {}

  public UsageSurvey(
      Disk disk,
      LogSegments log,
      SegmentIndexes indexes,
      SegmentReader reader,
      LongSupplier nanos) {
    this.disk = disk;
    this.log = log;
    this.indexes = indexes;
    this.reader = reader;
    this.nanos = nanos;
  }

  /**
   * Surveys these segments, and forgets all others. Returns false if some have no sample yet, and
   * need another call.
   */
  public boolean update(List<Long> segments, LogNeeds needs) {
    surveyed.keySet().retainAll(new HashSet<>(segments));
    refresh(needs);
    long samplingNanos = 0;
    for (long id : segments) {
      LogSegments.View segment = log.view(id);
      Surveyed known = surveyed.get(id);
      if (segment != null && (known == null || known.size() != segment.end())) {
        if (samplingNanos > SAMPLING_NANOS) {
          return false;
        }
        long start = nanos.getAsLong();
        if (sample(segment, needs)) {
          samplingNanos += nanos.getAsLong() - start;
        }
      }
    }
    return true;
  }

  private boolean sample(LogSegments.View segment, LogNeeds needs) {
    long id = segment.firstId();
    try (SegmentFile file = disk.open(SegmentDescriptor.name(id))) {
      long[] blocks = indexes.blocks(segment, (topic, partition, first, last) -> true);
      var sample = SegmentSample.read(reader.on(file, segment.end()), id, blocks);
      surveyed.put(id, new Surveyed(segment.end(), sample, sample.byNeed(needs)));
      return true;
    } catch (IOException e) {
      // An unreadable segment counts as needed, and must not keep the others from being freed.
      forget(id);
      return false;
    }
  }

  private void refresh(LogNeeds needs) {
    long start = nanos.getAsLong();
    int count = 0;
    for (long id : List.copyOf(surveyed.keySet())) {
      if (count++ >= MIN_REFRESHED && nanos.getAsLong() - start > REFRESH_NANOS) {
        return;
      }
      Surveyed old = Objects.requireNonNull(surveyed.remove(id));
      surveyed.put(id, new Surveyed(old.size(), old.sample(), old.sample().byNeed(needs)));
    }
  }

  /** Returns a segment's usage with its sample, if it has one. */
  public SegmentUsage refine(SegmentUsage usage) {
    Surveyed known = surveyed.get(usage.id());
    return known == null
        ? usage
        : new SegmentUsage(usage.id(), usage.bytes(), usage.need(), known.answers());
  }

  /** Forgets a segment whose file has changed. */
  public void forget(long segment) {
    surveyed.remove(segment);
  }
}
