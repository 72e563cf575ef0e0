package io.blipmq.api;

import java.util.Collection;
import java.util.Set;

/** Selects dead letters of a group, to count, resend or discard them. Immutable. */
public final class DeadLetterSelection {
  private static final int MAX_OFFSETS = 10_000;
  private static final DeadLetterSelection ALL = new DeadLetterSelection(Set.of(), "");

  private final Set<Long> offsets;
  private final String filter;

  private DeadLetterSelection(Set<Long> offsets, String filter) {
    this.offsets = offsets;
    this.filter = filter;
  }

  /** Selects all dead letters. */
  public static DeadLetterSelection all() {
    return ALL;
  }

  /**
   * Selects dead letters by their offsets in the dead-letter topic, as shown by {@link
   * Admin#browse}.
   *
   * @throws BlipException.InvalidRequest if there are no offsets or more than 10,000, or if one is
   *     negative
   */
  public static DeadLetterSelection of(Collection<Long> offsets) {
    if (offsets.isEmpty() || offsets.size() > MAX_OFFSETS) {
      throw new BlipException.InvalidRequest(
          offsets.size()
              + " dead letters selected; give 1 to "
              + MAX_OFFSETS
              + " offsets, or select all");
    }
    offsets.forEach(StartPosition.Offset::new); // rejects a negative offset
    return new DeadLetterSelection(Set.copyOf(offsets), "");
  }

  /** Selects only dead letters that match a {@linkplain SubscribeOptions#withFilter filter}. */
  public DeadLetterSelection withFilter(String filter) {
    return new DeadLetterSelection(offsets, filter);
  }

  /** Returns the selected offsets; empty if the selection is not by offset. */
  public Set<Long> offsets() {
    return offsets;
  }

  /** Returns the filter, or an empty string if there is none. */
  public String filter() {
    return filter;
  }
}
