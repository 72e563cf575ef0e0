package io.blipmq.journal.segment;

import io.blipmq.api.spi.Logger;
import io.blipmq.journal.disk.Disk;
import io.blipmq.journal.disk.SegmentFile;
import io.blipmq.journal.format.IndexDescriptor;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.util.zip.CRC32;

/**
 * Writes an {@link IndexBuilder} to a file next to its segment. The file is not synced, and a
 * failed write is only logged, because a missing or invalid index is rebuilt from the segment.
 */
public final class IndexWriter {
  private static final Logger LOG = Logger.of(IndexWriter.class);
  private static final int BUFFER_BYTES = 64 << 10;

  private final SegmentFile file;
  private final CRC32 crc = new CRC32();
  private final ByteBuffer buffer =
      ByteBuffer.allocate(BUFFER_BYTES).order(ByteOrder.LITTLE_ENDIAN);
  private long position = IndexDescriptor.COVERED_OFFSET;
  private int nextEntry;

  private IndexWriter(SegmentFile file) {
    this.file = file;
  }

  /** Writes an index; returns its size, or 0 if the write failed. */
  public static long write(Disk disk, long segment, long segmentBytes, IndexBuilder index) {
    String name = IndexDescriptor.name(segment);
    try (SegmentFile file = disk.create(name)) {
      return new IndexWriter(file).write(segmentBytes, index);
    } catch (IOException | UncheckedIOException e) {
      LOG.warn("event=journal_index_not_written file={} reason=\"{}\"", name, e.getMessage());
      discard(disk, segment);
      return 0;
    }
  }

  /** Deletes a segment's index, if there is one. Only logs a failure. */
  public static void discard(Disk disk, long segment) {
    try {
      disk.delete(IndexDescriptor.name(segment));
    } catch (IOException e) {
      LOG.warn(
          "event=journal_index_not_removed file={} reason=\"{}\"",
          IndexDescriptor.name(segment),
          e.getMessage());
    }
  }

  /** Removes the indexes of segments that are gone. */
  public static void discardOrphans(Disk disk) throws IOException {
    for (String name : disk.names()) {
      if (IndexDescriptor.isName(name) && !disk.holds(IndexDescriptor.segment(name))) {
        disk.delete(name);
      }
    }
  }

  private long write(long segmentBytes, IndexBuilder index) throws IOException {
    buffer.putLong(segmentBytes).putInt(index.partitions()).putInt(index.entries());
    index.partitions((topic, partition, firstOffset, lastOffset, entries) -> {
      room(IndexDescriptor.PARTITION_BYTES)
          .putInt(topic)
          .putInt(partition)
          .putLong(lastOffset)
          .putInt(nextEntry)
          .putInt(entries);
      nextEntry += entries;
    });
    index.entries(
        (offset, place) -> room(IndexDescriptor.ENTRY_BYTES).putLong(offset).putLong(place));
    flush();
    ByteBuffer head =
        ByteBuffer.allocate(IndexDescriptor.COVERED_OFFSET).order(ByteOrder.LITTLE_ENDIAN);
    head.putLong(IndexDescriptor.MAGIC).putInt(IndexDescriptor.VERSION);
    file.write(head.putInt((int) crc.getValue()).flip(), 0);
    return position;
  }

  private ByteBuffer room(int bytes) {
    if (buffer.remaining() < bytes) {
      try {
        flush();
      } catch (IOException e) {
        throw new UncheckedIOException(e);
      }
    }
    return buffer;
  }

  private void flush() throws IOException {
    buffer.flip();
    int bytes = buffer.remaining();
    crc.update(buffer);
    buffer.rewind();
    file.write(buffer, position);
    position += bytes;
    buffer.clear();
  }
}
