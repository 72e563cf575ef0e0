package io.blipmq.api.internal;

/**
 * Marks in header values that let the Java clients of all releases compute the same job id. See
 * docs/decisions/job-status.md. Stateless.
 */
public final class IdMarks {
  /** Begins a generated deduplication id whose job needs no fingerprint in its id. */
  public static final String SHORT = "blip-auto-short-";

  /** Precedes the filler that the broker appends to such a deduplication id. */
  public static final char FILLER = '.';

  /** Begins the nonce of a delayed job whose id without the nonce may belong to another job. */
  public static final String TWIN = "twin-";

  private IdMarks() {}

  /** Returns whether the broker has appended filler to a deduplication id. */
  public static boolean hasFiller(String dedupId) {
    return dedupId.startsWith(SHORT) && dedupId.indexOf(FILLER) >= 0;
  }

  /** Returns a deduplication id as its publisher sent it. */
  public static String withoutFiller(String dedupId) {
    return hasFiller(dedupId) ? dedupId.substring(0, dedupId.indexOf(FILLER)) : dedupId;
  }
}
