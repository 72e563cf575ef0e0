package io.blipmq.journal.workload;

import io.blipmq.api.Durability;
import io.blipmq.api.ErrorCode;
import io.blipmq.api.Message;
import io.blipmq.api.QoS;
import io.blipmq.api.Retention;
import io.blipmq.api.Routing;
import io.blipmq.api.StartPosition;
import io.blipmq.api.SubscribeOptions;
import io.blipmq.api.TopicName;
import io.blipmq.api.TopicOptions;
import io.blipmq.core.topic.BrokerTopic;
import io.blipmq.core.topic.MemoryEviction;
import io.blipmq.core.topic.Publication;
import io.blipmq.journal.SimulationActions;
import io.blipmq.journal.SimulationTrace;
import io.blipmq.journal.SimulationWorkload;
import io.blipmq.journal.SimulationWorld;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.Set;
import java.util.TreeMap;
import java.util.function.Consumer;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Subscribers without a group, on topics, partitions and patterns. They fall behind, are cut off
 * and resume by bookmark, while messages expire and topics are purged, compacted and deleted.
 * {@link ModelSubscriber} lists the promises.
 */
public final class SubscriberWorkload implements SimulationWorkload {
  private static final String PLAIN = "s/e/plain";
  private static final String FAST = "s/e/fast";
  static final String MIXED = "s/e/mixed";
  static final String SHORT = "s/e/short";
  private static final String UNSEEN = "s/e/a";
  private static final String PARTS = "s/parts";
  private static final List<String> FLAGS = List.of("s/flags/a", "s/flags/b", "s/flags/c");
  private static final String DEVICES = "s/e/device";
  private static final String SENSORS = "s/e/sensor";
  private static final String FILLER = "filler";
  private static final int PARTITIONS = 3;
  private static final int MAX_SUBSCRIBERS = 4;
  private static final int MAX_SENSORS = 120;
  private static final int MAX_MESSAGES = 1_000;
  private static final int MAX_DELAY_MILLIS = 5_000;

  private final SimulationWorld world;
  private final Random random;
  private final List<String> topics = new ArrayList<>();
  private final List<ModelMessage> published = new ArrayList<>();
  private final List<SubscriberConnection> connections = new ArrayList<>();
  private final List<String> sensorTopics = new ArrayList<>();
  private final Sensors sensors;
  private final KeptMessages kept;
  private int joined;
  private boolean hasLostUpstream;

  /** For each topic, how many messages had been published before a mirror's last loss. */
  private final Map<String, Integer> upstreamLosses = new TreeMap<>();

  private boolean provoked;

  /** Whether this broker has synced its start, for which only a real one waits by itself. */
  private boolean started;

  public SubscriberWorkload(SimulationWorld world, Random random) {
    this.world = world;
    this.random = random;
    topics.add(PLAIN);
    for (List<String> some :
        List.of(List.of(FAST), List.of(MIXED), List.of(SHORT), List.of(PARTS), FLAGS)) {
      if (random.nextInt(3) > 0) {
        topics.addAll(some);
      }
    }
    for (int i = random.nextInt(3) == 0 ? 12 + random.nextInt(36) : 0; i > 0; i--) {
      topics.add(DEVICES + i);
    }
    this.kept = new KeptMessages(world, published);
    this.sensors = new Sensors(world, published);
    for (int i = world.time().environment().limitDivisor() > 1 ? 4 + random.nextInt(60) : 0;
        i > 0;
        i--) {
      sensorTopics.add(SENSORS + i);
    }
  }

  @Override
  public void addActions(SimulationActions actions) {
    actions.always(10, () -> publish(any(topics), message -> {}));
    actions.add(2, this::burst);
    if (!sensorTopics.isEmpty()) {
      actions.always(
          8, () -> sense(random.nextBoolean() ? sensorTopics : List.of(any(sensorTopics))));
      actions.always(4, withAny(this::watchNewSensors));
      actions.add(1, () -> publish(any(sensorTopics), message -> {}));
      actions.add(1, () -> purge(any(sensorTopics)));
      actions.add(1, () -> delete(any(sensorTopics)));
    }
    actions.add(2, () -> publishEvent(it -> it.ttlMillis(1 + random.nextInt(3_000))));
    actions.add(2, () -> publishEvent(it -> it.delayMillis(1 + random.nextInt(MAX_DELAY_MILLIS))));
    actions.add(2, this::fill);
    actions.add(2, () -> topics.forEach(topic -> publish(topic, message -> {})));
    actions.add(1, () -> purge(any(topics)));
    actions.add(1, () -> delete(any(topics)));
    actions.add(1, this::loseUpstream);
    actions.always(1, this::provokeGaps);
    actions.always(2, this::join);
    actions.always(10, withAny(this::read));
    actions.always(4, withAny(SubscriberConnection::cut));
    actions.add(2, this::returnTogether);
    actions.add(2, withAny(this::overtakeAndCut));
    actions.add(1, withAny(this::leaveDuringEviction));
    actions.add(2, withAny(SubscriberConnection::heartbeat));
    actions.always(2, withAny(one -> catchUp(one, false)));
  }

  private List<String> allTopics() {
    return Stream.concat(topics.stream(), sensorTopics.stream()).toList();
  }

  private <T> T any(List<T> all) {
    return all.get(random.nextInt(all.size()));
  }

  private Runnable withAny(Consumer<SubscriberConnection> action) {
    return () -> {
      if (!connections.isEmpty()) {
        action.accept(any(connections));
      }
    };
  }

  // ---- publishers and operators

  private void start() {
    if (!started) {
      world.sync();
      started = true;
    }
  }

  private BrokerTopic topic(String name) {
    start();
    TopicOptions options =
        switch (name) {
          case SHORT -> TopicOptions.defaults().withRetention(Retention.ofMessages(8));
          case FILLER -> TopicOptions.defaults().withRetention(Retention.ofMessages(1));
          case PARTS -> TopicOptions.defaults().withPartitions(PARTITIONS);
          default -> null;
        };
    if (options != null && !world.broker().hasTopic(name)) {
      world.broker().admin().create(name, options);
    }
    return world.broker().topic(name);
  }

  private void burst() {
    String topic = any(topics);
    for (int i = random.nextInt(40); i >= 0; i--) {
      publish(topic, message -> {});
    }
  }

  /** A reader with cursors would wake their topics, so only one subscriber stays. */
  private void watchNewSensors(SubscriberConnection viewer) {
    connections.stream().filter(one -> !one.equals(viewer)).forEach(SubscriberConnection::cut);
    if (sensorTopics.size() < MAX_SENSORS && catchUp(viewer, false)) {
      int first = sensorTopics.size();
      IntStream.rangeClosed(first + 1, first + 8).forEach(i -> sensorTopics.add(SENSORS + i));
      sense(sensorTopics.subList(first, first + 8));
      for (String topic : sensorTopics.subList(first, first + 6)) {
        switch (random.nextInt(3)) {
          case 0 -> delete(topic);
          case 1 -> purge(topic);
          default -> {}
        }
      }
      catchUp(viewer, false);
    }
  }

  private void sense(List<String> some) {
    start();
    List<ModelMessage> batch = new ArrayList<>();
    for (int i = random.nextInt(24); i >= 0 && published.size() < MAX_MESSAGES; i--) {
      batch.add(model(any(some), 0, message(size(), true)));
    }
    sensors.publish(batch);
  }

  private int size() {
    return 1 + random.nextInt(random.nextInt(8) == 0 ? 600 : 20);
  }

  private Message.Builder message(int size, boolean fast) {
    return Message.builder(new byte[size])
        .qos(fast ? QoS.AT_MOST_ONCE : QoS.AT_LEAST_ONCE)
        .createdMillis(world.time().wallMillis());
  }

  private ModelMessage model(String topic, int partition, Message.Builder message) {
    var one = new ModelMessage(published.size(), topic, partition, message, world.time().millis());
    SimulationTrace.say("publish %s", one);
    published.add(one);
    connections.forEach(connection -> connection.model.published(one));
    return one;
  }

  private void publishEvent(Consumer<Message.Builder> more) {
    String topic = any(topics);
    publish(FLAGS.contains(topic) ? PLAIN : topic, more);
  }

  private void publish(String name, Consumer<Message.Builder> more) {
    if (published.size() >= MAX_MESSAGES) {
      return;
    }
    BrokerTopic topic = topic(name);
    int partition = random.nextInt(topic.partitions().size());
    boolean fast =
        name.equals(FAST)
            || (name.startsWith(DEVICES) && name.hashCode() % 2 == 0)
            || ((name.equals(MIXED) || name.startsWith(SENSORS)) && random.nextBoolean());
    boolean flag = FLAGS.contains(name);
    List<ModelMessage> batch = new ArrayList<>();
    do {
      Message.Builder message = message(flag ? random.nextInt(4) : size(), fast);
      more.accept(flag ? message.retained() : message);
      batch.add(model(name, partition, message));
    } while (!flag && !batch.getFirst().isDelayed() && random.nextInt(3) == 0);
    List<Message> messages = batch.stream().map(one -> one.message).toList();
    topic.publish(
        topic.partitions().get(partition),
        new Publication(messages, Durability.MEMORY, 0, 0, 0, Routing.toPartition(partition)),
        world.listener((_, refusal) -> answered(batch, refusal)));
  }

  private void answered(List<ModelMessage> batch, @Nullable ErrorCode refusal) {
    boolean confirmed = refusal == null;
    SimulationTrace.say("%s is %s", batch.getFirst(), confirmed ? "confirmed" : "refused");
    for (ModelMessage one : batch) {
      one.confirmed = confirmed;
      one.refused = !confirmed;
      one.unclear = refusal == ErrorCode.STORAGE_FAILED;
    }
  }

  /** Surrounds the messages with traffic that nobody keeps, so that the journal compacts them. */
  private void fill() {
    for (int i = random.nextInt(4); i >= 0; i--) {
      Message.Builder filler = Message.builder(new byte[3_000]);
      filler.createdMillis(world.time().wallMillis());
      world.publish(topic(FILLER), filler.build(), Durability.MEMORY, _ -> {});
    }
  }

  private void purge(String topic) {
    if (world.broker().hasTopic(topic)) {
      start();
      List<Long> upTo =
          topic(topic).partitions().stream()
              .map(one -> Math.max(0, one.visible() - random.nextInt(8)))
              .toList();
      SimulationTrace.say("purge %s before %s", topic, upTo);
      removing(topic);
      world.broker().admin().purge(topic, upTo);
    }
  }

  private void delete(String topic) {
    start();
    removing(topic);
    world.deleteTopic(topic);
  }

  /** Reports a loss as a mirror does, for a pattern or for a topic that need not exist. */
  private void loseUpstream() {
    start();
    String pattern = any(List.of(any(topics), UNSEEN, "s/e/#", "s/+/a", "elsewhere/#"));
    SimulationTrace.say("a mirror loses messages of %s", pattern);
    world.broker().admin().reportLoss(pattern);
    List<String> lost =
        Stream.concat(allTopics().stream(), Stream.of(UNSEEN, FLAGS.getFirst()))
            .filter(topic -> TopicName.matches(pattern, topic))
            .toList();
    for (SubscriberConnection connection : connections) {
      if (lost.stream().anyMatch(connection.model::reads)) {
        connection.model.lostUpstream();
      }
    }
    lost.forEach(topic -> upstreamLosses.put(topic, published.size()));
    hasLostUpstream = true;
  }

  private void removing(String topic) {
    published.stream().filter(one -> one.topic.equals(topic)).forEach(one -> one.doubtful = true);
    for (SubscriberConnection connection : connections) {
      if (connection.model.reads(topic)) {
        connection.model.allowDoubt();
      }
    }
  }

  // ---- subscribers

  private void join() {
    if (connections.size() == MAX_SUBSCRIBERS) {
      SubscriberConnection leaving = any(connections);
      if (random.nextInt(4) > 0 || !catchUp(leaving, false)) {
        return;
      }
      leaving.cut();
      connections.remove(leaving);
    }
    start();
    var connection = new SubscriberConnection(newSubscriber(), world, joined % 3 > 0);
    boolean replays = connection.model.options.start().isPresent();
    if (replays) {
      // Nothing else may change the history between the scan and the subscription.
      world.runUntil(() -> false);
    }
    Set<Integer> stored = replays ? kept.stored(allTopics()) : Set.of();
    if (connection.connect()) {
      connection.model.begin(stored);
      upstreamLosses.forEach(connection.model::lostUpstreamEarlier);
      connections.add(connection);
    }
  }

  private ModelSubscriber newSubscriber() {
    SubscribeOptions options =
        SubscribeOptions.unnamed()
            .withQos(random.nextInt(3) == 0 ? QoS.AT_LEAST_ONCE : QoS.AT_MOST_ONCE);
    int kind = random.nextInt(7);
    List<String> patterns =
        switch (kind) {
          case 0 -> List.of(any(allTopics()));
          case 1 -> List.of(PARTS);
          case 2 -> List.of(random.nextBoolean() ? "s/flags/#" : FLAGS.getFirst());
          case 3 -> List.of("s/e/+", PARTS);
          case 4 -> List.of("s/e/+");
          default -> List.of("s/#");
        };
    if (kind == 1) {
      topic(PARTS);
      options = options.withPartitions(random.nextInt(PARTITIONS));
    } else if (random.nextInt(4) == 0) {
      options = options.withPublicationOrder();
    }
    if (kind == 2) {
      options = options.withRetained();
    } else if (random.nextInt(3) == 0) {
      options = options.from(new StartPosition.Earliest());
    }
    if (kind <= 1 && joined % 2 == 1) {
      options = options.withFilter("header." + ModelMessage.ID + " ^= '1'");
    }
    if (kind != 2 && random.nextInt(3) == 0) {
      options = options.withCapacity(1 + random.nextInt(8));
    }
    String name = "subscriber " + joined++;
    SimulationTrace.say(
        "%s follows %s from %s with filter %s", name, patterns, options.start(), options.filter());
    return new ModelSubscriber(name, patterns, options, world, published);
  }

  private void provokeGaps() {
    start();
    if (!provoked) {
      provoked = true;
      new ProvokedGaps(world).check(() -> connections.forEach(one -> one.model.allowDoubt()));
    }
  }

  /** All miss a message in each topic, and then need the same pages of the journal. */
  private void returnTogether() {
    connections.forEach(SubscriberConnection::cut);
    topics.forEach(topic -> publish(topic, message -> {}));
    world.sync();
    for (String name : topics) {
      topic(name).partitions().forEach(partition -> partition.memoryEviction().evictIdle());
    }
    world.finishReads();
    connections.forEach(this::read);
    switch (random.nextInt(6)) {
      case 0, 1 -> {
        world.failNextRead();
        world.passSeconds();
      }
      case 2 -> purge(any(topics));
      case 3 -> {
        fill();
        world.passSeconds();
      }
      default -> {}
    }
  }

  /** A QoS 0 message overtakes another, which waits behind an unconfirmed message. */
  private void overtakeAndCut(SubscriberConnection connection) {
    if (topics.containsAll(List.of(MIXED, FAST)) && catchUp(connection, false)) {
      publish(MIXED, message -> message.qos(QoS.AT_LEAST_ONCE));
      publish(MIXED, message -> message.qos(QoS.AT_MOST_ONCE));
      publish(FAST, message -> {});
      read(connection);
      connection.cut();
    }
  }

  /** The reclaimer has listed a subscriber's backlogs, and evicts them after it has left. */
  private void leaveDuringEviction(SubscriberConnection connection) {
    MemoryEviction eviction = any(topic(any(topics)).partitions()).memoryEviction();
    List<MemoryEviction.Unread> gone = new ArrayList<>(eviction.usage().unread());
    connection.cut();
    eviction
        .usage()
        .unread()
        .forEach(stays -> gone.removeIf(one -> one.reader().equals(stays.reader())));
    eviction.evictIdle();
    gone.forEach(eviction::evict);
  }

  private void read(SubscriberConnection connection) {
    if (connection.connect()) {
      connection.poll(random.nextInt(30));
      connection.receive(random.nextInt(40));
    }
  }

  /**
   * Lets a subscriber read everything, and checks it; returns false if the broker is in trouble.
   */
  private boolean catchUp(SubscriberConnection connection, boolean released) {
    if (!world.hasRoom()) {
      return false;
    }
    world.sync();
    if (!connection.connect()) {
      return false;
    }
    do {
      connection.poll(Integer.MAX_VALUE);
      connection.receive(Integer.MAX_VALUE);
    } while (connection.awaitSignal());
    connection.heartbeat();
    connection.receive(Integer.MAX_VALUE);
    if (!world.hasRoom()) {
      return false;
    }
    connection.model.caughtUp(kept.stored(allTopics()), kept.retained(FLAGS), released);
    return true;
  }

  @Override
  public void restarted(boolean lossy) {
    started = false;
    for (ModelMessage one : published) {
      one.doubtful |= !world.keepsAll();
      one.outlivedBroker = true;
    }
    for (SubscriberConnection connection : connections) {
      connection.brokerEnded();
      // A restart forgets whether a removal came before a replay began, and the patterns of losses.
      if (!world.followsCleanStop()
          || hasLostUpstream
          || connection.model.options.start().isPresent()) {
        connection.model.allowDoubt();
      }
    }
  }

  @Override
  public void finish() {
    world.advance(Duration.ofMillis(MAX_DELAY_MILLIS));
    world.afterShortage(() -> connections.forEach(one -> catchUp(one, true)));
    connections.forEach(SubscriberConnection::cut);
    allTopics().forEach(world::deleteTopic);
    world.deleteTopic(PARTS);
    world.deleteTopic(FILLER);
  }
}
