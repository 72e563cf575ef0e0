package io.blipmq.journal.workload;

import java.util.HashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.stream.Collectors;

/**
 * Checks that equally urgent topics and partitions take turns in a series of fetches. The broker
 * must be idle before each fetch, because a partition that waits for the journal loses its turn.
 */
final class TurnCheck {
  static final int ROUNDS = 8;

  private record Place(String topic, int partition) {
    static Place of(JobCopy copy) {
      return new Place(copy.job.topic, copy.partition);
    }
  }

  /** One place has had a job to offer while the other was served. */
  private record Overtaking(Place waiting, Place served) {}

  private final JobQueue queue;
  private final Map<Overtaking, Integer> counts = new HashMap<>();
  private Set<Place> waiting = Set.of();

  TurnCheck(JobQueue queue) {
    this.queue = queue;
  }

  /** Returns whether several places have a job to offer. */
  boolean isContested() {
    return queue.available().map(Place::of).distinct().count() > 1;
  }

  void beforeFetch() {
    waiting = queue.available().map(Place::of).collect(Collectors.toCollection(LinkedHashSet::new));
    // After a restart, a place spends a turn on each job that it restores.
    queue.copies.stream()
        .filter(copy -> copy.restored && copy.mayBeOpen() && copy.mayHaveBeen(Phase.HELD))
        .map(Place::of)
        .forEach(waiting::remove);
  }

  void fetched(List<JobCopy> jobs) {
    Set<Place> served = jobs.stream().map(Place::of).collect(Collectors.toSet());
    waiting.removeAll(served);
    counts.keySet().removeIf(one -> !waiting.contains(one.waiting()));
    for (Place left : queue.world.hasRoom() ? waiting : Set.<Place>of()) {
      for (Place other : served) {
        if (queue.urgency(other.topic()) == queue.urgency(left.topic())) {
          int times = counts.merge(new Overtaking(left, other), 1, Integer::sum);
          queue.world.check(times <= 2, "%s was served %d times before %s", other, times, left);
        }
      }
    }
  }
}
