package io.blipmq.threads;

import io.blipmq.api.Message;
import io.blipmq.api.QoS;
import io.blipmq.api.StartPosition;
import io.blipmq.api.SubscribeOptions;
import io.blipmq.core.Broker;
import io.blipmq.core.BrokerConfig;
import io.blipmq.core.delivery.ConsumerState;
import io.blipmq.core.delivery.tail.TailPath;
import io.blipmq.core.embedded.EmbeddedBroker;
import io.blipmq.core.port.Blocking;
import io.blipmq.core.port.Environment;
import io.blipmq.core.port.TailLimits;
import io.blipmq.core.topic.DeliverySource;
import io.blipmq.core.topic.HistoryRing.Path;
import io.blipmq.core.topic.MessageScan;
import io.blipmq.core.topic.Partition;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.Random;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Future;
import java.util.concurrent.Semaphore;
import java.util.concurrent.atomic.AtomicLong;

/**
 * Publishers fill a small ring, which wraps, while eviction releases its records, and a subscriber,
 * a tail and scans read them. Each payload names its topic and offset. A subscriber must get every
 * message, and a scan must skip only what has left the history.
 */
final class RingRace {
  /** The paths that a few races must reach between them. */
  static final Set<Enum<?>> PATHS =
      Set.of(
          Path.RECYCLED_PAGE,
          Path.MOVED_OUT_OF_RING,
          Path.CUT_OFF_LENT_RECORDS,
          TailPath.DELIVERED_FROM_TAIL);

  private static final int TOPICS = 4;
  private static final int BEFORE = 6;
  private static final int EACH = 14;
  private static final int LIMIT_DIVISOR = 1_024;
  private static final int RING_BYTES = 12 << 10;

  private final AtomicLong nanos = new AtomicLong(1);
  private final Broker broker;
  private final Random random;
  private final Set<Enum<?>> reached;
  private final CompletableFuture<Void> survived = new CompletableFuture<>();

  /** Creates a race that adds the paths that it reaches to a thread-safe set. */
  RingRace(long seed, Set<Enum<?>> reached) {
    this.reached = reached;
    random = new Random(seed * 0x9E3779B97F4A7C15L);
    var environment =
        new Environment(
            nanos::get,
            () -> Instant.ofEpochMilli(1),
            new Random(seed),
            true,
            false,
            LIMIT_DIVISOR);
    broker =
        Broker.open(
            BrokerConfig.defaults(64 << 20),
            Optional.empty(),
            environment.withTails(new TailLimits(0, 0)));
    broker.historyRing().limit(RING_BYTES);
  }

  void run() {
    publish(0, TOPICS, 0, BEFORE - 3);
    // This round finds the topics busy, and turns the ring on.
    round();
    publish(0, TOPICS, BEFORE - 3, BEFORE);
    List<Runnable> parts =
        new ArrayList<>(
            List.<Runnable>of(
                () -> publish(0, TOPICS / 2, BEFORE, EACH),
                () -> publish(TOPICS / 2, TOPICS, BEFORE, EACH),
                () -> repeat(2, this::round),
                () -> repeat(2 * TOPICS, () -> anyPartition().memoryEviction().evictIdle()),
                () -> repeat(TOPICS, this::scan),
                new Subscriber("p/0", 1)));
    // A tail announces chunks in all topics, so scans are the only readers of some without it.
    if (random.nextBoolean()) {
      parts.add(new Subscriber("p/#", TOPICS));
    }
    CompletableFuture<?>[] running =
        parts.stream()
            .map(part -> CompletableFuture.runAsync(part, task -> new Racer(task).start()))
            .toArray(CompletableFuture<?>[]::new);
    // A failed reader or publisher may leave the others waiting.
    for (CompletableFuture<?> part : running) {
      var _ = part.thenApply(_ -> true).exceptionally(survived::completeExceptionally);
    }
    CompletableFuture.anyOf(survived, CompletableFuture.allOf(running)).join();
    survived.complete(null);
    survived.join();
    broker.checkInvariants();
    broker.close();
  }

  private static void repeat(int times, Runnable action) {
    for (int i = 0; i < times; i++) {
      action.run();
    }
  }

  private static String payload(String topic, long offset) {
    return (topic + "@" + offset + " ").repeat(100 + (int) (offset * 7 % 40));
  }

  private static void check(String topic, long offset, Message message) {
    if (!message.text().equals(payload(topic, offset))) {
      throw new AssertionError(topic + " has at offset " + offset + ": " + message.text());
    }
  }

  private void publish(int firstTopic, int endTopic, int from, int to) {
    var embedded = new EmbeddedBroker(broker);
    for (int offset = from; offset < to; offset++) {
      for (int i = firstTopic; i < endTopic; i++) {
        String topic = "p/" + i;
        var message = Message.builder(payload(topic, offset)).key(offset % 3 == 0 ? topic : null);
        embedded.topic(topic).publishAsync(message.build()).join();
      }
    }
  }

  private void round() {
    nanos.addAndGet(1_100_000_000);
    broker.runTimers();
  }

  private Partition anyPartition() {
    return broker.topic("p/" + random.nextInt(TOPICS)).partitions().getFirst();
  }

  private void scan() {
    Partition partition = anyPartition();
    long end = partition.visible();
    long[] next = {0};
    MessageScan.run(
        partition,
        0,
        end,
        (offset, message) -> {
          check(partition.topic().name(), offset, message);
          checkGone(partition, next[0], offset);
          next[0] = offset + 1;
          // Few schedules would pause a scan for a whole eviction.
          if (random.nextInt(4) == 0) {
            partition.memoryEviction().evictIdle();
          }
          return true;
        });
    checkGone(partition, next[0], end);
  }

  private static void checkGone(Partition partition, long from, long to) {
    if (from < to && partition.firstKept() < to) {
      throw new AssertionError("a scan has skipped from offset " + from + " to " + to);
    }
  }

  private final class Subscriber implements Runnable {
    private final Semaphore ready = new Semaphore(0);
    private final long[] next = new long[TOPICS];
    private final ConsumerState consumer;
    private final int messages;

    Subscriber(String pattern, int topics) {
      var options = SubscribeOptions.unnamed().withQos(QoS.AT_MOST_ONCE);
      consumer = broker.subscribe(pattern, options.from(StartPosition.latest()), ready::release);
      consumer.addCredit(Integer.MAX_VALUE, 0);
      messages = topics * (EACH - BEFORE);
    }

    @Override
    public void run() {
      for (int left = messages; left > 0; ) {
        ready.drainPermits();
        int taken = consumer.poll(this::accept, 2);
        left -= taken;
        if (left > 0 && taken < 2) {
          ready.acquireUninterruptibly();
        }
      }
    }

    private boolean accept(
        DeliverySource source, long offset, int attempt, QoS qos, Message message) {
      String topic = source.brokerTopic().name();
      check(topic, offset, message);
      long expected = BEFORE + next[Integer.parseInt(topic.substring(2))]++;
      if (offset != expected) {
        throw new AssertionError(topic + " gave offset " + offset + ", not " + expected);
      }
      return true;
    }
  }

  /** Learns the engine's rare paths, and the failures that the maintenance round survives. */
  private final class Racer extends Thread implements Blocking.OnlyThread {
    Racer(Runnable task) {
      super(task);
    }

    @Override
    public void complete(Future<?> future) {
      throw new AssertionError("a wait for the log, but there is none");
    }

    @Override
    public void later(Runnable task) {
      throw new AssertionError("a task for the log, but there is none");
    }

    @Override
    public void survived(Throwable failure) {
      survived.completeExceptionally(failure);
    }

    @Override
    public void reached(Enum<?> path) {
      reached.add(path);
    }
  }
}
