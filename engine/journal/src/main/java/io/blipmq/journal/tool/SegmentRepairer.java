package io.blipmq.journal.tool;

import io.blipmq.api.internal.JournalFiles;
import io.blipmq.api.internal.JournalMarker;
import io.blipmq.api.internal.PrivateFiles;
import io.blipmq.journal.disk.Disk;
import io.blipmq.journal.disk.FileDisk;
import io.blipmq.journal.format.SegmentDescriptor;
import io.blipmq.journal.recovery.JournalHealth;
import io.blipmq.journal.recovery.RecoveryPolicy;
import io.blipmq.journal.recovery.Salvage;
import io.blipmq.journal.segment.IndexWriter;
import io.blipmq.journal.segment.Markers;
import io.blipmq.journal.segment.SegmentAudit;
import io.blipmq.journal.segment.SegmentIndexes;
import java.io.IOException;
import java.nio.channels.FileChannel;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.util.HashMap;
import java.util.Map;

/**
 * Changes segments for the offline tool, while no broker uses the folder. Each change is durable
 * when its call returns. Use one thread, and do not interrupt it.
 *
 * <p>Bytes are saved before they are removed, under a temporary name until the copy is complete. So
 * a copy with its final name has all the bytes. It is never overwritten, because a repair that was
 * killed and is run again may find the segment already changed.
 */
public final class SegmentRepairer implements AutoCloseable {
  private static final String UNFINISHED = ".part";

  private final Path folder;
  private final Disk disk;
  private final Salvage salvage;

  /** Each changed segment as it was, so that its new index can keep the lost offsets. */
  private final Map<Long, SegmentAudit> audits = new HashMap<>();

  SegmentRepairer(Path folder, FileDisk disk) {
    this.folder = folder;
    this.disk = disk;
    salvage = new Salvage(disk, RecoveryPolicy.SALVAGE, new JournalHealth(folder.toString()));
  }

  /**
   * Locks a folder for changes.
   *
   * @throws IOException with a message for the operator, if there is no journal or a broker holds
   *     it
   */
  public static SegmentRepairer of(Path folder) throws IOException {
    OfflineFolder.requireJournal(folder);
    return new SegmentRepairer(folder, FileDisk.open(folder));
  }

  /** Returns a view for reading the locked folder. */
  public OfflineFolder reading() {
    return OfflineFolder.of(disk);
  }

  /** Copies a range of a segment, possibly empty, to the named file, unless that file exists. */
  public void keep(long segment, long from, long to, String name) throws IOException {
    Path target = folder.resolve(name);
    if (Files.exists(target)) {
      return;
    }
    Path unfinished = folder.resolve(name + UNFINISHED);
    try (FileChannel copy =
        PrivateFiles.open(
            unfinished,
            StandardOpenOption.CREATE,
            StandardOpenOption.TRUNCATE_EXISTING,
            StandardOpenOption.WRITE)) {
      if (from < to) {
        copy(folder.resolve(SegmentDescriptor.name(segment)), from, to, copy);
      }
      copy.force(true);
    }
    JournalFiles.move(unfinished, target);
    disk.syncFolder();
  }

  private static void copy(Path segment, long from, long to, FileChannel target)
      throws IOException {
    try (FileChannel source = FileChannel.open(segment, StandardOpenOption.READ)) {
      long at = from;
      while (at < to) {
        long bytes = source.transferTo(at, to - at, target);
        if (bytes <= 0) {
          break;
        }
        at += bytes;
      }
    }
  }

  /**
   * Overwrites a range with a gap record, which stands for the given id and possibly later ones.
   */
  public void gap(long segment, long from, long to, long id) throws IOException {
    audit(segment, reading().size(segment));
    salvage.writeGap(SegmentDescriptor.name(segment), from, to - from, id);
  }

  /** Ends a segment with a gap record for the ids from {@code id} up to the next segment. */
  public void gapAtEnd(long segment, long end, long id) throws IOException {
    audit(segment, reading().size(segment));
    var ignored = salvage.writeGapAtEnd(segment, end, id);
  }

  /** Creates a segment with only a gap record, for all ids up to the next segment. */
  public void onlyGap(long segment) throws IOException {
    audit(segment, 0);
    var ignored = salvage.writeOnlyGap(segment);
    index(segment);
  }

  /** Rewrites a segment's header. */
  public void header(long segment) throws IOException {
    salvage.writeHeader(SegmentDescriptor.name(segment));
  }

  /** Truncates a segment. */
  public void cut(long segment, long size) throws IOException {
    audit(segment, reading().size(segment));
    salvage.truncate(SegmentDescriptor.name(segment), size);
  }

  /** Deletes a segment and its index. */
  public void delete(long segment) throws IOException {
    disk.delete(SegmentDescriptor.name(segment));
    IndexWriter.discard(disk, segment);
    disk.syncFolder();
  }

  /** Forgets where the journal ended at its last clean stop. */
  public void acceptEnd() throws IOException {
    Markers.clear(disk, JournalMarker.CLEAN_END);
  }

  /** Rebuilds a segment's index. */
  public void index(long segment) throws IOException {
    long end = reading().size(segment);
    SegmentAudit audit = audits.get(segment);
    var index = audit == null ? SegmentIndexes.make(disk, segment, end) : audit.index(end);
    if (IndexWriter.write(disk, segment, end, index) == 0) {
      throw new IOException("the index of " + SegmentDescriptor.name(segment) + " was not written");
    }
  }

  private void audit(long segment, long end) throws IOException {
    if (!audits.containsKey(segment)) {
      audits.put(segment, SegmentAudit.of(disk, segment, end, 0));
    }
  }

  @Override
  public void close() throws IOException {
    disk.close();
  }
}
