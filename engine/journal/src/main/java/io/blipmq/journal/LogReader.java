package io.blipmq.journal;

import io.blipmq.api.Message;
import io.blipmq.core.port.LogPage;
import io.blipmq.core.port.ReadRequest;
import io.blipmq.journal.disk.Disk;
import io.blipmq.journal.disk.SegmentFile;
import io.blipmq.journal.format.IndexDescriptor;
import io.blipmq.journal.format.MalformedRecordException;
import io.blipmq.journal.format.RecordDescriptor;
import io.blipmq.journal.format.SegmentDescriptor;
import io.blipmq.journal.format.StoredMessageDecoder;
import io.blipmq.journal.segment.IndexEntries;
import io.blipmq.journal.segment.LogSegments;
import io.blipmq.journal.segment.RecordView;
import io.blipmq.journal.segment.SegmentAudit;
import io.blipmq.journal.segment.SegmentIndexes;
import io.blipmq.journal.segment.SegmentReader;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.List;
import java.util.Optional;

/**
 * Reads a partition's messages from the log, one page at a time, using the segments' indexes to
 * jump from block to block. Its memory does not depend on the size of the log. Reading thread only.
 *
 * <p>A page's {@code place} (where the next read resumes) is the segment in which it ended, which
 * is never after the first message of the next page. The index finds the position within that
 * segment.
 */
final class LogReader {
  /** Allows for a record that is a little longer than the previous one. */
  private static final int SPARE_BYTES = 64;

  private final Disk disk;
  private final LogSegments segments;
  private final SegmentIndexes indexes;
  private final ReadDamage damage;
  private final SegmentReader reading = new SegmentReader();
  private final RecordView view = new RecordView();
  private final ReadHints hints;

  /** Whether a message at or after the end of the requested range has been seen. */
  private boolean beyond;

  /** The segment that is being read. */
  private long segmentId;

  /** The bytes for each message in the last record that was wanted. */
  private int messageBytes = 256;

  private record Read(ReadRequest request, PageBuilder page, PageLosses losses) {}

  LogReader(Disk disk, LogSegments segments, SegmentIndexes indexes, ReadDamage damage) {
    this.disk = disk;
    this.segments = segments;
    this.indexes = indexes;
    this.damage = damage;
    this.hints = new ReadHints(id -> segments.view(id) != null);
  }

  LogPage read(ReadRequest request) throws IOException {
    var page = new PageBuilder(request.maxBytes());
    long next = request.from();
    long known = request.place() == 0 ? hints.segment(request) : request.place();
    LogSegments.View guess = known == 0 ? segments.view(hints.guess(request)) : null;
    IndexEntries guessed = guess == null ? null : entries(guess, request, next);
    if (guess != null && guessed != null && !guessed.isEmpty() && guessed.offsets()[0] <= next) {
      known = guess.firstId();
    }
    long id = segments.view(known) == null ? segments.after(0) : known;
    long firstFound = 0;
    long place = id;
    beyond = false;
    var losses = new PageLosses(request, page, damage);
    while (id != 0 && next < request.to() && !page.isFull() && !beyond) {
      LogSegments.View segment = segments.view(id);
      if (segment != null) {
        place = id;
        IndexEntries entries =
            guessed != null && next == request.from() && segment.equals(guess)
                ? guessed
                : entries(segment, request, next);
        next = readSegment(segment, entries, new Read(request, page, losses), next);
        firstFound = firstFound == 0 && next > request.from() ? id : firstFound;
      }
      id = segments.after(id);
    }
    losses.end();
    LogPage read = page.toPage(page.isFull() ? next : Math.max(request.to(), next), place);
    // Later reads must come across damage too, to report it.
    if (request.place() == 0 && read.size() > 0 && read.lost().isEmpty()) {
      hints.found(request, firstFound);
    }
    return read;
  }

  private IndexEntries entries(LogSegments.View segment, ReadRequest request, long from)
      throws IOException {
    return indexes.entries(segment, request.topic(), request.partition(), from);
  }

  /** Adds a segment's messages to the page; returns the next offset to read. */
  private long readSegment(LogSegments.View segment, IndexEntries first, Read read, long from)
      throws IOException {
    ReadRequest request = read.request();
    long next = from;
    IndexEntries entries = first;
    long last = entries.last();
    read.losses().enter(segment.firstId(), indexes.unexplained(segment), entries);
    if (!entries.isEmpty()) {
      try (SegmentFile file = open(segment)) {
        reading.on(file, segment.end());
        segmentId = segment.firstId();
        while (!entries.isEmpty()) {
          long[] offsets = entries.offsets();
          for (int i = 0; i < offsets.length; i++) {
            read.losses().reached(entries.positions()[i], offsets[i], next);
            beyond |= offsets[i] >= request.to();
            next = beyond ? next : readBlock(entries, i, read, next);
            if (read.page().isFull() || beyond || next >= request.to()) {
              return next;
            }
          }
          if (!entries.more()) {
            break;
          }
          long behind = Math.max(next, offsets[offsets.length - 1] + 1);
          entries = entries(segment, request, behind);
        }
      }
    }
    read.losses().leave(last, next);
    return next;
  }

  private SegmentFile open(LogSegments.View segment) throws IOException {
    return disk.open(SegmentDescriptor.name(segment.firstId()));
  }

  /** Reads an entry's block, until the index shows that the rest belongs to other partitions. */
  private long readBlock(IndexEntries entries, int entry, Read read, long from) throws IOException {
    ReadRequest request = read.request();
    long position = entries.positions()[entry];
    long first = entries.offsets()[entry];
    long to = Math.min(entries.end(entry), request.to());
    reading.expect((to - first) * messageBytes + SPARE_BYTES);
    long end = Math.min(IndexDescriptor.blockEnd(position), reading.size());
    long next = from;
    long at = position;
    while (at < end && !read.page().isFull() && !beyond && next < request.to()) {
      // Records that were read anyway are checked too, so that their damage is reported early.
      if (next >= to && !reading.holdsRecord(at)) {
        break;
      }
      int bytes = reading.record(at, 1, Long.MAX_VALUE);
      if (bytes == 0) {
        Optional<SegmentAudit.Hole> hole = indexes.holeAt(segmentId, at);
        if (hole.isEmpty() || hole.get().kind() == SegmentAudit.Kind.PADDING) {
          return next;
        }
        read.losses().crossed(Math.max(next, first));
        at = hole.get().to();
        continue;
      }
      ByteBuffer record = reading.bytes(at, bytes);
      if (RecordDescriptor.isGap(record)) {
        read.losses().crossed(Math.max(next, first));
      } else if (view.on(record) && view.isOf(request.topic(), request.partition())) {
        messageBytes = bytes / (int) (view.end() - view.first());
        read.losses().reached(at, view.first(), next);
        if (view.end() > next) {
          next = addMessages(record, at, read, next);
          beyond |= view.end() > request.to();
        }
      }
      at += bytes;
    }
    return next;
  }

  private long addMessages(ByteBuffer record, long at, Read read, long from) throws IOException {
    long next = from;
    int start = record.position();
    int end = record.limit();
    record.position(start + view.messages());
    try {
      for (long offset = view.first();
          offset < view.end() && offset < read.request().to();
          offset++) {
        if (offset < next) {
          StoredMessageDecoder.skip(record);
          continue;
        }
        Message message = StoredMessageDecoder.decode(record);
        next = offset + 1;
        if (read.page().add(offset, message, view.arrival())) {
          return next;
        }
      }
    } catch (MalformedRecordException | java.nio.BufferUnderflowException e) {
      long first = Math.max(next, view.first());
      read.page().lost(first, view.end());
      damage.damaged(
          segmentId,
          new SegmentAudit.Hole(SegmentAudit.Kind.DAMAGE, at, at + end - start, reading.id(at), 1),
          List.of(new SegmentAudit.Range(view.topic(), view.partition(), first, view.end() - 1)));
      next = Math.max(next, view.end());
    }
    return next;
  }
}
