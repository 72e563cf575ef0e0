package io.blipmq.api.internal;

/**
 * Reads the filler that releases up to 1.7.0 appended to some generated deduplication ids. Stored
 * jobs have it, and their ids have no fingerprint. Stateless.
 */
public final class IdMarks {
  private static final String SHORT = "blip-auto-short-";
  private static final char FILLER = '.';

  private IdMarks() {}

  /** Returns whether a deduplication id ends with filler. */
  public static boolean hasFiller(String dedupId) {
    return dedupId.startsWith(SHORT) && dedupId.indexOf(FILLER) >= 0;
  }

  /** Returns a deduplication id as its publisher sent it. */
  public static String withoutFiller(String dedupId) {
    return hasFiller(dedupId) ? dedupId.substring(0, dedupId.indexOf(FILLER)) : dedupId;
  }
}
