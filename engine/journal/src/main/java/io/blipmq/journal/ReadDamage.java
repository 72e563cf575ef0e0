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
 * Bad records that come up when messages are read back: passed over, but never in silence. What is
 * bad is kept as a file like damage that a start finds, and said with the offsets that the
 * partition lacks. The reading thread only.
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

  /** A page is read. */
  void begin(ReadRequest by, PageBuilder of) {
    request = by;
    page = of;
    pending = null;
  }

  /** A segment is read for it. */
  void in(LogSegments.View of) {
    segment = of;
  }

  /**
   * What is in the segment between two positions is no record.
   *
   * @param next the offset that would have come next
   */
  void found(SegmentReader records, long from, long to, long next) throws IOException {
    LogSegments.View now = segment == null ? null : segments.view(segment.firstId());
    if (now == null || now.end() <= from) {
      // It was not damaged but taken back while it was read.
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

  /** Behind what is damaged, the partition goes on at that offset. */
  void goesOn(long offset) {
    Damage damage = pending;
    if (damage != null) {
      pending = null;
      tell(damage, offset);
    }
  }

  /** The page is done with; what is damaged may have had everything up to an offset. */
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
