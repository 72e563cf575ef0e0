package io.blipmq.journal.segment;

import io.blipmq.api.spi.Logger;
import io.blipmq.journal.disk.Disk;
import io.blipmq.journal.disk.SegmentFile;
import io.blipmq.journal.format.RecordDescriptor;
import io.blipmq.journal.format.SegmentDescriptor;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/**
 * Looks up the index of any segment: in memory for the active one, and in a file for a sealed one.
 * A missing or invalid file is rebuilt. Reading thread only.
 */
public final class SegmentIndexes {
  private static final Logger LOG = Logger.of(SegmentIndexes.class);
  private static final int PUBLISH_BATCH = 4_096;

  private final Disk disk;
  private final LogSegments segments;

  /** The last rebuilt index, kept if its file could not be written. */
  private @Nullable IndexBuilder made;

  private long madeOf;
  private long madeBytes;

  public SegmentIndexes(Disk disk, LogSegments segments) {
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
      IndexBuilder index = remade(segment);
      index.partitions((topic, partition, first, last, entries) ->
          selection.add(topic, partition, index.entries(topic, partition, first), last));
    }
    return selection.positions();
  }

  /** Forgets the last rebuilt index, because a segment's file has been replaced. */
  public void forget() {
    made = null;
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
      index = make(disk, segment.firstId(), segment.end());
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
    var index = new IndexBuilder();
    var view = new RecordView();
    try (SegmentFile file = disk.open(SegmentDescriptor.name(segment))) {
      SegmentReader reading = new SegmentReader().on(file, end);
      long at = SegmentDescriptor.HEADER_BYTES;
      int staged = 0;
      while (at >= 0) {
        int bytes = reading.record(at, segment, Long.MAX_VALUE);
        if (bytes == 0) {
          // Skip the damage; the reader of these messages will report it.
          at = reading.findInSegment(at + 1, segment);
          continue;
        }
        ByteBuffer record = reading.bytes(at, bytes);
        if (view.on(record)) {
          view.stage(index, at);
          staged++;
        } else if (RecordDescriptor.isGap(record)) {
          index.stageGap(reading.id(at), at);
        }
        if (staged % PUBLISH_BATCH == 0) {
          index.publish();
        }
        at += bytes;
      }
    }
    index.publish();
    return index;
  }
}
