package io.blipmq.journal;

import io.blipmq.journal.workload.AgingWorkload;
import io.blipmq.journal.workload.ConnectedWorkload;
import io.blipmq.journal.workload.DeadLetterWorkload;
import io.blipmq.journal.workload.ExpiringBacklogWorkload;
import io.blipmq.journal.workload.ExpiringValueWorkload;
import io.blipmq.journal.workload.JobWorkload;
import io.blipmq.journal.workload.ListWorkload;
import io.blipmq.journal.workload.MemoryWorkload;
import io.blipmq.journal.workload.OneTimeTopicWorkload;
import io.blipmq.journal.workload.OrderWorkload;
import io.blipmq.journal.workload.PatternWorkload;
import io.blipmq.journal.workload.ResultWorkload;
import io.blipmq.journal.workload.RingWorkload;
import io.blipmq.journal.workload.ScheduleWorkload;
import io.blipmq.journal.workload.SparseWorkload;
import io.blipmq.journal.workload.StalledViewerWorkload;
import io.blipmq.journal.workload.StreamWorkload;
import io.blipmq.journal.workload.SubscriberWorkload;
import io.blipmq.journal.workload.TrimWorkload;
import io.blipmq.journal.workload.UnloggedWorkload;
import io.blipmq.journal.workload.ValueCopyWorkload;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Random;

/** The workloads that a seed has chosen. A single broker and a cluster run the same ones. */
public final class SimulationClients {
  private static final int SHORT_SPAN = 16;

  /** As many chunks as fill the index of a partition several times. */
  private static final int LONG_SPAN = 300;

  private final SimulationWorld world;
  private final SimulationActions actions;
  private final List<SimulationWorkload> workloads = new ArrayList<>();

  /** Chooses workloads; a history without other clients always gets jobs, unless it is aging. */
  public SimulationClients(SimulationWorld world, Random random, boolean alone) {
    this.world = world;
    actions = new SimulationActions(random);
    SimulationThread.current().begin(world);
    actions.always(1, () -> world.advance(Duration.ofMillis(random.nextInt(3_000))));
    if (world.isAging()) {
      addAging(random);
    } else {
      addMix(random, alone);
    }
  }

  private void addAging(Random random) {
    if (random.nextInt(3) == 0) {
      add(new AgingWorkload(world, random, "long", LONG_SPAN).withoutReaders());
      return;
    }
    add(new AgingWorkload(world, random, "short", SHORT_SPAN));
    add(new OneTimeTopicWorkload(world, random));
    if (random.nextInt(3) == 0) {
      add(new AgingWorkload(world, random, "long", LONG_SPAN));
    }
  }

  private void addMix(Random random, boolean alone) {
    if (alone || random.nextInt(3) == 0) {
      add(new JobWorkload(world, random));
    }
    if (random.nextInt(5) == 0) {
      add(new ListWorkload(world, random));
    }
    if (random.nextInt(5) == 0) {
      add(new StreamWorkload(world, random));
    }
    if (random.nextInt(6) == 0) {
      add(new ScheduleWorkload(world, random));
    }
    if (random.nextInt(10) == 0) {
      add(new ResultWorkload(world, random));
    }
    if (random.nextInt(5) == 0) {
      add(new ConnectedWorkload(world, random));
    }
    if (random.nextInt(8) == 0) {
      add(new MemoryWorkload(world, random));
      add(new StalledViewerWorkload(world, random));
    }
    if (random.nextInt(4) == 0) {
      add(new SubscriberWorkload(world, random));
    }
    // Rare, because such a history costs as much as twenty others.
    if (random.nextInt(40) == 0) {
      add(new SparseWorkload(world, random));
    }
    int extra = random.nextInt(6);
    switch (extra) {
      case 0 -> {
        add(new ExpiringValueWorkload(world, random));
        add(new ValueCopyWorkload(world, random));
      }
      case 1 -> add(new UnloggedWorkload(world, random));
      case 2 -> {
        add(new TrimWorkload(world, random));
        if (OrderWorkload.reachesRows(world)) {
          add(new DeadLetterWorkload(world, random));
        }
      }
      case 3 -> add(new ExpiringBacklogWorkload(world, random));
      case 4 -> add(new AgingWorkload(world, random, "short", SHORT_SPAN));
      default -> {}
    }
    if (extra >= 4 && RingWorkload.reachesRing(world)) {
      add(new RingWorkload(world, random));
    }
    if (extra % 2 == 1 && OrderWorkload.reachesRows(world)) {
      add(new OrderWorkload(world, random));
    }
    if (extra % 5 == 0) {
      add(new PatternWorkload(world, random));
    }
  }

  public void add(SimulationWorkload workload) {
    workloads.add(workload);
    workload.addActions(actions);
  }

  public boolean isEmpty() {
    return workloads.isEmpty();
  }

  public void step() {
    world.call(actions::step);
  }

  public void restarted(boolean lossy) {
    workloads.forEach(one -> world.call(() -> one.restarted(lossy)));
  }

  public void afterStep() {
    workloads.forEach(one -> world.call(one::afterStep));
  }

  public void deleteLeftovers() {
    workloads.forEach(SimulationWorkload::deleteLeftovers);
  }

  public void finish() {
    workloads.forEach(one -> world.call(one::finish));
  }
}
