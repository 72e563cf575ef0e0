package io.blipmq.stress;

import io.blipmq.api.BlipException;
import io.blipmq.api.BlipMQ;
import io.blipmq.api.Consumer;
import io.blipmq.api.Delivery;
import io.blipmq.api.Message;
import io.blipmq.api.Retention;
import io.blipmq.api.Settlement;
import io.blipmq.api.StartPosition;
import io.blipmq.api.SubscribeOptions;
import io.blipmq.api.Topic;
import io.blipmq.api.TopicOptions;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.BitSet;
import java.util.List;
import java.util.Queue;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.Semaphore;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.LockSupport;
import java.util.stream.IntStream;
import org.eclipse.paho.client.mqttv3.IMqttDeliveryToken;
import org.eclipse.paho.client.mqttv3.MqttCallback;
import org.eclipse.paho.client.mqttv3.MqttClient;
import org.eclipse.paho.client.mqttv3.MqttConnectOptions;
import org.eclipse.paho.client.mqttv3.MqttException;
import org.eclipse.paho.client.mqttv3.MqttMessage;
import org.eclipse.paho.client.mqttv3.persist.MemoryPersistence;

/**
 * Passes twenty times a journal's limit through it, of which one part in 200 survives. Arguments:
 * the broker's jar, a folder, and the limit in MiB. Below 1 GiB, the segments shrink with the
 * limit.
 */
final class CompactionBenchmark {
  private static final int JOB_BYTES = 2_048;
  private static final int BATCH = 100;

  /** One job in this many fails; every second of those is buried. */
  private static final int FAILING = 1_000;

  /** The session and the quiet topic each get a message after this many jobs. */
  private static final int QUIET = 500;

  private static final Duration PATIENCE = Duration.ofSeconds(60);
  private static final SubscribeOptions WORKERS = SubscribeOptions.group("workers").forJobs();
  private static final SubscribeOptions LATE =
      SubscribeOptions.group("late").from(new StartPosition.Earliest());

  private final BrokerProcess broker;
  private final int jobs;

  /** Keeps the publisher from running away from the worker. */
  private final Semaphore window = new Semaphore(20 * BATCH);

  private long refusals;
  private long peakBytes;

  private CompactionBenchmark(BrokerProcess broker, int jobs) {
    this.broker = broker;
    this.jobs = jobs;
  }

  /** Runs the benchmark. */
  public static void main(String[] arguments)
      throws IOException, InterruptedException, MqttException {
    long limit = Long.parseLong(arguments[2]) << 20;
    Path folder = Files.createTempDirectory(Path.of(arguments[1]), "compaction");
    var broker =
        new BrokerProcess(folder, Path.of(arguments[0]).toAbsolutePath())
            .with("BLIPMQ_WAL_MAX_BYTES", Long.toString(limit))
            .withJvmFlag("-Xmx512m");
    if (limit < 1 << 30) {
      broker.with("BLIPMQ_WAL_SEGMENT_SIZE_BYTES", Long.toString(limit / 16));
    }
    Runtime.getRuntime().addShutdownHook(new Thread(broker::close));
    boolean passed;
    try (broker) {
      passed =
          new CompactionBenchmark(broker, Math.toIntExact(20 * limit / JOB_BYTES / BATCH * BATCH))
              .run();
    }
    System.out.println(passed ? "compaction: passed" : "compaction: FAILED; see " + folder);
    if (passed) {
      KillLoop.delete(folder);
    }
    System.exit(passed ? 0 : 1);
  }

  private boolean run() throws IOException, InterruptedException, MqttException {
    broker.start();
    try (MqttClient session = session(new LinkedBlockingQueue<>())) {
      session.subscribe("device", 1);
      session.disconnect();
    }
    long begun = System.nanoTime();
    try (BlipMQ client = broker.client();
        BlipMQ other = broker.client();
        Consumer worker = other.subscribe("jobs", WORKERS)) {
      client
          .topics()
          .create("quiet", TopicOptions.defaults().withRetention(Retention.ofMessages(jobs)));
      CompletableFuture<Void> published = CompletableFuture.runAsync(() -> publishAll(client));
      work(worker, published);
      published.join();
    }
    double appended = broker.metric("blipmq_wal_bytes_total");
    double copied = broker.metric("blipmq_wal_compaction_written_bytes_total");
    System.out.printf(
        "compaction: %,d jobs, %,.0f MiB in %d s; %d refusals; the journal peaked at %d MiB%n",
        jobs,
        appended / (1 << 20),
        (System.nanoTime() - begun) / 1_000_000_000,
        refusals,
        peakBytes >> 20);
    System.out.printf(
        "compaction: %.0f compactions wrote %.1f MiB, which adds %.2f%%%n",
        broker.metric("blipmq_wal_compactions_total"), copied / (1 << 20), 100 * copied / appended);
    broker.kill();
    broker.start();
    return readSurvivors() && refusals == 0 && copied <= appended / 10;
  }

  private void publishAll(BlipMQ client) {
    for (int first = 0; first < jobs; first += BATCH) {
      window.acquireUninterruptibly(BATCH);
      publish(client.topic("jobs"), first, BATCH);
      if (first % QUIET == 0) {
        publish(client.topic("device"), first, 1);
        publish(client.topic("quiet"), first, 1);
        peakBytes = Math.max(peakBytes, broker.walBytes());
      }
    }
  }

  private void publish(Topic topic, int first, int count) {
    List<Message> batch =
        IntStream.range(first, first + count)
            .mapToObj(number -> NumberedPayloads.message(number, JOB_BYTES))
            .toList();
    while (true) {
      try {
        topic.publishBatch(batch).join();
        return;
      } catch (CompletionException e) {
        if (!(e.getCause() instanceof BlipException.StorageFull) || ++refusals > 1_000) {
          throw e;
        }
        LockSupport.parkNanos(100_000_000);
      }
    }
  }

  private void work(Consumer worker, CompletableFuture<Void> published)
      throws InterruptedException {
    var seen = new BitSet();
    for (int left = jobs; left > 0 && !published.isCompletedExceptionally(); ) {
      List<Delivery> done = new ArrayList<>();
      for (Delivery job : worker.receiveBatch(10 * BATCH, Duration.ofSeconds(1))) {
        int number = NumberedPayloads.number(job.payload());
        if (number % FAILING != 0) {
          done.add(job);
        } else {
          worker
              .settle(
                  number % (2 * FAILING) == 0
                      ? new Settlement.Reject(List.of(job))
                      : Settlement.Retry.withBackoff(List.of(job)))
              .join();
        }
        if (!seen.get(number)) {
          seen.set(number);
          window.release();
          left--;
        }
      }
      if (!done.isEmpty()) {
        worker.settle(new Settlement.Accept(done)).join();
      }
    }
  }

  private boolean readSurvivors() throws InterruptedException, MqttException {
    int missing = 0;
    try (BlipMQ client = broker.client()) {
      // A seek makes the failing jobs due at once.
      client.admin().seek("jobs", "workers", new StartPosition.Earliest());
      missing += read(client, "jobs", WORKERS, numbers(FAILING, 2 * FAILING));
      missing += read(client, "$dlq/jobs/workers", LATE, numbers(0, 2 * FAILING));
      missing += read(client, "quiet", LATE, numbers(0, QUIET));
    }
    BlockingQueue<byte[]> arrived = new LinkedBlockingQueue<>();
    BitSet expected = numbers(0, QUIET);
    try (MqttClient session = session(arrived)) {
      while (!expected.isEmpty()) {
        byte[] payload = arrived.poll(PATIENCE.toSeconds(), TimeUnit.SECONDS);
        if (payload == null) {
          break;
        }
        expected.clear(NumberedPayloads.number(payload));
      }
      session.disconnect();
    }
    missing += expected.cardinality();
    long survivors = numbers(0, FAILING).cardinality() + 2L * numbers(0, QUIET).cardinality();
    System.out.printf(
        "compaction: %d of %,d survivors (%d MiB) are missing after a kill%n",
        missing, survivors, (survivors * JOB_BYTES) >> 20);
    return missing == 0;
  }

  private BitSet numbers(int first, int step) {
    var numbers = new BitSet();
    for (int number = first; number < jobs; number += step) {
      numbers.set(number);
    }
    return numbers;
  }

  /** Returns how many of the expected messages do not come. */
  private static int read(BlipMQ client, String topic, SubscribeOptions group, BitSet expected)
      throws InterruptedException {
    try (Consumer consumer = client.subscribe(topic, group)) {
      while (!expected.isEmpty()) {
        List<Delivery> some = consumer.receiveBatch(10 * BATCH, PATIENCE);
        if (some.isEmpty()) {
          break;
        }
        some.forEach(one -> expected.clear(NumberedPayloads.number(one.payload())));
        consumer.settle(new Settlement.Accept(some)).join();
      }
    }
    return expected.cardinality();
  }

  private MqttClient session(Queue<byte[]> arrived) throws MqttException {
    var session =
        new MqttClient("tcp://127.0.0.1:" + broker.port(), "absent", new MemoryPersistence());
    session.setCallback(
        new MqttCallback() {
          @Override
          public void messageArrived(String topic, MqttMessage message) {
            arrived.add(message.getPayload());
          }

          @Override
          public void connectionLost(Throwable cause) {}

          @Override
          public void deliveryComplete(IMqttDeliveryToken token) {}
        });
    var options = new MqttConnectOptions();
    options.setCleanSession(false);
    session.connect(options);
    return session;
  }
}
