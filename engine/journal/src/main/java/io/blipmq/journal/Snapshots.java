package io.blipmq.journal;

import io.blipmq.api.BlipException;
import io.blipmq.api.internal.JournalMarker;
import io.blipmq.api.spi.Logger;
import io.blipmq.core.port.LogSnapshot;
import io.blipmq.core.port.LogSnapshot.StoredFile;
import io.blipmq.journal.disk.Disk;
import io.blipmq.journal.disk.DiskFailures;
import io.blipmq.journal.format.SegmentDescriptor;
import io.blipmq.journal.segment.LogSegments;
import io.blipmq.journal.segment.Reclaimed;
import java.io.IOException;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.LongSupplier;

/**
 * The open snapshots, whose segments the {@link Reclaimer} must keep. Any thread that may block.
 * Segments are deleted under this object's monitor, so that no snapshot is taken meanwhile.
 */
final class Snapshots {
  private static final Logger LOG = Logger.of(Snapshots.class);
  private static final int MAX_OPEN = 4;

  private final Disk disk;
  private final LogSegments log;
  private final JournalWriter writer;
  private final Identity identity;
  private final LongSupplier nanos;

  /** The cached checksums. Guarded by this. */
  private Map<StoredFile, byte[]> digests = new ConcurrentHashMap<>();

  /** Guarded by this. */
  private final List<Snapshot> open = new ArrayList<>();

  Snapshots(JournalContext context, JournalWriter writer, Identity identity, LongSupplier nanos) {
    this.identity = identity;
    disk = context.disk();
    log = context.log();
    this.writer = writer;
    this.nanos = nanos;
  }

  /** Takes a snapshot of all confirmed records. */
  synchronized LogSnapshot take() {
    forgetClosed();
    if (open.size() == MAX_OPEN) {
      throw new BlipException.QueueFull(
          ("%d copies of the journal are being read; close one, or wait 5 minutes for an"
                  + " idle one to expire")
              .formatted(MAX_OPEN));
    }
    List<StoredFile> files = new ArrayList<>(writer.betweenWrites(log::confirmedFiles));
    if (!files.isEmpty()) {
      storeIdentity();
    }
    try {
      // Without these marker files, recovery would report reclaimed segments as lost.
      disk.names().stream()
          .filter(name -> Reclaimed.isNote(name) && !JournalMarker.CLEAN_END.matches(name))
          .forEach(name -> files.add(new StoredFile(name, 0)));
    } catch (IOException e) {
      throw DiskFailures.notRead(disk, e);
    }
    digests.keySet().retainAll(new HashSet<>(files));
    var snapshot = new Snapshot(disk, nanos, files, digests);
    open.add(snapshot);
    return snapshot;
  }

  /** Only logs a failure, because a disk that cannot be written needs its backup most. */
  private void storeIdentity() {
    try {
      identity.store();
    } catch (IOException e) {
      LOG.warn(
          "event=journal_identity_not_stored folder={} reason=\"{}\"",
          disk.place(),
          e.getMessage());
    }
  }

  /**
   * Returns the segments that no snapshot needs. If space is short, cancels the snapshots and
   * returns all segments.
   */
  synchronized List<Long> notHeld(List<Long> segments, boolean spaceIsShort) {
    forgetClosed();
    List<Long> free = segments.stream().filter(id -> !isHeld(id)).toList();
    if (free.size() < segments.size() && spaceIsShort) {
      LOG.warn(
          "event=journal_snapshots_ended folder={} reason=\"the journal needs the space\"",
          disk.place());
      close();
      return segments;
    }
    return free;
  }

  /** Forgets the checksum of a segment whose file has been replaced. */
  synchronized void replaced(long segment) {
    // A cancelled snapshot may still add the old checksum to the old map.
    digests = new ConcurrentHashMap<>(digests);
    digests.keySet().removeIf(file -> file.name().equals(SegmentDescriptor.name(segment)));
  }

  private boolean isHeld(long segment) {
    return open.stream().anyMatch(snapshot -> snapshot.holds(segment));
  }

  private void forgetClosed() {
    open.forEach(Snapshot::closeIfIdle);
    open.removeIf(snapshot -> !snapshot.isOpen());
  }

  /** Cancels all snapshots. */
  synchronized void close() {
    open.forEach(Snapshot::close);
    open.clear();
  }
}
