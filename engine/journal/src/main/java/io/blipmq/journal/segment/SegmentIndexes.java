package io.blipmq.journal.segment;

import io.blipmq.api.spi.Logger;
import io.blipmq.journal.disk.Disk;
import io.blipmq.journal.disk.SegmentFile;
import io.blipmq.journal.format.IndexDescriptor;
import io.blipmq.journal.format.SegmentDescriptor;
import java.io.IOException;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.Optional;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;

/**
 * Looks up the index of any segment: in memory for the active one, and in a file for a sealed one.
 * A missing or invalid file is rebuilt. It also knows the holes of the segments in which a reader
 * has met one. Reading thread only.
 */
public final class SegmentIndexes {
  private static final Logger LOG = Logger.of(SegmentIndexes.class);

  private final Disk disk;
  private final LogSegments segments;
  private final Checkpoints checkpoints;
  private final DamageListener damage;

  /** The holes of each audited segment. */
  private final Map<Long, NavigableMap<Long, SegmentAudit.Hole>> holes = new HashMap<>();

  /** The positions of the unexplained holes in each sealed segment that has been read. */
  private final Map<Long, long[]> unexplained = new HashMap<>();

  /** The last rebuilt index, kept if its file could not be written. */
  private @Nullable IndexBuilder made;

  private long madeOf;
  private long madeBytes;

  /** Receives the damage that an audit finds, possibly more than once. */
  public interface DamageListener {
    void damaged(long segment, SegmentAudit.Hole hole, List<SegmentAudit.Range> lost);
  }

  public SegmentIndexes(
      Disk disk, LogSegments segments, Checkpoints checkpoints, DamageListener damage) {
    this.checkpoints = checkpoints;
    this.damage = damage;
    this.disk = disk;
    this.segments = segments;
  }

  /** Returns the entries for reading a partition from an offset on. */
  public IndexEntries entries(LogSegments.View segment, int topic, int partition, long from)
      throws IOException {
    if (segment.index() != null) {
      return segment.index().entries(topic, partition, from);
    }
    Optional<SegmentIndex> found = open(segment);
    if (found.isPresent()) {
      try (SegmentIndex index = found.get()) {
        return index.entries(topic, partition, from);
      }
    }
    return remade(segment).entries(topic, partition, from);
  }

  /** Visits the partitions of a sealed segment until the visitor returns false. */
  public void partitions(LogSegments.View segment, SegmentIndex.Visitor visitor)
      throws IOException {
    Optional<SegmentIndex> found = open(segment);
    if (found.isPresent()) {
      try (SegmentIndex index = found.get()) {
        index.partitions(visitor);
      }
    } else {
      boolean[] more = {true};
      remade(segment)
          .partitions((topic, partition, firstOffset, lastOffset, entries) ->
              more[0] = more[0] && visitor.partition(topic, partition, firstOffset, lastOffset));
    }
  }

  /** Selects a partition's messages. */
  @FunctionalInterface
  public interface RangeFilter {
    /** Returns whether any message in an inclusive range of offsets is wanted. */
    boolean test(int topic, int partition, long first, long last);
  }

  /**
   * Returns the position of a record in each block of a sealed segment that has wanted messages,
   * ascending. The block's earlier records have none.
   */
  public long[] blocks(LogSegments.View segment, RangeFilter wanted) throws IOException {
    var selection = new BlockSelection(segment.end(), wanted);
    Optional<SegmentIndex> found = open(segment);
    if (found.isPresent()) {
      try (SegmentIndex index = found.get()) {
        index.scan(selection);
      }
    } else {
      remade(segment).scan(selection);
    }
    return selection.positions();
  }

  /** Returns the positions of the holes whose content the index does not know, ascending. */
  public long[] unexplained(LogSegments.View segment) throws IOException {
    long[] positions = segment.index() == null ? unexplained.get(segment.firstId()) : null;
    if (positions == null) {
      positions = entries(segment, IndexDescriptor.GAPS, 0, 0).positions();
      if (segment.index() == null) {
        // Doubling keeps the cost of dropping the entries of deleted segments low.
        if (Integer.bitCount(unexplained.size()) == 1) {
          unexplained.keySet().removeIf(id -> segments.view(id) == null);
        }
        unexplained.put(segment.firstId(), positions);
      }
    }
    return positions;
  }

  /**
   * Returns the hole at a position where a reader has found no record, and reports the segment's
   * damage. Returns nothing if the bytes were rolled back during the read.
   *
   * @throws IOException if the index is wrong; it is rebuilt for the next read
   */
  public Optional<SegmentAudit.Hole> holeAt(long segment, long position) throws IOException {
    LogSegments.View now = segments.view(segment);
    if (now == null || now.end() <= position) {
      return Optional.empty();
    }
    SegmentAudit.Hole hole =
        SegmentAudit.at(holes.getOrDefault(segment, new TreeMap<>()), position);
    if (hole == null) {
      hole = SegmentAudit.at(audit(now).holes(), position);
    }
    if (hole == null) {
      IndexWriter.discard(disk, segment);
      throw new IOException(
          "segment %s has no record at offset %d, where its index has one"
              .formatted(SegmentDescriptor.name(segment), position));
    }
    return Optional.of(hole);
  }

  /** Reads a whole segment, and reports any damage to its header, its records or its size. */
  public void reportDamage(long id) throws IOException {
    long size;
    LogSegments.View segment = segments.view(id);
    try (SegmentFile file = disk.open(SegmentDescriptor.name(id))) {
      size = file.size();
    }
    if (segment == null || (size < segment.end() && !segment.equals(segments.view(id)))) {
      return; // The writer has rolled it back.
    }
    if (!SegmentHeaders.isThere(disk, id)) {
      damage.damaged(
          id,
          new SegmentAudit.Hole(SegmentAudit.Kind.DAMAGE, 0, SegmentDescriptor.HEADER_BYTES, id, 0),
          List.of());
    }
    long end = Math.min(size, segment.end());
    SegmentAudit audit = audit(new LogSegments.View(id, end, segment.index(), segment.verified()));
    if (end < segment.end() && audit.holes().isEmpty()) {
      throw new IOException("it ends at %d instead of %d".formatted(end, segment.end()));
    }
  }

  private SegmentAudit audit(LogSegments.View segment) throws IOException {
    long id = segment.firstId();
    long endId =
        checkpoints.listed().segments().stream()
            .filter(listed -> listed.firstId() == id)
            .mapToLong(SegmentList.Entry::nextId)
            .findFirst()
            .orElseGet(() -> segment.index() == null ? segments.after(id) : 0);
    SegmentAudit audit = SegmentAudit.of(disk, segment, endId);
    holes.keySet().removeIf(other -> segments.view(other) == null);
    holes.put(id, audit.holes());
    for (SegmentAudit.Hole hole : audit.holes().values()) {
      if (hole.kind() == SegmentAudit.Kind.DAMAGE) {
        damage.damaged(id, hole, audit.lost(hole.from()));
      }
    }
    return audit;
  }

  /** Forgets what it has derived from the files, because a segment's file has been replaced. */
  public void forget() {
    made = null;
    holes.clear();
    unexplained.clear();
  }

  /** Writes the index of a sealed segment. */
  public void write(long segment, long segmentBytes, IndexBuilder index) {
    long bytes = IndexWriter.write(disk, segment, segmentBytes, index);
    if (bytes > 0) {
      segments.indexed(segment, bytes);
    }
  }

  private Optional<SegmentIndex> open(LogSegments.View segment) throws IOException {
    Optional<SegmentIndex> index =
        SegmentIndex.open(disk, segment.firstId(), segment.end(), segment.verified());
    if (index.isPresent() && !segment.verified()) {
      segments.indexed(segment.firstId(), index.get().bytes());
    }
    return index;
  }

  private IndexBuilder remade(LogSegments.View segment) throws IOException {
    IndexBuilder index = made;
    if (index == null || madeOf != segment.firstId() || madeBytes != segment.end()) {
      index = audit(segment).index(segment.end());
      unexplained.remove(segment.firstId());
      made = index;
      madeOf = segment.firstId();
      madeBytes = segment.end();
      long bytes = IndexWriter.write(disk, segment.firstId(), segment.end(), index);
      if (bytes > 0) {
        segments.indexed(segment.firstId(), bytes);
        made = null;
      }
      LOG.info(
          "event=journal_index_made segment={} bytes={}",
          SegmentDescriptor.name(segment.firstId()),
          bytes);
    }
    return index;
  }

  /** Builds an index by scanning a segment up to {@code end}. */
  public static IndexBuilder make(Disk disk, long segment, long end) throws IOException {
    return SegmentAudit.of(disk, segment, end, 0).index(end);
  }
}
