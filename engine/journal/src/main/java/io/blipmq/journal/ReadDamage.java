package io.blipmq.journal;

import io.blipmq.api.spi.Logger;
import io.blipmq.core.port.ReadRequest;
import io.blipmq.journal.format.SegmentDescriptor;
import io.blipmq.journal.recovery.Damage;
import io.blipmq.journal.recovery.JournalHealth;
import io.blipmq.journal.recovery.Salvage;
import io.blipmq.journal.recovery.TopicNames;
import io.blipmq.journal.segment.LogSegments;
import io.blipmq.journal.segment.SegmentReader;
import java.io.IOException;
import org.jspecify.annotations.Nullable;

/**
 * Handles corrupt records that are found while reading messages. They are skipped, saved to a file
 * like damage found at startup, and reported with the offsets that the partition has lost. Reading
 * thread only.
 */
final class ReadDamage {
  private static final Logger LOG = Logger.of(ReadDamage.class);

  private final Salvage salvage;
  private final LogSegments segments;
  private final JournalHealth health;
  private final TopicNames names;
  private LogSegments.@Nullable View segment;
  private @Nullable ReadRequest request;
  private @Nullable PageBuilder page;
  private @Nullable Damage pending;
  private long pendingFrom;

  ReadDamage(Salvage salvage, LogSegments segments, JournalHealth health, TopicNames names) {
    this.salvage = salvage;
    this.segments = segments;
    this.health = health;
    this.names = names;
  }

  /** Starts a page. */
  void begin(ReadRequest by, PageBuilder of) {
    request = by;
    page = of;
    pending = null;
  }

  /** Notes the segment that is being read. */
  void in(LogSegments.View of) {
    segment = of;
  }

  /**
   * Notes that the bytes between two positions of the segment are not a valid record.
   *
   * @param next the offset that was expected next
   */
  void found(SegmentReader records, long from, long to, long next) throws IOException {
    LogSegments.View now = segment == null ? null : segments.view(segment.firstId());
    if (now == null || now.end() <= from) {
      // The bytes are not damaged; they were rolled back during the read.
      return;
    }
    long behind = to < records.size() ? records.id(to) : 0;
    Damage damage = new Damage(now.firstId(), from, Math.max(now.firstId(), behind - 1), 1);
    if (pending == null) {
      pendingFrom = next;
    }
    pending = damage;
    if (health.knows(damage)) {
      return;
    }
    salvage.keep(SegmentDescriptor.name(now.firstId()), from, to, damage);
    health.damaged(damage);
  }

  /** Notes the offset at which the partition continues after the damage. */
  void goesOn(long offset) {
    Damage damage = pending;
    if (damage != null) {
      pending = null;
      tell(damage, offset);
    }
  }

  /** Ends a page. Unresolved damage may have held all offsets before {@code to}. */
  void end(long to) {
    goesOn(to);
    segment = null;
    request = null;
    page = null;
  }

  private void tell(Damage damage, long to) {
    ReadRequest by = request;
    PageBuilder lacking = page;
    if (by == null || lacking == null) {
      return;
    }
    if (to > pendingFrom) {
      lacking.lost(pendingFrom, to);
    }
    String lost =
        to > pendingFrom
            ? "%s partition %d offsets %d to %d, if they were in the journal"
                .formatted(names.of(by.topic()), by.partition(), pendingFrom, to - 1)
            : "none known";
    if (health.describe(damage, lost)) {
      LOG.error(
          "event=journal_damaged segment={} offset={} found=\"while reading back\" lost=\"{}\""
              + " set_aside={}",
          SegmentDescriptor.name(damage.segment()),
          damage.offset(),
          lost,
          damage.file());
    }
  }
}
