package io.blipmq.journal;

import io.blipmq.api.BlipException;
import io.blipmq.api.internal.IncomingJournal;
import io.blipmq.core.port.LogSnapshot;
import io.blipmq.journal.disk.Disk;
import io.blipmq.journal.disk.DiskFailures;
import io.blipmq.journal.disk.SegmentFile;
import io.blipmq.journal.format.SegmentDescriptor;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.security.MessageDigest;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.LongSupplier;
import java.util.stream.Collectors;

/**
 * The journal's files as they were at one moment. Nothing is copied: confirmed records never
 * change, so the length of each file is enough, and the {@link Reclaimer} keeps a snapshot's
 * segments.
 *
 * <p>It has the segments, their indexes and the marker files of reclaimed segments, but not the
 * reserve, the locks or bytes that were set aside as damaged. Holding the files open instead would
 * take a descriptor for each segment.
 *
 * <p>The client compares the SHA-256 of each whole file. That one check resumes an interrupted
 * backup, updates an old one, and detects the files of another broker.
 */
final class Snapshot implements LogSnapshot {
  /** A snapshot that is not read for this long is considered abandoned. */
  private static final long IDLE_NANOS = 300_000_000_000L;

  private static final int BLOCK_BYTES = 256 << 10;

  private final Disk disk;
  private final LongSupplier nanos;
  private final List<StoredFile> files;
  private final Set<Long> segments;

  /** The cached checksums of segments, shared with later snapshots. */
  private final Map<StoredFile, byte[]> digests;

  private volatile long readAtNanos;
  private volatile boolean closed;

  Snapshot(Disk disk, LongSupplier nanos, List<StoredFile> files, Map<StoredFile, byte[]> digests) {
    this.disk = disk;
    this.nanos = nanos;
    this.files = List.copyOf(files);
    this.digests = digests;
    segments =
        files.stream()
            .flatMapToLong(file -> SegmentDescriptor.firstId(file.name()).stream())
            .boxed()
            .collect(Collectors.toSet());
    readAtNanos = nanos.getAsLong();
  }

  @Override
  public List<StoredFile> files() {
    return files;
  }

  @Override
  public byte[] sha256(StoredFile file) {
    byte[] known = digests.get(file);
    if (known != null) {
      return known.clone();
    }
    MessageDigest digest = IncomingJournal.newDigest();
    ByteBuffer block = ByteBuffer.allocate(BLOCK_BYTES);
    for (long at = 0; at < file.bytes(); at += block.limit()) {
      read(file, at, block.clear());
      digest.update(block.flip());
      block.rewind();
    }
    byte[] result = digest.digest();
    if (SegmentDescriptor.firstId(file.name()).isPresent()) {
      digests.put(file, result.clone());
    }
    return result;
  }

  @Override
  public void read(StoredFile file, long position, ByteBuffer target) {
    refuseIfClosed();
    readAtNanos = nanos.getAsLong();
    int limit = target.limit();
    long left = Math.max(0, file.bytes() - position);
    target.limit(target.position() + (int) Math.min(target.remaining(), left));
    try (SegmentFile open = disk.open(file.name())) {
      long at = position;
      while (target.hasRemaining()) {
        int got = open.read(target, at);
        if (got < 0) {
          throw new IOException(
              "%s ends at %d instead of %d".formatted(file.name(), at, file.bytes()));
        }
        at += got;
      }
    } catch (IOException e) {
      refuseIfClosed();
      throw DiskFailures.notRead(disk, e);
    }
    // If it was cancelled during the read, the bytes may be those of a compacted file.
    refuseIfClosed();
    target.limit(limit);
  }

  private void refuseIfClosed() {
    if (closed) {
      throw new BlipException.Closed(
          "this copy of the journal was cancelled: it was not read for 5 minutes, or the"
              + " journal needed the space or was closed; start a new copy");
    }
  }

  /** Returns whether this snapshot still needs the segment. */
  boolean holds(long segment) {
    return !closed && segments.contains(segment);
  }

  void closeIfIdle() {
    if (nanos.getAsLong() - readAtNanos >= IDLE_NANOS) {
      close();
    }
  }

  @Override
  public boolean isOpen() {
    return !closed;
  }

  @Override
  public void close() {
    closed = true;
  }
}
