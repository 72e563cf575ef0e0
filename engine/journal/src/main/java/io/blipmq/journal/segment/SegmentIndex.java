package io.blipmq.journal.segment;

import io.blipmq.journal.disk.Disk;
import io.blipmq.journal.disk.SegmentFile;
import io.blipmq.journal.format.IndexDescriptor;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.util.Optional;
import java.util.zip.CRC32;

/**
 * The index file of a sealed segment. Lookups read only the parts that they need. Not thread-safe.
 */
public final class SegmentIndex implements AutoCloseable {
  private static final int BUFFER_BYTES = 16 << 10;

  /** The maximum number of entries that one lookup returns. */
  private static final int MAX_ENTRIES = BUFFER_BYTES / IndexDescriptor.ENTRY_BYTES;

  private static final long ANY_SIZE = -1;

  private final SegmentFile file;
  private ByteBuffer buffer;
  private final long bytes;
  private final int partitions;
  private final long segmentBytes;

  private SegmentIndex(SegmentFile file, long bytes, int partitions, long segmentBytes) {
    this.segmentBytes = segmentBytes;
    this.file = file;
    this.bytes = bytes;
    this.partitions = partitions;
    this.buffer = ByteBuffer.allocate(0);
  }

  /**
   * Opens the index of a segment; empty if it is missing, invalid or for another segment size.
   *
   * @param verified whether its checksum has been verified before
   */
  public static Optional<SegmentIndex> open(
      Disk disk, long segment, long segmentBytes, boolean verified) throws IOException {
    String name = IndexDescriptor.name(segment);
    SegmentFile file;
    try {
      file = disk.open(name);
    } catch (IOException e) {
      return Optional.empty();
    }
    try {
      Optional<SegmentIndex> index = of(file, segmentBytes, verified);
      if (index.isEmpty()) {
        file.close();
      }
      return index;
    } catch (IOException e) {
      file.close();
      return Optional.empty();
    }
  }

  /** Opens the index of a segment that may have lost its end; empty if it is missing or invalid. */
  static Optional<SegmentIndex> openAnySize(Disk disk, long segment) throws IOException {
    return open(disk, segment, ANY_SIZE, false);
  }

  private static Optional<SegmentIndex> of(SegmentFile file, long segmentBytes, boolean verified)
      throws IOException {
    ByteBuffer head =
        ByteBuffer.allocate(IndexDescriptor.HEADER_BYTES).order(ByteOrder.LITTLE_ENDIAN);
    if (file.read(head, 0) < IndexDescriptor.HEADER_BYTES) {
      return Optional.empty();
    }
    head.flip();
    boolean ours =
        head.getLong() == IndexDescriptor.MAGIC && head.getInt() == IndexDescriptor.VERSION;
    int expected = head.getInt();
    long indexed = head.getLong();
    boolean fits = segmentBytes == ANY_SIZE || indexed == segmentBytes;
    int partitions = head.getInt();
    int entries = head.getInt();
    long bytes = IndexDescriptor.bytes(partitions, entries);
    if (!ours || !fits || partitions < 0 || entries < 0 || file.size() != bytes) {
      return Optional.empty();
    }
    var index = new SegmentIndex(file, bytes, partitions, indexed);
    return verified || index.checksum() == expected ? Optional.of(index) : Optional.empty();
  }

  private int checksum() throws IOException {
    var crc = new CRC32();
    for (long at = IndexDescriptor.COVERED_OFFSET; at < bytes; ) {
      int length = (int) Math.min(BUFFER_BYTES, bytes - at);
      crc.update(read(at, length));
      at += length;
    }
    return (int) crc.getValue();
  }

  /** Returns the size of the file. */
  long bytes() {
    return bytes;
  }

  /** Returns the size that the segment had when it was indexed. */
  long segmentBytes() {
    return segmentBytes;
  }

  private ByteBuffer newBuffer() {
    return ByteBuffer.allocate((int) Math.min(BUFFER_BYTES, bytes)).order(ByteOrder.LITTLE_ENDIAN);
  }

  private ByteBuffer read(long position, int length) throws IOException {
    if (buffer.capacity() < length) {
      buffer = ByteBuffer.allocate(length).order(ByteOrder.LITTLE_ENDIAN);
    }
    return read(buffer, position, length);
  }

  private ByteBuffer read(ByteBuffer into, long position, int length) throws IOException {
    into.clear().limit(length);
    while (into.hasRemaining()) {
      if (file.read(into, position + into.position()) < 0) {
        throw new IOException("the index became shorter while it was read");
      }
    }
    return into.flip();
  }

  /** As {@link IndexBuilder#entries(int, int, long)}. */
  IndexEntries entries(int topic, int partition, long from) throws IOException {
    long key = IndexDescriptor.key(topic, partition);
    int low = 0;
    int high = partitions - 1;
    long lowKey = 0;
    long highKey = 0;
    for (int step = 0; low <= high; step++) {
      // Topic numbers are mostly consecutive, so every other step estimates the place from the
      // ends.
      int middle =
          step == 0
              ? low
              : step == 1
                  ? high
                  : step % 2 == 0
                      ? estimate(low, high, (double) (key - lowKey) / (highKey - lowKey))
                      : (low + high) >>> 1;
      ByteBuffer one = read(IndexDescriptor.bytes(middle, 0), IndexDescriptor.PARTITION_BYTES);
      long found = IndexDescriptor.key(one.getInt(), one.getInt());
      if (found == key) {
        long last = one.getLong();
        return last < from
            ? IndexEntries.endedAt(last)
            : entriesOf(one.getInt(), one.getInt(), from, last);
      } else if (found < key) {
        low = middle + 1;
        lowKey = found;
      } else {
        high = middle - 1;
        highKey = found;
      }
    }
    return IndexEntries.NONE;
  }

  /** Returns the place at a fraction of the way from the one before a range to the one after it. */
  private static int estimate(int low, int high, double fraction) {
    return Math.clamp(low - 1 + Math.round(fraction * (high - low + 2)), low, high);
  }

  private IndexEntries entriesOf(int first, int count, long from, long last) throws IOException {
    int low = 0;
    int high = count - 1;
    while (low < high) {
      int middle = (low + high + 1) >>> 1;
      if (read(place(first + middle), Long.BYTES).getLong() <= from) {
        low = middle;
      } else {
        high = middle - 1;
      }
    }
    int handed = Math.min(count - low, MAX_ENTRIES);
    ByteBuffer entries = read(place(first + low), handed * IndexDescriptor.ENTRY_BYTES);
    long[] offsets = new long[handed];
    long[] positions = new long[handed];
    for (int i = 0; i < handed; i++) {
      offsets[i] = entries.getLong();
      positions[i] = entries.getLong();
    }
    return new IndexEntries(offsets, positions, last, handed < count - low);
  }

  private long place(int entry) {
    return IndexDescriptor.bytes(partitions, entry);
  }

  /** Receives a partition and its range of offsets; returns whether to continue. */
  public interface Visitor {
    boolean partition(int topic, int partition, long firstOffset, long lastOffset);
  }

  /** Visits the partitions in sorted order. */
  public void partitions(Visitor visitor) throws IOException {
    ByteBuffer entries = newBuffer().limit(0);
    long entriesAt = 0;
    int at = 0;
    boolean more = true;
    while (at < partitions && more) {
      int count = Math.min(partitions - at, BUFFER_BYTES / IndexDescriptor.PARTITION_BYTES);
      ByteBuffer chunk =
          read(IndexDescriptor.bytes(at, 0), count * IndexDescriptor.PARTITION_BYTES);
      for (int i = 0; i < count && more; i++) {
        int topic = chunk.getInt();
        int partition = chunk.getInt();
        long lastOffset = chunk.getLong();
        long first = place(chunk.getInt());
        chunk.getInt();
        if (first + Long.BYTES > entriesAt + entries.limit()) {
          entriesAt = first;
          read(entries, first, (int) Math.min(BUFFER_BYTES, bytes - first));
        }
        more =
            visitor.partition(
                topic, partition, entries.getLong((int) (first - entriesAt)), lastOffset);
      }
      at += count;
    }
  }

  @Override
  public void close() throws IOException {
    file.close();
  }

  /** Visits all entries, in the order of {@link #partitions}, with each one's partition. */
  void scan(IndexEntries.Visitor visitor) throws IOException {
    ByteBuffer entries = newBuffer().limit(0);
    long next = place(0);
    buffer.limit(0);
    for (int at = 0; at < partitions; at++) {
      if (!buffer.hasRemaining()) {
        int count = Math.min(partitions - at, BUFFER_BYTES / IndexDescriptor.PARTITION_BYTES);
        read(IndexDescriptor.bytes(at, 0), count * IndexDescriptor.PARTITION_BYTES);
      }
      int topic = buffer.getInt();
      int partition = buffer.getInt();
      long lastOffset = buffer.getLong();
      buffer.getInt();
      long[] offsets = new long[buffer.getInt()];
      long[] positions = new long[offsets.length];
      for (int i = 0; i < offsets.length; i++) {
        if (!entries.hasRemaining()) {
          next += read(entries, next, (int) Math.min(BUFFER_BYTES, bytes - next)).limit();
        }
        offsets[i] = entries.getLong();
        positions[i] = entries.getLong();
      }
      visitor.partition(topic, partition, new IndexEntries(offsets, positions, lastOffset, false));
    }
  }
}
