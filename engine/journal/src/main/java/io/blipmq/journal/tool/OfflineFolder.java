package io.blipmq.journal.tool;

import io.blipmq.api.BlipException;
import io.blipmq.api.internal.FolderLock;
import io.blipmq.api.internal.IncomingJournal;
import io.blipmq.core.port.LogRecord;
import io.blipmq.journal.disk.Disk;
import io.blipmq.journal.disk.ReadOnlyDisk;
import io.blipmq.journal.disk.SegmentFile;
import io.blipmq.journal.format.IndexDescriptor;
import io.blipmq.journal.format.SegmentDescriptor;
import io.blipmq.journal.recovery.CheckpointFinder;
import io.blipmq.journal.recovery.Damage;
import io.blipmq.journal.recovery.EmptySegments;
import io.blipmq.journal.recovery.ListedSegment;
import io.blipmq.journal.recovery.ListedSegments;
import io.blipmq.journal.recovery.SyncMarks;
import io.blipmq.journal.segment.CompactedHeader;
import io.blipmq.journal.segment.Finding;
import io.blipmq.journal.segment.ScanEnd;
import io.blipmq.journal.segment.SegmentHeaders;
import io.blipmq.journal.segment.SegmentIndex;
import io.blipmq.journal.segment.SegmentReader;
import io.blipmq.journal.segment.SegmentScan;
import java.io.IOException;
import java.nio.file.AccessDeniedException;
import java.nio.file.FileSystemException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Optional;

/**
 * A journal's folder, opened by the offline tool while no broker uses it. It locks brokers out, and
 * neither creates nor changes the journal. Not thread-safe.
 */
public final class OfflineFolder implements AutoCloseable {
  /** The size of a segment's header. */
  public static final int HEADER_BYTES = SegmentDescriptor.HEADER_BYTES;

  private final Disk disk;
  private final Optional<FolderLock> lock;
  private final SegmentReader reader = new SegmentReader();

  private OfflineFolder(Disk disk, Optional<FolderLock> lock) {
    this.disk = disk;
    this.lock = lock;
  }

  /**
   * Opens a folder for reading. If the lock file cannot be written, it goes on without a lock.
   *
   * @throws IOException with a message for the operator, if there is no journal or a broker holds
   *     it
   */
  public static OfflineFolder toRead(Path folder) throws IOException {
    requireJournal(folder);
    Disk disk = ReadOnlyDisk.open(folder);
    Optional<FolderLock> lock;
    try {
      lock = Optional.of(FolderLock.take(folder));
    } catch (AccessDeniedException e) {
      lock = Optional.empty();
    } catch (FileSystemException e) {
      if (!String.valueOf(e.getReason()).contains("ead-only")) {
        throw e;
      }
      lock = Optional.empty();
    }
    return new OfflineFolder(disk, lock);
  }

  /** Wraps a disk that the caller has already locked, and will close. */
  static OfflineFolder of(Disk disk) {
    return new OfflineFolder(disk, Optional.empty());
  }

  static void requireJournal(Path folder) throws IOException {
    if (!Files.exists(folder)) {
      throw new IOException("there is no folder " + folder);
    }
    if (!Files.isDirectory(folder)) {
      throw new IOException(folder + " is a file; name the folder that holds the journal");
    }
    IncomingJournal.refuseIncomplete(folder);
    boolean any =
        ReadOnlyDisk.open(folder).names().stream()
            .anyMatch(name -> SegmentDescriptor.firstId(name).isPresent());
    if (!any) {
      throw new IOException(
          folder + " holds no journal: there is no file like " + SegmentDescriptor.name(1));
    }
  }

  Disk disk() {
    return disk;
  }

  /** Returns whether this instance holds the folder's lock. */
  public boolean isLocked() {
    return lock.isPresent();
  }

  /** Returns the first ids of the segments, ascending, without those that compaction replaced. */
  public List<Long> segments() throws IOException {
    return CompactedHeader.current(
        disk,
        disk.names().stream()
            .flatMap(name -> SegmentDescriptor.firstId(name).stream().boxed())
            .sorted()
            .toList());
  }

  /** Returns a segment's file name. */
  public static String fileName(long segment) {
    return SegmentDescriptor.name(segment);
  }

  /** Returns a segment's size in bytes. */
  public long size(long segment) throws IOException {
    try (SegmentFile file = disk.open(SegmentDescriptor.name(segment))) {
      return file.size();
    }
  }

  /** Returns the damage that the broker's recovery saved to files, if those still exist. */
  public List<Damage> setAside() throws IOException {
    return disk.names().stream().flatMap(name -> Damage.ofFile(name).stream()).toList();
  }

  /**
   * Scans a whole segment.
   *
   * @throws BlipException.StorageFailed if a newer BlipMQ wrote it
   */
  public ScanEnd scan(long segment, ScanVisitor visitor) throws IOException {
    var _ = SegmentHeaders.check(disk, segment);
    try (SegmentFile file = disk.open(SegmentDescriptor.name(segment))) {
      return SegmentScan.of(
          reader.on(file), segment, new SegmentDecoder(disk.place(), segment, visitor));
    }
  }

  /** Returns what a range seems to have held, if the running scan has just reported it. */
  Optional<LogRecord> apparent(Finding range) throws IOException {
    return SegmentDecoder.apparent(reader, range);
  }

  /** Returns the segments that must exist before the checkpoint where recovery would begin. */
  public List<ListedSegment> listed(long syncedId) throws IOException {
    List<Long> segments = segments();
    int start = new CheckpointFinder(disk, new SegmentReader()).find(segments);
    if (start < 0) {
      return List.of();
    }
    var listed = new ListedSegments(disk);
    return listed.states(
        listed.of(segments.get(start)), Math.max(syncedId, SyncMarks.newest(disk, segments)));
  }

  /** Returns the damage if the newest segments are gone in a way that no crash explains. */
  Optional<Finding> wiped() throws IOException {
    return EmptySegments.among(disk, segments()).damage();
  }

  /** Returns the state of a sealed segment's index. */
  public IndexState index(long segment, long recordsEnd) throws IOException {
    if (!disk.names().contains(IndexDescriptor.name(segment))) {
      return IndexState.MISSING;
    }
    Optional<SegmentIndex> index = SegmentIndex.open(disk, segment, recordsEnd, false);
    if (index.isEmpty()) {
      return IndexState.BAD;
    }
    index.get().close();
    return IndexState.GOOD;
  }

  @Override
  public void close() throws IOException {
    disk.close();
    if (lock.isPresent()) {
      lock.get().close();
    }
  }
}
