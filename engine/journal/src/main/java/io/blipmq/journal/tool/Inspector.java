package io.blipmq.journal.tool;

import io.blipmq.core.port.LogRecord;
import io.blipmq.journal.recovery.CleanEnd;
import io.blipmq.journal.recovery.EmptySegments;
import io.blipmq.journal.recovery.ListedSegment;
import io.blipmq.journal.recovery.LostOffsets;
import io.blipmq.journal.segment.CompactedHeader;
import io.blipmq.journal.segment.Finding;
import io.blipmq.journal.segment.ScanEnd;
import io.blipmq.journal.segment.SegmentAudit;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * Reads a whole folder, verifies all checksums, and reports its contents and problems. It changes
 * nothing. Not thread-safe.
 *
 * <p>An unreadable range can be classified only at the end: the same bytes are damage if a sync
 * covered them, and otherwise a torn tail. So findings are collected first, and then judged by
 * {@link DamageClassifier}.
 */
final class Inspector {
  private static final int MAX_FINDINGS = 100_000;
  private static final int MAX_EXPLAINED = 1_000;

  private final OfflineFolder folder;
  private final FolderReader reader;
  private final LogState state;
  private final Names names;
  private final LostOffsets lost = new LostOffsets();

  /** The last audit of a segment with holes, by the segment's first id. */
  private final Map<Long, SegmentAudit> audited = new HashMap<>();

  /** The offsets that the indexes place in holes. */
  private final List<SegmentAudit.Range> explained = new ArrayList<>();

  private long moreExplained;
  private final List<Finding> findings = new ArrayList<>();
  private long moreFindings;

  /** The segments that must exist, by their first ids. */
  private final SortedMap<Long, ListedSegment> listed = new TreeMap<>();

  private final Set<Long> compacted = new HashSet<>();
  private final Set<Long> completeCheckpoints = new HashSet<>();

  /** The checkpoint that is being read, if it has had no gap so far; otherwise 0. */
  private long openCheckpoint;

  private final List<SegmentSummary> summaries = new ArrayList<>();

  private long nextId;
  private boolean afterGap;

  /** The number of records reported as lost since the last segment was read. */
  private long toldRecords;

  /** The end of the records in the last segment read. */
  private long recordsEnd;

  private long syncedThrough;

  private Inspector(OfflineFolder folder, FolderReader reader, LogState state, long syncedId)
      throws IOException {
    syncedThrough = syncedId;
    folder.listed(syncedId).forEach(one -> listed.put(one.segment(), one));
    this.folder = folder;
    this.reader = reader;
    this.state = state;
    this.names = new Names(state);
  }

  /** Reads a folder whose records are synced through an id, and as far as its sync marks say. */
  static Inspection inspect(OfflineFolder folder, long syncedId, Progress progress)
      throws IOException {
    var reader = new FolderReader(folder);
    LogState state = reader.state(Optional.empty(), Progress.NONE);
    try {
      return new Inspector(folder, reader, state, syncedId).run(progress);
    } catch (UncheckedIOException e) {
      throw e.getCause();
    }
  }

  private Inspection run(Progress progress) throws IOException {
    long total = reader.totalBytes();
    long done = 0;
    List<Long> segments = reader.segments();
    for (int i = 0; i < segments.size(); i++) {
      progress.at(done, total);
      long segment = segments.get(i);
      long bytes = folder.size(segment);
      for (ListedSegment gone : missingBetween(i == 0 ? 0 : segments.get(i - 1), segment)) {
        lost(gone, 0, 0, gone.segment());
      }
      ListedSegment expected = listed.get(segment);
      if (expected != null && expected.state() == ListedSegment.State.REPLACED) {
        lost(expected, 0, bytes, segment);
      } else if (nextId > segment) {
        add(Finding.atStart(Finding.Kind.REPEATED, segment, bytes));
      } else {
        read(segment, bytes, i == segments.size() - 1);
      }
      done += bytes;
    }
    progress.at(total, total);
    return conclude();
  }

  private void add(Finding finding) {
    if (findings.size() < MAX_FINDINGS) {
      findings.add(finding);
    } else {
      moreFindings++;
    }
  }

  private List<ListedSegment> missingBetween(long before, long segment) {
    return listed.subMap(before + 1, segment).values().stream()
        .filter(one -> one.state() == ListedSegment.State.MISSING)
        .toList();
  }

  /** Reports a listed segment's records as lost, from an id on. */
  private void lost(ListedSegment of, long from, long to, long firstId) {
    long records = of.nextId() - firstId;
    add(new Finding(Finding.Kind.LOST, of.segment(), from, to, firstId, records));
    hole(of.segment(), from, firstId);
    toldRecords += records;
  }

  private void read(long segment, long bytes, boolean last) throws IOException {
    if (segment > nextId && !afterGap && !(summaries.isEmpty() && segment == 1)) {
      missing(segment);
    }
    Optional<CompactedHeader> header = CompactedHeader.read(folder.disk(), segment);
    if (header.isPresent()) {
      compacted.add(segment);
      openCheckpoint = 0;
      afterGap = false;
      lost.reclaimed();
    }
    var pass = new Pass(segment);
    ScanEnd end = folder.scan(segment, pass);
    IndexState index = last ? IndexState.OPEN : folder.index(segment, end.end());
    summaries.add(pass.tally.summary(OfflineFolder.fileName(segment), bytes, index));
    syncedThrough = Math.max(syncedThrough, pass.tally.syncedThrough());
    recordsEnd = end.end();
    if (pass.tally.records() > 0) {
      nextId = end.nextId();
      afterGap = end.afterGap();
    } else {
      nextId = Math.max(nextId, segment);
      afterGap = false;
    }
    toldRecords = 0;
    ListedSegment expected =
        header.isPresent()
            ? new ListedSegment(
                segment, segment + header.get().records(), ListedSegment.State.THERE)
            : listed.get(segment);
    if (expected != null && !afterGap && nextId < expected.nextId()) {
      lost(expected, recordsEnd, recordsEnd, nextId);
    }
    if (header.isPresent()) {
      // Its ids say nothing about those of the next segment.
      nextId = header.get().lastSegment() + 1;
      afterGap = true;
    }
  }

  /** Reports missing ids before a segment, at the end of the previous segment. */
  private void missing(long segment) {
    long first = Math.max(nextId, 1);
    if (toldRecords >= segment - first) {
      return;
    }
    long before = summaries.isEmpty() ? segment : summaries.getLast().segment();
    add(new Finding(Finding.Kind.MISSING, before, recordsEnd, recordsEnd, first, segment - first));
    if (summaries.isEmpty()) {
      lost.gap(first);
    } else {
      hole(before, recordsEnd, first);
    }
    lost.incomplete();
  }

  /** Notes a hole at a position of a segment, which is 0 if the whole segment is lost. */
  private void hole(long segment, long from, long firstLostId) {
    openCheckpoint = 0;
    long position = Math.max(from, OfflineFolder.HEADER_BYTES);
    SegmentAudit audit = audited.get(segment);
    if (audit == null) {
      try {
        audit = SegmentAudit.of(folder.disk(), segment, from == 0 ? 0 : folder.size(segment), 0);
      } catch (IOException e) {
        throw new UncheckedIOException(e);
      }
      audited.clear();
      audited.put(segment, audit);
    }
    if (!audit.explains(position)) {
      lost.gap(firstLostId);
    }
    for (SegmentAudit.Range range : audit.lost(position)) {
      if (explained.size() == MAX_EXPLAINED) {
        moreExplained++;
      } else if (!explained.contains(range)) {
        explained.add(range);
      }
    }
  }

  private Inspection conclude() throws IOException {
    List<SegmentSummary> segments =
        summaries.stream()
            .map(summary ->
                completeCheckpoints.contains(summary.checkpoint())
                    ? summary.withCheckpointComplete()
                    : summary)
            .toList();
    EmptySegments empty = EmptySegments.among(folder.disk(), reader.segments());
    var classifier = new DamageClassifier(segments, compacted, syncedThrough);
    List<Finding> judged = new ArrayList<>(classifier.of(findings, empty.lastWithRecords()));
    Optional<Finding> wiped = empty.damage();
    if (wiped.isPresent()) {
      long first = wiped.get().segment();
      judged.removeIf(finding -> finding.segment() >= first);
      judged.add(wiped.get());
    } else {
      lostEnd(judged).ifPresent(judged::add);
    }
    Set<Long> deleted =
        judged.stream()
            .filter(finding -> finding.kind() == Finding.Kind.DELETED)
            .map(Finding::firstLostId)
            .collect(Collectors.toSet());
    List<Inspection.LostOffsets> offsets =
        Stream.concat(explained.stream(), lost.found(gap -> !deleted.contains(gap)).stream())
            .filter(range ->
                state.liveTopic(range.topic()).isPresent()
                    && range.partition() != LogRecord.Delay.PARTITION)
            .map(range ->
                new Inspection.LostOffsets(
                    names.topic(range.topic()), range.partition(), range.first(), range.last()))
            .toList();
    return new Inspection(
        segments,
        judged,
        moreFindings,
        offsets,
        lost.more() + moreExplained,
        folder.setAside(),
        nextId,
        syncedThrough);
  }

  /** Compares the end that a start would find with that of the last clean stop. */
  private Optional<Finding> lostEnd(List<Finding> judged) throws IOException {
    long firstLostId =
        judged.stream()
            .filter(finding -> finding.kind() == Finding.Kind.UNSYNCED)
            .mapToLong(Finding::firstLostId)
            .min()
            .orElse(nextId);
    long missing = CleanEnd.missing(folder.disk(), firstLostId);
    return missing == 0
        ? Optional.empty()
        : Optional.of(
            new Finding(
                Finding.Kind.LOST_END,
                reader.segments().getLast(),
                recordsEnd,
                recordsEnd,
                firstLostId,
                missing));
  }

  /** One pass over one segment. */
  private final class Pass implements ScanVisitor {
    private final SegmentTally tally;

    Pass(long segment) {
      tally = new SegmentTally(segment);
    }

    @Override
    public boolean record(FoundRecord found) {
      tally.add(found);
      switch (found.content()) {
        case FoundRecord.Content.Stored(LogRecord record) -> {
          state.learn(record);
          lost.see(record);
          checkpoint(record);
        }
        case FoundRecord.Content.Gap() -> hole(found.segment(), found.position(), found.id());
        // These records are only counted.
        case FoundRecord.Content.Synced ignored -> {}
        case FoundRecord.Content.Segments ignored -> {}
      }
      return true;
    }

    private void checkpoint(LogRecord record) {
      if (record instanceof LogRecord.CheckpointBegin begin && tally.records() == 1) {
        openCheckpoint = begin.number();
      } else if (record instanceof LogRecord.CheckpointEnd(long number)
          && number == openCheckpoint) {
        completeCheckpoints.add(number);
        openCheckpoint = 0;
      }
    }

    @Override
    public void damage(Finding found) {
      tally.damaged();
      try {
        String apparent = folder.apparent(found).map(names::describe).orElse("");
        if (found.kind() != Finding.Kind.HEADER) {
          hole(found.segment(), found.from(), found.firstLostId());
        }
        add(found.appearingAs(apparent));
      } catch (IOException e) {
        throw new UncheckedIOException(e);
      }
    }
  }
}
