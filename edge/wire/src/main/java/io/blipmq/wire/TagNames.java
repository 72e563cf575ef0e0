package io.blipmq.wire;

/** The names in the tagged tails of SUBSCRIBE and RETURN. */
final class TagNames {
  static final String PROGRESS = "progress";
  static final String RESUME = "resume";
  static final String PRIORITY = Tags.REQUIRED + "priority";
  static final String REASON = "reason";

  /** Stands between the topics of {@link #PRIORITY}; no topic name contains it. */
  static final String SEPARATOR = "\0";

  private TagNames() {}
}
