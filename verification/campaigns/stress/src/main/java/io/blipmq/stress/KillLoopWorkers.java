package io.blipmq.stress;

import static java.util.stream.Collectors.joining;

import java.util.ArrayList;
import java.util.List;
import java.util.Optional;

/** The HTTP and Redis clients of a kill loop that live through every kill. */
final class KillLoopWorkers {
  private final KillLoopLoad load;
  private final long seed;
  private final List<KillLoopJobs> queues = new ArrayList<>();
  private Optional<KillLoopTransactions> transactions = Optional.empty();
  private Optional<KillLoopOutcomes> outcomes = Optional.empty();

  KillLoopWorkers(KillLoopLoad load, long seed) {
    this.load = load;
    this.seed = seed;
  }

  /** Starts the clients; each node is a host and a port. */
  void begin(List<String> nodes) {
    var http = new HttpJobs();
    queues.add(new KillLoopJobs(load, nodes, http));
    queues.add(new KillLoopJobs(load, nodes, new StreamJobs(http)));
    queues.forEach(queue -> queue.begin(seed));
    var checker = new KillLoopOutcomes(load, nodes, http, seed);
    outcomes = Optional.of(checker);
    var _ = load.start(checker::run);
    var client = new KillLoopTransactions(load, nodes);
    transactions = Optional.of(client);
    var _ = load.start(() -> client.run(http));
  }

  /** Fails unless every confirmed job gets finished. */
  void drain() {
    queues.forEach(KillLoopJobs::drain);
    outcomes.ifPresent(KillLoopOutcomes::drain);
    transactions.ifPresent(KillLoopTransactions::drain);
  }

  String summary() {
    return queues.stream().map(queue -> queue.summary() + ", ").collect(joining())
        + outcomes.map(one -> one.summary() + ", ").orElse("")
        + transactions.map(KillLoopTransactions::summary).orElse("");
  }
}
