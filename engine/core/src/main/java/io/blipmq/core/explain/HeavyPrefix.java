package io.blipmq.core.explain;

import java.util.HashMap;
import java.util.LongSummaryStatistics;
import java.util.Map;
import java.util.Optional;

/** The longest prefix whose names together hold more than half of some memory. */
record HeavyPrefix(String prefix, long names, long bytes) {
  /** Finds the prefix, which ends in a slash and has several names. */
  static Optional<HeavyPrefix> of(Map<String, Long> bytesByName) {
    long half = bytesByName.values().stream().mapToLong(Long::longValue).sum() / 2;
    Optional<HeavyPrefix> found = Optional.empty();
    for (var next = below("", bytesByName, half);
        next.isPresent();
        next = below(next.get().prefix, bytesByName, half)) {
      found = next;
    }
    return found;
  }

  private static Optional<HeavyPrefix> below(
      String parent, Map<String, Long> bytesByName, long half) {
    Map<String, LongSummaryStatistics> branches = new HashMap<>();
    bytesByName.forEach((name, bytes) -> {
      int slash = name.startsWith(parent) ? name.indexOf('/', parent.length()) : -1;
      if (slash >= 0 && bytes > 0) {
        branches
            .computeIfAbsent(name.substring(0, slash + 1), _ -> new LongSummaryStatistics())
            .accept(bytes.longValue());
      }
    });
    return branches.entrySet().stream()
        .map(one ->
            new HeavyPrefix(one.getKey(), one.getValue().getCount(), one.getValue().getSum()))
        .filter(one -> one.bytes > half && one.names > 1)
        .findAny();
  }

  /** Returns the sizes of the retained values, in a map that the caller may change. */
  static Map<String, Long> retainedBytes(EngineView engine) {
    Map<String, Long> bytes = new HashMap<>();
    engine.retained().forEach((name, value) -> bytes.put(name, (long) value.memoryBytes()));
    return bytes;
  }

  String text() {
    return "%s under %s hold %s"
        .formatted(Amounts.count(names, "name"), prefix, Amounts.bytes(bytes));
  }
}
