package io.blipmq.api.internal;

/** The texts that have a meaning in the protocols. */
public final class Reasons {
  /** The reason of a retry that is not a failure. */
  public static final String POSTPONED = "\0postponed";

  /** The detail in the status of a canceled job. */
  public static final String CANCELED = "it was canceled";

  private Reasons() {}
}
