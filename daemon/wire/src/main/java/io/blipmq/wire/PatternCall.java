package io.blipmq.wire;

/** The names in the operation by which a publisher finds the pattern topic of a name. */
public final class PatternCall {
  public static final String OPERATION = "publish.pattern";

  /** The only argument. */
  public static final String TOPIC = "topic";

  /** The only tag of the result, which has no row unless a pattern topic stores the name. */
  public static final String PATTERN = "pattern";

  private PatternCall() {}
}
