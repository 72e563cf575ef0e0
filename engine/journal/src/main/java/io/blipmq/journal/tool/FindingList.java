package io.blipmq.journal.tool;

import io.blipmq.journal.segment.Finding;
import java.util.ArrayList;
import java.util.List;

/** Collects findings in order, up to a limit. Not thread-safe. */
final class FindingList {
  private static final int MAX_FINDINGS = 100_000;

  private final List<Finding> findings = new ArrayList<>();
  private long more;

  void add(Finding finding) {
    if (findings.size() < MAX_FINDINGS) {
      findings.add(finding);
    } else {
      more++;
    }
  }

  List<Finding> list() {
    return findings;
  }

  /** Returns the number of findings beyond the limit. */
  long more() {
    return more;
  }
}
