package io.blipmq.core.explain;

/** How bad a finding is, the worst first. */
public enum Severity {
  /** Something does not work: messages are refused, lost, or not delivered. */
  ERROR,
  /** Something is about to fail, or needs attention. */
  WARNING,
  /** Information that needs no action. */
  INFO;

  /** Returns its name in the API. */
  public String text() {
    return name().toLowerCase(java.util.Locale.ROOT);
  }
}
