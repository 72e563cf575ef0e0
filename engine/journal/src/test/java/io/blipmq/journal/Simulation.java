package io.blipmq.journal;

import io.blipmq.api.BlipException;
import io.blipmq.api.Durability;
import io.blipmq.api.QoS;
import io.blipmq.api.Retention;
import io.blipmq.api.StartPosition;
import io.blipmq.api.SubscribeOptions;
import io.blipmq.api.TopicOptions;
import io.blipmq.core.Broker;
import io.blipmq.core.port.LogSnapshot;
import io.blipmq.core.subscription.ConsumerState;
import io.blipmq.testkit.Ending;
import io.blipmq.testkit.Got;
import io.blipmq.testkit.Promises;
import io.blipmq.testkit.TopicLife;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.Random;

// style: all that can happen, in one place
/**
 * One history: a broker on a journal on a {@link SimulationDisk}, in one thread, which lives
 * several times on what the last one left. All that happens follows from the seed, and is told to
 * {@link Promises}.
 */
final class Simulation implements SimulationWorld {
  private static final String[] TOPICS = {"a", "b/one", "b/two", "parts", "short"};
  private static final int SHORT_KEEPS = 40;
  private static final int ROUNDS_IN_THE_END = 400;
  private static final int SECONDS_TO_MAKE_SPACE = 20;

  private final SimulationPlan plan;
  private final Random random;
  private final SimulationTime time;
  private final SimulationClock clock;
  private final Promises promises;
  private final SimulationPublisher publisher;
  private final List<SimulationGroup> groups = new ArrayList<>();
  private SimulationDisk disk;
  private int life;

  /** Set by {@link #start}. */
  @SuppressWarnings("NullAway.Init")
  private Journal journal;

  @SuppressWarnings("NullAway.Init")
  private Broker broker;

  Simulation(SimulationPlan plan, long seed) {
    this.plan = plan;
    random = new Random(seed);
    time = new SimulationTime(random);
    clock = new SimulationClock(time, seed);
    promises = new Promises(plan.worth(), true);
    disk = new SimulationDisk(random);
    publisher = new SimulationPublisher(this, random);
    groups.add(new SimulationGroup(this, "a", "first", random));
    groups.add(new SimulationGroup(this, "a", "second", random));
    groups.add(new SimulationGroup(this, "b/+", "all", random));
    groups.add(new SimulationGroup(this, "parts", "first", random));
    groups.add(new SimulationGroup(this, "#", "log", random));
    groups.add(new SimulationGroup(this, "$dlq/#", SimulationGroup.UNDERTAKER, random));
    SimulationTrace.say("%s", plan);
  }

  /**
   * Runs it to the end.
   *
   * @param endAfter the operation of the disk at which the first life ends; negative for chance
   * @return the operations of the first life
   */
  long run(long endAfter) {
    long operations = 0;
    for (life = 0; life < plan.lives(); life++) {
      boolean last = life == plan.lives() - 1;
      if (!last) {
        long chance = random.nextInt(4) == 0 ? Long.MAX_VALUE : random.nextInt(1_500);
        disk.endAfter(life == 0 && endAfter >= 0 ? endAfter : chance);
        trouble();
      }
      clock.boot(life);
      if (start(last)) {
        live(last ? 20 : 1 + random.nextInt(plan.steps()), last);
      }
      operations = life == 0 ? disk.operations() : operations;
      if (last) {
        drain();
      } else {
        end();
      }
    }
    return operations;
  }

  private void trouble() {
    disk.faults(random.nextInt(3) > 0 ? plan.faultPermille() : 0);
    if (plan.room()) {
      disk.room(random.nextInt(200_000));
    }
  }

  /** A broker on what the disk has; false if the disk ends on the way. */
  private boolean start(boolean last) {
    boolean calm = last;
    if (last) {
      disk.endAfter(Long.MAX_VALUE);
    }
    while (true) {
      if (calm) {
        disk.faults(0);
        disk.room(Long.MAX_VALUE);
      }
      journal = Journal.openStepped(plan.journal(time::nanos), disk);
      try {
        broker = Broker.open(plan.broker(), Optional.of(journal), time.environment());
        SimulationTrace.say("life %d: %s", life, broker.recovered());
        settleIn();
        return !disk.ended();
      } catch (BlipException e) {
        SimulationTrace.say("life %d does not start: %s", life, e.getMessage());
        journal.close();
        if (disk.ended()) {
          return false;
        }
        if (calm || plan.calm()) {
          throw new AssertionError("the start failed: " + e.getMessage(), e);
        }
        calm = true;
      }
    }
  }

  /** Whoever is there after a start. */
  private void settleIn() {
    if (disk.ended()) {
      return;
    }
    for (String topic : TOPICS) {
      attempt(() -> makeTopic(topic));
    }
    groups.forEach(SimulationGroup::restarted);
    publisher.restarted();
  }

  /** Does something that a failing or full disk may prevent; whether it was done. */
  @Override
  public boolean attempt(Runnable action) {
    try {
      action.run();
      return true;
    } catch (BlipException.QueueFull e) {
      return false;
    } catch (BlipException.StorageFull | BlipException.StorageFailed e) {
      if (plan.calm() && !disk.ended()) {
        throw new AssertionError(e.getMessage(), e);
      }
      SimulationTrace.say("not done: %s", e.getMessage());
      return false;
    }
  }

  private void live(int steps, boolean last) {
    for (int i = 0; i < steps && !disk.ended(); i++) {
      step(random.nextInt(100));
      if (plan.calm()) {
        clock.step(this::recordJump);
      }
      if (plan.room() && !last && random.nextInt(30) == 0) {
        disk.room(random.nextBoolean() ? Long.MAX_VALUE : random.nextInt(20_000));
      }
    }
  }

  private void step(int dice) {
    SimulationGroup group = groups.get(random.nextInt(groups.size()));
    if (dice < 25) {
      publisher.publish(TOPICS[random.nextInt(TOPICS.length)]);
    } else if (dice < 40) {
      group.receive();
    } else if (dice < 52) {
      group.settle();
    } else if (dice < 55) {
      group.join();
    } else if (dice < 57) {
      group.leave();
    } else if (dice < 62) {
      advance(Duration.ofMillis(random.nextInt(random.nextInt(4) == 0 ? 60_000 : 500)));
    } else if (dice < 72) {
      journal.stepEventLoop();
    } else if (dice < 82) {
      journal.stepWriter();
    } else if (dice < 86) {
      journal.stepSync();
    } else if (dice < 96) {
      journal.stepReading();
    } else if (dice < 97) {
      pump();
      readLate(TOPICS[random.nextInt(TOPICS.length)]);
    } else if (dice < 98) {
      if (random.nextBoolean()) {
        group.seek();
      } else {
        group.pause(random.nextInt(3) == 0);
      }
    } else if (dice < 99) {
      group.delete();
    } else {
      String topic = TOPICS[random.nextInt(TOPICS.length)];
      if (random.nextBoolean()) {
        purge(topic);
        return;
      }
      attempt(() -> deleteTopic(topic));
      attempt(() -> makeTopic(topic));
      groups.forEach(SimulationGroup::reopen);
    }
  }

  private boolean hasTopic(String topic) {
    return broker.awakeTopics().stream().anyMatch(one -> one.name().equals(topic));
  }

  private void makeTopic(String topic) {
    if (hasTopic(topic)) {
      return;
    }
    SimulationTrace.say("create %s", topic);
    boolean retained = topic.equals("short");
    TopicOptions options = TopicOptions.defaults().withPartitions(topic.equals("parts") ? 3 : 1);
    broker
        .admin()
        .create(
            topic, retained ? options.withRetention(Retention.ofMessages(SHORT_KEEPS)) : options);
    promises.topicMade(topic, retained ? SHORT_KEEPS : Long.MAX_VALUE);
  }

  private void purge(String topic) {
    if (!hasTopic(topic)) {
      return;
    }
    List<Long> upTo =
        broker.admin().describe(topic).partitions().stream()
            .map(one -> Math.max(0, one.nextOffset() - random.nextInt(8)))
            .toList();
    SimulationTrace.say("purge %s before %s", topic, upTo);
    Promises.Purge purge = promises.purged(topic, broker.admin().purge(topic, upTo).upTo());
    int then = life;
    broker.afterRecorded(
        topic,
        new ConsumerState.RecordedListener() {
          @Override
          public void recorded() {
            if (isNow(then) && plan.calm()) {
              promises.purgeRecorded(purge);
            }
          }

          @Override
          public void failed(BlipException reason) {}
        });
  }

  private void deleteTopic(String topic) {
    if (!hasTopic(topic)) {
      return;
    }
    SimulationTrace.say("delete %s", topic);
    broker.admin().delete(topic);
    TopicLife gone = promises.topicDeleted(topic);
    publisher.forget(topic);
    groups.forEach(group -> group.topicDeleted(topic));
    if (random.nextBoolean()) {
      pump();
      if (plan.calm() && !disk.ended()) {
        promises.deletionRecorded(gone);
      }
    }
  }

  void advance(Duration by) {
    SimulationTrace.say("advance %s", by);
    time.advance(by);
    broker.runTimers();
  }

  /** Gives the broker the second that it may need to record a jump; false if it ends first. */
  private boolean recordJump() {
    for (int i = 0; i < 2; i++) {
      advance(Duration.ofSeconds(1));
      pump();
    }
    journal.stepSync();
    return !disk.ended();
  }

  /** All that waits for the journal is done. */
  private void pump() {
    boolean more = true;
    while (more) {
      more = journal.stepWriter();
      more |= journal.stepReading();
    }
  }

  private void end() {
    SimulationTrace.say("%s, %s", journal.stats(), broker.stats());
    publisher.lifeEnds();
    if (disk.ended()) {
      boolean power = random.nextBoolean();
      ended(power ? Ending.POWER : Ending.PROCESS);
    } else if (random.nextInt(3) == 0) {
      broker.close();
      boolean clean = plan.calm() && !disk.ended();
      SimulationTrace.say("closed, clean %s", clean);
      if (clean) {
        promises.ended(Ending.CLOSED);
        disk = random.nextBoolean() ? disk.afterPowerCut() : disk.afterProcessEnd();
      } else {
        ended(Ending.PROCESS);
      }
    } else if (plan.calm() && random.nextInt(4) == 0) {
      restoreBackup();
    } else {
      ended(random.nextBoolean() ? Ending.POWER : Ending.PROCESS);
    }
  }

  /** The next broker starts from a copy of the journal, which has all that a killed one leaves. */
  private void restoreBackup() {
    SimulationTrace.say("the end of life %d: a backup is restored", life);
    try (LogSnapshot snapshot = journal.snapshot()) {
      disk = SimulationDisk.of(random, snapshot);
    }
    promises.ended(Ending.PROCESS);
  }

  private void ended(Ending how) {
    SimulationTrace.say("the end of life %d: %s", life, how);
    promises.ended(how);
    disk = how == Ending.POWER ? disk.afterPowerCut() : disk.afterProcessEnd();
  }

  /** Somebody comes late and reads a topic from the earliest message on. */
  private void readLate(String topic) {
    if (plan.calm() && !disk.ended() && hasTopic(topic)) {
      SimulationTrace.say("read %s from the earliest message on", topic);
      SubscribeOptions earliest =
          SubscribeOptions.unnamed().withQos(QoS.AT_MOST_ONCE).from(new StartPosition.Earliest());
      attempt(() -> readLate(topic, broker.subscribe(topic, earliest, () -> {})));
    }
  }

  private void readLate(String topic, ConsumerState reader) {
    List<Got> all = new ArrayList<>();
    reader.addCredit(Integer.MAX_VALUE, 0);
    for (int empty = 0; empty < 2; ) {
      int got =
          reader.poll(
              (cursor, offset, attempt, qos, message) ->
                  all.add(
                      new Got(topic, cursor.partition().index(), offset, attempt, message.text())),
              1_000);
      pump();
      empty = got == 0 ? empty + 1 : 0;
    }
    broker.unsubscribe(reader);
    if (!disk.ended()) {
      promises.readLate(topic, all, plan.maxBytes() == 0);
    }
  }

  /** In the end everything that is owed comes. */
  private void drain() {
    SimulationTrace.say("the end: all that is owed");
    pump();
    for (String topic : TOPICS) {
      readLate(topic);
    }
    groups.forEach(SimulationGroup::drainAlone);
    int quiet = 0;
    for (int i = 0; i < ROUNDS_IN_THE_END && quiet < 6; i++) {
      pump();
      int got = 0;
      for (SimulationGroup group : groups) {
        got += group.drainSome();
      }
      pump();
      if (got == 0) {
        advance(Duration.ofSeconds(40));
      }
      quiet = got == 0 ? quiet + 1 : 0;
    }
    pump();
    promises.checkNothingOwed();
    checkSpace();
    broker.close();
  }

  /**
   * Where everything is settled and no retention keeps it, nobody is refused for want of space;
   * unless the last two checkpoints, which always stay, leave none.
   */
  private void checkSpace() {
    deleteTopic("short");
    for (int i = 0; i < SECONDS_TO_MAKE_SPACE; i++) {
      advance(Duration.ofSeconds(1));
      pump();
    }
    String health = journal.health().reason();
    long least = 2 * journal.checkpointBytes() + 2 * plan.segmentBytes();
    if (health.contains("max_bytes") && least <= plan.maxBytes()) {
      throw new AssertionError(
          "everything is settled, "
              + least
              + " bytes have to stay, but "
              + health
              + " "
              + journal.stats());
    }
  }

  // ---- for publishers and groups

  @Override
  public Broker broker() {
    return broker;
  }

  @Override
  public Promises promises() {
    return promises;
  }

  @Override
  public SimulationTime time() {
    return time;
  }

  /** Whether the broker of that life is still the one, and its disk there. */
  @Override
  public boolean isNow(int thatLife) {
    return life == thatLife && !disk.ended();
  }

  /** Whether what the journal has is there after any end. */
  @Override
  public boolean keepsAll() {
    return plan.calm() && plan.worth() == Durability.SYNCED;
  }

  @Override
  public int life() {
    return life;
  }

  @Override
  public List<SimulationGroup> groups() {
    return groups;
  }
}
