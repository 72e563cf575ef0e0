package io.blipmq.core.registry;

import io.blipmq.core.registry.MemoryStats.Crowd;
import io.blipmq.core.topic.TopicEntry;
import io.blipmq.core.topic.memory.MemoryBudget;
import java.util.HashMap;
import java.util.Iterator;
import java.util.Map;
import java.util.Optional;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/**
 * Recognizes the new topics that are more of what has grown, such as one topic for every request or
 * for every passing phone. Guarded by the registry lock, except for {@link #largest}.
 *
 * <p>A name branches off from the existing names at one of its levels. It is <i>crowded</i> if a
 * thousand others branch off there.
 */
public final class CrowdedNames {
  /** The number of branches that make a crowd. */
  public static final int MIN_SIBLINGS = 1_000;

  /** Counting is slow, so a crowded prefix is believed for this long. */
  private static final long BELIEVED_NANOS = 1_000_000_000;

  private final Registry registry;
  private @Nullable String last;
  private long countedNanos;

  public CrowdedNames(Registry registry) {
    this.registry = registry;
  }

  /** Visits all names, and returns the crowd with the most branches. Any thread. */
  Optional<Crowd> largest() {
    return largest(_ -> true);
  }

  /** Like {@link #largest()}, among the topics that pass a test. */
  public Optional<Crowd> largest(Predicate<TopicEntry> counted) {
    // Names are sorted, so only the prefixes of the current name can gain branches.
    Map<String, Integer> branches = new HashMap<>();
    String largest = null;
    int most = MIN_SIBLINGS - 1;
    String previous = "";
    for (Iterator<TopicEntry> all =
            registry.topics().entries("", "", false).filter(counted).iterator();
        all.hasNext(); ) {
      String name = all.next().name();
      String prefix = parent(name);
      while (!previous.startsWith(prefix)) {
        prefix = parent(prefix.substring(0, prefix.length() - 1));
      }
      branches.keySet().removeIf(one -> !name.startsWith(one));
      int count = 1 + branches.merge(prefix, 1, Integer::sum);
      if (count > most && !name.startsWith("$")) {
        most = count;
        largest = prefix;
      }
      previous = name;
    }
    return Optional.ofNullable(largest)
        .map(prefix ->
            new Crowd(
                prefix, registry.topics().entries(prefix, "", false).filter(counted).count()));
  }

  /** Refuses a crowded name once the state has reached its reserve. */
  void check(String name) {
    MemoryBudget budget = registry.services().budget();
    if (!budget.state().isInReserve() || name.startsWith("$")) {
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
    throw budget
        .state()
        .refuse(
            ("no memory for topic %s: there are more than %d like it; topics, subscriptions and"
                    + " sessions use %d of the %d bytes allowed, and the broker %d of %d;"
                    + " delete some, or raise memory_limit_bytes")
                .formatted(
                    name,
                    MIN_SIBLINGS,
                    budget.state().usedBytes(),
                    budget.state().limitBytes(),
                    budget.usedBytes(),
                    budget.limitBytes()));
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
    return registry
        .topics()
        .entries(prefix, after, false)
        .findFirst()
        .map(TopicEntry::name)
        .orElse(null);
  }
}
