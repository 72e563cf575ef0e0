package io.blipmq.core;

import static org.assertj.core.api.Assertions.assertThat;

import io.blipmq.api.BlipException;
import io.blipmq.api.DelayedQuery;
import io.blipmq.api.Message;
import io.blipmq.api.QoS;
import io.blipmq.api.Retention;
import io.blipmq.api.StartPosition;
import io.blipmq.api.SubscribeOptions;
import io.blipmq.api.TopicOptions;
import io.blipmq.core.Engine.Got;
import io.blipmq.core.Engine.Reader;
import io.blipmq.core.delivery.Subscription;
import io.blipmq.core.port.LogRecord;
import io.blipmq.core.port.MessageLog;
import io.blipmq.core.topic.BrokerTopic;
import io.blipmq.core.topic.Partition;
import io.blipmq.core.topic.memory.MemoryPressure;
import io.blipmq.core.topic.table.Table;
import io.blipmq.testkit.Sizes;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Random;
import java.util.TreeMap;
import java.util.function.Predicate;
import org.junit.jupiter.api.Test;

/**
 * An engine that follows the log of another, with pauses anywhere, becomes what a start from the
 * same log makes: from its beginning, and from its last checkpoint.
 */
class FollowerPropertyTest {
  private static final int STEPS = 400;
  private static final String LATE = "late";
  private static final List<String> TOPICS = List.of("t", "a/x", "a/y", "b");

  @Test
  void becomesWhatAStartWouldMake() {
    Long one = Long.getLong("blipmq.seed");
    int seeds = Sizes.count(50, 20_000);
    for (long seed = one == null ? 0 : one; seed < (one == null ? seeds : one + 1); seed++) {
      try {
        new History(seed).run();
      } catch (RuntimeException | AssertionError e) {
        throw new AssertionError("-Dblipmq.seed=" + seed + ": " + e.getMessage(), e);
      }
    }
  }

  private static final class History {
    private final Random random;
    private final MemoryLog log = new MemoryLog();
    private final ManualTime time = new ManualTime(42);
    private final Engine leader = Engine.on(Engine.defaults(), log, time);
    private final BrokerConfig small;
    private final List<Reader> readers = new ArrayList<>();
    private int shown;
    private int published;

    History(long seed) {
      random = new Random(seed);
      small = BrokerConfig.defaults(random.nextBoolean() ? 1 << 20 : 64 << 20);
    }

    void run() {
      Engine follower = Engine.on(small, MemoryLog.following(this::lead), time);
      Engine fromBeginning = Engine.on(small, log.crash(0), time);
      Engine fromCheckpoint = Engine.on(small, log.crashAfterCheckpoint(), time);
      // Chunks may end elsewhere.
      long used = usedBytes(fromBeginning) + 100_000;
      assertThat(usedBytes(follower)).isLessThanOrEqualTo(used + backlogInTheLog(fromBeginning));
      assertThat(usedBytes(fromCheckpoint)).isLessThanOrEqualTo(used);
      List<String> expected = state(fromBeginning);
      assertSame("a follower", state(follower), expected);
      // A checkpoint says only about where the history begins that late groups get.
      assertSame(
          "a start from the last checkpoint",
          withoutLate(state(fromCheckpoint)),
          withoutLate(expected));
    }

    private static void assertSame(String what, List<String> found, List<String> expected) {
      List<String> more = new ArrayList<>(found);
      expected.forEach(more::remove);
      List<String> missing = new ArrayList<>(expected);
      found.forEach(missing::remove);
      assertThat(more).as("%s has, while it misses %s", what, missing).isEmpty();
      assertThat(missing).as("%s misses", what).isEmpty();
    }

    private static List<String> withoutLate(List<String> state) {
      return state.stream().filter(line -> !line.startsWith(LATE)).toList();
    }

    private static long usedBytes(Engine engine) {
      engine.broker.topics().all().forEach(topic -> topic.maintain(MemoryPressure.NONE));
      return engine.broker.budget().usedBytes();
    }

    /**
     * Bytes that a group has still to settle, and that an engine has left to the log. A follower
     * learns of the group earlier, and may have kept them in memory for it.
     */
    private long backlogInTheLog(Engine engine) {
      long bytes = 0;
      for (LogRecord record : log.records()) {
        if (record instanceof LogRecord.Publish publish
            && engine
                .broker
                .topics()
                .partition(publish.topic(), publish.partition())
                .filter(partition -> isBacklogInTheLog(engine, partition, publish.firstOffset()))
                .isPresent()) {
          bytes += publish.messages().stream().mapToLong(Message::memoryBytes).sum();
        }
      }
      return bytes;
    }

    private static boolean isBacklogInTheLog(Engine engine, Partition partition, long offset) {
      return offset < partition.firstInMemory()
          && engine.broker.subscriptions().reading(partition.topic().name()).stream()
              .anyMatch(group -> group.positions().committed(partition) <= offset);
    }

    /** The life of the leader, as the follower's log shows it. */
    private void lead(MessageLog.Reader follower) {
      for (int step = 0; step < STEPS; step++) {
        try {
          step(random.nextInt(100));
        } catch (BlipException.TopicNotFound | BlipException.SubscriptionNotFound e) {
          // It was deleted; that is fine.
        }
        leader.settle();
        if (random.nextInt(4) == 0) {
          show(follower);
        }
        if (random.nextInt(10) == 0) {
          follower.pause();
        }
      }
      leader.broker.abandon();
      show(follower);
    }

    private void show(MessageLog.Reader follower) {
      List<LogRecord> all = log.records();
      for (LogRecord record : all.subList(shown, all.size())) {
        follower.read(record, 64);
      }
      shown = all.size();
    }

    private void step(int dice) {
      String topic = TOPICS.get(random.nextInt(TOPICS.size()));
      if (dice < 40) {
        publish(topic);
      } else if (dice < 50) {
        join(topic);
      } else if (dice < 78) {
        consume();
      } else if (dice < 82) {
        leader.advance(Duration.ofMillis(random.nextInt(20_000)));
      } else if (dice < 86) {
        checkpoint();
      } else if (dice < 90) {
        String key = "k" + random.nextInt(5);
        Table table = leader.broker.table("table" + random.nextInt(2));
        if (random.nextInt(3) == 0) {
          table.remove(key, Table.NOBODY);
        } else {
          table.put(key, Message.of("v" + published++), Table.NOBODY);
        }
      } else {
        operate(topic, dice);
      }
    }

    private void publish(String topic) {
      Message.Builder message =
          Message.builder("m" + published++ + "x".repeat(random.nextInt(4) * 300));
      int kind = random.nextInt(10);
      if (kind == 0) {
        leader.publish(topic, message.delayMillis(1_000 + random.nextInt(60_000)).build());
      } else if (kind < 3) {
        leader.publish(topic, message.qos(QoS.AT_MOST_ONCE).build());
      } else if (kind < 5) {
        leader.publishAs(1 + random.nextInt(3), published, topic, "m" + published);
      } else {
        for (int i = 0; i < (kind == 9 ? 50 : 1); i++) {
          leader.publish(topic, message.build());
        }
      }
    }

    private void join(String topic) {
      String pattern = random.nextInt(4) == 0 ? "a/+" : topic;
      SubscribeOptions options = SubscribeOptions.group("g" + random.nextInt(2));
      readers.add(
          leader.reader(
              pattern,
              random.nextBoolean() ? options : options.from(new StartPosition.Earliest())));
      if (readers.size() > 6) {
        readers.removeFirst().close();
      }
    }

    private void consume() {
      if (readers.isEmpty()) {
        return;
      }
      Reader reader = readers.get(random.nextInt(readers.size()));
      List<Got> got = reader.poll(1 + random.nextInt(60));
      for (Got one : got) {
        int what = random.nextInt(20);
        if (what == 0) {
          reader.nack(one, random.nextInt(5_000));
        } else if (what > 1) {
          reader.ack(one);
        }
      }
      reader.consumer.addCredit(got.size(), 0);
    }

    private void checkpoint() {
      log.checkpointDue(true);
      leader.advance(Duration.ofSeconds(2));
      log.checkpointDue(false);
      for (int i = random.nextInt(6); i > 0; i--) {
        leader.advance(Duration.ofMillis(100));
      }
    }

    private void operate(String topic, int dice) {
      Broker broker = leader.broker;
      String group = "g" + random.nextInt(2);
      switch (dice) {
        case 90 -> broker.admin().delete(topic);
        case 91 -> broker.admin().purge(topic, List.of());
        case 92 -> {
          if (random.nextBoolean()) {
            broker.admin().pause(topic, group);
          } else {
            broker.admin().resume(topic, group);
          }
        }
        case 93 -> {
          boolean ignored = broker.deleteGroup(topic, group);
        }
        case 94, 95 -> {
          StartPosition to =
              random.nextBoolean()
                  ? new StartPosition.Earliest()
                  : new StartPosition.Offset(random.nextInt(100));
          broker.subscriptions().named(topic, group).ifPresent(found -> found.positions().seek(to));
        }
        case 96 -> broker.needs().evict(1 + random.nextInt(4), 0, random.nextInt(100));
        case 97 ->
            broker
                .admin()
                .alter(
                    topic,
                    broker.options(topic).withRetention(new Retention(30, 0, Duration.ZERO)));
        default -> {
          if (!broker.hasTopic(topic)) {
            broker
                .admin()
                .create(topic, TopicOptions.defaults().withPartitions(1 + random.nextInt(3)));
          }
        }
      }
    }

    /** What can be seen of an engine from outside, in words. It is used up. */
    private List<String> state(Engine engine) {
      List<String> all = new ArrayList<>();
      Broker broker = engine.broker;
      for (BrokerTopic topic : sorted(broker)) {
        all.add(topic.id() + " " + topic.name() + " " + topic.options());
        topic.partitions().forEach(one -> all.add(one.index() + " ends at " + one.visible()));
      }
      broker
          .admin()
          .delayed(DelayedQuery.all().withMax(1_000))
          .forEach(one -> all.add("%d %s %s".formatted(one.id(), one.topic(), one.due())));
      for (int i = 0; i < 2; i++) {
        for (var entry : broker.table("table" + i).entries().entrySet()) {
          all.add(i + entry.getKey() + entry.getValue().text());
        }
      }
      var groups = new TreeMap<Integer, Subscription>();
      broker.subscriptions().all().forEach(one -> groups.put(one.id(), one));
      for (Subscription group : groups.values()) {
        all.add(group.id() + group.pattern() + " " + group.name() + group.isPaused());
        group.positions().partitions().forEach(one -> all.add(one.topic().name() + one.index()));
      }
      for (Subscription group : groups.values()) {
        broker.admin().resume(group.pattern(), group.name());
        all.addAll(drain(engine, group.pattern(), group.name(), got -> true));
      }
      for (BrokerTopic topic : sorted(broker)) {
        // What has left the log's history may still be in memory, or not.
        all.addAll(
            drain(
                engine,
                topic.name(),
                LATE,
                got -> got.offset() >= topic.partitions().get(got.partition()).firstLogged()));
        for (int producer = 1; producer <= 3 && !topic.hasDeadLetters(); producer++) {
          for (int i = 0; i < published; i += 7) {
            all.add(
                String.valueOf(engine.publishAs(producer, i, topic.name(), "again").confirmation));
          }
        }
      }
      return all;
    }

    private static List<BrokerTopic> sorted(Broker broker) {
      return broker.topics().all().stream()
          .sorted(Comparator.comparingInt(BrokerTopic::id))
          .toList();
    }

    private static List<String> drain(
        Engine engine, String pattern, String group, Predicate<Got> counts) {
      List<String> all = new ArrayList<>();
      Reader reader =
          engine.reader(pattern, SubscribeOptions.group(group).from(new StartPosition.Earliest()));
      int signals = -1;
      while (reader.signals != signals) {
        signals = reader.signals;
        List<Got> got = reader.poll();
        got.stream()
            .filter(counts)
            .forEach(one ->
                all.add(
                    "%s of %s gets %s %d %d %s"
                        .formatted(
                            group,
                            pattern,
                            one.topic(),
                            one.partition(),
                            one.offset(),
                            one.text().replace("x", ""))));
        reader.ackAll(got);
        reader.consumer.addCredit(got.size(), 0);
      }
      reader.close();
      all.sort(null);
      return all;
    }
  }
}
