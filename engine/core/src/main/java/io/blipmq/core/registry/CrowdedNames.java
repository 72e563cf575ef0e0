package io.blipmq.core.registry;

import io.blipmq.core.topic.MemoryBudget;
import io.blipmq.core.topic.TopicEntry;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/**
 * Recognizes the new topics that are more of what has grown, such as one topic for every request or
 * for every passing phone. Guarded by the registry lock, except for {@link #last}.
 *
 * <p>A name branches off from the existing names at one of its levels. It is <i>crowded</i> if a
 * thousand others branch off there.
 */
final class CrowdedNames {
  private static final int MIN_SIBLINGS = 1_000;

  /** Counting is slow, so a crowded prefix is believed for this long. */
  private static final long BELIEVED_NANOS = 1_000_000_000;

  private final Registry registry;
  private volatile @Nullable String last;
  private long countedNanos;

  CrowdedNames(Registry registry) {
    this.registry = registry;
  }

  /** Returns the prefix that was last found to be crowded. It is empty or ends with a slash. */
  Optional<String> last() {
    return Optional.ofNullable(last);
  }

  /** Refuses a crowded name once the state has reached its reserve. */
  void check(String name) {
    MemoryBudget budget = registry.services().budget();
    if (!budget.isStateInReserve() || name.startsWith("$")) {
      return;
    }
    String prefix = parent(name);
    while (!prefix.isEmpty() && next(prefix, "") == null) {
      prefix = parent(prefix.substring(0, prefix.length() - 1));
    }
    long now = registry.services().nanos();
    if (!prefix.equals(last) || now - countedNanos >= BELIEVED_NANOS) {
      if (!hasManyChildren(prefix)) {
        return;
      }
      last = prefix;
      countedNanos = now;
    }
    throw budget.refuseState(
        ("no memory for topic %s: there are more than %d like it, and topics, subscriptions and"
             + " sessions use %d of the %d bytes allowed; delete some, or raise memory_limit_bytes")
            .formatted(name, MIN_SIBLINGS, budget.stateBytes(), budget.stateLimitBytes()));
  }

  private static String parent(String name) {
    return name.substring(0, name.lastIndexOf('/') + 1);
  }

  private boolean hasManyChildren(String prefix) {
    String after = "";
    for (int i = 0; i < MIN_SIBLINGS; i++) {
      String child = next(prefix, after);
      if (child == null) {
        return false;
      }
      int slash = child.indexOf('/', prefix.length());
      after = slash < 0 ? child : child.substring(0, slash + 1) + Character.MAX_VALUE;
    }
    return true;
  }

  private @Nullable String next(String prefix, String after) {
    return registry.topics().entries(prefix, after).findFirst().map(TopicEntry::name).orElse(null);
  }
}
