package io.blipmq.cluster;

import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;

/** Judges the other members as sources of a journal, by what they say of themselves. Any thread. */
final class CopySources {
  /** Changing the source discards a partial copy, so a source gets several attempts. */
  private static final int ATTEMPTS = 3;

  // Guarded by this.
  private final Map<String, Integer> failures = new HashMap<>();

  /** Returns the nodes that can supply a healthy journal now, the best first. */
  synchronized List<String> healthy(Map<String, Introduction> answers, String leader) {
    return usable(answers, leader).stream().filter(node -> mayBeHealthy(node, answers)).toList();
  }

  /**
   * Returns the nodes that can supply any journal now, the best first.
   *
   * @param leader a node that counts even before it serves; empty for none
   */
  synchronized List<String> usable(Map<String, Introduction> answers, String leader) {
    return answers.entrySet().stream()
        .filter(one -> one.getValue().journal() != JournalCondition.UNUSABLE)
        .filter(one -> one.getValue().caughtUp() || one.getKey().equals(leader))
        .map(Map.Entry::getKey)
        .sorted(
            Comparator.comparingInt((String node) -> failures.getOrDefault(node, 0) / ATTEMPTS)
                .thenComparing(node -> !node.equals(leader)))
        .toList();
  }

  /** Returns whether all these nodes are known to be damaged. A silent one may be healthy. */
  synchronized boolean allDamaged(List<String> nodes, Map<String, Introduction> answers) {
    return nodes.stream().noneMatch(node -> mayBeHealthy(node, answers));
  }

  private boolean mayBeHealthy(String node, Map<String, Introduction> answers) {
    Introduction answer = answers.get(node);
    return answer == null || answer.journal().isHealthy();
  }

  /** Notes that a copy from a node has failed, for any reason. */
  synchronized void failed(String node) {
    failures.merge(node, 1, Integer::sum);
  }

  synchronized void succeeded() {
    failures.clear();
  }
}
