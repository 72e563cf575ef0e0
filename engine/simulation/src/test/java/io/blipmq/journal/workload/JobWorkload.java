package io.blipmq.journal.workload;

import io.blipmq.core.delivery.DeadLetters;
import io.blipmq.journal.SimulationActions;
import io.blipmq.journal.SimulationWorkload;
import io.blipmq.journal.SimulationWorld;
import java.time.Duration;
import java.util.Random;

/** A job queue with its producer, its workers and its operator. */
public final class JobWorkload implements SimulationWorkload {
  private static final int FINAL_ROUNDS = 6;

  private final SimulationWorld world;
  private final Random random;
  private final JobQueue queue;
  private final JobChecks checks;
  private final JobWorkers workers;
  private final JobOperator operator;

  public JobWorkload(SimulationWorld world, Random random) {
    this.world = world;
    this.random = random;
    queue = new JobQueue(world, QueuePlan.random(random));
    checks = new JobChecks(queue, world, random);
    workers = new JobWorkers(queue, checks, random);
    operator = new JobOperator(queue, workers, world, random);
  }

  /** Registers actions that run only on an existing queue, and with an up-to-date model. */
  final class Actions {
    private final SimulationActions all;

    private Actions(SimulationActions all) {
      this.all = all;
    }

    void add(int weight, Runnable action) {
      all.add(weight, () -> run(action));
    }

    void always(int weight, Runnable action) {
      all.always(weight, () -> run(action));
    }

    private void run(Runnable action) {
      if (!queue.established) {
        operator.create();
      }
      queue.refresh();
      action.run();
    }
  }

  @Override
  public void addActions(SimulationActions all) {
    var actions = new Actions(all);
    new JobProducer(queue, random).addActions(actions);
    workers.addActions(actions);
    operator.addActions(actions);
    actions.add(2, new JobListingCheck(queue, world, random)::run);
    actions.add(
        2,
        () ->
            queue.copies.stream()
                .filter(copy -> copy.possible.size() > 1 && !copy.doomed)
                .toList()
                .forEach(copy -> checks.status(copy.job)));
  }

  @Override
  public void restarted(boolean lossy) {
    queue.restarted(lossy);
    workers.restarted(lossy);
    if (queue.established && random.nextBoolean()) {
      queue.jobs.forEach(checks::status);
    }
  }

  @Override
  public void afterStep() {
    if (queue.established && !queue.jobs.isEmpty()) {
      checks.status(queue.jobs.get(random.nextInt(queue.jobs.size())));
    }
  }

  @Override
  public void finish() {
    do {
      if (queue.established) {
        world.call(this::drain);
      }
    } while (world.failOver());
    operator.delete();
    for (String topic : queue.topics) {
      world.deleteTopic(DeadLetters.topic(topic, JobQueue.GROUP));
    }
  }

  /** Waits out all leases, backoffs and delays. Every confirmed job must then have ended. */
  private void drain() {
    operator.pause(false);
    operator.limit(0, 0);
    finishJobs();
    if (!world.hasRoom() && !queue.jobs.stream().allMatch(this::hasEnded)) {
      world.afterShortage(this::finishJobs);
    }
    // Workers must be able to drain a broker that stays short of memory.
    boolean hasRoom = world.broker().logHealth().healthy();
    for (ModelJob job : queue.jobs) {
      checks.status(job);
      world.check(hasEnded(job) || !hasRoom, "%s never ends", job);
    }
  }

  private void finishJobs() {
    int rounds = FINAL_ROUNDS;
    for (int i = 0; i < rounds; i++) {
      int visible = queue.copies.size();
      queue.refresh();
      workers.drain();
      // A round runs the timers once, which releases only a bounded part of the due jobs.
      rounds += queue.copies.size() > visible ? 1 : 0;
      if (i > 0
          && queue.jobs.stream().allMatch(this::hasEnded)
          && queue.copies.stream()
              .noneMatch(
                  copy -> copy.may(Phase.HELD) || copy.latestRetryMillis > queue.nowMillis())) {
        break;
      }
      long until =
          queue.copies.stream()
              .filter(JobCopy::mayBeOpen)
              .mapToLong(copy -> Math.max(copy.latestExpiryMillis, copy.latestRetryMillis))
              .max()
              .orElse(0);
      world.advance(
          Duration.ofMillis(Math.max(0, until - queue.nowMillis()) + JobProducer.MAX_DELAY_MILLIS));
    }
  }

  private boolean hasEnded(ModelJob job) {
    boolean owed = job.stored && !job.mayBeCanceled && !queue.hasExpired(job);
    return job.untracked
        || (job.copies.isEmpty() ? !owed : job.copies.stream().noneMatch(JobCopy::isOpen));
  }
}
