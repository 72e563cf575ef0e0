package io.blipmq.journal.workload;

import io.blipmq.api.Durability;
import io.blipmq.api.GroupSettings;
import io.blipmq.api.Message;
import io.blipmq.api.SubscribeOptions;
import io.blipmq.core.delivery.ConsumerState;
import io.blipmq.core.delivery.ConsumerState.Running;
import io.blipmq.core.delivery.Disposition;
import io.blipmq.core.delivery.Worker;
import io.blipmq.journal.SimulationActions;
import io.blipmq.journal.SimulationTrace;
import io.blipmq.journal.SimulationWorkload;
import io.blipmq.journal.SimulationWorld;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Random;
import java.util.TreeMap;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * Paced workers on connections, in a group that keeps its leases. They poll only when they are
 * signaled, run out of room, and claim their jobs from the next broker. No job may reach a second
 * worker while one holds it, even across a crash, and every job must be finished in the end.
 */
public final class ConnectedWorkload implements SimulationWorkload {
  private static final String TOPIC = "connected";
  private static final SubscribeOptions GROUP = SubscribeOptions.group("workers");
  private static final Duration DEADLINE = Duration.ofMinutes(5);
  private static final int MAX_JOBS = 100;
  private static final int CREDIT = 6;

  private final SimulationWorld world;
  private final Random random;
  private final List<Job> jobs = new ArrayList<>();
  private final List<Connection> connections =
      List.of(new Connection(0), new Connection(1), new Connection(2));
  private boolean established;

  private static final class Job {
    /** The true time before which no lease on the job expires. */
    long safeUntilMillis;

    boolean stored;

    /** The life of the last broker that took its acknowledgement, or -1. */
    int doneInLife = -1;

    /** The worker that certainly holds it until then. */
    @Nullable Connection holder;
  }

  private record Held(Job job, int cursor, long offset, int attempt) {}

  private final class Connection {
    final int number;
    final Map<Long, Held> held = new TreeMap<>();
    @Nullable ConsumerState consumer;
    boolean signaled;

    Connection(int number) {
      this.number = number;
    }

    boolean holds(Job job) {
      return equals(job.holder) && world.time().millis() < job.safeUntilMillis;
    }
  }

  public ConnectedWorkload(SimulationWorld world, Random random) {
    this.world = world;
    this.random = random;
  }

  @Override
  public void addActions(SimulationActions actions) {
    actions.always(4, this::publish);
    actions.always(10, withAny(worker -> poll(worker, random.nextInt(2 * CREDIT))));
    actions.add(6, withAny(worker -> settleFirst(worker, true)));
    actions.add(2, withAny(worker -> settleFirst(worker, false)));
    actions.add(1, withAny(this::leave));
  }

  private Runnable withAny(Consumer<Connection> action) {
    return () -> {
      Connection worker = connections.get(random.nextInt(connections.size()));
      connect(worker);
      action.accept(worker);
    };
  }

  private void establish() {
    if (!established) {
      GroupSettings settings =
          GroupSettings.unchanged()
              .withKeepLeases(true)
              .withAckDeadline(DEADLINE)
              .withMaxRetries(1_000)
              .withMaxLostWorkers(1_000)
              .withRetryBackoffMax(Duration.ofSeconds(2));
      world.awaitRecorded(
          done -> world.access().putGroup(TOPIC, GROUP, Optional.empty(), settings, done));
      world.sync();
      established = true;
    }
  }

  private void publish() {
    establish();
    for (int i = random.nextInt(4); i >= 0 && jobs.size() < MAX_JOBS; i--) {
      var job = new Job();
      job.safeUntilMillis = world.time().millis() + DEADLINE.toMillis();
      Message.Builder message = Message.builder(Integer.toString(jobs.size()));
      jobs.add(job);
      message.createdMillis(world.time().wallMillis());
      world.publish(world.broker().topic(TOPIC), message.build(), Durability.SYNCED, _ -> {});
      job.stored = true;
    }
  }

  /** Connects a worker that has no connection, and claims the jobs that it is running. */
  private void connect(Connection worker) {
    establish();
    if (worker.consumer != null) {
      return;
    }
    ConsumerState consumer = world.broker().subscribe(TOPIC, GROUP, () -> worker.signaled = true);
    worker.consumer = consumer;
    worker.signaled = true;
    consumer.peer(() -> "connection " + worker.number);
    consumer.join(Worker.remote());
    consumer.pace(random.nextBoolean());
    List<Held> before = List.copyOf(worker.held.values());
    worker.held.clear();
    var resumed =
        consumer.resume(
            before.stream().map(one -> new Running(TOPIC, 0, one.offset, one.attempt)).toList());
    consumer.addCredit(CREDIT, 0);
    world.await(resumed);
    for (int i = 0; i < before.size(); i++) {
      Held claim = before.get(i);
      int cursor = resumed.resultNow().get(i);
      SimulationTrace.say(
          "connection %d claims offset %d: %d", worker.number, claim.offset, cursor);
      if (cursor != 0) {
        worker.held.put(claim.offset, new Held(claim.job, cursor, claim.offset, claim.attempt));
      } else if (worker.holds(claim.job)) {
        world.check(!world.hasRoom(), "a worker cannot claim its job at %d", claim.offset);
        claim.job.holder = null;
      }
    }
  }

  /** Polls if the worker was signaled. It has room for so many jobs, and comes back for more. */
  private int poll(Connection worker, int room) {
    if (!worker.signaled) {
      return 0;
    }
    worker.signaled = false;
    List<Held> got = new ArrayList<>();
    worker.consumer.poll(
        (cursor, offset, attempt, _, message) -> {
          worker.signaled |= got.size() == room;
          Job job = jobs.get(Integer.parseInt(message.text()));
          return got.size() < room && got.add(new Held(job, cursor.id(), offset, attempt));
        },
        Integer.MAX_VALUE);
    for (Held one : got) {
      SimulationTrace.say("connection %d gets offset %d", worker.number, one.offset);
      world.check(one.job.doneInLife != world.life(), "offset %d ran after its ack", one.offset);
      world.check(
          connections.stream().noneMatch(other -> other.holds(one.job)),
          "offset %d was delivered while a worker held it",
          one.offset);
      // A broker in trouble delivers what it cannot record.
      one.job.holder = world.hasRoom() ? worker : null;
      worker.held.put(one.offset, one);
    }
    if (!got.isEmpty()) {
      worker.consumer.addCredit(got.size(), 0);
    }
    return got.size();
  }

  private void settleFirst(Connection worker, boolean succeeds) {
    if (worker.held.isEmpty()) {
      return;
    }
    Held one = worker.held.remove(worker.held.keySet().iterator().next());
    SimulationTrace.say("connection %d settles offset %d: %s", worker.number, one.offset, succeeds);
    boolean holds = worker.holds(one.job);
    int missed =
        succeeds
            ? worker.consumer.settle(one.cursor, one.offset, one.offset, Disposition.ACCEPT)
            : worker.consumer.settle(one.cursor, one.offset, one.offset, Disposition.retry(-1, ""));
    world.check(missed == 0 || !holds, "a worker cannot settle its job at %d", one.offset);
    if (missed == 0) {
      one.job.holder = null;
      one.job.doneInLife = succeeds ? world.life() : one.job.doneInLife;
    }
  }

  private void leave(Connection worker) {
    SimulationTrace.say("connection %d closes", worker.number);
    world.broker().unsubscribe(worker.consumer);
    worker.consumer = null;
    worker.held.clear();
    jobs.stream().filter(job -> worker.equals(job.holder)).forEach(job -> job.holder = null);
  }

  @Override
  public void restarted(boolean lossy) {
    connections.forEach(worker -> worker.consumer = null);
    for (Job job : jobs) {
      job.holder = lossy ? null : job.holder;
    }
  }

  @Override
  public void finish() {
    if (!established) {
      return;
    }
    for (int round = 0; round < 4 && !isFinished(); round++) {
      if (round > 0) {
        world.advance(DEADLINE.plusSeconds(1));
        world.passSeconds();
        world.passSeconds();
      }
      connections.forEach(this::connect);
      drain();
    }
    world.check(isFinished() || !world.hasRoom(), "connected workers never get some jobs");
    connections.stream().filter(worker -> worker.consumer != null).forEach(this::leave);
    world.broker().deleteGroup(TOPIC, GROUP.group().orElseThrow());
    world.deleteTopic(TOPIC);
  }

  private void drain() {
    do {
      for (Connection worker : connections) {
        poll(worker, CREDIT);
        while (!worker.held.isEmpty()) {
          settleFirst(worker, true);
        }
      }
    } while (world.runUntil(() -> connections.stream().anyMatch(worker -> worker.signaled)));
  }

  private boolean isFinished() {
    return jobs.stream().allMatch(job -> !job.stored || job.doneInLife >= 0);
  }
}
