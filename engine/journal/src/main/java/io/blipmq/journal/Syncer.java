package io.blipmq.journal;

import io.blipmq.core.port.Heartbeat;
import io.blipmq.journal.disk.Disk;
import io.blipmq.journal.disk.PatientDisk;
import io.blipmq.journal.disk.SegmentFile;
import io.blipmq.journal.format.SegmentDescriptor;
import io.blipmq.journal.segment.LogEnd;
import io.blipmq.journal.segment.Segment;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * Syncs the active segment and those sealed since the last sync, oldest first. The writer calls it
 * if confirmations wait for the disk, and the {@link IntervalSync} otherwise. One sync runs at a
 * time.
 *
 * <p>A failed sync is final. The operating system may discard the pages that it could not write,
 * and reports that only once; a second sync would succeed without writing them. So all later syncs
 * fail with the same exception.
 */
final class Syncer {
  /** Held during a sync. */
  private final Object running = new Object();

  /** Reported under {@link #running}. */
  final Heartbeat heartbeat = new Heartbeat();

  private final PatientDisk disk;
  private final JournalCounters counters;

  /** The open segments: sealed ones, then the active one. Guarded by itself, only briefly. */
  private final List<Segment> open = new ArrayList<>();

  /** Guarded by {@link #open}. */
  private boolean folderChanged;

  /** Segments that were closed without a sync, oldest first. Guarded by {@link #running}. */
  private final List<String> leftToSystem = new ArrayList<>();

  /** Guarded by {@link #running}. */
  private @Nullable IOException failure;

  /** The id of the last written record. Set by the writer. */
  private volatile long writtenId;

  /** The id of the last durable record; changed under {@link #running}. */
  private volatile long syncedId;

  Syncer(Disk disk, JournalCounters counters) {
    this.disk = new PatientDisk(disk);
    this.counters = counters;
  }

  /** Returns the disk for writes and syncs. */
  PatientDisk disk() {
    return disk;
  }

  /**
   * Continues at the end of a replay. The next sync covers the records after the last sync mark.
   */
  void resume(LogEnd end) {
    synchronized (running) {
      syncedId = end.syncedId();
      writtenId = end.nextId() - 1;
      end.unsynced().forEach(id -> leftToSystem.add(SegmentDescriptor.name(id)));
    }
    synchronized (open) {
      end.segment().ifPresent(open::add);
      folderChanged = true;
    }
  }

  /** Notes that all records through this id have been written. */
  void wrote(long id) {
    writtenId = id;
  }

  /** Notes that the records after this id have been rolled back. */
  void tookBack(long id) {
    synchronized (running) {
      writtenId = id;
      syncedId = Math.min(syncedId, id);
    }
  }

  /** Returns the id of the last record that is known to be durable. */
  long syncedId() {
    return syncedId;
  }

  /** Registers a new active segment. */
  void began(Segment segment) {
    synchronized (open) {
      open.add(segment);
      folderChanged = true;
    }
  }

  /** Makes all earlier writes durable, and closes the sealed segments. */
  void sync() throws IOException {
    synchronized (running) {
      if (failure != null) {
        throw failure;
      }
      long covered = writtenId;
      heartbeat.working();
      try {
        syncOnce();
        syncedId = covered;
      } catch (IOException e) {
        failure = e;
        throw e;
      } finally {
        heartbeat.idle();
      }
    }
  }

  /** Returns whether a sync is running, which may block a write. Any thread; does not block. */
  boolean isSyncing() {
    return heartbeat.step() != Heartbeat.IDLE;
  }

  private void syncOnce() throws IOException {
    List<Segment> segments;
    boolean folder;
    synchronized (open) {
      segments = List.copyOf(open);
      folder = folderChanged;
      folderChanged = false;
    }
    try {
      sync(segments, folder);
    } catch (OutOfMemoryError e) {
      synchronized (open) {
        folderChanged |= folder;
      }
      throw e;
    }
  }

  private void sync(List<Segment> segments, boolean folder) throws IOException {
    syncLeft();
    for (Segment segment : segments) {
      boolean sealed = segment.isSealed();
      long start = System.nanoTime();
      if (segment.sync()) {
        counters.synced(System.nanoTime() - start);
      }
      if (sealed) {
        forget(segment);
        segment.close();
      }
    }
    if (folder) {
      disk.syncFolder();
    }
  }

  private void syncLeft() throws IOException {
    for (String name : leftToSystem) {
      try (SegmentFile file = disk.open(name)) {
        long start = System.nanoTime();
        file.sync();
        heartbeat.working();
        counters.synced(System.nanoTime() - start);
      }
    }
    leftToSystem.clear();
  }

  /** Returns whether a sync has failed. The journal then needs a restart. */
  boolean hasFailed() {
    synchronized (running) {
      return failure != null;
    }
  }

  /**
   * Closes sealed segments without a sync, for the policy that leaves syncing to the operating
   * system. A later sync still covers them.
   */
  void closeSealed() throws IOException {
    synchronized (open) {
      if (open.size() < 2) {
        return;
      }
    }
    synchronized (running) {
      for (Segment segment : segments()) {
        if (segment.isSealed()) {
          forget(segment);
          segment.close();
          leftToSystem.add(SegmentDescriptor.name(segment.firstId()));
        }
      }
    }
  }

  /** Closes all segments without a sync. */
  void closeAll() throws IOException {
    synchronized (running) {
      for (Segment segment : segments()) {
        forget(segment);
        segment.close();
      }
    }
  }

  private List<Segment> segments() {
    synchronized (open) {
      return List.copyOf(open);
    }
  }

  private void forget(Segment segment) {
    synchronized (open) {
      open.remove(segment);
    }
  }
}
