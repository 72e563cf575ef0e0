package io.blipmq.journal;

import io.blipmq.api.Message;
import io.blipmq.core.port.LogPage;
import io.blipmq.core.port.ReadRequest;
import io.blipmq.journal.disk.Disk;
import io.blipmq.journal.disk.SegmentFile;
import io.blipmq.journal.format.IndexDescriptor;
import io.blipmq.journal.format.MalformedRecordException;
import io.blipmq.journal.format.SegmentDescriptor;
import io.blipmq.journal.format.StoredMessageDecoder;
import io.blipmq.journal.segment.IndexEntries;
import io.blipmq.journal.segment.LogSegments;
import io.blipmq.journal.segment.RecordView;
import io.blipmq.journal.segment.SegmentIndexes;
import io.blipmq.journal.segment.SegmentReader;
import java.io.IOException;
import java.nio.ByteBuffer;

/**
 * Reads a partition's messages from the log, one page at a time, using the segments' indexes to
 * jump from block to block. Its memory does not depend on the size of the log. Reading thread only.
 *
 * <p>A page's {@code place} (where the next read resumes) is the segment in which it ended, which
 * is never after the first message of the next page. The index finds the position within that
 * segment.
 */
final class LogReader {
  private final Disk disk;
  private final LogSegments segments;
  private final SegmentIndexes indexes;
  private final ReadDamage damage;
  private final SegmentReader reading = new SegmentReader();
  private final RecordView view = new RecordView();
  private final ReadHints hints = new ReadHints();

  /** Whether a message at or after the end of the requested range has been seen. */
  private boolean beyond;

  /** The segment that is being read. */
  private long segmentId;

  LogReader(Disk disk, LogSegments segments, SegmentIndexes indexes, ReadDamage damage) {
    this.disk = disk;
    this.segments = segments;
    this.indexes = indexes;
    this.damage = damage;
  }

  LogPage read(ReadRequest request) throws IOException {
    var page = new PageBuilder(request.maxBytes());
    long next = request.from();
    long known = request.place() == 0 ? hints.segment(request) : request.place();
    long id = segments.view(known) == null ? segments.after(0) : known;
    long firstFound = 0;
    long place = id;
    beyond = false;
    damage.begin(request, page);
    while (id != 0 && next < request.to() && !page.isFull() && !beyond) {
      LogSegments.View segment = segments.view(id);
      if (segment != null) {
        place = id;
        next = readSegment(segment, request, next, page);
        firstFound = firstFound == 0 && next > request.from() ? id : firstFound;
      }
      id = segments.after(id);
    }
    damage.end(request.to());
    LogPage read = page.toPage(page.isFull() ? next : Math.max(request.to(), next), place);
    // Later reads must come across damage too, to report it.
    if (request.place() == 0 && read.size() > 0 && read.lost().isEmpty()) {
      hints.found(request, firstFound);
    }
    return read;
  }

  /** Adds a segment's messages to the page; returns the next offset to read. */
  private long readSegment(
      LogSegments.View segment, ReadRequest request, long from, PageBuilder page)
      throws IOException {
    long next = from;
    IndexEntries entries = indexes.entries(segment, request.topic(), request.partition(), next);
    if (entries.positions().length == 0) {
      return next;
    }
    try (SegmentFile file = open(segment)) {
      SegmentReader records = reading.on(file, segment.end());
      damage.in(segment);
      segmentId = segment.firstId();
      boolean more = true;
      while (more) {
        for (int i = 0; i < entries.positions().length; i++) {
          beyond |= entries.offsets()[i] >= request.to();
          if (page.isFull() || beyond || next >= request.to()) {
            return next;
          }
          next = readBlock(records, entries.positions()[i], request, next, page);
        }
        more = entries.more();
        long behind = Math.max(next, entries.offsets()[entries.offsets().length - 1] + 1);
        if (more) {
          entries = indexes.entries(segment, request.topic(), request.partition(), behind);
          more = entries.positions().length > 0;
        }
      }
      return next;
    }
  }

  private SegmentFile open(LogSegments.View segment) throws IOException {
    return disk.open(SegmentDescriptor.name(segment.firstId()));
  }

  private long readBlock(
      SegmentReader records, long position, ReadRequest request, long from, PageBuilder page)
      throws IOException {
    long end = IndexDescriptor.blockEnd(position);
    long next = from;
    long at = position;
    while (at >= 0 && at < Math.min(end, records.size()) && !page.isFull()) {
      int bytes = records.record(at, 1, Long.MAX_VALUE);
      if (bytes == 0 && records.contentEnd(at) == at) {
        return next;
      }
      if (bytes == 0) {
        long behind = records.findInSegment(at + 1, segmentId);
        damage.found(records, at, behind < 0 ? records.size() : behind, next);
        at = behind;
        continue;
      }
      ByteBuffer record = records.bytes(at, bytes);
      if (view.on(record) && view.isOf(request.topic(), request.partition()) && view.end() > next) {
        damage.goesOn(view.first());
        next = addMessages(record, at, request, next, page);
        beyond |= view.end() > request.to();
      }
      if (beyond || next >= request.to()) {
        return next;
      }
      at += bytes;
    }
    return next;
  }

  private long addMessages(
      ByteBuffer record, long at, ReadRequest request, long from, PageBuilder page)
      throws IOException {
    long next = from;
    int start = record.position();
    int end = record.limit();
    record.position(start + view.messages());
    try {
      for (long offset = view.first(); offset < view.end() && offset < request.to(); offset++) {
        if (offset < next) {
          StoredMessageDecoder.skip(record);
          continue;
        }
        Message message = StoredMessageDecoder.decode(record);
        next = offset + 1;
        if (page.add(offset, message, view.arrival())) {
          return next;
        }
      }
    } catch (MalformedRecordException | java.nio.BufferUnderflowException e) {
      damage.found(reading, at, at + end - start, next);
      next = Math.max(next, view.end());
    }
    return next;
  }
}
