package io.blipmq.journal.compaction;

import io.blipmq.journal.disk.DiskFullException;
import io.blipmq.journal.disk.SegmentFile;
import io.blipmq.journal.format.RecordDescriptor;
import io.blipmq.journal.format.SegmentDescriptor;
import io.blipmq.journal.segment.CompactedHeader;
import io.blipmq.journal.segment.IndexBuilder;
import io.blipmq.journal.segment.RecordView;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.util.zip.CRC32;

/** Writes a compacted segment, and builds its index. Not thread-safe. */
final class CompactedWriter {
  private static final int BUFFER_BYTES = 64 << 10;

  /** Syncing in steps keeps each sync short, because reads wait for it. */
  private static final long SYNC_BYTES = 8 << 20;

  private final SegmentFile file;
  private final long firstId;
  private final long maxBytes;
  private final IndexBuilder index = new IndexBuilder();
  private final CRC32 crc = new CRC32();
  private ByteBuffer buffer = ByteBuffer.allocate(0);
  private long writtenBytes = SegmentDescriptor.HEADER_BYTES;
  private long syncedBytes;
  private int records;

  CompactedWriter(SegmentFile file, long firstId, long maxBytes) {
    this.file = file;
    this.firstId = firstId;
    this.maxBytes = maxBytes;
  }

  /** Adds consecutive messages of a record as a record of their own. */
  void add(RecordView source, long first, int count, ByteBuffer messages) throws IOException {
    int start = makeRoom(RecordView.COPY_BYTES + messages.remaining());
    index.stage(source.topic(), source.partition(), first, first + count - 1, bytes());
    source.copy(first, count, messages, buffer);
    RecordDescriptor.finish(buffer, start, firstId + records++, crc);
  }

  /** Adds a record as it is, but with a new id. */
  void addWhole(RecordView source, ByteBuffer record) throws IOException {
    int start = makeRoom(record.remaining());
    source.stage(index, bytes());
    RecordDescriptor.finish(buffer.put(record), start, firstId + records++, crc);
  }

  /** Returns the buffer's position, after which it has room for that many bytes. */
  private int makeRoom(int bytes) throws IOException {
    if (buffer.remaining() < bytes) {
      flush();
      if (buffer.capacity() < bytes) {
        buffer = ByteBuffer.allocate(Math.max(bytes, BUFFER_BYTES)).order(ByteOrder.LITTLE_ENDIAN);
      }
    }
    return buffer.position();
  }

  private void flush() throws IOException {
    long end = bytes();
    if (end > maxBytes) {
      throw new DiskFullException(
          "the copy needs more than the " + maxBytes + " bytes that the disk can spare");
    }
    if (end > writtenBytes) {
      file.write(buffer.flip(), writtenBytes);
    }
    buffer.clear();
    writtenBytes = end;
    index.publish();
    if (end - syncedBytes >= SYNC_BYTES) {
      file.sync();
      syncedBytes = end;
    }
  }

  /** Completes and syncs the file. */
  void finish(long lastSegment) throws IOException {
    flush();
    file.write(new CompactedHeader(lastSegment, records, (int) writtenBytes).encode(), 0);
    file.sync();
  }

  long bytes() {
    return writtenBytes + buffer.position();
  }

  IndexBuilder index() {
    return index;
  }

  void close() throws IOException {
    file.close();
  }
}
