package io.blipmq.wire;

/** The names of the tags of SUBSCRIBE and RETURN. */
final class TagNames {
  static final String PROGRESS = "progress";
  static final String RESUME = "resume";
  static final String REJOIN = "rejoin";
  static final String PRIORITY = Tags.REQUIRED + "priority";
  static final String PRESET = Tags.REQUIRED + "preset";
  static final String RUNNING = "running";
  static final String REASON = "reason";
  static final String WORKER = "worker";
  static final String CANCELS = "cancels";
  static final String AGES = "ages";
  static final String LIGHT = "light";
  static final String NAMES = "names";
  static final String BOOKMARK = "bookmark";
  static final String RETAINED = Tags.REQUIRED + "retained";
  static final String REMOVALS = Tags.REQUIRED + "removals";
  static final String PUBLICATION_ORDER = Tags.REQUIRED + "publication_order";

  /** The only value of {@link #PRESET}. */
  static final String JOBS = "jobs";

  /** Separates the topics of {@link #PRIORITY}. No topic name contains it. */
  static final String SEPARATOR = "\0";

  private TagNames() {}
}
