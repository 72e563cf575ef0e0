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

  /** Selects all letters. */
  public static DeadLetterSelection all() {
    return ALL;
  }

  /**
   * Selects letters by their offsets in the dead-letter topic, which {@link Admin#browse} shows.
   *
   * @throws BlipException.InvalidRequest unless there are 1 to 10,000 offsets, none negative
   */
  public static DeadLetterSelection of(Collection<Long> offsets) {
    if (offsets.isEmpty() || offsets.size() > MAX_OFFSETS) {
      throw new BlipException.InvalidRequest(
          offsets.size() + " letters are named; name 1 to " + MAX_OFFSETS + ", or select all");
    }
    offsets.forEach(StartPosition.Offset::new); // refuses a negative one
    return new DeadLetterSelection(Set.copyOf(offsets), "");
  }

  /**
   * Keeps only the letters that match a filter, as {@link SubscribeOptions#withFilter} takes it.
   */
  public DeadLetterSelection withFilter(String filter) {
    return new DeadLetterSelection(offsets, filter);
  }

  /** Returns the selected offsets; empty if letters are not selected by offset. */
  public Set<Long> offsets() {
    return offsets;
  }

  /** Returns the filter; empty for none. */
  public String filter() {
    return filter;
  }
}
