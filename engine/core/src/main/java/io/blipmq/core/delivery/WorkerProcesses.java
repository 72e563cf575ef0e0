package io.blipmq.core.delivery;

import java.util.ArrayList;
import java.util.Collections;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;

/** Merges the consumers of each worker process, such as its concurrent requests. Stateless. */
public final class WorkerProcesses {
  private WorkerProcesses() {}

  /** Returns one status for each name, or else address. Consumers with neither stay separate. */
  public static List<ConsumerState.Status> of(Subscription group) {
    Map<String, ConsumerState.Status> known = new LinkedHashMap<>();
    List<ConsumerState.Status> all = new ArrayList<>();
    for (ConsumerState.Status one : group.consumers()) {
      String name = one.worker().isEmpty() ? one.peer() : one.worker();
      if (name.isEmpty()) {
        all.add(one);
      } else {
        known.merge(name, one, WorkerProcesses::merge);
      }
    }
    all.addAll(known.values());
    return all;
  }

  private static ConsumerState.Status merge(ConsumerState.Status a, ConsumerState.Status b) {
    return new ConsumerState.Status(
        a.peer(),
        a.worker(),
        Math.max(a.credit(), b.credit()),
        a.inFlight() + b.inFlight(),
        Collections.max(List.of(a.oldest(), b.oldest())),
        a.lossUncounted() || b.lossUncounted());
  }
}
