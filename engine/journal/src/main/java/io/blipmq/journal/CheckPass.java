package io.blipmq.journal;

import io.blipmq.api.internal.RecordCheck;
import io.blipmq.journal.disk.Disk;
import io.blipmq.journal.disk.SegmentFile;
import io.blipmq.journal.format.SegmentDescriptor;
import io.blipmq.journal.segment.LogSegments;
import io.blipmq.journal.segment.SegmentIndexes;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.ArrayDeque;
import java.util.Collection;
import java.util.Deque;
import java.util.Map;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;

/**
 * One check of some segments, in slices that are short enough to run between page reads. Reading
 * thread only.
 *
 * <p>A segment may be compacted, rolled back or deleted between two slices. So the slices only
 * raise a suspicion, and an audit of the file as it is then decides and reports.
 */
final class CheckPass {
  private static final int SLICE_BYTES = 64 << 10;

  private final Disk disk;
  private final LogSegments log;
  private final SegmentIndexes indexes;
  private final Deque<Long> remaining;
  private final ByteBuffer slice = ByteBuffer.allocate(SLICE_BYTES);

  /** The error of each segment that could not be read. */
  private final Map<Long, String> failures = new TreeMap<>();

  /** The check of the first remaining segment, and how far it has come and must go. */
  private @Nullable RecordCheck records;

  private long position;
  private long end;
  private long readBytes;

  CheckPass(JournalContext context, SegmentIndexes indexes, Collection<Long> segments) {
    disk = context.disk();
    log = context.log();
    this.indexes = indexes;
    remaining = new ArrayDeque<>(segments);
  }

  boolean isDone() {
    return remaining.isEmpty();
  }

  long readBytes() {
    return readBytes;
  }

  Map<Long, String> failures() {
    return failures;
  }

  /** Checks the next slice. Does not throw. */
  void step() {
    long id = remaining.getFirst();
    try {
      LogSegments.View segment = log.view(id);
      if (segment != null && segment.end() > 0 && readSlice(segment)) {
        return;
      }
    } catch (IOException | RuntimeException | Error e) {
      failures.put(
          id,
          "segment %s in %s cannot be read: %s"
              .formatted(SegmentDescriptor.name(id), disk.place(), e));
    }
    remaining.removeFirst();
    records = null;
  }

  /** Returns whether the segment has more slices. */
  private boolean readSlice(LogSegments.View segment) throws IOException {
    if (records == null) {
      records = new RecordCheck(segment.firstId());
      position = 0;
      end = segment.end();
    }
    int read;
    try (SegmentFile file = disk.open(SegmentDescriptor.name(segment.firstId()))) {
      read = file.read(slice.clear().limit((int) Math.min(SLICE_BYTES, end - position)), position);
    }
    if (read > 0) {
      records.update(slice.array(), read);
      position += read;
      readBytes += read;
      if (position < end) {
        return true;
      }
    }
    if (records.isDamaged() || records.end() != end) {
      indexes.reportDamage(segment.firstId());
    }
    return false;
  }
}
