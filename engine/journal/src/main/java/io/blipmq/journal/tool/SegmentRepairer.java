package io.blipmq.journal.tool;

import io.blipmq.api.internal.JournalFiles;
import io.blipmq.journal.disk.Disk;
import io.blipmq.journal.disk.FileDisk;
import io.blipmq.journal.format.SegmentDescriptor;
import io.blipmq.journal.recovery.JournalHealth;
import io.blipmq.journal.recovery.RecoveryPolicy;
import io.blipmq.journal.recovery.Salvage;
import io.blipmq.journal.segment.IndexWriter;
import io.blipmq.journal.segment.SegmentIndexes;
import java.io.IOException;
import java.nio.channels.FileChannel;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;

/**
 * Changes segments of a folder that no broker holds, for the offline tool. Everything is durable
 * when a call returns. One thread, which must not be interrupted.
 *
 * <p>What is cut off is copied first, under another name until the copy is complete. So a copy that
 * has its name has all the bytes, and is never written again: when a repair was killed in the
 * middle and is done once more, the segment may have been changed already.
 */
public final class SegmentRepairer implements AutoCloseable {
  private static final String UNFINISHED = ".part";

  private final Path folder;
  private final Disk disk;
  private final Salvage salvage;

  SegmentRepairer(Path folder, FileDisk disk) {
    this.folder = folder;
    this.disk = disk;
    salvage = new Salvage(disk, RecoveryPolicy.SALVAGE, new JournalHealth(folder.toString()));
  }

  /**
   * Locks a folder, to change what is in it.
   *
   * @throws IOException with a message for the operator, if there is no journal or a broker holds
   *     it
   */
  public static SegmentRepairer of(Path folder) throws IOException {
    OfflineFolder.requireJournal(folder);
    return new SegmentRepairer(folder, FileDisk.open(folder));
  }

  /** The folder, to read it meanwhile. */
  public OfflineFolder reading() {
    return OfflineFolder.of(disk);
  }

  /**
   * Copies a part of a segment, which may be empty, to a file of that name, unless there is one.
   */
  public void keep(long segment, long from, long to, String name) throws IOException {
    Path target = folder.resolve(name);
    if (Files.exists(target)) {
      return;
    }
    Path unfinished = folder.resolve(name + UNFINISHED);
    try (FileChannel copy =
        FileChannel.open(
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

  /** Writes a gap over a stretch: here were the record of that id and perhaps some after it. */
  public void gap(long segment, long from, long to, long id) throws IOException {
    salvage.writeGap(SegmentDescriptor.name(segment), from, to - from, id);
  }

  /** Ends a segment with a gap: the record of that id and those to the next segment are lost. */
  public void gapAtEnd(long segment, long end, long id) throws IOException {
    var ignored = salvage.writeGapAtEnd(segment, end, id);
  }

  /** Makes a segment of a gap alone: all records up to the next segment are lost. */
  public void onlyGap(long segment) throws IOException {
    var ignored = salvage.writeOnlyGap(segment);
    index(segment);
  }

  /** Writes the header that a segment should have. */
  public void header(long segment) throws IOException {
    salvage.writeHeader(SegmentDescriptor.name(segment));
  }

  /** Cuts a segment off. */
  public void cut(long segment, long size) throws IOException {
    salvage.truncate(SegmentDescriptor.name(segment), size);
  }

  /** Takes a segment away. */
  public void delete(long segment) throws IOException {
    disk.delete(SegmentDescriptor.name(segment));
    IndexWriter.discard(disk, segment);
    disk.syncFolder();
  }

  /** Makes the index of a segment anew. */
  public void index(long segment) throws IOException {
    long end = reading().size(segment);
    if (IndexWriter.write(disk, segment, end, SegmentIndexes.make(disk, segment, end)) == 0) {
      throw new IOException("the index of " + SegmentDescriptor.name(segment) + " was not written");
    }
  }

  @Override
  public void close() throws IOException {
    disk.close();
  }
}
