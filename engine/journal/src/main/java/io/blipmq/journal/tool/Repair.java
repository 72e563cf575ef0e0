package io.blipmq.journal.tool;

import io.blipmq.journal.recovery.Damage;
import io.blipmq.journal.segment.Finding;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Locale;
import java.util.Optional;
import java.util.Set;

/**
 * Repairs a journal that no broker is using. It works like recovery with salvage, but on the whole
 * journal and not only the replayed part. Removed bytes are saved to files in the folder. It locks
 * brokers out while it is open. Use one thread, and do not interrupt it.
 */
public final class Repair implements AutoCloseable {
  private final SegmentRepairer repairer;

  private Repair(SegmentRepairer repairer) {
    this.repairer = repairer;
  }

  /**
   * Opens the journal in a folder; changes nothing yet.
   *
   * @throws IOException with a message for the operator, if there is none or a broker holds it
   */
  public static Repair open(Path folder) throws IOException {
    return new Repair(SegmentRepairer.of(folder));
  }

  /** Reads and verifies the whole journal. */
  public Inspection inspect(Progress progress) throws IOException {
    return Inspector.inspect(repairer.reading(), repairer.reading().cleanEnd(), progress);
  }

  /** Returns the steps that would repair the journal, in order. */
  public static List<RepairStep> steps(Inspection inspection) {
    List<RepairStep> steps = new ArrayList<>();
    Optional<Finding> cut =
        inspection.findings().stream()
            .filter(finding -> finding.kind() == Finding.Kind.UNSYNCED)
            .findFirst();
    for (Finding finding : inspection.findings()) {
      if (cut.isEmpty() || isBefore(finding, cut.get())) {
        step(finding).ifPresent(steps::add);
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
        var finding = new Finding(Finding.Kind.BAD_INDEX, segment, 0, 0, 0, 0, "");
        steps.add(new RepairStep(finding, RepairStep.Action.INDEX, ""));
      }
    }
  }

  private static Optional<RepairStep> step(Finding finding) {
    return switch (finding.kind()) {
      case CHECKSUM, CONTENT ->
          Optional.of(new RepairStep(finding, RepairStep.Action.GAP, damageFile(finding)));
      case HEADER ->
          Optional.of(new RepairStep(finding, RepairStep.Action.HEADER, damageFile(finding)));
      case END -> Optional.of(new RepairStep(finding, RepairStep.Action.CUT, damageFile(finding)));
      case REPEATED ->
          Optional.of(new RepairStep(finding, RepairStep.Action.DELETE, damageFile(finding)));
      case TORN_TAIL ->
          Optional.of(new RepairStep(finding, RepairStep.Action.CUT, cutFile("torn", finding)));
      case MISSING -> {
        boolean first = finding.segment() > finding.firstLostId();
        yield Optional.of(
            new RepairStep(
                finding,
                first ? RepairStep.Action.ONLY_GAP : RepairStep.Action.GAP_AT_END,
                damageFile(finding)));
      }
      case LOST ->
          Optional.of(
              new RepairStep(
                  finding,
                  finding.from() == 0 ? RepairStep.Action.ONLY_GAP : RepairStep.Action.GAP_AT_END,
                  damageFile(finding)));
      case NO_INDEX, BAD_INDEX -> Optional.of(new RepairStep(finding, RepairStep.Action.INDEX, ""));
      case LOST_END ->
          Optional.of(new RepairStep(finding, RepairStep.Action.ACCEPT_END, damageFile(finding)));
      case DELETED, UNSYNCED -> Optional.empty();
    };
  }

  /** Truncates the log at a hole that a power cut left. The data after it was never durable. */
  private static void cutFrom(Finding from, Inspection inspection, List<RepairStep> steps) {
    for (SegmentSummary segment : inspection.segments()) {
      if (segment.segment() >= from.segment()) {
        boolean partly =
            segment.segment() == from.segment() && from.from() > OfflineFolder.HEADER_BYTES;
        var cut =
            new Finding(
                Finding.Kind.UNSYNCED,
                segment.segment(),
                partly ? from.from() : 0,
                segment.bytes(),
                partly ? from.firstLostId() : segment.segment(),
                0,
                "");
        steps.add(
            new RepairStep(
                cut,
                partly ? RepairStep.Action.CUT : RepairStep.Action.DELETE,
                cutFile("unsynced", cut)));
      }
    }
  }

  private static String damageFile(Finding finding) {
    return new Damage(
            finding.segment(), finding.from(), finding.firstLostId(), finding.lostRecords())
        .file();
  }

  private static String cutFile(String why, Finding finding) {
    return String.format(Locale.ROOT, "%s-%d-at-%d.bytes", why, finding.segment(), finding.from());
  }

  /** Applies a step durably. */
  public void apply(RepairStep step) throws IOException {
    Finding finding = step.finding();
    long segment = finding.segment();
    if (!step.keptAs().isEmpty()) {
      repairer.keep(segment, finding.from(), finding.to(), step.keptAs());
    }
    switch (step.action()) {
      case GAP -> repairer.gap(segment, finding.from(), finding.to(), finding.firstLostId());
      case GAP_AT_END -> repairer.gapAtEnd(segment, finding.from(), finding.firstLostId());
      case HEADER -> repairer.header(segment);
      case CUT -> repairer.cut(segment, finding.from());
      case DELETE -> repairer.delete(segment);
      case ONLY_GAP -> {
        // The report of a wiped journal covers its lost end too.
        if (repairer.reading().wiped().filter(all -> all.segment() == segment).isPresent()) {
          repairer.acceptEnd();
        }
        repairer.onlyGap(finding.firstLostId());
      }
      case ACCEPT_END -> repairer.acceptEnd();
      case INDEX -> repairer.index(segment);
    }
  }

  @Override
  public void close() throws IOException {
    repairer.close();
  }
}
