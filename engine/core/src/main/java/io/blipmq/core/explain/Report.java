package io.blipmq.core.explain;

import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;

/**
 * The findings of a request, most severe first.
 *
 * @param findings no more than {@value #MAX_FINDINGS}
 * @param more how many have been left out
 * @param checked the names of the checks
 */
public record Report(List<Finding> findings, int more, List<String> checked) {
  private static final int MAX_FINDINGS = 200;

  /** Runs checks. */
  static Report of(List<Check> checks) {
    List<Finding> found = new ArrayList<>();
    checks.forEach(check -> check.run(found::add));
    return new Report(found, checks.stream().map(Check::name).distinct().toList());
  }

  /** Creates the report on one topic, group or other subject; its first finding is the cause. */
  static Report of(String what, List<Finding> findings) {
    return new Report(findings, 0, List.of(what));
  }

  private Report(List<Finding> found, List<String> checked) {
    this(mostSevere(found), Math.max(0, found.size() - MAX_FINDINGS), checked);
  }

  private static List<Finding> mostSevere(List<Finding> found) {
    return found.stream()
        .sorted(Comparator.comparing(Finding::severity))
        .limit(MAX_FINDINGS)
        .toList();
  }
}
