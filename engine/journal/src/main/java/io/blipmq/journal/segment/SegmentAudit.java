package io.blipmq.journal.segment;

import io.blipmq.journal.disk.Disk;
import io.blipmq.journal.disk.SegmentFile;
import io.blipmq.journal.format.IndexDescriptor;
import io.blipmq.journal.format.RecordDescriptor;
import io.blipmq.journal.format.SegmentDescriptor;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.Optional;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;

/**
 * Finds the holes in a segment, and the offsets that they held. Not thread-safe.
 *
 * <p>Only the index says what a hole held, and only if it was written before the damage. So take
 * the audit before changing the segment, and let it {@linkplain #index build the new index}, which
 * keeps the lost offsets at the gap that replaces them. If the content of a hole is unknown, the
 * new index has an entry of {@link IndexDescriptor#GAPS} instead, and explains no hole.
 */
public final class SegmentAudit {
  private static final int PUBLISH_BATCH = 4_096;

  /** What a hole consists of. */
  public enum Kind {
    /** A gap record. */
    GAP,
    /** Bytes that are unreadable or missing. */
    DAMAGE,
    /** Zeros after the last record, which a power cut has kept from being truncated. */
    PADDING
  }

  /** The bytes from one position (inclusive) to another, which hold no record but a gap. */
  public record Hole(Kind kind, long from, long to, long firstLostId, long lostRecords) {}

  /** An inclusive range of offsets. It may include some that the segment never held. */
  public record Range(int topic, int partition, long first, long last) {
    public boolean contains(Range other) {
      return topic == other.topic
          && partition == other.partition
          && first <= other.first
          && other.last <= last;
    }
  }

  /** Receives a segment's messages and holes in order. */
  public interface Visitor {
    void messages(RecordView record, long position);

    void hole(long firstLostId, long position);
  }

  private final Disk disk;
  private final long segment;
  private final RecordView view = new RecordView();
  private final NavigableMap<Long, Hole> holes = new TreeMap<>();

  /** The reader of the audit itself. It is replaced afterwards, which frees its window. */
  private SegmentReader reader = new SegmentReader();

  /** The offsets lost in each hole, by its position. */
  private final Map<Long, List<Range>> lost = new HashMap<>();

  /** The position and the id after the last valid record, and whether that is a gap. */
  private long recordsEnd = SegmentDescriptor.HEADER_BYTES;

  private long nextId;
  private boolean afterGap;

  /** The size of the segment that the index describes; 0 if no index explains the holes. */
  private long indexedBytes;

  private SegmentAudit(Disk disk, long segment) {
    this.disk = disk;
    this.segment = segment;
    nextId = segment;
  }

  /**
   * Audits a sealed segment.
   *
   * @param end the size of the file; 0 if it is missing, or holds another segment
   * @param endId the id after the last record that it must hold; 0 if unknown
   */
  public static SegmentAudit of(Disk disk, long segment, long end, long endId) throws IOException {
    return of(disk, new LogSegments.View(segment, end, null, false), endId);
  }

  static SegmentAudit of(Disk disk, LogSegments.View segment, long endId) throws IOException {
    var audit = new SegmentAudit(disk, segment.firstId());
    if (segment.end() < SegmentDescriptor.HEADER_BYTES) {
      audit.compare(segment, Optional.empty(), endId);
      return audit;
    }
    Optional<CompactedHeader> header = CompactedHeader.read(disk, segment.firstId());
    try (SegmentFile file = disk.open(SegmentDescriptor.name(segment.firstId()))) {
      audit.reader.on(file, segment.end());
      audit.scan();
      audit.compare(
          segment, header, header.map(one -> audit.segment + one.records()).orElse(endId));
    }
    audit.reader = new SegmentReader();
    return audit;
  }

  private void scan() throws IOException {
    var visitor =
        new SegmentScan.Visitor() {
          @Override
          public boolean record(long id, long position, ByteBuffer record) {
            if (RecordDescriptor.isGap(record)) {
              add(new Hole(Kind.GAP, position, position + record.remaining(), id, 1));
            }
            return true;
          }

          @Override
          public boolean damage(Finding one) {
            if (one.kind() == Finding.Kind.CHECKSUM) {
              add(
                  new Hole(
                      Kind.DAMAGE, one.from(), one.to(), one.firstLostId(), one.lostRecords()));
            }
            return true;
          }
        };
    ScanEnd end = SegmentScan.inAnyOrder(reader, segment, visitor);
    recordsEnd = end.end();
    nextId = end.nextId();
    afterGap = end.afterGap();
  }

  private void add(Hole hole) {
    holes.put(hole.from(), hole);
  }

  /** Compares the records with the index, and judges the bytes after the last one. */
  private void compare(LogSegments.View of, Optional<CompactedHeader> compacted, long endId)
      throws IOException {
    long missing = afterGap ? 0 : Math.max(0, endId - nextId);
    add(new Hole(Kind.DAMAGE, recordsEnd, Long.MAX_VALUE, nextId, missing));
    IndexBuilder active = of.index();
    if (active == null) {
      readIndex(of.end(), compacted);
    } else if (active.entries(IndexDescriptor.GAPS, 0, 0).isEmpty()) {
      indexedBytes = of.end();
      active.scan(this::explain);
    }
    holes.remove(recordsEnd);
    long end = Math.max(of.end(), indexedBytes);
    boolean zeros = recordsEnd >= of.end() || reader.contentEnd(recordsEnd) == recordsEnd;
    boolean complete = endId == 0 ? !lost.containsKey(recordsEnd) : missing == 0;
    if (end > recordsEnd && zeros && complete && compacted.isEmpty()) {
      add(new Hole(Kind.PADDING, recordsEnd, end, nextId, 0));
    } else if (end > recordsEnd) {
      add(new Hole(Kind.DAMAGE, recordsEnd, end, nextId, Math.max(1, missing)));
    }
  }

  private void readIndex(long end, Optional<CompactedHeader> compacted) throws IOException {
    Optional<SegmentIndex> found = SegmentIndex.openAnySize(disk, segment);
    if (found.isPresent()) {
      try (SegmentIndex index = found.get()) {
        long bytes = index.segmentBytes();
        // A crash can leave the index of the segment that a compacted one has replaced.
        boolean fits = compacted.map(one -> one.bytes() == (int) bytes).orElse(bytes >= recordsEnd);
        if ((fits || bytes == end) && index.entries(IndexDescriptor.GAPS, 0, 0).isEmpty()) {
          indexedBytes = bytes;
          index.scan(this::explain);
        }
      }
    }
  }

  /** Collects the offsets that a partition lacks in the blocks with holes. */
  private void explain(int topic, int partition, IndexEntries entries) throws IOException {
    long[] offsets = entries.offsets();
    for (int i = 0; i < offsets.length && entries.positions()[i] < indexedBytes; i++) {
      long at = entries.positions()[i];
      long end = Math.min(IndexDescriptor.blockEnd(at), indexedBytes);
      Map.Entry<Long, Hole> nearest = holes.lowerEntry(end);
      if (nearest != null && nearest.getValue().to() > at) {
        long last = i + 1 < offsets.length ? offsets[i + 1] - 1 : entries.last();
        explain(new Range(topic, partition, offsets[i], last), at, end);
      }
    }
  }

  private void explain(Range block, long from, long end) throws IOException {
    long next = block.first();
    Hole crossed = null;
    long at = from;
    while (at < end) {
      Hole hole = at(holes, at);
      if (hole != null) {
        crossed = hole;
        at = hole.to();
        continue;
      }
      int bytes = reader.record(at, segment, Long.MAX_VALUE);
      if (bytes == 0) {
        // The index points between two records, so it belongs to an earlier file of this name.
        return;
      }
      if (view.on(reader.bytes(at, bytes)) && view.isOf(block.topic(), block.partition())) {
        lose(crossed, new Range(block.topic(), block.partition(), next, view.first() - 1));
        crossed = null;
        next = view.end();
      }
      at += bytes;
    }
    lose(crossed, new Range(block.topic(), block.partition(), next, block.last()));
  }

  private void lose(@Nullable Hole hole, Range range) {
    if (hole == null || range.last() < range.first()) {
      return;
    }
    List<Range> ranges = lost.computeIfAbsent(hole.from(), ignored -> new ArrayList<>());
    Range before = ranges.isEmpty() ? null : ranges.getLast();
    if (before != null
        && before.topic() == range.topic()
        && before.partition() == range.partition()) {
      ranges.set(
          ranges.size() - 1,
          new Range(range.topic(), range.partition(), before.first(), range.last()));
    } else {
      ranges.add(range);
    }
  }

  /** Returns the hole that contains a position, or null. */
  static @Nullable Hole at(NavigableMap<Long, Hole> holes, long position) {
    Map.Entry<Long, Hole> before = holes.floorEntry(position);
    return before != null && before.getValue().to() > position ? before.getValue() : null;
  }

  /** Returns the holes by their positions. */
  public NavigableMap<Long, Hole> holes() {
    return holes;
  }

  /** Returns whether the index says what the hole that begins at a position held. */
  public boolean explains(long position) {
    return position < indexedBytes && holes.containsKey(position);
  }

  /** Returns the offsets lost in the hole that begins at a position, if it is explained. */
  public List<Range> lost(long position) {
    return lost.getOrDefault(position, List.of());
  }

  /** Reads the segment up to {@code end}. Gap records may have replaced its holes meanwhile. */
  public void walk(long end, Visitor visitor) throws IOException {
    try (SegmentFile file = disk.open(SegmentDescriptor.name(segment))) {
      SegmentReader records = new SegmentReader().on(file, end);
      long at = SegmentDescriptor.HEADER_BYTES;
      while (at < end) {
        int bytes = records.record(at, segment, Long.MAX_VALUE);
        if (bytes == 0) {
          Hole hole = holes.get(at);
          if (hole == null || hole.kind() == Kind.PADDING) {
            return;
          }
          visitor.hole(hole.firstLostId(), at);
          at = hole.to();
          continue;
        }
        ByteBuffer record = records.bytes(at, bytes);
        if (view.on(record)) {
          visitor.messages(view, at);
        } else if (RecordDescriptor.isGap(record)) {
          visitor.hole(records.id(at), at);
        }
        at += bytes;
      }
    }
  }

  /** Builds the index of the segment as it is now, up to {@code end}. */
  public IndexBuilder index(long end) throws IOException {
    var index = new IndexBuilder();
    walk(
        end,
        new Visitor() {
          private int staged;

          @Override
          public void messages(RecordView record, long position) {
            record.stage(index, position);
            if (++staged % PUBLISH_BATCH == 0) {
              index.publish();
            }
          }

          @Override
          public void hole(long firstLostId, long position) {
            if (!explains(position)) {
              index.stageGap(firstLostId, position);
            }
            for (Range one : lost(position)) {
              index.stage(one.topic(), one.partition(), one.first(), one.last(), position);
            }
          }
        });
    index.publish();
    return index;
  }
}
