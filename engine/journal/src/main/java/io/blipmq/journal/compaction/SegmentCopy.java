package io.blipmq.journal.compaction;

import io.blipmq.core.port.LogNeeds;
import io.blipmq.journal.disk.Disk;
import io.blipmq.journal.disk.SegmentFile;
import io.blipmq.journal.format.IndexDescriptor;
import io.blipmq.journal.format.MalformedRecordException;
import io.blipmq.journal.format.SegmentDescriptor;
import io.blipmq.journal.format.StoredMessageDecoder;
import io.blipmq.journal.segment.CompactedHeader;
import io.blipmq.journal.segment.IndexBuilder;
import io.blipmq.journal.segment.LogSegments;
import io.blipmq.journal.segment.RecordView;
import io.blipmq.journal.segment.SegmentAudit;
import io.blipmq.journal.segment.SegmentIndexes;
import io.blipmq.journal.segment.SegmentReader;
import java.io.IOException;
import java.nio.BufferUnderflowException;
import java.nio.ByteBuffer;
import java.util.List;

/**
 * Copies the needed messages of adjacent segments to the file {@value
 * SegmentDescriptor#COMPACTING}, in short steps. It reads only the blocks that hold such messages,
 * and changes no segment. Reading thread only.
 */
public final class SegmentCopy implements AutoCloseable {
  private static final long STEP_BYTES = 2 << 20;

  /**
   * To bound its memory, a copy takes no further segment beyond this many ranges and partitions.
   */
  private static final int MAX_TRACKED = 32_768;

  private final Disk disk;
  private final SegmentIndexes indexes;
  private final SegmentReader reader;
  private final List<LogSegments.View> sources;
  private final DroppedRanges dropped;
  private final CompactedWriter target;
  private final RecordView view = new RecordView();

  /** The number of sources that have been begun, and the blocks to read in the last of them. */
  private int begun;

  private long[] blocks = {};
  private int nextBlock;

  private SegmentCopy(
      Disk disk,
      SegmentIndexes indexes,
      SegmentReader reader,
      List<LogSegments.View> sources,
      LogNeeds needs,
      CompactedWriter target) {
    this.disk = disk;
    this.indexes = indexes;
    this.reader = reader;
    this.sources = sources;
    this.target = target;
    dropped = new DroppedRanges(needs);
  }

  /** Creates the file. The copy fails if it would exceed {@code maxBytes}. */
  public static SegmentCopy open(
      Disk disk,
      SegmentIndexes indexes,
      SegmentReader reader,
      List<LogSegments.View> sources,
      LogNeeds needs,
      long maxBytes)
      throws IOException {
    var target =
        new CompactedWriter(
            disk.create(SegmentDescriptor.COMPACTING), sources.getFirst().firstId(), maxBytes);
    return new SegmentCopy(disk, indexes, reader, sources, needs, target);
  }

  /**
   * Does some of the work; returns false once the file is complete, synced and closed.
   *
   * @throws MalformedRecordException if the last of the {@link #segments} is damaged
   */
  public boolean step() throws IOException, MalformedRecordException {
    if (nextBlock < blocks.length) {
      copyBlocks(sources.get(begun - 1));
    } else if (begun < sources.size() && dropped.count() + index().partitions() < MAX_TRACKED) {
      blocks = indexes.blocks(sources.get(begun++), dropped::isNeeded);
      nextBlock = 0;
    } else {
      long last = segments().getLast();
      target.finish(
          CompactedHeader.read(disk, last).map(CompactedHeader::lastSegment).orElse(last));
      close();
      return false;
    }
    return true;
  }

  private void copyBlocks(LogSegments.View source) throws IOException, MalformedRecordException {
    try (SegmentFile file = disk.open(SegmentDescriptor.name(source.firstId()))) {
      reader.on(file, source.end());
      long readBytes = 0;
      while (nextBlock < blocks.length && readBytes < STEP_BYTES) {
        long start = blocks[nextBlock++];
        readBytes += copyBlock(start, source.firstId()) - start;
      }
    } catch (BufferUnderflowException e) {
      throw new MalformedRecordException("a record ends within its messages");
    }
  }

  /** Copies from a record to the end of its block; returns the position after the last record. */
  private long copyBlock(long start, long segment) throws IOException, MalformedRecordException {
    long at = start;
    while (at < Math.min(IndexDescriptor.blockEnd(start), reader.size())) {
      int bytes = reader.record(at, segment, Long.MAX_VALUE);
      if (bytes == 0) {
        if (indexes
            .holeAt(segment, at)
            .filter(hole -> hole.kind() == SegmentAudit.Kind.PADDING)
            .isPresent()) {
          break;
        }
        throw new MalformedRecordException("no valid record at offset " + at);
      }
      ByteBuffer record = reader.bytes(at, bytes);
      if (view.on(record) && isNeeded(view.first(), view.end() - 1)) {
        if (view.isPublish()) {
          copyMessages(record.position(record.position() + view.messages()));
        } else {
          target.addWhole(view, record);
        }
      }
      at += bytes;
    }
    return at;
  }

  /** Copies each run of needed messages in the record. */
  private void copyMessages(ByteBuffer messages) throws IOException, MalformedRecordException {
    long offset = view.first();
    while (offset < view.end()) {
      long first = offset;
      int start = messages.position();
      for (; offset < view.end() && isNeeded(offset, offset); offset++) {
        StoredMessageDecoder.skip(messages);
      }
      if (offset > first) {
        target.add(
            view,
            first,
            (int) (offset - first),
            messages.slice(start, messages.position() - start));
      }
      if (offset < view.end()) {
        StoredMessageDecoder.skip(messages);
        offset++;
      }
    }
  }

  private boolean isNeeded(long first, long last) {
    return dropped.isNeeded(view.topic(), view.partition(), first, last);
  }

  /** Returns the segments that it has read, which may be fewer than it was given. */
  public List<Long> segments() {
    return sources.stream().limit(begun).map(LogSegments.View::firstId).toList();
  }

  /** Returns whether the copy was given this segment. */
  public boolean uses(long segment) {
    return sources.getFirst().firstId() <= segment && segment <= sources.getLast().firstId();
  }

  /** Returns whether the engine now needs a message that the copy has left out. */
  public boolean isOutdated() {
    return dropped.isAnyNeeded();
  }

  public long bytes() {
    return target.bytes();
  }

  public boolean isEmpty() {
    return bytes() == SegmentDescriptor.HEADER_BYTES;
  }

  public IndexBuilder index() {
    return target.index();
  }

  @Override
  public void close() throws IOException {
    target.close();
  }
}
