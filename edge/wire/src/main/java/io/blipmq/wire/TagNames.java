package io.blipmq.wire;

/** The names of the tags of SUBSCRIBE and RETURN. */
final class TagNames {
  static final String PROGRESS = "progress";
  static final String RESUME = "resume";
  static final String PRIORITY = Tags.REQUIRED + "priority";
  static final String REASON = "reason";

  /** Separates the topics of {@link #PRIORITY}. No topic name contains it. */
  static final String SEPARATOR = "\0";

  private TagNames() {}
}
