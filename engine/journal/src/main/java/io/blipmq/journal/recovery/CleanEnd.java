package io.blipmq.journal.recovery;

import io.blipmq.api.internal.JournalMarker;
import io.blipmq.api.internal.Plural;
import io.blipmq.api.spi.Logger;
import io.blipmq.journal.disk.Disk;
import io.blipmq.journal.format.SegmentDescriptor;
import io.blipmq.journal.segment.LogEnd;
import io.blipmq.journal.segment.Markers;
import io.blipmq.journal.segment.Segment;
import java.io.IOException;

/**
 * Remembers where the journal ended at a clean stop, so that a later start can tell a loss from a
 * torn tail. Stateless.
 *
 * <p>The marker is a lower bound on synced records. It stays true while the journal grows,
 * whichever release writes it, and after any crash. Only a reported loss removes it.
 */
public final class CleanEnd {
  private static final Logger LOG = Logger.of(CleanEnd.class);

  private CleanEnd() {}

  /**
   * Records the id of the last record other than a sync mark. It must be synced. Only logs a
   * failure.
   */
  public static void record(Disk disk, long lastId) {
    try {
      if (lastId > 0) {
        Markers.set(disk, JournalMarker.CLEAN_END, lastId);
      }
    } catch (IOException e) {
      LOG.warn(
          "event=journal_end_not_recorded folder={} reason=\"{}\"", disk.place(), e.getMessage());
    }
  }

  /** Returns the id through which the last clean stop or a backup has synced; 0 if unknown. */
  public static long lastId(Disk disk) throws IOException {
    return JournalMarker.CLEAN_END.find(disk.names()).orElse(0);
  }

  /**
   * Returns how many records of the last clean stop are missing from a journal with this next id.
   */
  public static long missing(Disk disk, long nextId) throws IOException {
    return Math.max(0, lastId(disk) + 1 - nextId);
  }

  /**
   * Reports the records that a replayed journal lacks. No recovery policy refuses such a journal.
   */
  public static void check(Disk disk, LogEnd end, JournalHealth health) throws IOException {
    long missing = missing(disk, end.nextId());
    if (missing == 0) {
      return;
    }
    var damage =
        new Damage(
            end.segment().map(Segment::firstId).orElse(end.nextId()),
            end.segment().map(Segment::end).orElse(0L),
            end.nextId(),
            missing);
    health
        .log()
        .error(
            "event=journal_end_lost first_lost={} lost_records={} reason=\"{}\"",
            end.nextId(),
            missing,
            "the journal ends earlier than it did at its last clean stop");
    boolean reportedAsWiped =
        health.damages().stream()
            .anyMatch(one ->
                one.offset() == 0
                    && one.lostRecords() > 0
                    && one.firstLostId() >= end.nextId() - 1);
    if (!reportedAsWiped) {
      new Salvage(disk, RecoveryPolicy.SALVAGE, health)
          .keep(SegmentDescriptor.name(damage.segment()), 0, 0, damage);
      health.damaged(damage);
      health.lost(
          damage,
          "the last "
              + Plural.plain(missing, "record")
              + " before a clean stop, with any number of messages, whose offsets may be reused");
    }
    Markers.clear(disk, JournalMarker.CLEAN_END);
  }
}
