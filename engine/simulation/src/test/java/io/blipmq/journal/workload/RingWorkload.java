package io.blipmq.journal.workload;

import static io.blipmq.core.topic.HistoryRing.Path.ABANDONED_RECORDS;
import static io.blipmq.core.topic.HistoryRing.Path.RELEASED_RECORDS;

import io.blipmq.api.Durability;
import io.blipmq.api.Message;
import io.blipmq.api.QoS;
import io.blipmq.api.StartPosition;
import io.blipmq.api.SubscribeOptions;
import io.blipmq.api.TopicOptions;
import io.blipmq.core.access.PublishBatcher;
import io.blipmq.core.delivery.ConsumerState;
import io.blipmq.core.delivery.Disposition;
import io.blipmq.core.topic.BrokerTopic;
import io.blipmq.core.topic.MessageScan;
import io.blipmq.core.topic.Partition;
import io.blipmq.core.topic.PublishListener;
import io.blipmq.core.topic.memory.MemoryBudget;
import io.blipmq.journal.SimulationActions;
import io.blipmq.journal.SimulationThread;
import io.blipmq.journal.SimulationTrace;
import io.blipmq.journal.SimulationWorkload;
import io.blipmq.journal.SimulationWorld;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.Random;
import java.util.TreeMap;

/**
 * Publishes to several topics in turn through a {@link PublishBatcher}, so that their history goes
 * into the ring. Every reader must get the message that was published at that topic and offset,
 * with all its properties. A scan must find every confirmed message that is in memory, and a
 * subscriber must skip none unless memory was short.
 */
public final class RingWorkload implements SimulationWorkload, PublishBatcher.Owner {
  private static final List<String> TOPICS = List.of("page/0", "page/1", "page/2", "page/3");
  private static final int MAX_READERS = 3;
  private static final int MAX_ROUNDS = 16;

  private final SimulationWorld world;
  private final Random random;
  private final int maxPadding;

  /** The published messages, by the number in their payload. */
  private final List<Sent> sent = new ArrayList<>();

  /** The messages that this broker has confirmed or shown, by topic and offset. */
  private final Map<String, NavigableMap<Long, Sent>> known = new HashMap<>();

  private final List<Reader> readers = new ArrayList<>();

  /** The events that must meet the ring. */
  public enum Path {
    PURGED_RECORDS,
    DELETED_RECORDS,
    EVICTED_RECORDS
  }

  private static final class Sent {
    final String topic;
    final Message message;

    /** Negative until a confirmation or a reader tells it. */
    long offset = -1;

    Sent(String topic, Message message) {
      this.topic = topic;
      this.message = message;
    }
  }

  private static final class Reader {
    final ConsumerState consumer;

    /** For each topic, the offset from which it must get every message. */
    final Map<String, Long> next = new HashMap<>();

    Reader(ConsumerState consumer) {
      this.consumer = consumer;
    }
  }

  public RingWorkload(SimulationWorld world, Random random) {
    this.world = world;
    this.random = random;
    this.maxPadding = random.nextBoolean() ? 200 : 1_100;
  }

  /** Returns whether the history's limits are so small that a few topics count as many. */
  public static boolean reachesRing(SimulationWorld world) {
    return world.time().environment().limitDivisor() > 1;
  }

  @Override
  public void addActions(SimulationActions actions) {
    actions.always(4, this::publish);
    actions.always(2, this::scan);
    actions.add(2, this::subscribe);
    actions.always(4, this::read);
    actions.add(1, this::unsubscribe);
    actions.add(1, () -> world.advance(Duration.ofSeconds(1)));
    actions.add(1, () -> purge(anyTopic()));
    actions.always(1, this::purgeFreshRecords);
    actions.add(1, () -> delete(anyTopic()));
    actions.add(1, this::squeeze);
    actions.add(1, this::resizeRing);
    actions.always(1, () -> world.whileClusterIsFull(() -> publish(QoS.AT_LEAST_ONCE)));
  }

  @Override
  public void restarted(boolean lossy) {
    known.clear();
    readers.clear();
  }

  @Override
  public void afterStep() {
    if (!world.hasRoom()) {
      readers.forEach(reader -> reader.next.clear());
    }
  }

  private String anyTopic() {
    return TOPICS.get(random.nextInt(TOPICS.size()));
  }

  private BrokerTopic topic(String name) {
    if (!world.broker().hasTopic(name)) {
      world.broker().admin().create(name, TopicOptions.defaults());
    }
    return world.broker().topic(name);
  }

  private Partition partition(String topic) {
    return topic(topic).partitions().getFirst();
  }

  private NavigableMap<Long, Sent> known(String topic) {
    return known.computeIfAbsent(topic, _ -> new TreeMap<>());
  }

  private void publish() {
    publish(random.nextInt(4) == 0 ? QoS.AT_LEAST_ONCE : QoS.AT_MOST_ONCE);
  }

  private void publish(QoS qos) {
    boolean listens = qos == QoS.AT_LEAST_ONCE || random.nextBoolean();
    SimulationTrace.say("ring: publish from message %d on, %s", sent.size(), qos);
    List<BrokerTopic> topics = TOPICS.stream().map(this::topic).toList();
    var batcher = new PublishBatcher(this);
    for (int round = random.nextInt(MAX_ROUNDS); round >= 0; round--) {
      for (BrokerTopic topic : topics) {
        for (int run = random.nextInt(8) == 0 ? 2 : 1; run > 0; run--) {
          Message message = message(topic.name(), qos);
          sent.add(new Sent(topic.name(), message));
          batcher.add(topic, message, listens ? listenerFor(topic.name(), message) : null);
        }
      }
    }
    batcher.flush();
  }

  private Message message(String topic, QoS qos) {
    String name = sent.size() + " " + topic + " ";
    var message = Message.builder(name.repeat(1 + random.nextInt(maxPadding) / name.length()));
    switch (random.nextInt(8)) {
      case 0 -> message.key(name);
      case 1 -> message.header("name", name);
      case 2 -> message.ttlMillis(1 + random.nextInt(60_000));
      default -> {}
    }
    return message.qos(qos).createdMillis(world.time().wallMillis()).build();
  }

  @Override
  public PublishListener listenerFor(String topic, Message message) {
    Sent one = sent(message);
    NavigableMap<Long, Sent> offsets = known(topic);
    return world.listener((confirmation, _) -> {
      if (confirmation != null) {
        place(offsets, confirmation.offset(), one);
      }
    });
  }

  @Override
  public void published() {
    afterStep();
  }

  private Sent sent(Message message) {
    String number = message.text().split(" ", 2)[0];
    world.check(number.matches("\\d{1,6}"), "nobody has published %s", message.text());
    return sent.get(Integer.parseInt(number));
  }

  private void place(NavigableMap<Long, Sent> offsets, long offset, Sent one) {
    Sent other = offsets.put(offset, one);
    world.check(
        (one.offset < 0 || one.offset == offset) && (other == null || other == one),
        "offset %d of %s has the message of offset %d, or had another",
        offset,
        one.topic,
        one.offset);
    one.offset = offset;
  }

  private void check(String topic, long offset, Message message) {
    Sent one = sent(message);
    List<Object> expected = properties(one.topic, one.message);
    List<Object> actual = properties(topic, message);
    world.check(actual.equals(expected), "offset %d has %s, not %s", offset, actual, expected);
    place(known(topic), offset, one);
  }

  private static List<Object> properties(String topic, Message message) {
    return List.of(
        topic,
        message.text(),
        message.key(),
        message.headers(),
        message.qos(),
        message.ttlMillis(),
        message.createdMillis());
  }

  /** Reads the history in memory. Some scans pause, while their chunk is purged or evicted. */
  private void scan() {
    String topic = anyTopic();
    Partition partition = partition(topic);
    long from = partition.firstInMemory();
    long to = Math.max(from, partition.visible());
    long pause = from < to && random.nextBoolean() ? random.nextLong(from, to) : to;
    SimulationTrace.say("ring: scan %s from %d to %d, pausing at %d", topic, from, to, pause);
    var owed = new TreeMap<>(known(topic).subMap(from, pause));
    long[] last = {from};
    boolean complete =
        MessageScan.runInMemory(
            partition,
            from,
            to,
            (offset, message) -> {
              check(topic, offset, message);
              owed.remove(offset);
              last[0] = offset;
              if (offset == pause) {
                switch (random.nextInt(3)) {
                  case 0 -> purge(topic);
                  case 1 -> world.advance(Duration.ofSeconds(1));
                  default -> partition.memoryEviction().evictIdle();
                }
                publish();
              }
              return true;
            });
    // A scan also ends at the hole that a restart leaves in place of QoS 0 messages.
    var missed = owed.headMap(complete ? to : last[0]).keySet();
    world.check(missed.isEmpty(), "a scan of %s has missed %s", topic, missed);
  }

  private void subscribe() {
    if (readers.size() < MAX_READERS) {
      TOPICS.forEach(this::topic);
      String pattern = random.nextBoolean() ? "page/#" : anyTopic();
      boolean replays = random.nextInt(3) == 0;
      SimulationTrace.say("ring: subscribe to %s, replaying %s", pattern, replays);
      var options =
          SubscribeOptions.unnamed()
              .from(replays ? StartPosition.earliest() : StartPosition.latest());
      var reader = new Reader(world.broker().subscribe(pattern, options, () -> {}));
      reader.consumer.disableDeadline();
      reader.consumer.addCredit(Integer.MAX_VALUE, 0);
      readers.add(reader);
      // A replay owes only these too, because the log lacks the QoS 0 messages that leave memory.
      TOPICS.forEach(topic -> reader.next.put(topic, partition(topic).visible()));
    }
  }

  private void unsubscribe() {
    if (!readers.isEmpty()) {
      world.broker().unsubscribe(readers.remove(random.nextInt(readers.size())).consumer);
    }
  }

  private void read() {
    if (readers.isEmpty()) {
      return;
    }
    record Got(int source, String topic, long offset, int attempt, QoS qos, Message message) {}
    Reader reader = readers.get(random.nextInt(readers.size()));
    List<Got> all = new ArrayList<>();
    reader.consumer.poll(
        (source, offset, attempt, qos, message) ->
            all.add(
                new Got(source.id(), source.brokerTopic().name(), offset, attempt, qos, message)),
        1 + random.nextInt(200));
    SimulationTrace.say("ring: reader %d gets %d messages", readers.indexOf(reader), all.size());
    for (Got got : all) {
      check(got.topic(), got.offset(), got.message());
      checkSkipped(reader, got.topic(), got.offset());
      if (got.qos() == QoS.AT_LEAST_ONCE) {
        boolean fails = got.attempt() == 1 && random.nextInt(8) == 0;
        Disposition outcome = fails ? Disposition.retry(0, "") : Disposition.ACCEPT;
        reader.consumer.settle(got.source(), got.offset(), got.offset(), outcome);
      }
    }
  }

  private void checkSkipped(Reader reader, String topic, long offset) {
    long next = reader.next.getOrDefault(topic, Long.MAX_VALUE);
    if (offset >= next) {
      for (Sent skipped : known(topic).subMap(next, offset).values()) {
        world.check(
            skipped.message.ttlMillis() > 0
                || skipped.offset < partition(topic).purged()
                || mayBeDropped(skipped),
            "a subscriber has skipped offset %d of %s",
            skipped.offset,
            topic);
      }
      reader.next.put(topic, offset + 1);
    }
  }

  /** A cluster's world forgets a shortage that ends within a step, but its broker counts drops. */
  private boolean mayBeDropped(Sent one) {
    return world.broker().mostDurable() == Durability.REPLICATED
        && one.message.qos() == QoS.AT_MOST_ONCE
        && world.broker().stats().dropped() > 0;
  }

  private void purge(String topic) {
    long before = Math.max(0, partition(topic).visible() - random.nextInt(8));
    SimulationTrace.say("ring: purge %s before %d", topic, before);
    SimulationThread.combine(
        RELEASED_RECORDS,
        Path.PURGED_RECORDS,
        () -> world.broker().admin().purge(topic, List.of(before)));
  }

  /** A scan keeps a chunk's records from being released, so few other purges release any. */
  private void purgeFreshRecords() {
    publish(QoS.AT_MOST_ONCE);
    publish(QoS.AT_MOST_ONCE);
    purge(anyTopic());
  }

  private void delete(String topic) {
    SimulationThread.combine(
        ABANDONED_RECORDS, Path.DELETED_RECORDS, () -> world.deleteTopic(topic));
    known.remove(topic);
    readers.forEach(reader -> reader.next.remove(topic));
  }

  /** Shrinks the ring, so that it wraps under readers, and chunks mix copies with objects. */
  private void resizeRing() {
    int bytes = random.nextInt(64 << 10);
    SimulationTrace.say("ring: it has at most %d bytes", bytes);
    world.broker().historyRing().limit(bytes);
  }

  /** Publishes while something else takes nearly all memory. */
  private void squeeze() {
    SimulationTrace.say("ring: memory is full");
    MemoryBudget budget = world.broker().budget();
    long shortage = Math.max(0, budget.limitBytes() - budget.usedBytes() - random.nextInt(8_192));
    budget.take(shortage);
    try {
      // This also makes the world note the shortage, which excuses the losses of other clients.
      afterStep();
      SimulationThread.combine(
          RELEASED_RECORDS,
          Path.EVICTED_RECORDS,
          () -> partition(anyTopic()).services().reclaimer().relieve());
      publish();
    } finally {
      budget.release(shortage);
    }
  }

  @Override
  public void finish() {
    readers.forEach(reader -> world.broker().unsubscribe(reader.consumer));
    readers.clear();
    TOPICS.forEach(this::delete);
  }
}
