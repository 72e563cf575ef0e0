package io.blipmq.journal.tool;

import io.blipmq.journal.recovery.Damage;
import io.blipmq.journal.segment.Finding;
import java.util.List;

/**
 * The result of reading a whole folder.
 *
 * @param segments every segment, in order
 * @param findings the damage and other irregularities, in order
 * @param moreFindings the number of findings left out of the list
 * @param lost offsets that may have been lost to damage
 * @param moreLost the number of ranges left out of that list
 * @param setAside damage that earlier starts saved to files which are still there
 * @param nextId the id that the next record gets
 * @param syncedThrough the highest id that counts as synced; 0 if there is none
 */
public record Inspection(
    List<SegmentSummary> segments,
    List<Finding> findings,
    long moreFindings,
    List<LostOffsets> lost,
    long moreLost,
    List<Damage> setAside,
    long nextId,
    long syncedThrough) {
  /**
   * Offsets that may be lost. They may include QoS 0 messages, which were never in the log.
   *
   * @param topic the topic's name
   * @param partition the partition
   * @param from the first offset
   * @param to the last offset, inclusive
   */
  public record LostOffsets(String topic, int partition, long from, long to) {}

  /** Returns whether records are lost, also at the end or by damage that is already set aside. */
  public boolean hasLoss() {
    return findings.stream().anyMatch(finding -> finding.kind().isLoss())
        || setAside.stream().anyMatch(damage -> damage.lostRecords() > 0);
  }

  /** Returns whether durable data is lost in a way that strict recovery refuses. */
  public boolean isDamaged() {
    return findings.stream().anyMatch(finding -> finding.kind().isDamage());
  }

  /** Returns the total size of the segments. */
  public long bytes() {
    return segments.stream().mapToLong(SegmentSummary::bytes).sum();
  }

  /** Returns the number of valid records. */
  public long records() {
    return segments.stream().mapToLong(SegmentSummary::records).sum();
  }

  /** Returns the number of messages in valid records. */
  public long messages() {
    return segments.stream().mapToLong(SegmentSummary::messages).sum();
  }
}
