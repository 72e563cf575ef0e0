package io.blipmq.stress;

import java.io.IOException;
import java.time.Duration;
import java.util.BitSet;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Random;

/**
 * A job queue whose group has {@code keep_leases}, with workers that outlive every kill. Each
 * confirmed job must be finished. No job may start a second time after it was acknowledged, or
 * before its ack deadline has passed.
 */
final class KillLoopJobs {
  /** Short enough to wait for: a job whose delivery died with the broker returns only then. */
  static final Duration DEADLINE = Duration.ofSeconds(15);

  private static final int WORKERS = 3;
  private static final int MAX_WORK_MILLIS = 200;

  /** The requests of one protocol. Each throws if the node does not give a definite answer. */
  interface Protocol {
    String name();

    void createGroup(String node) throws IOException;

    void publish(String node, int number) throws IOException;

    Optional<Job> receive(String node, String worker) throws IOException;

    void acknowledge(String node, Job job) throws IOException;
  }

  /** A job's number, and the receipt or entry ID that settles it. */
  record Job(int number, String receipt) {}

  private interface Request {
    void send(String node) throws IOException;
  }

  private final KillLoopLoad load;
  private final List<String> nodes;
  private final Protocol protocol;

  // Guarded by this.
  private final BitSet confirmed = new BitSet();
  private final Map<Integer, Long> finishedNanos = new HashMap<>();
  private final Map<Integer, Long> requestedNanos = new HashMap<>();
  private int outlived;
  private int expired;

  private volatile boolean draining;

  KillLoopJobs(KillLoopLoad load, List<String> nodes, Protocol protocol) {
    this.load = load;
    this.nodes = nodes;
    this.protocol = protocol;
  }

  /** Creates the group, and starts a producer and the workers, which run until the program ends. */
  void begin(long seed) {
    repeatUntilAnswered(protocol::createGroup);
    var _ = load.start(this::produce);
    for (int worker = 0; worker < WORKERS; worker++) {
      String name = "worker-" + worker;
      var random = new Random(seed + worker);
      var _ = load.start(() -> work(name, random));
    }
  }

  private void produce() {
    for (int number = 0; ; number++) {
      load.pause(MAX_WORK_MILLIS / WORKERS);
      try {
        if (!draining) {
          protocol.publish(nodes.get(number % nodes.size()), number);
          synchronized (this) {
            confirmed.set(number);
          }
        }
      } catch (IOException unconfirmed) {
        // The job may or may not exist. Its number is not used again.
      }
    }
  }

  private void work(String name, Random random) {
    while (true) {
      long requested = System.nanoTime();
      try {
        Optional<Job> job = protocol.receive(nodes.get(random.nextInt(nodes.size())), name);
        if (job.isPresent()) {
          start(job.get().number(), requested);
          load.pause(random.nextInt(MAX_WORK_MILLIS));
          int failures = repeatUntilAnswered(node -> protocol.acknowledge(node, job.get()));
          finish(job.get().number(), failures > 0);
        }
      } catch (IOException killed) {
        load.pause(50);
      }
    }
  }

  private synchronized void start(int number, long requested) {
    Long earlier = requestedNanos.put(number, requested);
    if (earlier == null) {
      return;
    }
    if (System.nanoTime() - earlier < DEADLINE.toNanos()) {
      throw new AssertionError(
          "%s job %d was started again within its deadline; acknowledged: %b"
              .formatted(protocol.name(), number, finishedNanos.containsKey(number)));
    }
    if (requested - finishedNanos.getOrDefault(number, requested) > 0) {
      throw new AssertionError(
          "%s job %d was started again after it was acknowledged"
              .formatted(protocol.name(), number));
    }
    expired++;
  }

  private synchronized void finish(int number, boolean afterOutage) {
    finishedNanos.putIfAbsent(number, System.nanoTime());
    outlived += afterOutage ? 1 : 0;
  }

  /** Tries one node after the other, and returns how often the request failed. */
  private int repeatUntilAnswered(Request request) {
    for (int failures = 0; ; failures++) {
      try {
        request.send(nodes.get(failures % nodes.size()));
        return failures;
      } catch (IOException unanswered) {
        load.pause(50);
      }
    }
  }

  /** Stops publishing until every confirmed job is finished; fails if one is not. */
  void drain() {
    draining = true;
    load.awaitNone("confirmed " + protocol.name() + " jobs that were lost", this::missing);
    draining = false;
  }

  private synchronized BitSet missing() {
    BitSet missing = (BitSet) confirmed.clone();
    finishedNanos.keySet().forEach(missing::clear);
    return missing;
  }

  synchronized String summary() {
    return "%,d %s jobs (%,d acknowledged after an outage, %,d repeated after their deadline)"
        .formatted(finishedNanos.size(), protocol.name(), outlived, expired);
  }
}
