package io.blipmq.journal.tool;

import io.blipmq.journal.recovery.Damage;
import io.blipmq.journal.recovery.Remedy;
import io.blipmq.journal.segment.Finding;

/**
 * One step of a repair. The journal is readable after each step.
 *
 * @param finding the problem that it repairs
 */
public record RepairStep(Finding finding) {
  /** Returns what the step does. */
  public Remedy action() {
    return Remedy.of(finding);
  }

  /** Returns the file that receives the removed or overwritten bytes; empty if there are none. */
  public String keptAs() {
    return switch (finding.kind()) {
      case HEADER, CHECKSUM, CONTENT, END, MISSING, LOST, REPEATED, LOST_END ->
          Damage.of(finding).file();
      case TORN_TAIL -> cutFile("torn");
      case UNSYNCED -> cutFile("unsynced");
      case DELETED, NO_INDEX, BAD_INDEX -> "";
    };
  }

  private String cutFile(String why) {
    return why + "-" + finding.segment() + "-at-" + finding.from() + ".bytes";
  }
}
