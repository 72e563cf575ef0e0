package io.blipmq.journal;

import io.blipmq.core.port.ReadRequest;
import io.blipmq.journal.format.SegmentDescriptor;
import io.blipmq.journal.recovery.Damage;
import io.blipmq.journal.recovery.JournalHealth;
import io.blipmq.journal.recovery.Salvage;
import io.blipmq.journal.recovery.TopicNames;
import io.blipmq.journal.segment.SegmentAudit;
import io.blipmq.journal.segment.SegmentIndexes;
import java.util.List;

/**
 * Reports the damage that a running journal finds in its segments. The bytes are saved to a file
 * like damage found at startup, but the segment stays as it is. Reading thread only.
 */
final class ReadDamage implements SegmentIndexes.DamageListener {
  private final Salvage salvage;
  private final JournalHealth health;
  private final TopicNames names;

  ReadDamage(Salvage salvage, JournalHealth health, TopicNames names) {
    this.salvage = salvage;
    this.health = health;
    this.names = names;
  }

  @Override
  public void damaged(long segment, SegmentAudit.Hole hole, List<SegmentAudit.Range> lost) {
    var damage = new Damage(segment, hole.from(), hole.firstLostId(), hole.lostRecords());
    boolean isNew = !health.knows(damage);
    if (isNew) {
      salvage.keep(SegmentDescriptor.name(segment), hole.from(), hole.to(), damage);
      health.damaged(damage);
    }
    List<String> named =
        lost.stream().flatMap(one -> health.describe(damage, one, names).stream()).toList();
    named.forEach(text -> log(damage, text));
    if (isNew && named.isEmpty()) {
      log(damage, "none known");
    }
  }

  /** Names the offsets that a read has skipped across a hole that the index does not explain. */
  void skipped(long segment, ReadRequest by, long from, long to) {
    var range = new SegmentAudit.Range(by.topic(), by.partition(), from, to - 1);
    health.damages().stream()
        .filter(damage -> damage.segment() == segment)
        .findFirst()
        .ifPresent(
            damage -> health.describe(damage, range, names).ifPresent(text -> log(damage, text)));
  }

  private void log(Damage damage, String lost) {
    health
        .log()
        .error(
            "event=journal_damaged segment={} offset={} found=\"while reading back\" lost=\"{}\""
                + " set_aside={}",
            SegmentDescriptor.name(damage.segment()),
            damage.offset(),
            lost,
            damage.file());
  }
}
