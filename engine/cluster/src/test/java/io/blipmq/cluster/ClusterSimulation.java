package io.blipmq.cluster;

import io.blipmq.api.BlipException;
import io.blipmq.api.Durability;
import io.blipmq.api.QoS;
import io.blipmq.api.StartPosition;
import io.blipmq.api.SubscribeOptions;
import io.blipmq.api.TopicOptions;
import io.blipmq.core.Broker;
import io.blipmq.core.delivery.ConsumerState;
import io.blipmq.core.keyspace.Keyspace;
import io.blipmq.core.port.RecordedListener;
import io.blipmq.journal.SimulationActions;
import io.blipmq.journal.SimulationAge;
import io.blipmq.journal.SimulationClients;
import io.blipmq.journal.SimulationGroup;
import io.blipmq.journal.SimulationLeftovers;
import io.blipmq.journal.SimulationPublisher;
import io.blipmq.journal.SimulationTime;
import io.blipmq.journal.SimulationTrace;
import io.blipmq.journal.SimulationWorld;
import io.blipmq.testkit.Ending;
import io.blipmq.testkit.Got;
import io.blipmq.testkit.Promises;
import io.blipmq.testkit.TopicLife;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.Random;
import java.util.SplittableRandom;
import java.util.concurrent.atomic.AtomicBoolean;
import org.jspecify.annotations.Nullable;

// style: lists every event of a history in one place, like the simulation of one broker
/**
 * One history of a cluster of three, with whole brokers on whole journals, in which one thread runs
 * at a time. Nodes lead and lose the lead, do not see each other, are killed, lose power and come
 * back; their journals get damaged, or used by a single broker; clients go to whoever leads. All of
 * it follows from the seed, and is told to {@link Promises}.
 */
final class ClusterSimulation implements SimulationWorld {
  private static final String[] TOPICS = {"m/a", "m/b/one", "m/b/two", "m/parts"};
  private static final int ROUNDS_IN_THE_END = 400;
  private static final int MAX_ROUNDS = 100_000;

  private final Random random;
  private final SimulationTime time;
  private final Promises promises = new Promises(Durability.REPLICATED, true);
  private final SimulationPublisher publisher;
  private final List<SimulationGroup> groups = new ArrayList<>();
  private final Fibers fibers;
  private final SimulatedRaft raft;
  private final List<SimulatedNode> nodes = new ArrayList<>();
  private final int steps;
  private final Duration historyAge;

  /** Whether leaders begin with their counters near the end. */
  private final boolean aged;

  /** The nodes whose journals get damaged or used alone. At least one node is spared. */
  private final List<SimulatedNode> victims;

  private final SimulationActions actions;
  private final SimulationClients clients;

  /** The topics of the publisher and the groups; empty if the seed leaves those clients out. */
  private final List<String> topics;

  private @Nullable Keyspace keyspace;
  private int life;
  private long highestTerm;
  private boolean overlapped;
  private boolean finished;

  /** Whether the clients have gone back to a cut-off leader, whose answers may be outdated. */
  private boolean outdated;

  /** Where the clients are, and its broker; null while they look for one. */
  private @Nullable SimulatedNode leader;

  private @Nullable Broker broker;

  ClusterSimulation(long seed) {
    random = new Random(new SplittableRandom(~seed).nextLong());
    steps = 200 + random.nextInt(3_000);
    aged = random.nextInt(3) == 0;
    historyAge = SimulationWorld.historyAge(seed);
    time = new SimulationTime(random);
    fibers = new Fibers(random, time);
    List<Member> members =
        List.of(new Member("n1", "1"), new Member("n2", "2"), new Member("n3", "3"));
    raft = new SimulatedRaft(random, members);
    for (Member member : members) {
      nodes.add(new SimulatedNode(member, members, raft, fibers, this, random));
    }
    victims = nodes.subList(0, random.nextBoolean() ? 0 : 1 + random.nextInt(2));
    if (victims.size() == 2) {
      // The spared node must be able to get every confirmed record.
      raft.keepForAll();
    }
    publisher = new SimulationPublisher(this, random);
    boolean messages = random.nextBoolean() && !isAging();
    topics = messages ? List.of(TOPICS) : List.of();
    actions = new SimulationActions(random);
    clients = new SimulationClients(this, random, !messages);
    if (messages) {
      groups.addAll(SimulationGroup.all(this, random, actions));
      addMessageActions();
    }
    addActions();
  }

  void run() {
    nodes.forEach(SimulatedNode::start);
    for (int i = 0; i < steps; i++) {
      step(random.nextInt(1_000));
      nodes.forEach(node -> node.broker().ifPresent(Broker::checkInvariants));
    }
    if (victims.isEmpty() && !topics.isEmpty() && random.nextInt(3) > 0) {
      overlap();
    }
    damageBacklog();
    drain();
    restartVictims();
    for (SimulatedNode node : nodes) {
      if (node.problem().isPresent()) {
        throw new AssertionError(node.name() + " is well, and says " + node.problem().get());
      }
    }
    // Each of them has all of it.
    for (SimulatedNode ignored : nodes) {
      SimulatedNode led = findLeader();
      for (String topic : topics) {
        readLate(topic);
      }
      led.crash(true);
      led.start();
    }
    findLeader();
    clients.deleteLeftovers();
    new SimulationLeftovers(this).check();
    nodes.forEach(node -> node.crash(false));
  }

  /** Damages records that are only on disk, before the groups read all that they are owed. */
  private void damageBacklog() {
    if (victims.isEmpty() || topics.isEmpty()) {
      return;
    }
    findLeader();
    for (int i = 0; i < 60; i++) {
      publisher.publish(anyTopic());
    }
    findLeader().requestCheckpoint();
    advance(Duration.ofSeconds(2));
    findLeader();
    victims.forEach(node -> node.crash(false));
    findLeader();
    for (int i = 0; i < 5; i++) {
      victims.forEach(SimulatedNode::damage);
    }
  }

  /** A start finds the damage that no read has met. */
  private void restartVictims() {
    victims.forEach(node -> node.crash(false));
    findLeader();
    for (SimulatedNode node : nodes) {
      if (node.isDamaged()) {
        throw new AssertionError(node.name() + " still has damaged records");
      }
    }
  }

  /** Returns how many nodes have replaced a damaged journal. */
  long repairedNodes() {
    return nodes.stream().filter(node -> node.repairs() > 0).count();
  }

  /** Returns whether clients have used a cut-off leader after its successor. */
  boolean hasOverlapped() {
    return overlapped;
  }

  private void step(int dice) {
    followLeader();
    if (dice < 300) {
      fibers.step();
    } else if (dice < 500) {
      raft.step();
    } else if (dice < 650) {
      nodes.get(random.nextInt(nodes.size())).step();
    } else if (dice < 660) {
      raft.elect();
    } else if (dice < 670) {
      raft.connect(nodes.get(random.nextInt(nodes.size())).name(), random.nextInt(3) > 0);
    } else if (dice < 676) {
      fail(nodes.get(random.nextInt(nodes.size())));
    } else if (dice < 700) {
      advance(Duration.ofMillis(random.nextInt(random.nextInt(4) == 0 ? 60_000 : 500)));
    } else if (dice < 720) {
      settle(random.nextInt(30));
    } else if (dice < 724 && !victims.isEmpty()) {
      victims.get(random.nextInt(victims.size())).damage();
      nodes.get(random.nextInt(nodes.size())).requestCheckpoint();
    } else if (broker != null) {
      use();
    }
  }

  /**
   * Has clients publish to a leader, and then use its cut-off predecessor. Chance alone does that
   * once in thousands of histories.
   */
  private void overlap() {
    findLeader().crash(false);
    followLeader();
    SimulatedNode cutOff = awaitBrokerAmong(nodes);
    raft.connect(cutOff.name(), false);
    SimulatedNode next = awaitBrokerAmong(nodes.stream().filter(node -> node != cutOff).toList());
    connect(next);
    for (int i = 0; i < 20; i++) {
      publisher.publish(anyTopic());
      settle(random.nextInt(30));
    }
    next.crash(false);
    followLeader();
    for (int i = 0; i < 60 && broker != null; i++) {
      use();
      settle(random.nextInt(30));
      followLeader();
    }
  }

  private SimulatedNode awaitBrokerAmong(List<SimulatedNode> some) {
    for (int i = 0; i < 200; i++) {
      nodes.forEach(SimulatedNode::mendIfKeptOut);
      nodes.stream()
          .filter(node -> node.hasStopped() || !node.isUp())
          .forEach(SimulatedNode::start);
      advance(Duration.ofSeconds(1));
      settle(MAX_ROUNDS);
      for (SimulatedNode node : some) {
        if (node.broker().isPresent()) {
          return node;
        }
      }
      raft.elect();
    }
    throw new AssertionError("nobody leads, though a majority is there");
  }

  /** A process ends, or begins again. */
  private void fail(SimulatedNode node) {
    if (!node.isUp()) {
      if (random.nextInt(4) == 0 && victims.size() < 2) {
        node.wipe();
      } else if (random.nextInt(4) == 0) {
        node.runAlone(victims.contains(node));
      }
      node.start();
    } else if (random.nextInt(3) == 0) {
      node.stop();
    } else {
      node.crash(random.nextBoolean());
    }
  }

  private void use() {
    actions.step();
    if (!outdated && isNow(life)) {
      clients.afterStep();
    }
  }

  private void addActions() {
    if (!clients.isEmpty()) {
      actions.always(
          50,
          () -> {
            if (!outdated) {
              clients.step();
            }
          });
    }
  }

  private void addMessageActions() {
    actions.always(25, () -> publisher.publish(anyTopic()));

    actions.add(
        1,
        () -> {
          removeTopic(anyTopic());
          makeTopics();
          groups.forEach(SimulationGroup::reopen);
        });
  }

  /** Clients lose their broker, and find the next one. */
  private void followLeader() {
    nodes.stream().filter(SimulatedNode::hasStopped).forEach(node -> {});
    nodes.forEach(SimulatedNode::mendIfKeptOut);
    if (broker != null && leader != null && leader.broker().equals(Optional.of(broker))) {
      return;
    }
    if (broker != null) {
      SimulationTrace.say("clients of life %d have lost their broker", life);
      publisher.lifeEnds();
      promises.ended(Ending.PROCESS);
      broker = null;
      leader = null;
      life++;
    }
    for (SimulatedNode node : nodes) {
      // This may be a cut-off leader of an earlier term, which has not noticed yet.
      if (node.broker().isPresent() && broker == null) {
        connect(node);
      }
    }
  }

  private void connect(SimulatedNode node) {
    outdated = node.brokerTerm() < highestTerm;
    promises.overlaps(outdated);
    overlapped |= outdated;
    highestTerm = Math.max(highestTerm, node.brokerTerm());
    leader = node;
    broker = node.broker().orElseThrow();
    SimulationTrace.say("life %d: clients go to %s", life, node.name());
    if (aged && (life == 0 || random.nextBoolean())) {
      SimulationAge.apply(broker, random);
    }
    makeTopics();
    groups.forEach(SimulationGroup::restarted);
    publisher.restarted();
    keyspace = null;
    if (!outdated && !finished) {
      clients.restarted(false);
    }
  }

  private void makeTopics() {
    for (String topic : topics) {
      if (!hasTopic(topic)) {
        attempt(() -> {
          SimulationTrace.say("create %s", topic);
          int partitions = topic.equals("m/parts") ? 3 : 1;
          broker().admin().create(topic, TopicOptions.defaults().withPartitions(partitions));
          promises.topicMade(topic, Long.MAX_VALUE);
        });
      }
    }
  }

  private String anyTopic() {
    return topics.get(random.nextInt(topics.size()));
  }

  private boolean hasTopic(String topic) {
    return broker().hasTopic(topic);
  }

  private void removeTopic(String topic) {
    if (!hasTopic(topic)) {
      return;
    }
    SimulationTrace.say("delete %s", topic);
    broker().admin().delete(topic);
    TopicLife gone = promises.topicDeleted(topic);
    publisher.forget(topic);
    groups.forEach(group -> group.topicDeleted(topic));
    int then = life;
    broker()
        .afterRecorded(
            topic,
            new RecordedListener() {
              @Override
              public void recorded() {
                if (isNow(then)) {
                  promises.deletionRecorded(gone);
                }
              }

              @Override
              public void failed(BlipException reason) {}
            });
  }

  @Override
  public void advance(Duration by) {
    SimulationTrace.say("advance %s", by);
    time.advance(by);
    nodes.forEach(SimulatedNode::runTimers);
  }

  /** Everything that waits for something else is done, or so much of it. */
  private void settle(int rounds) {
    boolean more = true;
    for (int i = 0; i < rounds && more; i++) {
      more = stepWriting();
    }
    if (more && rounds == MAX_ROUNDS) {
      throw new AssertionError("the nodes never come to rest");
    }
  }

  // ---- the end

  /** All nodes are there and see each other, one of them leads, and none stays behind. */
  private SimulatedNode findLeader() {
    raft.heal();
    for (int i = 0; i < 100; i++) {
      nodes.stream().filter(node -> !node.isUp()).forEach(SimulatedNode::start);
      settle(MAX_ROUNDS);
      followLeader();
      settle(MAX_ROUNDS);
      if (broker != null && leader != null && raft.isLevel() && isMended()) {
        return leader;
      }
      if (!raft.hasLeader()) {
        raft.elect();
      }
      advance(Duration.ofSeconds(1));
    }
    throw new AssertionError(
        "nobody leads, or a node stays behind, though all see each other: " + nodes);
  }

  /** Returns whether no repair, and no change of leader for one, is under way. */
  private boolean isMended() {
    return victims.isEmpty() || nodes.stream().allMatch(node -> node.problem().isEmpty());
  }

  /** In the end everything that is owed comes. */
  private void drain() {
    SimulationTrace.say("the end: all that is owed");
    findLeader();
    clients.finish();
    finished = true;
    findLeader();
    groups.forEach(SimulationGroup::drainAlone);
    int quiet = 0;
    for (int i = 0; i < ROUNDS_IN_THE_END && quiet < 6; i++) {
      findLeader();
      int got = 0;
      for (SimulationGroup group : groups) {
        got += group.drainSome();
      }
      findLeader();
      if (got == 0) {
        advance(Duration.ofSeconds(40));
      }
      quiet = got == 0 ? quiet + 1 : 0;
    }
    findLeader();
    promises.checkNothingOwed();
  }

  /** Somebody comes late and reads a topic from the earliest message on. */
  private void readLate(String topic) {
    SubscribeOptions earliest =
        SubscribeOptions.unnamed().withQos(QoS.AT_MOST_ONCE).from(new StartPosition.Earliest());
    var woken = new AtomicBoolean();
    ConsumerState reader = broker().subscribe(topic, earliest, () -> woken.set(true));
    List<Got> all = new ArrayList<>();
    reader.addCredit(Integer.MAX_VALUE, 0);
    // Each poll but the first and the last follows a page with at least one offset.
    long pollsLeft = 2 * (broker().admin().describe(topic).depth() + 2);
    int got;
    // A page may have only expired messages, so an empty poll is the last only if nothing wakes it.
    do {
      if (pollsLeft-- == 0) {
        throw new AssertionError("the late reader of " + topic + " is woken without end");
      }
      woken.set(false);
      got =
          reader.poll(
              (cursor, offset, attempt, qos, message) ->
                  all.add(new Got(topic, cursor.partitionIndex(), offset, attempt, message.text())),
              1_000);
      settle(MAX_ROUNDS);
    } while (got > 0 || woken.get());
    broker().unsubscribe(reader);
    promises.readLate(topic, all, true);
  }

  // ---- for publishers and groups

  @Override
  public Duration historyAge() {
    return historyAge;
  }

  @Override
  public boolean keepsHistory() {
    // Other clients can fill the journal.
    return isAging();
  }

  @Override
  public Broker broker() {
    return Optional.ofNullable(broker).orElseThrow();
  }

  @Override
  public Keyspace keyspace() {
    if (keyspace == null) {
      keyspace = Keyspace.open(broker(), Duration.ofDays(1), false);
    }
    return keyspace;
  }

  @Override
  public boolean stepReading() {
    return leader.stepReading();
  }

  @Override
  public void whileClusterIsFull(Runnable publishes) {
    leader.whileFull(publishes);
  }

  /** The disks of these nodes can be damaged or lost, but fail no call, so the read succeeds. */
  @Override
  public void failNextRead() {
    stepReading();
  }

  @Override
  public boolean stepWriting() {
    boolean more = fibers.step();
    more |= raft.settle();
    for (SimulatedNode node : nodes) {
      more |= node.settle();
    }
    return more;
  }

  /** If replication has stalled, a group's next round of settlements follows the first sync. */
  @Override
  public void sync() {
    SimulationWorld.super.sync();
    SimulationWorld.super.sync();
  }

  @Override
  public boolean hasRoom() {
    // A leader that has found damage fails those reads until another node takes over.
    return isNow(life)
        && broker().budget().bytesUntilShort() > 0
        && !leader.problem().orElse("").contains("journal is damaged");
  }

  @Override
  public boolean failOver() {
    boolean ended = !isNow(life);
    if (ended) {
      findLeader();
    }
    return ended;
  }

  @Override
  public boolean afterShortage(Runnable action) {
    passSeconds();
    boolean relieved = hasRoom();
    passSeconds();
    action.run();
    return relieved && hasRoom();
  }

  @Override
  public Promises promises() {
    return promises;
  }

  @Override
  public SimulationTime time() {
    return time;
  }

  @Override
  public List<SimulationGroup> groups() {
    return groups;
  }

  @Override
  public int life() {
    return life;
  }

  /** An abandoned broker has no connections by which it could answer. */
  @Override
  public boolean isNow(int thatLife) {
    return life == thatLife
        && leader != null
        && leader.broker().equals(Optional.ofNullable(broker));
  }

  @Override
  public boolean keepsAll() {
    return true;
  }

  @Override
  public boolean attempt(Runnable action) {
    try {
      action.run();
      return true;
    } catch (BlipException.QueueFull | BlipException.ShuttingDown e) {
      SimulationTrace.say("not done: %s", e.getMessage());
      return false;
    }
  }
}
