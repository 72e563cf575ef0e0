package io.blipmq.api.internal;

import java.util.Optional;

/** Tells a group's consumers that they disagree on its filter. Thread-safe. */
public interface FilterConflicts {
  /**
   * Describes a recent request for a filter that the group did not have. Returns nothing if there
   * was none, or if the broker is too old to say. The permission to subscribe is enough.
   */
  Optional<String> filterConflict(String pattern, String group);
}
