package io.blipmq.journal;

import io.blipmq.core.port.LogRecord;
import io.blipmq.journal.disk.Disk;
import io.blipmq.journal.disk.SegmentFile;
import io.blipmq.journal.format.RecordDescriptor;
import io.blipmq.journal.format.RecordEncoder;
import io.blipmq.journal.format.SegmentDescriptor;
import io.blipmq.journal.recovery.CleanEnd;
import io.blipmq.journal.recovery.TopicNames;
import io.blipmq.journal.segment.Checkpoints;
import io.blipmq.journal.segment.IndexBuilder;
import io.blipmq.journal.segment.IndexWriter;
import io.blipmq.journal.segment.LogEnd;
import io.blipmq.journal.segment.LogSegments;
import io.blipmq.journal.segment.Segment;
import io.blipmq.journal.segment.SegmentList;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.util.ArrayList;
import java.util.List;
import java.util.zip.CRC32;
import org.jspecify.annotations.Nullable;

/**
 * Appends to the log: assigns record ids, encodes records into one buffer, writes the buffer when
 * it is full or flushed, and begins a new segment when one is full. Writer only.
 *
 * <p>{@link #mark} declares all records so far confirmed. {@link #rollBack} removes the later ones,
 * so that a refused record is not there after a restart.
 */
final class SegmentWriter {
  private static final int BUFFER_BYTES = 256 << 10;
  private static final int ZEROS_BYTES = 64 << 10;

  /** The size of the blocks in which a segment is {@linkplain Segment#pad padded}. */
  private static final int BLOCK_BYTES = 128 << 10;

  private final Disk disk;
  private final Syncer syncer;
  private final JournalCounters counters;
  private final Checkpoints checkpoints;
  private final LogSegments log;
  private final TopicNames names;
  private final long segmentBytes;
  private final long maxBytes;
  private final RecordEncoder encoder = new RecordEncoder();
  private final CRC32 crc = new CRC32();
  private final ByteBuffer usualBuffer = direct(BUFFER_BYTES);
  private final ByteBuffer zeros = direct(ZEROS_BYTES);
  private final ByteBuffer block;
  private ByteBuffer buffer = usualBuffer;
  private @Nullable Segment active;

  /** The index of the active segment. */
  private IndexBuilder index = new IndexBuilder();

  private long nextId;
  private boolean preallocate;

  /** The segments that were active at or after the mark, oldest first. */
  private final List<Segment> sinceMark = new ArrayList<>();

  private long markedId;
  private long markedEnd;

  /** The id of the last sync mark, and the id through which it declares the log synced. */
  private long syncMark;

  private long syncMarkSays;

  SegmentWriter(JournalConfig config, JournalContext context) {
    disk = context.syncer().disk();
    syncer = context.syncer();
    counters = context.counters();
    checkpoints = context.checkpoints();
    log = context.log();
    names = context.names();
    segmentBytes = config.segmentBytes();
    maxBytes = config.maxBytes();
    block = direct(Math.clamp(segmentBytes / 4, 1, BLOCK_BYTES));
  }

  /** Continues at the end of a replay. */
  void resume(LogEnd end) {
    nextId = end.nextId();
    log.resume(end);
    index = end.index();
    syncMark = end.lastMark();
    syncMarkSays = end.syncedId();
    if (end.segment().isPresent()) {
      active = end.segment().get();
    }
    syncer.resume(end);
    mark();
  }

  /** Sets whether the next writes preallocate, which pays only if each is synced at once. */
  void preallocate(boolean wanted) {
    preallocate = wanted;
  }

  /** Returns the free bytes in the active segment, leaving room for a sync mark. */
  long room() {
    return active == null ? 0 : segmentBytes - active.end() - RecordDescriptor.SYNC_MARK_BYTES;
  }

  /** Returns whether the buffer must be flushed before this record is added. */
  boolean mustFlushBefore(LogRecord record, int payload) {
    int bytes = RecordDescriptor.HEADER_BYTES + payload;
    return buffer.position() > 0 && (buffer.remaining() < bytes || isFullFor(record, bytes));
  }

  /** Adds a record to the buffer. */
  void add(LogRecord record, int payload) throws IOException {
    int bytes = RecordDescriptor.HEADER_BYTES + payload;
    Segment segment = active;
    if (segment == null || isFullFor(record, bytes)) {
      flush();
      segment = begin();
    }
    makeRoom(bytes);
    int start = buffer.position();
    buffer.position(start + RecordDescriptor.HEADER_BYTES);
    encoder.encode(record, buffer);
    assert buffer.position() == start + bytes;
    RecordDescriptor.finish(buffer, start, nextId, crc);
    checkpoints.note(record, nextId, bytes, segment.firstId());
    noteMessages(record, segment.end() + start);
    names.see(record);
    nextId++;
    if (record instanceof LogRecord.CheckpointBegin) {
      addSegmentList(segment.firstId());
    }
  }

  private void addSegmentList(long checkpoint) throws IOException {
    SegmentList list = checkpoints.listed().next(disk, log, checkpoint);
    checkpoints.list(list);
    makeRoom(RecordDescriptor.MIN_BYTES + list.bytes());
    int start = buffer.position();
    putOwn(RecordDescriptor.SEGMENTS);
    list.encode(buffer);
    RecordDescriptor.finish(buffer, start, nextId, crc);
    nextId++;
  }

  /** Begins one of the journal's internal records. */
  private void putOwn(byte type) {
    buffer
        .position(buffer.position() + RecordDescriptor.HEADER_BYTES)
        .put(type)
        .put(RecordDescriptor.version(type));
  }

  private void makeRoom(int bytes) throws IOException {
    if (buffer.remaining() < bytes) {
      flush();
      if (buffer.remaining() < bytes) {
        buffer = direct(bytes);
      }
    }
  }

  private void noteMessages(LogRecord record, long position) {
    if (record instanceof LogRecord.Publish publish) {
      long first = publish.firstOffset();
      long last = first + publish.messages().size() - 1;
      index.stage(publish.topic(), publish.partition(), first, last, position);
    } else if (record instanceof LogRecord.Release release) {
      long offset = release.offset();
      index.stage(release.topic(), release.partition(), offset, offset, position);
    } else if (record instanceof LogRecord.Delay delay && delay.offset() != 0) {
      long offset = delay.offset();
      index.stage(delay.topic(), LogRecord.Delay.PARTITION, offset, offset, position);
    }
  }

  /**
   * Adds a sync mark, a record with the id through which the log is synced, if that id has
   * advanced. At startup, missing records after that id were lost in a power cut, and missing
   * records before it are damage. The buffer must be empty.
   */
  void addSyncMark() {
    long synced = syncer.syncedId();
    if (active != null && synced > Math.max(syncMark, syncMarkSays)) {
      int start = buffer.position();
      putOwn(RecordDescriptor.SYNCED);
      buffer.putLong(synced);
      RecordDescriptor.finish(buffer, start, nextId, crc);
      syncMark = nextId;
      syncMarkSays = synced;
      nextId++;
    }
  }

  private boolean isFullFor(LogRecord record, int bytes) {
    return active != null
        && active.firstId() < nextId
        && (active.end() + buffer.position() + bytes > segmentBytes
            || record instanceof LogRecord.CheckpointBegin);
  }

  /** Seals the active segment and creates the next. Its header goes into the empty buffer. */
  private Segment begin() throws IOException {
    if (active != null) {
      active.seal();
      long indexBytes = IndexWriter.write(disk, active.firstId(), active.end(), index);
      log.sealed(active.size(), indexBytes);
      index = index.next();
    }
    String name = SegmentDescriptor.name(nextId);
    SegmentFile file = disk.create(name);
    Segment next = new Segment(nextId, file, 0, 0);
    active = next;
    log.began(nextId, index);
    sinceMark.add(next);
    syncer.began(next);
    SegmentDescriptor.putHeader(buffer);
    if (nextId == 1) {
      // With this header on disk, no power cut can leave a journal that is all zeros.
      next.write(buffer.flip());
      buffer.clear();
      file.sync();
      disk.syncFolder();
    }
    return next;
  }

  /** Writes the buffer to the active segment. */
  void flush() throws IOException {
    if (buffer.position() > 0 && active != null) {
      buffer.flip();
      int bytes = buffer.remaining();
      if (preallocate) {
        active.allocate(active.end() + bytes, allocationLimit(active), zeros);
      } else if (gainsFromPadding(bytes)) {
        active.pad(bytes, allocationLimit(active), block);
      }
      active.write(buffer);
      syncer.wrote(nextId - 1);
      checkpoints.add(bytes);
      counters.wrote();
      index.publish();
      log.grew(active.end(), active.size());
      buffer = usualBuffer;
      buffer.clear();
    }
  }

  /** Whether to pad: a smaller write rarely needs a new page, and a larger one gets large pages. */
  private boolean gainsFromPadding(int bytes) {
    return bytes >= block.capacity() / 32 && bytes <= block.capacity() / 2;
  }

  /** Returns how far to preallocate a segment without exceeding the log's size limit. */
  private long allocationLimit(Segment segment) {
    long left = Math.max(0, maxBytes - log.usedBytes());
    return maxBytes == 0 ? segmentBytes : Math.min(segmentBytes, segment.end() + left);
  }

  /**
   * Checks that the active segment's file still exists. The operating system allows writing and
   * syncing a deleted file, whose data would then be lost.
   *
   * @throws IOException if the file is gone
   */
  void checkExists() throws IOException {
    if (active != null && !disk.holds(SegmentDescriptor.name(active.firstId()))) {
      throw new IOException(
          "segment %s, or the whole folder, was removed while it was being written"
              .formatted(SegmentDescriptor.name(active.firstId())));
    }
  }

  /** Declares all records so far confirmed. They must all have been flushed. */
  void mark() {
    sinceMark.clear();
    if (active != null) {
      sinceMark.add(active);
    }
    markedId = nextId;
    markedEnd = active == null ? 0 : active.end();
    log.confirmed();
    checkpoints.mark();
  }

  /**
   * Removes all records since the mark, and syncs the confirmed ones. The next record begins a new
   * segment.
   *
   * @throws IOException if the rollback fails; the log can then take no more records
   */
  void rollBack() throws IOException {
    buffer = usualBuffer;
    buffer.clear();
    active = null;
    nextId = markedId;
    checkpoints.rollBack();
    index = new IndexBuilder();
    takeBackSegments();
    IOException unsynced = syncConfirmed();
    syncer.tookBack(nextId - 1);
    syncMark = 0;
    syncMarkSays = 0;
    syncer.closeAll();
    // Remove the newest first, and durably unless the earlier data is unsynced: the remaining log
    // must never have a hole in the middle.
    for (int i = sinceMark.size() - 1; i >= 0; i--) {
      IndexWriter.discard(disk, sinceMark.get(i).firstId());
      String name = SegmentDescriptor.name(sinceMark.get(i).firstId());
      if (i == 0 && markedEnd > SegmentDescriptor.HEADER_BYTES) {
        disk.syncFolder();
        cut(name, markedEnd, unsynced == null);
      } else {
        disk.delete(name);
      }
    }
    disk.syncFolder();
    mark();
    if (unsynced != null) {
      throw unsynced;
    }
  }

  /** Hides the records from readers before they are removed. */
  private void takeBackSegments() {
    if (!sinceMark.isEmpty()) {
      boolean left = markedEnd > SegmentDescriptor.HEADER_BYTES;
      log.tookBack(sinceMark.getFirst().firstId(), left ? markedEnd : 0);
    }
  }

  private @Nullable IOException syncConfirmed() {
    try {
      syncer.sync();
      return null;
    } catch (IOException e) {
      return e;
    }
  }

  private void cut(String name, long size, boolean sync) throws IOException {
    try (SegmentFile file = disk.open(name)) {
      file.truncate(size);
      if (sync) {
        file.sync();
      }
    }
  }

  /** Tests for free space after a {@link #rollBack}, by allocating the start of a new segment. */
  void probe() throws IOException {
    begin().allocate(1, segmentBytes, zeros);
    syncer.sync();
  }

  /** Closes the log cleanly: syncs it, and truncates the preallocated space. */
  void close() throws IOException {
    syncer.sync();
    if (active != null) {
      addSyncMark();
      flush();
      active.seal();
      log.grew(active.end(), active.size());
      syncer.sync();
    }
    CleanEnd.record(disk, syncMark == nextId - 1 ? nextId - 2 : nextId - 1);
  }

  private static ByteBuffer direct(int bytes) {
    return ByteBuffer.allocateDirect(bytes).order(ByteOrder.LITTLE_ENDIAN);
  }
}
