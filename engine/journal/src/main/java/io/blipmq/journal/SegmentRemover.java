package io.blipmq.journal;

import io.blipmq.api.spi.Logger;
import io.blipmq.journal.compaction.SegmentCopy;
import io.blipmq.journal.disk.Disk;
import io.blipmq.journal.format.IndexDescriptor;
import io.blipmq.journal.format.SegmentDescriptor;
import io.blipmq.journal.segment.IndexWriter;
import io.blipmq.journal.segment.LogSegments;
import io.blipmq.journal.segment.Reclaimed;
import io.blipmq.journal.segment.SegmentIndexes;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.function.Consumer;

/**
 * Deletes sealed segments, or replaces them with their compacted copy. Reading thread only, so no
 * read is under way meanwhile.
 *
 * <p>A replacement takes effect with one rename. Before it, the copy is a file that a start
 * deletes. After it, the copy's header names the segments that it replaces, and a start deletes
 * those. Their {@link Reclaimed} notes and the removal of the old index are durable before the
 * rename, and the rename is durable before any segment is deleted.
 */
final class SegmentRemover {
  private static final Logger LOG = Logger.of(SegmentRemover.class);

  private final Disk disk;
  private final LogSegments log;
  private final Syncer syncer;
  private final SegmentIndexes indexes;
  private final SpaceLimit space;
  private final Snapshots snapshots;
  private final Consumer<IOException> syncFailed;
  private final Reclaimed reclaimed;

  /** The segments that have left the log, and whose files are not deleted yet. */
  private final List<Long> removed = new ArrayList<>();

  /** Calls {@code syncFailed} once, on the reading thread, if a sync fails. */
  SegmentRemover(
      JournalContext context,
      SegmentIndexes indexes,
      SpaceLimit space,
      Snapshots snapshots,
      Consumer<IOException> syncFailed) {
    disk = context.disk();
    log = context.log();
    syncer = context.syncer();
    this.indexes = indexes;
    this.space = space;
    this.snapshots = snapshots;
    this.syncFailed = syncFailed;
    reclaimed = new Reclaimed(disk, log);
  }

  /** Repeats failed deletions, and deletes the notes that no checkpoint from this one on needs. */
  void tidy(long checkpoint) throws IOException {
    if (!removed.isEmpty()) {
      disk.syncFolder();
      deleteFiles();
    }
    reclaimed.forgetBefore(checkpoint);
  }

  /** Returns the segments that no snapshot holds. If space is short, it cancels the snapshots. */
  List<Long> notHeld(List<Long> segments) {
    return snapshots.notHeld(segments, space.isShort());
  }

  /**
   * Returns whether a snapshot holds any of the segments. Compaction waits for it even if space is
   * short: a full journal compacts all the time, so no backup would ever finish.
   */
  boolean isAnyHeld(List<Long> segments) {
    return snapshots.notHeld(segments, false).size() < segments.size();
  }

  /**
   * Syncs the records that make messages unneeded: settlements, dead letters, and messages that
   * consumers published in turn. A power cut must not lose those but keep the deletion.
   */
  boolean sync() {
    if (syncer.hasFailed()) {
      return false;
    }
    try {
      syncer.sync();
      return true;
    } catch (IOException e) {
      syncFailed.accept(e);
      return false;
    }
  }

  /** Deletes those of the segments that no snapshot holds. Call {@link #sync} first. */
  void delete(List<Long> segments) throws IOException {
    // The monitor prevents a new snapshot during the deletion.
    synchronized (snapshots) {
      List<Long> free = notHeld(segments);
      if (free.isEmpty()) {
        return;
      }
      long freed = free.stream().mapToLong(log::bytes).sum();
      // On a completely full disk, creating the Reclaimed marker file may need a free block.
      IndexWriter.discard(disk, free.getFirst());
      reclaimed.note(free);
      free.forEach(log::remove);
      removed.addAll(free);
      deleteFiles();
      LOG.info("event=journal_reclaimed segments={} bytes={}", free.size(), freed);
    }
  }

  /**
   * Replaces segments with their copy; false if a snapshot holds them. Call {@link #sync} first.
   */
  boolean replace(SegmentCopy copy) throws IOException {
    List<Long> segments = copy.segments();
    long first = segments.getFirst();
    List<Long> merged = segments.subList(1, segments.size());
    synchronized (snapshots) {
      if (isAnyHeld(segments)) {
        return false;
      }
      if (copy.isEmpty()) {
        disk.delete(SegmentDescriptor.COMPACTING);
        delete(segments);
        return true;
      }
      log.replace(List.of(first), Objects.requireNonNull(log.view(first)).end());
      disk.delete(IndexDescriptor.name(first));
      reclaimed.note(merged);
      rename(first);
      log.replace(segments, copy.bytes());
      removed.addAll(merged);
      snapshots.replaced(first);
      indexes.forget();
      disk.syncFolder();
      deleteFiles();
      indexes.write(first, copy.bytes(), copy.index());
      return true;
    }
  }

  private void rename(long segment) throws IOException {
    try {
      disk.rename(SegmentDescriptor.COMPACTING, SegmentDescriptor.name(segment));
    } catch (IOException e) {
      // The file may have been renamed all the same. The next start finds out.
      if (!disk.holds(SegmentDescriptor.COMPACTING)) {
        syncFailed.accept(e);
      }
      throw e;
    }
  }

  private void deleteFiles() throws IOException {
    for (long id : removed) {
      disk.delete(SegmentDescriptor.name(id));
      IndexWriter.discard(disk, id);
    }
    reclaimed.gone(removed);
    removed.clear();
    disk.syncFolder();
  }
}
