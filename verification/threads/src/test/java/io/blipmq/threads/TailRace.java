package io.blipmq.threads;

import io.blipmq.api.Durability;
import io.blipmq.api.ErrorCode;
import io.blipmq.api.Gap;
import io.blipmq.api.Message;
import io.blipmq.api.QoS;
import io.blipmq.api.SubscribeOptions;
import io.blipmq.api.TopicOptions;
import io.blipmq.core.Broker;
import io.blipmq.core.BrokerConfig;
import io.blipmq.core.access.PublishBatcher;
import io.blipmq.core.access.Subscriber;
import io.blipmq.core.access.SubscriberSink;
import io.blipmq.core.admin.LocalCaller;
import io.blipmq.core.delivery.Disposition;
import io.blipmq.core.delivery.Subscription;
import io.blipmq.core.delivery.tail.TailPartition;
import io.blipmq.core.embedded.EmbeddedBroker;
import io.blipmq.core.port.Environment;
import io.blipmq.core.port.TailLimits;
import io.blipmq.core.topic.BrokerTopic;
import io.blipmq.core.topic.DeliverySource;
import io.blipmq.core.topic.IndexingReader;
import io.blipmq.core.topic.PublishListener;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.Random;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Semaphore;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;

/**
 * Publishers race with viewers of a tail that join, fall behind, catch up and resume. Each viewer
 * must get each publisher's messages once and in order. No timer wakes a viewer, so a lost wake-up
 * is a deadlock. In a crowd, the messages have QoS 0, and their topics are born light, wake and go
 * back.
 */
final class TailRace {
  private static final int PUBLISHERS = 2;
  private static final int EACH = 6;
  private static final int TOPICS = 3;
  private static final int CROWD = 40;

  private final Broker broker;
  private final Random random;
  private final boolean crowded;
  private final AtomicLong nanos = new AtomicLong(1);

  TailRace(long seed, boolean crowded) {
    this.crowded = crowded;
    random = new Random(seed * 0x9E3779B97F4A7C15L);
    var limits = new TailLimits(random.nextInt(TOPICS), random.nextBoolean() ? 0 : Long.MAX_VALUE);
    var environment =
        new Environment(
            nanos::get, () -> Instant.ofEpochMilli(1), new Random(seed), true, false, 64);
    broker =
        Broker.open(
            BrokerConfig.defaults(64 << 20), Optional.empty(), environment.withTails(limits));
    for (int i = 0; crowded && i < CROWD; i++) {
      broker.admin().create((i < TOPICS ? "f/crowd" : "crowd/") + i, TopicOptions.defaults());
    }
  }

  void run() {
    List<Runnable> parts =
        new ArrayList<>(
            List.<Runnable>of(
                new Viewer(), new Viewer(), crowded ? this::wakeAndTakeBack : this::takeBacklogs));
    for (int i = 0; i < PUBLISHERS; i++) {
      int first = i * EACH;
      parts.add(crowded ? new Sensor(first) : () -> publish(first));
    }
    parts.stream()
        .map(part -> CompletableFuture.runAsync(part, Thread.ofPlatform()::start))
        .toList()
        .forEach(CompletableFuture::join);
    expect("the lag", broker.lag(), 0);
    broker.readers("f/0").forEach(Subscription::checkInvariants);
    broker.close();
  }

  private static void expect(String what, long actual, long expected) {
    if (actual != expected) {
      throw new AssertionError(what + " is " + actual + ", not " + expected);
    }
  }

  private void publish(int first) {
    var embedded = new EmbeddedBroker(broker);
    for (int i = first; i < first + EACH; i++) {
      embedded
          .topic("f/" + random.nextInt(TOPICS))
          .publishAsync(Message.of(Integer.toString(i)))
          .join();
    }
  }

  private final class Sensor implements Runnable, PublishBatcher.Owner {
    private final int first;

    Sensor(int first) {
      this.first = first;
    }

    @Override
    public void run() {
      PublishBatcher batcher = new PublishBatcher(this);
      for (int i = first; i < first + EACH; i++) {
        String name = "f/" + random.nextInt(TOPICS);
        Message message =
            Message.builder(Integer.toString(i)).qos(QoS.AT_MOST_ONCE).createdMillis(1).build();
        BrokerTopic awake = broker.access(LocalCaller.BROKER).topicUnlessLight(name);
        if (awake == null) {
          batcher.addLight(broker.access(LocalCaller.BROKER), name, message);
        } else {
          batcher.add(awake, message, null);
        }
        if (random.nextBoolean()) {
          batcher.flush();
        }
      }
      batcher.flush();
    }

    @Override
    public PublishListener listenerFor(String topic, Message message) {
      return new PublishListener() {
        @Override
        public void confirmed(int partition, long firstOffset, int count, Durability durability) {}

        @Override
        public void refused(ErrorCode code, String text) {
          throw new AssertionError(text);
        }
      };
    }

    @Override
    public void published() {}
  }

  private void wakeAndTakeBack() {
    for (int i = 0; i < EACH; i++) {
      var ignored = broker.findTopic("f/" + random.nextInt(TOPICS));
      for (int round = 0; round < 2; round++) {
        nanos.addAndGet(TimeUnit.SECONDS.toNanos(1));
        broker.runTimers();
      }
    }
  }

  /** Does what a shortage of memory does to the viewers that are behind. */
  private void takeBacklogs() {
    for (int i = 0; i < EACH; i++) {
      for (IndexingReader reader : broker.topic("f/" + i % TOPICS).indexes()) {
        ((TailPartition) reader).giveWay(Long.MAX_VALUE);
      }
    }
  }

  private final class Viewer implements Runnable, SubscriberSink {
    private final Semaphore ready = new Semaphore(0);
    private final int[] next = new int[PUBLISHERS];
    private final List<Runnable> acknowledgements = new ArrayList<>();
    private Subscriber subscriber = follow(Optional.empty());

    private Subscriber follow(Optional<String> after) {
      Subscriber opened =
          broker
              .access(LocalCaller.BROKER)
              .follow(List.of("f/#"), SubscribeOptions.unnamed(), after, ready::release);
      opened.consumer().addCredit(Integer.MAX_VALUE, 0);
      return opened;
    }

    @Override
    public void run() {
      for (int left = PUBLISHERS * EACH; left > 0; ) {
        ready.drainPermits();
        int taken = subscriber.poll(this, 2);
        left -= taken;
        acknowledgements.forEach(Runnable::run);
        acknowledgements.clear();
        subscriber.advance();
        if (left > 0 && random.nextInt(4) == 0) {
          broker.unsubscribe(subscriber.consumer());
          subscriber = follow(subscriber.bookmark());
        } else if (left > 0 && taken < 2) {
          ready.acquireUninterruptibly();
        }
      }
    }

    @Override
    public boolean accept(
        DeliverySource source, long offset, int attempt, QoS qos, Message message) {
      int number = Integer.parseInt(message.text());
      expect("a message's number", number % EACH, next[number / EACH]++);
      return qos == QoS.AT_MOST_ONCE
          || acknowledgements.add(() ->
              expect(
                  "the number of missed acknowledgements",
                  subscriber.consumer().settle(source.id(), offset, offset, Disposition.ACCEPT),
                  0));
    }

    @Override
    public void gap(Gap gap) {
      throw new AssertionError(gap);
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
