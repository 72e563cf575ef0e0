package io.blipmq.journal.workload;

import io.blipmq.api.Cancellation;
import io.blipmq.api.DelayedMessage;
import io.blipmq.api.DelayedQuery;
import io.blipmq.api.GroupSettings;
import io.blipmq.api.StartPosition;
import io.blipmq.api.SubscribeOptions;
import io.blipmq.core.admin.Administration;
import io.blipmq.core.admin.LocalCaller;
import io.blipmq.core.delivery.DeadLetters;
import io.blipmq.core.port.LogPage;
import io.blipmq.core.topic.Partition;
import io.blipmq.journal.SimulationTrace;
import io.blipmq.journal.SimulationWorld;
import java.time.Duration;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Random;
import java.util.Set;
import java.util.function.BiConsumer;

/** Purges, seeks, pauses, resends, cancels, and deletes and creates the queue's parts. */
record JobOperator(JobQueue queue, JobWorkers workers, SimulationWorld world, Random random) {
  private static final String GROUP = JobQueue.GROUP;

  void addActions(JobWorkload.Actions actions) {
    actions.add(1, rarely(2, this::purge));
    actions.add(1, rarely(3, () -> seek(random.nextBoolean())));
    actions.add(1, rarely(2, this::seekToCommitted));
    actions.add(1, () -> pause(!queue.paused && random.nextInt(3) == 0));
    actions.add(2, this::resend);
    actions.add(1, rarely(3, () -> world.deleteTopic(DeadLetters.topic(anyTopic(), GROUP))));
    actions.add(1, () -> changeDelayed(random.nextBoolean()));
    actions.add(1, rarely(8, this::create));
    actions.add(1, rarely(8, this::startGroupLate));
    actions.add(1, rarely(6, this::changeFilter));
    actions.add(2, this::sync);
    actions.add(2, () -> withOpenJob(this::cancel));
    actions.add(2, () -> withOpenJob(this::retryNow));
    actions.add(1, rarely(3, () -> limit(random.nextInt(3) * 3, random.nextInt(3) == 0 ? 100 : 0)));
  }

  private Runnable rarely(int oneIn, Runnable action) {
    return () -> {
      if (random.nextInt(oneIn) == 0) {
        action.run();
      }
    };
  }

  private Administration admin() {
    return world.broker().admin();
  }

  private String anyTopic() {
    return queue.topics.get(random.nextInt(queue.topics.size()));
  }

  /** Deletes the queue. Its results stay, and must not be taken for those of later jobs. */
  void delete() {
    queue.clear();
    world.broker().deleteGroup(queue.pattern, GROUP);
    queue.topics.forEach(world::deleteTopic);
  }

  void create() {
    SimulationTrace.say("create the queue: %s", queue.plan);
    delete();
    world.advance(Duration.ofMillis(1));
    for (String topic : queue.topics) {
      admin().create(topic, queue.plan.topicOptions());
      world.awaitRecorded(done -> world.broker().afterRecorded(topic, done));
    }
    putGroup(queue.options());
  }

  private void putGroup(SubscribeOptions options) {
    queue.limits.earliestMillis = 0;
    queue.established = false;
    world.awaitRecorded(done ->
        world
            .access()
            .putGroup(
                queue.pattern,
                options,
                Optional.of(options.filter()),
                queue.plan.settings().with(queue.limits.settings()),
                done));
    // Only a request without settings can remove a filter.
    world.awaitRecorded(done ->
        world
            .access()
            .putGroup(
                queue.pattern,
                options,
                Optional.of(options.filter()),
                GroupSettings.unchanged(),
                done));
    world.sync();
    queue.established = true;
  }

  private void changeFilter() {
    queue.filtered = !queue.filtered;
    SimulationTrace.say("filter the queue: %s", queue.filtered);
    queue.jobs.forEach(job -> job.filterChanged = !job.isEuropean());
    for (JobCopy copy : queue.copies) {
      if (copy.job.filterChanged && copy.mayHaveBeen(Phase.EXCLUDED)) {
        copy.allow(Phase.READY);
      }
    }
    putGroup(queue.options());
  }

  /** Replaces the group with one that begins after all present jobs. */
  private void startGroupLate() {
    world.sync();
    queue.refresh();
    SimulationTrace.say("give the queue a new group");
    queue.established = false;
    queue.paused = false;
    world.broker().deleteGroup(queue.pattern, GROUP);
    for (JobCopy copy : queue.copies) {
      copy.possible.removeIf(Phase::isOpen);
      copy.allow(Phase.EXCLUDED);
      copy.minFailures = 0;
      copy.job.ambiguous |= copy.mayHaveBeen(Phase.DEAD);
    }
    putGroup(queue.options().from(new StartPosition.Latest()));
  }

  /** Waits until the journal has everything, so that a crash must change no job. */
  private void sync() {
    List<Runnable> confirmations = queue.copies.stream().map(JobCopy::confirmation).toList();
    world.sync();
    if (world.hasRoom()) {
      confirmations.forEach(Runnable::run);
    }
  }

  void pause(boolean paused) {
    if (paused != queue.paused) {
      SimulationTrace.say("pause the queue: %s", paused);
      queue.established = false;
      var _ = paused ? admin().pause(queue.pattern, GROUP) : admin().resume(queue.pattern, GROUP);
      queue.paused = paused;
      world.sync();
      queue.established = true;
    }
  }

  private void purge() {
    String topic = anyTopic();
    List<Long> ends =
        world.broker().topic(topic).partitions().stream()
            .map(one -> Math.max(0, one.visible() - random.nextInt(8)))
            .toList();
    SimulationTrace.say("purge %s before %s", topic, ends);
    if (random.nextBoolean()) {
      // Only a caller that waits notes the delayed jobs. A refusal leaves open what it has purged.
      world.call(() -> world.broker().admin(LocalCaller.BROKER).purge(topic, ends));
    }
    admin().purge(topic, ends);
    for (JobCopy copy : queue.copies) {
      if (copy.job.topic.equals(topic) && copy.offset < ends.get(copy.partition)) {
        copy.doomed = true;
        copy.move(Phase.READY, Phase.DROPPED);
      }
    }
  }

  private void seek(boolean back) {
    SimulationTrace.say("seek the queue, back: %s", back);
    List<JobCopy> ended = queue.copies.stream().filter(copy -> back && !copy.isOpen()).toList();
    for (JobCopy copy : queue.copies) {
      copy.holder = null;
      copy.canceled = false;

      copy.minFailures = 0;
      copy.earliestRetryMillis = 0;
      if (!back) {
        List.of(Phase.READY, Phase.HELD, Phase.DYING)
            .forEach(open -> copy.move(open, Phase.DROPPED));
      } else if (queue.matches(copy.job) || copy.job.filterChanged) {
        replay(copy);
      }
    }

    admin()
        .seek(
            queue.pattern, GROUP, back ? new StartPosition.Earliest() : new StartPosition.Latest());
    // History that only memory still has can be replayed, but may be evicted before that.
    Map<Partition, Set<Long>> journaled = new HashMap<>();
    for (JobCopy copy : ended) {
      copy.onlyInMemory |=
          !journaled
              .computeIfAbsent(queue.partition(copy), this::journaledOffsets)
              .contains(copy.offset);
    }
    if (random.nextBoolean()) {
      world.sync();
      if (world.hasRoom()) {
        workers.groupMoved();
      }
    }
  }

  /** Takes all jobs back from their workers, and ends all backoffs. */
  private void seekToCommitted() {
    SimulationTrace.say("seek the queue to its committed position");
    for (JobCopy copy : queue.copies) {
      copy.holder = null;
      copy.resumable = false;
      copy.earliestRetryMillis = 0;
      copy.move(Phase.HELD, Phase.READY);
      copy.hurriedInLife = world.life();
    }
    admin().seek(queue.pattern, GROUP, new StartPosition.LastCommitted());
  }

  private Set<Long> journaledOffsets(Partition partition) {
    Set<Long> offsets = new HashSet<>();
    world.call(() -> {
      LogPage page = world.readJournal(partition);
      for (int i = 0; i < page.size(); i++) {
        offsets.add(page.offset(i));
      }
    });
    return offsets;
  }

  private void replay(JobCopy copy) {
    if (copy.mayHaveBeen(Phase.HELD) && !world.hasRoom()) {
      // A full disk may have refused the record that ended its lease.
      copy.allow(Phase.HELD);
    }
    copy.job.ambiguous |= copy.mayHaveBeen(Phase.DEAD);
    if (copy.offset >= queue.partition(copy).firstKept()) {
      copy.become(Phase.READY);
    } else {
      List.of(Phase.HELD, Phase.DYING).forEach(open -> copy.move(open, Phase.READY));
    }
  }

  private void resend() {
    String topic = anyTopic();
    if (!world.broker().hasTopic(DeadLetters.topic(topic, GROUP))) {
      return;
    }
    SimulationTrace.say("resend the dead letters of %s", topic);
    List<ModelJob> dead =
        queue.jobs.stream()
            .filter(job ->
                job.topic.equals(topic)
                    && job.copies.stream().anyMatch(copy -> copy.mayHaveBeen(Phase.DEAD)))
            .toList();
    dead.forEach(job -> job.resent = true);
    if (!world.call(() -> admin().resendDeadLetters(topic, GROUP))) {
      dead.forEach(job -> job.ambiguous = true);
    }
  }

  /** Cancels a delayed job, or delivers it early. */
  private void changeDelayed(boolean cancel) {
    List<DelayedMessage> delayed = admin().delayed(DelayedQuery.all().withTopic(anyTopic()));
    if (delayed.isEmpty()) {
      return;
    }
    DelayedMessage chosen = delayed.get(random.nextInt(delayed.size()));
    ModelJob job = queue.jobs.get(ModelJob.number(chosen.message()));
    SimulationTrace.say("%s %s", cancel ? "cancel" : "deliver", job);
    Administration waiting = world.broker().admin(LocalCaller.BROKER);
    if (cancel) {
      job.mayBeCanceled = true;
      job.forbidden = waiting.cancelDelayed(chosen.id()) && world.hasRoom();
    } else {
      job.dueMillis = 0;
      waiting.deliverDelayed(chosen.id());
    }
  }

  void limit(int maxRunning, long intervalMillis) {
    SimulationTrace.say("limit the queue to %d jobs, %d ms apart", maxRunning, intervalMillis);
    queue.limits.maxRunning = maxRunning;
    queue.limits.intervalMillis = intervalMillis;
    queue.limits.earliestMillis = 0;
    queue.established = false;
    admin().alterGroup(queue.pattern, GROUP, queue.limits.settings());
    world.sync();
    queue.established = true;
  }

  private void withOpenJob(BiConsumer<JobCopy, String> action) {
    List<JobCopy> open =
        queue.copies.stream()
            .filter(copy ->
                copy.mayBeOpen() && !copy.job.ambiguous && copy.equals(copy.job.copies.getLast()))
            .toList();
    if (!open.isEmpty()) {
      JobCopy copy = open.get(random.nextInt(open.size()));
      world.call(() -> action.accept(copy, copy.partition + ":" + copy.offset));
    }
  }

  private void cancel(JobCopy copy, String id) {
    SimulationTrace.say("cancel %s", copy.job);
    boolean held = copy.is(Phase.HELD);
    boolean ready = copy.is(Phase.READY);
    copy.mayBeCanceled = true;
    copy.doomed = true;
    if (!held) {
      copy.allow(Phase.DROPPED);
    }
    Cancellation outcome = admin().cancelJob(copy.job.topic, id, GROUP);
    world.check(
        switch (outcome) {
          case ENDED -> !held && !ready;
          case NOT_STARTED ->
              !held
                  && copy.job.copies.stream().noneMatch(one -> one.received)
                  && queue.plan.keepsLeases();
          case MAY_HAVE_STARTED -> !held;
          case RUNNING -> !ready;
        },
        "the cancellation of %s says %s",
        copy.job,
        outcome);
    copy.canceled |= outcome != Cancellation.ENDED;
    if (outcome == Cancellation.NOT_STARTED || outcome == Cancellation.MAY_HAVE_STARTED) {
      copy.become(Phase.DROPPED);
      copy.confirmation().run();
    }
  }

  private void retryNow(JobCopy copy, String id) {
    SimulationTrace.say("retry %s now", copy.job);
    boolean waits = queue.isBackingOff(copy);
    copy.earliestRetryMillis = 0;
    boolean retried = admin().retryJob(copy.job.topic, id, GROUP);
    world.check(retried || !waits, "%s waits, but was not retried", copy.job);
    if (retried) {
      copy.hurriedInLife = world.life();
    }
  }
}
