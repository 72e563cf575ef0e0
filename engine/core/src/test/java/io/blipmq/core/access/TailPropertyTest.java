package io.blipmq.core.access;

import static org.assertj.core.api.Assertions.assertThat;

import io.blipmq.api.BlipException;
import io.blipmq.api.Delivery;
import io.blipmq.api.Gap;
import io.blipmq.api.Message;
import io.blipmq.api.QoS;
import io.blipmq.api.Retention;
import io.blipmq.api.Settlement;
import io.blipmq.api.StartPosition;
import io.blipmq.api.SubscribeOptions;
import io.blipmq.api.SubscriptionStats;
import io.blipmq.api.TopicOptions;
import io.blipmq.api.TopicStats;
import io.blipmq.api.WhenFull;
import io.blipmq.core.Engine;
import io.blipmq.core.MemoryLog;
import io.blipmq.core.admin.LocalCaller;
import io.blipmq.core.admin.TopicSummary;
import io.blipmq.core.delivery.ConsumerState;
import io.blipmq.core.delivery.Cursor;
import io.blipmq.core.delivery.Disposition;
import io.blipmq.core.delivery.Subscription;
import io.blipmq.core.port.TailLimits;
import io.blipmq.core.topic.DeliverySource;
import io.blipmq.testkit.Sizes;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Random;
import org.junit.jupiter.api.Test;

/**
 * Runs each seeded history with cursors only and with tails. Subscribers must get the same
 * deliveries and notices, and operators the same statistics.
 */
final class TailPropertyTest {
  private static final int SEEDS = Integer.getInteger("blipmq.histories", Sizes.count(30, 5_000));
  private static final List<String> FILTERS = List.of("f/#", "f/+/a", "f/+/b", "f/1/#", "f/2/a");

  @Test
  void aTailChangesNothingThatAClientSees() {
    List<String> differences = new ArrayList<>();
    for (int seed = Integer.getInteger("blipmq.seed", 1); seed <= SEEDS; seed++) {
      List<String> expected = new History(seed, TailLimits.OFF).run();
      List<String> got = new History(seed, new TailLimits(seed % 3 * 3, Long.MAX_VALUE)).run();
      int at = Arrays.mismatch(expected.toArray(), got.toArray());
      if (at >= 0) {
        for (int i = 0; i < at; i++) {
          System.out.println(seed + ": " + expected.get(i));
        }
        differences.add(
            "seed %d:%n  cursors: %s%n  tails:   %s"
                .formatted(seed, expected.get(at), got.get(at)));
      }
    }
    assertThat(differences).isEmpty();
  }

  private static final class History {
    private final Random random;
    private final Engine engine;
    private final List<String> seen = new ArrayList<>();
    private final List<Client> clients = new ArrayList<>();
    private final int topics;
    private int messages;

    History(int seed, TailLimits limits) {
      random = new Random(seed * 0x9E3779B97F4A7C15L);
      engine = Engine.withTails(limits, Engine.defaults(), seed % 4 == 0 ? null : new MemoryLog());
      topics = 2 + random.nextInt(20);
      engine.broker.admin().create("f/0/a", TopicOptions.defaults().withPartitions(2));
      for (int i = 0; i < 3; i++) {
        clients.add(new Client(i));
      }
    }

    List<String> run() {
      for (int step = 0; step < 400; step++) {
        try {
          step(any(clients), "f/" + random.nextInt(topics) + (random.nextBoolean() ? "/a" : "/b"));
        } catch (BlipException e) {
          seen.add(e.getMessage());
        }
        engine.subscriptions().all().forEach(Subscription::checkInvariants);
      }
      clients.forEach(one -> engine.broker.unsubscribe(one.consumer));
      engine.settle();
      engine.broker.awakeTopics().stream()
          .map(TopicStats::name)
          .toList()
          .forEach(engine.broker.admin()::delete);
      seen.add("memory: " + engine.broker.budget().usedBytes());
      return seen;
    }

    private <T> T any(List<T> all) {
      return all.get(random.nextInt(all.size()));
    }

    private void step(Client client, String topic) {
      int action = random.nextInt(60);
      seen.add("action %d of client %d on %s".formatted(action, client.number, topic));
      switch (action) {
        case 0 -> engine.broker.admin().delete(topic);
        case 1 -> engine.broker.admin().purge(topic);
        case 2 -> alter(topic);
        case 3, 4 -> client.reconnect();
        case 5, 6 -> client.change(topic);
        case 7 -> refuseOne();
        case 8, 9, 10 -> look();
        case 11, 12, 13, 14, 15 -> engine.settle();
        case 16, 17, 18, 19, 20, 21, 22, 23 -> client.settle();
        case 24, 25, 26, 27, 28, 29, 30, 31, 32, 33, 34, 35 -> client.poll(1 + random.nextInt(12));
        default -> publish(topic);
      }
    }

    private void alter(String topic) {
      TopicOptions options = engine.broker.topic(topic).options();
      engine
          .broker
          .admin()
          .alter(
              topic,
              options.withRetention(
                  Retention.ofMessages(3),
                  random.nextBoolean() ? WhenFull.FAIL : WhenFull.EVICT_OLDEST));
    }

    private void refuseOne() {
      if (engine.log != null) {
        engine.log.failWith(new BlipException.StorageFull("full"));
        engine.log.answer();
        engine.log.failWith(null);
      }
    }

    private void publish(String topic) {
      QoS qos = any(List.of(QoS.values()));
      Message[] batch = new Message[random.nextInt(4) == 0 ? 1 + random.nextInt(6) : 1];
      String key = "k" + random.nextInt(2);
      Arrays.setAll(
          batch,
          _ ->
              Message.builder("m" + messages++)
                  .qos(qos)
                  .key(key)
                  .createdMillis(engine.services().millis())
                  .ttlMillis(random.nextInt(12) == 0 ? 1_500 : 0)
                  .build());
      seen.add(
          "%d up to m%d at %s: %s"
              .formatted(batch.length, messages - 1, qos, engine.send(topic, batch).refusal));
    }

    /** Compares after a round of maintenance, which makes every lazy rule take effect. */
    private void look() {
      engine.settle();
      engine.advance(Duration.ofSeconds(random.nextInt(8) == 0 ? 40 : 1));
      for (TopicStats topic : engine.broker.topics("f/", "", Integer.MAX_VALUE)) {
        seen.add(topic.name() + " " + topic.drops());
        topic.subscriptions().forEach(one -> seen.add(one.toString()));
      }
      List<Map.Entry<String, Long>> lags = new ArrayList<>();
      for (TopicSummary one : engine.broker.summaries().awake(3)) {
        seen.add(one.name() + " has " + one.subscriptions());
        one.stats().subscriptions().forEach(row -> lags.add(Map.entry(one.name(), -row.lag())));
      }
      seen.add("longest " + lags.stream().sorted(Map.Entry.comparingByValue()).limit(3).toList());
      for (TopicSummary one :
          engine.broker.summaries().page("", _ -> true, "", Integer.MAX_VALUE)) {
        seen.add(
            "%s has %d subscriptions with lag %d"
                .formatted(
                    one.stats().name(),
                    one.subscriptions(),
                    one.stats().subscriptions().stream().mapToLong(SubscriptionStats::lag).sum()));
      }
      clients.forEach(one ->
          seen.add(
              one.consumer.subscription().progress().lag()
                  + " "
                  + one.consumer.unsettled()
                  + " "
                  + one.consumer.positions()));
    }

    private record Unsettled(int cursor, Delivery delivery) {}

    /** Client 0 has a set of filters, like an MQTT session. The others resume by bookmark. */
    private final class Client implements SubscriberSink {
      private final int number;
      private final String pattern = FILTERS.get(random.nextInt(2));
      private final List<Unsettled> unsettled = new ArrayList<>();
      private final Map<List<Integer>, Integer> ids = new HashMap<>();
      private SubscribeOptions options =
          SubscribeOptions.unnamed().withQos(any(List.of(QoS.values())));
      private Optional<String> bookmark = Optional.empty();
      private Subscriber subscriber;
      private ConsumerState consumer;
      private boolean signaled;

      Client(int number) {
        this.number = number;
        options = random.nextInt(4) == 0 ? options.withCapacity(3) : options;
        options = random.nextInt(4) == 0 ? options.withFilter("key == 'k0'") : options;
        options = random.nextInt(4) == 0 ? options.withPublicationOrder() : options;
        seen.add(
            "client %d follows %s: capacity %d, filter %s"
                .formatted(number, pattern, options.capacity(), options.filter()));
        reconnect();
      }

      void reconnect() {
        if (consumer != null) {
          engine.broker.unsubscribe(consumer);
        }
        unsettled.clear();
        ids.clear();
        if (number == 0) {
          consumer =
              engine.broker.subscribeToFilters(Optional.empty(), options, () -> signaled = true);
          engine.broker.addFilter(consumer, pattern);
        } else {
          bookmark = subscriber == null ? bookmark : subscriber.bookmark().or(() -> bookmark);
          subscriber =
              engine
                  .broker
                  .access(LocalCaller.BROKER)
                  .follow(List.of(pattern), options, bookmark, () -> signaled = true);
          consumer = subscriber.consumer();
        }
        if (number == 2) {
          consumer.expectReports();
        }
        consumer.addCredit(Integer.MAX_VALUE, 0);
        signaled = true;
      }

      void change(String topic) {
        if (number == 0 && random.nextBoolean()) {
          engine.broker.addFilter(consumer, any(FILTERS));
        } else if (number == 0) {
          engine.broker.removeFilter(consumer, any(FILTERS));
          ids.clear();
          unsettled.clear();
        } else if (random.nextInt(3) == 0) {
          consumer.seek(
              any(
                  List.of(
                      StartPosition.earliest(),
                      new StartPosition.Latest(),
                      new StartPosition.LastCommitted())));
        } else {
          consumer.settle(new Settlement.Commit(topic, 0, random.nextInt(8)), "");
        }
      }

      void poll(int max) {
        for (int left = max; signaled && left > 0; ) {
          signaled = false;
          left -= subscriber == null ? consumer.poll(this, left) : subscriber.poll(this, left);
          signaled |= left == 0;
        }
      }

      void settle() {
        for (int i = random.nextInt(12); i >= 0 && !unsettled.isEmpty(); i--) {
          Unsettled one = unsettled.remove(random.nextInt(unsettled.size()));
          Disposition how =
              switch (random.nextInt(16)) {
                case 0 -> Disposition.retry(0, "");
                case 1 -> Disposition.START;
                case 2 -> Disposition.ACCEPT_THROUGH;
                default -> Disposition.ACCEPT;
              };
          long offset = one.delivery.offset();
          boolean inFlight = consumer.isInFlight(one.delivery);
          int missed =
              number == 1
                  ? consumer.settle(List.of(one.delivery), how)
                  : consumer.settle(
                      one.cursor, how.equals(Disposition.ACCEPT_THROUGH) ? 0 : offset, offset, how);
          seen.add("%s of %s: %s, %d missed".formatted(how, one.delivery.text(), inFlight, missed));
        }
      }

      @Override
      public boolean accept(
          DeliverySource source, long offset, int attempt, QoS qos, Message message) {
        var partition = List.of(source.brokerTopic().id(), source.partitionIndex());
        if (!ids.containsKey(partition)) {
          assertThat(ids).doesNotContainValue(source.id());
          ids.put(partition, source.id());
        }
        assertThat(source.id()).isEqualTo(ids.get(partition));
        if (qos == QoS.AT_LEAST_ONCE) {
          unsettled.add(
              new Unsettled(
                  source.id(),
                  new Delivery(source.topic(), source.partitionIndex(), offset, attempt, message)));
        }
        return seen.add(
            "gets %s of %s at %d, attempt %d, %s"
                .formatted(message.text(), source.topic(), offset, attempt, qos));
      }

      @Override
      public void gone(Cursor cursor) {
        seen.add(cursor.topic() + " is gone");
      }

      @Override
      public void gap(Gap gap) {
        seen.add(gap.isCertain() ? "gap" : "possible gap");
      }

      @Override
      public void syncing() {
        throw new AssertionError("a scan that nobody asked for");
      }

      @Override
      public boolean retained(String topic, int partition, long offset, Message message) {
        throw new AssertionError("a value that nobody asked for");
      }

      @Override
      public void synced() {
        throw new AssertionError("a scan that nobody asked for");
      }
    }
  }
}
