package io.blipmq.journal.tool;

import io.blipmq.journal.segment.Finding;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;

/**
 * Separates damage from harmless findings, once the whole journal has been read. Unreadable bytes
 * with no valid record after them are a torn tail. A hole in unsynced data comes from a power cut.
 * Ids that are missing before the fallback checkpoint, and belong to no segment that it lists, were
 * deleted on purpose.
 *
 * <p>A start must decide while it replays. {@code DamageVerdictTest} compares the two verdicts.
 */
final class DamageClassifier {
  private final List<SegmentSummary> segments;
  private final long syncedThrough;

  /** The compacted segments, which are synced whatever their ids are. */
  private final Set<Long> compacted;

  DamageClassifier(List<SegmentSummary> segments, Set<Long> compacted, long syncedThrough) {
    this.compacted = compacted;
    this.segments = segments;
    this.syncedThrough = syncedThrough;
  }

  /** Judges the findings of a log whose last valid record is in the given segment. */
  List<Finding> of(List<Finding> found, long lastWithRecords) {
    long chainBegin = chainBegin();
    List<Finding> judged = new ArrayList<>();
    for (Finding finding : found) {
      if (finding.kind() == Finding.Kind.MISSING
          && finding.firstLostId() < chainBegin
          && !isBehindBadEnd(finding, found)) {
        judged.add(finding.as(Finding.Kind.DELETED));
      } else if (finding.kind() == Finding.Kind.END && finding.segment() >= lastWithRecords) {
        judged.add(finding.as(Finding.Kind.TORN_TAIL));
      } else if (finding.segment() <= lastWithRecords || hasContent(finding, found)) {
        judged.add(finding);
      }
    }
    addIndexes(judged);
    return cutWhereNothingWasSynced(judged);
  }

  /** Returns whether the first missing record lies in the unreadable end of a segment. */
  private static boolean isBehindBadEnd(Finding missing, List<Finding> found) {
    return found.stream()
        .anyMatch(other ->
            other.kind() == Finding.Kind.END
                && other.segment() == missing.segment()
                && other.from() == missing.from());
  }

  /** An empty segment without a header is not damage. */
  private static boolean hasContent(Finding header, List<Finding> found) {
    return found.stream()
        .anyMatch(other -> other.segment() == header.segment() && other.kind() == Finding.Kind.END);
  }

  /**
   * Returns the segment of the fallback checkpoint, from which on no id may be missing. A damaged
   * checkpoint counts if it was the basis for deleting earlier segments.
   */
  private long chainBegin() {
    List<SegmentSummary> begun =
        segments.stream().filter(segment -> segment.checkpoint() > 0).toList();
    List<SegmentSummary> complete =
        begun.stream().filter(SegmentSummary::checkpointComplete).toList();
    if (complete.size() > 1) {
      return complete.get(complete.size() - 2).segment();
    }
    if (complete.isEmpty()) {
      return begun.isEmpty() ? 0 : begun.getFirst().segment();
    }
    SegmentSummary only = complete.getFirst();
    int at = begun.indexOf(only);
    boolean last = at == begun.size() - 1;
    if (last && at > 0) {
      return begun.get(at - 1).segment();
    }
    return last && only.checkpoint() == 1 ? 0 : only.segment();
  }

  private void addIndexes(List<Finding> judged) {
    for (SegmentSummary segment : segments) {
      if (segment.index() == IndexState.MISSING) {
        judged.add(new Finding(Finding.Kind.NO_INDEX, segment.segment(), 0, 0, 0, 0));
      } else if (segment.index() == IndexState.BAD) {
        judged.add(new Finding(Finding.Kind.BAD_INDEX, segment.segment(), 0, 0, 0, 0));
      }
    }
  }

  private List<Finding> cutWhereNothingWasSynced(List<Finding> judged) {
    return judged.stream()
        .map(finding ->
            finding.firstLostId() > syncedThrough
                    && !compacted.contains(finding.segment())
                    && isHole(finding, judged)
                ? finding.as(Finding.Kind.UNSYNCED)
                : finding)
        .toList();
  }

  /** Returns whether the finding means that records are missing in the middle of the log. */
  private static boolean isHole(Finding finding, List<Finding> judged) {
    return switch (finding.kind()) {
      case CHECKSUM, HEADER, MISSING -> true;
      // Bytes after a segment's last record are not a hole if the next segment has the next id.
      case END ->
          judged.stream()
              .anyMatch(other ->
                  other.kind() == Finding.Kind.MISSING
                      && other.segment() == finding.segment()
                      && other.from() == finding.from());
      case CONTENT, LOST, REPEATED, TORN_TAIL, LOST_END, UNSYNCED, DELETED, NO_INDEX, BAD_INDEX ->
          false;
    };
  }
}
