package io.blipmq.gateway.mqtt;

import io.blipmq.gateway.connection.Access;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.StringJoiner;

/**
 * Derives the engine's filters from a session's own subscriptions. An access control list lets a
 * client subscribe to more than it may read. The engine gets only the readable part; otherwise the
 * session would consume and hold back messages that are not meant for it. Used on the connection's
 * event loop.
 */
final class EngineFilters {
  private final Access access;
  private final GrantedSubscriptions subscriptions;

  /** For each narrowed filter, the number of subscriptions that need it. */
  private final Map<String, Integer> parts = new HashMap<>(0);

  EngineFilters(Access access, GrantedSubscriptions subscriptions) {
    this.access = access;
    this.subscriptions = subscriptions;
  }

  /** Returns the readable parts of a filter, of which there may be none. */
  List<String> of(String filter) {
    if (!isNarrowed(filter)) {
      return List.of(filter);
    }
    return access.principal().permissions().subscribe().stream()
        .flatMap(readable -> intersection(filter, readable).stream())
        .distinct()
        .toList();
  }

  private boolean isNarrowed(String filter) {
    return access.subscribesFiltered(filter) && !access.subscribes(filter);
  }

  /** Counts a subscription that was added (1) or removed (-1). */
  void count(String filter, int more) {
    if (isNarrowed(filter)) {
      of(filter).forEach(part -> parts.merge(part, more, (a, b) -> a + b == 0 ? null : a + b));
    }
  }

  /** Whether a subscription needs the engine to have this filter. */
  boolean needs(String filter) {
    return parts.containsKey(filter) || (subscriptions.get(filter) != null && !isNarrowed(filter));
  }

  /** Whether a filter of the engine lies within a subscription of QoS 1 or 2. */
  static boolean isAcknowledged(GrantedSubscriptions subscriptions, String filter) {
    // Treated as a topic name, a filter is matched by every wider filter.
    return subscriptions.matching(filter).stream()
        .filter(granted -> granted.options().qos() > 0)
        .anyMatch(granted -> intersection(granted.filter(), filter).equals(Optional.of(filter)));
  }

  /** Returns the filter that matches the topics common to both; empty if there are none. */
  static Optional<String> intersection(String one, String other) {
    if (one.startsWith("$") != other.startsWith("$")) {
      return Optional.empty();
    }
    List<String> a = List.of(one.split("/", -1));
    List<String> b = List.of(other.split("/", -1));
    StringJoiner both = new StringJoiner("/");
    for (int i = 0; i < Math.max(a.size(), b.size()); i++) {
      boolean restOfA = i < a.size() && a.get(i).equals("#");
      if (restOfA || (i < b.size() && b.get(i).equals("#"))) {
        List<String> narrower = restOfA ? b : a;
        narrower.subList(i, narrower.size()).forEach(both::add);
        break;
      }
      if (i == a.size() || i == b.size()) {
        return Optional.empty();
      }
      String level = a.get(i).equals("+") ? b.get(i) : a.get(i);
      if (!b.get(i).equals("+") && !b.get(i).equals(level)) {
        return Optional.empty();
      }
      both.add(level);
    }
    return Optional.of(both.toString()).filter(filter -> !filter.isEmpty());
  }
}
