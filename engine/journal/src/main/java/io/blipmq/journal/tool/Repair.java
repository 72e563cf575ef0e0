package io.blipmq.journal.tool;

import io.blipmq.journal.disk.Disk;
import io.blipmq.journal.disk.FileDisk;
import io.blipmq.journal.recovery.CleanEnd;
import io.blipmq.journal.recovery.JournalHealth;
import io.blipmq.journal.recovery.RecoveryPolicy;
import io.blipmq.journal.recovery.Salvage;
import io.blipmq.journal.segment.Finding;
import io.blipmq.journal.segment.IndexWriter;
import io.blipmq.journal.segment.SegmentAudit;
import io.blipmq.journal.segment.SegmentIndexes;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;

/**
 * Repairs a journal that no broker is using. It works like recovery with salvage, but on the whole
 * journal and not only the replayed part. Removed bytes are saved to files in the folder. It locks
 * brokers out while it is open. Use one thread, and do not interrupt it.
 */
public final class Repair implements AutoCloseable {
  private final Disk disk;
  private final OfflineFolder folder;
  private final Salvage salvage;

  /** Each changed segment as it was, so that its new index can keep the lost offsets. */
  private final Map<Long, SegmentAudit> audits = new HashMap<>();

  private Repair(Disk disk) {
    this.disk = disk;
    folder = OfflineFolder.of(disk);
    salvage = new Salvage(disk, RecoveryPolicy.SALVAGE, new JournalHealth(disk.place()));
  }

  /**
   * Opens the journal in a folder; changes nothing yet.
   *
   * @throws IOException with a message for the operator, if there is none or a broker holds it
   */
  public static Repair open(Path folder) throws IOException {
    OfflineFolder.requireJournal(folder);
    return new Repair(FileDisk.open(folder));
  }

  /** Reads and verifies the whole journal. */
  public Inspection inspect(Progress progress) throws IOException {
    return Inspector.inspect(folder, CleanEnd.lastId(disk), progress);
  }

  /** Returns the steps that would repair the journal, in order. */
  public static List<RepairStep> steps(Inspection inspection) {
    List<RepairStep> steps = new ArrayList<>();
    Optional<Finding> cut =
        inspection.findings().stream()
            .filter(finding -> finding.kind() == Finding.Kind.UNSYNCED)
            .findFirst();
    for (Finding finding : inspection.findings()) {
      boolean needsStep =
          finding.kind() != Finding.Kind.DELETED && finding.kind() != Finding.Kind.UNSYNCED;
      if (needsStep && (cut.isEmpty() || isBefore(finding, cut.get()))) {
        steps.add(new RepairStep(finding));
      }
    }
    long lastSealed = cut.map(Finding::segment).orElse(inspection.segments().getLast().segment());
    addIndexes(lastSealed, steps);
    cut.ifPresent(from -> cutFrom(from, inspection, steps));
    return steps;
  }

  private static boolean isBefore(Finding finding, Finding cut) {
    return switch (finding.kind()) {
      case REPEATED, LOST_END -> true;
      case NO_INDEX, BAD_INDEX -> finding.segment() < cut.segment();
      case HEADER, CHECKSUM, CONTENT, END, MISSING, LOST, TORN_TAIL, UNSYNCED, DELETED ->
          finding.segment() < cut.segment()
              || (finding.segment() == cut.segment() && finding.from() < cut.from());
    };
  }

  /** Adds a step to rebuild the index of each changed segment. */
  private static void addIndexes(long lastSealed, List<RepairStep> steps) {
    Set<Long> made = new HashSet<>();
    Set<Long> changed = new LinkedHashSet<>();
    for (RepairStep step : steps) {
      switch (step.action()) {
        case INDEX -> made.add(step.finding().segment());
        case GAP, GAP_AT_END, CUT -> changed.add(step.finding().segment());
        case HEADER, DELETE, ONLY_GAP, ACCEPT_END -> {
          // These steps do not change existing records.
        }
      }
    }
    for (long segment : changed) {
      if (segment < lastSealed && made.add(segment)) {
        steps.add(new RepairStep(new Finding(Finding.Kind.BAD_INDEX, segment, 0, 0, 0, 0)));
      }
    }
  }

  /** Truncates the log at a hole that a power cut left. The data after it was never durable. */
  private static void cutFrom(Finding from, Inspection inspection, List<RepairStep> steps) {
    for (SegmentSummary segment : inspection.segments()) {
      long id = segment.segment();
      if (id == from.segment() && from.from() > OfflineFolder.HEADER_BYTES) {
        var rest =
            new Finding(from.kind(), id, from.from(), segment.bytes(), from.firstLostId(), 0);
        steps.add(new RepairStep(rest));
      } else if (id >= from.segment()) {
        steps.add(new RepairStep(Finding.atStart(from.kind(), id, segment.bytes())));
      }
    }
  }

  /** Applies a step durably. */
  public void apply(RepairStep step) throws IOException {
    Finding finding = step.finding();
    long segment = finding.segment();
    if (!step.keptAs().isEmpty()) {
      salvage.keepOnce(finding, step.keptAs());
    }
    switch (step.action()) {
      case HEADER, DELETE, ACCEPT_END -> salvage.mend(finding);
      case GAP, GAP_AT_END, CUT -> {
        audit(segment, folder.size(segment));
        salvage.mend(finding);
      }
      case ONLY_GAP -> {
        // The report of a wiped journal covers its lost end too.
        if (folder.wiped().filter(all -> all.segment() == segment).isPresent()) {
          salvage.mend(finding.as(Finding.Kind.LOST_END));
        }
        audit(finding.firstLostId(), 0);
        salvage.mend(finding);
        index(finding.firstLostId());
      }
      case INDEX -> index(segment);
    }
  }

  private void audit(long segment, long end) throws IOException {
    if (!audits.containsKey(segment)) {
      audits.put(segment, SegmentAudit.of(disk, segment, end, 0));
    }
  }

  private void index(long segment) throws IOException {
    long end = folder.size(segment);
    SegmentAudit audit = audits.get(segment);
    var index = audit == null ? SegmentIndexes.make(disk, segment, end) : audit.index(end);
    if (IndexWriter.write(disk, segment, end, index) == 0) {
      throw new IOException("the index of " + OfflineFolder.fileName(segment) + " was not written");
    }
  }

  @Override
  public void close() throws IOException {
    disk.close();
  }
}
