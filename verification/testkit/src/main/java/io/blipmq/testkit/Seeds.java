package io.blipmq.testkit;

/** Chooses the seed of a randomized test, so that an unrelated commit cannot fail by chance. */
public final class Seeds {
  private static final long FIXED = 1;

  private Seeds() {}

  /**
   * Returns the value of {@code -Dblipmq.seed} if it is set, a new seed in a campaign, and a fixed
   * seed otherwise. A test must name its seed when it fails.
   */
  public static long choose() {
    return Long.getLong(
        "blipmq.seed", Boolean.getBoolean("blipmq.campaign") ? System.nanoTime() : FIXED);
  }
}
