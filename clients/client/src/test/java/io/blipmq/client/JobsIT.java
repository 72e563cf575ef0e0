package io.blipmq.client;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import io.blipmq.api.BlipException;
import io.blipmq.api.BlipMQ;
import io.blipmq.api.Confirmation;
import io.blipmq.api.ConnectOptions;
import io.blipmq.api.Consumer;
import io.blipmq.api.Delivery;
import io.blipmq.api.JobId;
import io.blipmq.api.JobStatus;
import io.blipmq.api.ListenOptions;
import io.blipmq.api.Listening;
import io.blipmq.api.Message;
import io.blipmq.api.PublishOptions;
import io.blipmq.api.Routing;
import io.blipmq.api.Settlement;
import io.blipmq.api.SubscribeOptions;
import io.blipmq.api.SubscriptionStats;
import io.blipmq.api.Topic;
import io.blipmq.api.TopicOptions;
import io.blipmq.core.Broker;
import io.blipmq.core.BrokerConfig;
import io.blipmq.core.embedded.EmbeddedBroker;
import io.blipmq.core.port.Environment;
import io.blipmq.gateway.Gateway;
import io.blipmq.gateway.GatewayConfig;
import io.blipmq.gateway.connection.auth.Authenticator;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.time.Duration;
import java.time.InstantSource;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Optional;
import java.util.Random;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.concurrent.FutureTask;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Workers without options, on a clock that the test moves for the broker and the clients alike. */
final class JobsIT {
  private static final Duration LONG = Duration.ofSeconds(30);
  private static final SubscribeOptions GROUP = SubscribeOptions.group("g").withMaxRetries(3);

  private final ManualTiming timing = new ManualTiming();
  private final Broker broker =
      Broker.open(
          BrokerConfig.defaults(256 << 20),
          Optional.empty(),
          new Environment(timing::nanoTime, InstantSource.system(), new Random(1), true));
  private final BlipMQ embedded = new EmbeddedBroker(broker);
  private final List<BlipMQ> clients = new ArrayList<>();
  private final List<Consumer> consumers = new ArrayList<>();
  private final ExecutorService threads = Executors.newVirtualThreadPerTaskExecutor();
  private Gateway gateway;

  @BeforeEach
  void listen() throws IOException {
    var anyPort = new InetSocketAddress(InetAddress.getLoopbackAddress(), 0);
    gateway =
        Gateway.start(GatewayConfig.on(anyPort).withEventLoops(1), broker, Authenticator.OPEN);
  }

  @AfterEach
  void close() {
    threads.shutdownNow();
    clients.forEach(BlipMQ::close);
    gateway.close();
    broker.close();
  }

  private BlipMQ connect(String address, ClientConfig config) {
    clients.add(RemoteBroker.connect(ConnectOptions.to(address), config));
    return clients.getLast();
  }

  private Consumer worker(boolean remote, SubscribeOptions options) {
    BlipMQ blip =
        remote
            ? connect("127.0.0.1:" + gateway.port(), ClientConfig.defaults().withTiming(timing))
            : embedded;
    consumers.add(blip.subscribe("t", options));
    return consumers.getLast();
  }

  private Future<JobStatus> awaiting(BlipMQ client, int offset) {
    return threads.submit(() -> client.job("t", "0:" + offset).await(Duration.ofHours(1)));
  }

  @Test
  void manyCallersWaitForTheirJobsOnOneConnection() throws Exception {
    BlipMQ client = connect("127.0.0.1:" + gateway.port(), ClientConfig.defaults());
    Consumer worker = worker(false, GROUP);
    publish(200);
    var waits = IntStream.range(0, 200).mapToObj(offset -> awaiting(client, offset)).toList();
    await().until(() -> broker.explainer().waiters().count() == 200);
    assertThat(client.job("t", "0:0").status().state()).isEqualTo(JobStatus.State.WAITING);
    for (int i = 0; i < 199; i++) {
      worker.ack(worker.receive());
    }
    await().until(() -> broker.explainer().waiters().count() == 1);
    for (var wait : waits.subList(0, 199)) {
      assertThat(wait.get().state()).isEqualTo(JobStatus.State.DONE);
    }
    threads.shutdownNow();
    assertThatThrownBy(waits.getLast()::get).hasCauseInstanceOf(InterruptedException.class);
    client.close();
    await().until(() -> broker.explainer().waiters().bytes() == 0);
  }

  private Future<JobStatus> awaitingANewJob(BlipMQ client) throws InterruptedException {
    publish(1);
    Future<JobStatus> wait = awaiting(client, 0);
    await().until(() -> broker.explainer().waiters().count() == 1);
    return wait;
  }

  @Test
  void aWaitFailsWhenTheClientGivesUpReconnecting() throws Exception {
    var once = ConnectOptions.to("127.0.0.1:" + gateway.port()).withReconnectLimit(Duration.ZERO);
    try (BlipMQ client = RemoteBroker.connect(once, ClientConfig.defaults())) {
      Future<JobStatus> wait = awaitingANewJob(client);
      gateway.close();
      assertThatThrownBy(wait::get).hasCauseInstanceOf(BlipException.Disconnected.class);
    }
  }

  @Test
  void closingTheClientEndsAWait() throws Exception {
    Duration hour = Duration.ofHours(1);
    var patient =
        new ClientConfig(hour, hour, hour, hour, hour, hour, hour, hour, 1, 1, 1, Optional.empty());
    BlipMQ client = connect("127.0.0.1:" + gateway.port(), patient);
    Future<JobStatus> wait = awaitingANewJob(client);
    assertThat(threads.submit(client::close)).succeedsWithin(LONG);
    assertThatThrownBy(wait::get).hasCauseInstanceOf(BlipException.class);
  }

  private void publish(int count) throws InterruptedException {
    for (int i = 0; i < count; i++) {
      embedded.topic("t").publish(Integer.toString(i));
    }
  }

  /** Moves the clock in steps; after each, everybody has said and heard what was due. */
  private void pass(int steps, int millisEach) {
    for (int i = 0; i < steps; i++) {
      timing.advance(Duration.ofMillis(millisEach));
      // Twice: the first question may leave before a report that was due.
      consumers.forEach(Consumer::positions);
      consumers.forEach(Consumer::positions);
      broker.runTimers();
      consumers.forEach(Consumer::positions);
    }
  }

  private SubscriptionStats stats() {
    return embedded.topics().describe("t").subscriptions().getFirst();
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  @Tag("slow")
  void slowJobsRunOnceEachAndAreNotHoarded(boolean remote) throws InterruptedException {
    publish(1_000);
    Consumer worker = worker(remote, GROUP);
    for (int i = 0; i < 1_000; i++) {
      Delivery job = worker.receive(LONG).orElseThrow();
      assertThat(List.of(job.offset(), job.attempt())).isEqualTo(List.of((long) i, 1));
      pass(i < 5 ? 4 : 1, i < 5 ? 50 : 200);
      assertThat(stats().inFlight()).isOne();
      worker.ack(job);
    }
    worker.positions();
    assertThat(stats())
        .extracting(
            SubscriptionStats::lag, SubscriptionStats::deadLettered, SubscriptionStats::delivered)
        .containsExactly(0L, 0L, 1_000L);
  }

  @Test
  void aWorkerThatHasNotBegunToReadWithholdsNoJobs() throws InterruptedException {
    Consumer late = worker(true, GROUP);
    publish(10);
    await().until(() -> stats().inFlight() == 10);
    pass(4, 500);
    Delivery job = worker(false, GROUP).tryReceive().orElseThrow();
    assertThat(List.of(job.offset(), job.attempt())).isEqualTo(List.of(0L, 1));
    for (int i = 1; i < 10; i++) {
      assertThat(late.tryReceive().map(Delivery::text)).contains(Integer.toString(i));
    }
  }

  @Test
  void timeInAFixedBufferIsNoFailure() throws InterruptedException {
    publish(100);
    Consumer worker = worker(true, GROUP.withPrefetch(100).withMaxRetries(0));
    for (int i = 0; i < 100; i++) {
      Delivery job = worker.receive(LONG).orElseThrow();
      assertThat(List.of(job.offset(), job.attempt())).isEqualTo(List.of((long) i, 1));
      pass(2, 10_000);
      worker.ack(job);
    }
    assertThat(stats().deadLettered()).isZero();
  }

  @Test
  void aBufferThatExpiresBehindALongJobKeepsItsOrderAndItsAttempts() throws InterruptedException {
    publish(20);
    Consumer worker = worker(true, GROUP.withPrefetch(20));
    Delivery first = worker.receive(LONG).orElseThrow();
    worker.extend(first, Duration.ofHours(1)).join();
    pass(20, 10_000);
    worker.ack(first);
    for (long offset = 1; offset < 20; offset++) {
      Delivery job = worker.receive(LONG).orElseThrow();
      assertThat(List.of(job.offset(), job.attempt())).isEqualTo(List.of(offset, 1));
    }
  }

  @Test
  void batchesFillUpAlthoughEachTakesAWhile() throws InterruptedException {
    publish(1_000);
    Consumer worker = worker(true, GROUP);
    List<Integer> sizes = new ArrayList<>();
    for (int i = 0; i < 3; i++) {
      pass(1, 50);
      List<Delivery> batch = worker.receiveBatch(200, i == 1 ? Duration.ZERO : LONG);
      sizes.add(batch.size());
      worker.ack(batch);
    }
    assertThat(sizes).containsExactly(32, 200, 200);
  }

  @Test
  void aProgramWhoseWaitsAreTooShortKeepsWhatArrivesLater() throws InterruptedException {
    Consumer worker = worker(true, GROUP);
    assertThat(worker.receive(Duration.ofMillis(1))).isEmpty();
    publish(1);
    pass(10, 50);
    assertThat(stats().inFlight()).isOne();
  }

  @Test
  void theFailureOfAnExpiredAttemptDoesNotUseUpTheNextOne() throws InterruptedException {
    publish(1);
    Consumer worker = worker(true, GROUP.withPrefetch(5).withMaxRetries(1));
    Delivery first = worker.receive(LONG).orElseThrow();
    pass(34, 1_000);
    worker.nack(first);
    assertThat(worker.receive(LONG).orElseThrow().attempt()).isEqualTo(2);
    assertThat(stats().deadLettered()).isZero();
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void aJobThatWaitsBehindAHangingOneOfItsKeyIsNotBuried(boolean remote)
      throws InterruptedException {
    embedded.topic("t").publish(Message.builder("hangs").key("k").build());
    embedded.topic("t").publish(Message.builder("healthy").key("k").build());
    AtomicInteger runs = new AtomicInteger();
    CountDownLatch finish = new CountDownLatch(1);
    try (Listening _ =
        listenForEver(
            worker(remote, GROUP.withMaxRetries(3).withAckDeadline(Duration.ofSeconds(5))),
            runs,
            finish)) {
      pass(100, 1_000);
      assertThat(stats().deadLettered()).isOne();
      finish.countDown();
      await().atMost(LONG).until(() -> runs.get() == 2 && stats().lag() == 0);
    }
  }

  @Test
  void aQuickWorkerGetsTheFullWindow() throws InterruptedException {
    embedded.subscribe("t", GROUP).close();
    publish(5_000);
    Consumer worker = worker(true, GROUP);
    int most = 0;
    for (int handled = 0; handled < 3_000; ) {
      List<Delivery> batch = worker.receiveBatch(1, LONG);
      worker.ack(batch);
      handled += batch.size();
      // It empties its buffer before the next deliveries come.
      batch = worker.receiveBatch(2_000, LONG);
      most = Math.max(most, (int) stats().inFlight());
      worker.ack(batch);
      handled += batch.size();
    }
    assertThat(most).isGreaterThan(SubscribeOptions.DEFAULT_PREFETCH / 4);
  }

  private Listening listenForEver(Consumer worker, AtomicInteger runs, CountDownLatch finish) {
    Listening listening =
        worker.listen(
            threads,
            ListenOptions.concurrent(2),
            _ -> {
              runs.incrementAndGet();
              finish.await();
            });
    await().atMost(LONG).until(() -> runs.get() == 1);
    return listening;
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void aListenerMayTakeAnHourAndNoLonger(boolean remote) throws InterruptedException {
    publish(1);
    AtomicInteger runs = new AtomicInteger();
    CountDownLatch finish = new CountDownLatch(1);
    Consumer worker = worker(remote, GROUP);
    try (Listening _ = listenForEver(worker, runs, finish)) {
      // Another listener of the consumer takes no extension with it.
      worker.listen(_ -> {}).close();
      pass(359, 10_000);
      assertThat(stats().redelivered()).isZero();
      pass(4, 10_000);
      await().atMost(LONG).until(() -> stats().redelivered() == 1);
      assertThat(runs).as("the retry waits behind its own attempt").hasValue(1);
      finish.countDown();
    }
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void aDeadlineOfItsOwnIsNotExtended(boolean remote) throws InterruptedException {
    publish(1);
    AtomicInteger runs = new AtomicInteger();
    CountDownLatch finish = new CountDownLatch(1);
    try (Listening _ =
        listenForEver(worker(remote, GROUP.withAckDeadline(Duration.ofSeconds(5))), runs, finish)) {
      pass(8, 1_000);
      await().atMost(LONG).until(() -> stats().redelivered() == 1);
      assertThat(runs).as("the retry waits behind its own attempt").hasValue(1);
      finish.countDown();
    }
  }

  @Test
  void aListenerThatFallsSilentLosesItsJobAtTheDeadline() throws InterruptedException {
    publish(1);
    ManualTiming frozen = new ManualTiming();
    Consumer silent =
        connect("127.0.0.1:" + gateway.port(), ClientConfig.defaults().withTiming(frozen))
            .subscribe("t", GROUP);
    CountDownLatch finish = new CountDownLatch(1);
    try (Listening _ = listenForEver(silent, new AtomicInteger(), finish)) {
      frozen.advance(Duration.ofMillis(10));
      silent.positions();
      pass(32, 1_000);
      // The silent listener gets nothing, so the job goes to another worker.
      assertThat(worker(true, GROUP).receive(LONG).map(Delivery::attempt)).contains(2);
      await().atMost(LONG).until(() -> stats().redelivered() == 1);
      finish.countDown();
    }
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void fourWorkersThatStartOneAfterTheOtherDoTwoLongJobsEach(boolean remote)
      throws InterruptedException {
    publish(8);
    List<CompletableFuture<Delivery>> jobs = new ArrayList<>();
    int[] worked = new int[4];
    int[] done = new int[4];
    for (int step = 0; step == 0 || stats().lag() > 0; step++) {
      assertThat(step).isLessThan(400);
      if (step < 4) {
        jobs.add(worker(remote, GROUP).receiveAsync());
      }
      pass(1, 50);
      for (int i = 0; i < jobs.size(); i++) {
        if (jobs.get(i).isDone() && ++worked[i] % 60 == 0) {
          consumers.get(i).ack(jobs.get(i).join());
          done[i]++;
          jobs.set(i, consumers.get(i).receiveAsync());
        }
      }
    }
    assertThat(done).containsOnly(2);
  }

  @Test
  void oneDeadlyJobAmongAThousandIsBuriedAndTheOthersAreDone() throws Exception {
    publish(1_000);
    Set<String> done = new HashSet<>();
    try (CuttingProxy proxy = new CuttingProxy(gateway.port())) {
      Consumer worker = connect(proxy.address(), ClientConfig.defaults()).subscribe("t", GROUP);
      while (done.size() < 999) {
        Delivery job = worker.receive(LONG).orElseThrow();
        if (job.text().equals("500")) {
          proxy.cut();
          await()
              .pollInterval(Duration.ofMillis(5))
              .atMost(LONG)
              .until(() -> !((RemoteConsumer) worker).isInFlight(job));
        } else {
          done.add(job.text());
          worker.ack(job);
        }
      }
    }
    List<Delivery> letters = embedded.subscribe("$dlq/t/g", GROUP).receiveBatch(10, LONG);
    assertThat(letters).extracting(Delivery::text).containsExactly("500");
    assertThat(letters.getFirst().headers().get("blip-dead-cause")).contains("worker-lost");
  }

  @Test
  void aReconnectedReaderDoesNotReplayAnotherPartitionsHistory() throws Exception {
    embedded.topics().create("t", TopicOptions.defaults().withPartitions(2));
    Topic first =
        embedded.topic("t", PublishOptions.defaults().withRouting(Routing.toPartition(0)));
    Topic second =
        embedded.topic("t", PublishOptions.defaults().withRouting(Routing.toPartition(1)));
    for (int i = 0; i < 5; i++) {
      second.publish("history");
    }
    try (CuttingProxy proxy = new CuttingProxy(gateway.port())) {
      Consumer reader =
          connect(proxy.address(), ClientConfig.defaults())
              .subscribe("t", SubscribeOptions.unnamed());
      first.publish("before");
      Delivery before = reader.receive(LONG).orElseThrow();
      assertThat(before.text()).isEqualTo("before");
      reader.ack(before);
      proxy.cut();
      first.publish("meanwhile");
      assertThat(reader.receive(LONG).orElseThrow().text()).isEqualTo("meanwhile");
      second.publish("after");
      assertThat(reader.receive(LONG).orElseThrow().text()).isEqualTo("after");
    }
  }

  @Test
  void aPatternGoesOnWhenItsTopicIsDeletedAndUsedAgain() throws InterruptedException {
    Consumer reader =
        connect("127.0.0.1:" + gateway.port(), ClientConfig.defaults())
            .subscribe("r/+", GROUP.withPrefetch(1));
    for (int i = 0; i < 5; i++) {
      embedded.topic("r/a").publish("m" + i);
      Delivery delivery = reader.receive(LONG).orElseThrow();
      assertThat(delivery.text()).isEqualTo("m" + i);
      if (i % 2 == 0) {
        reader.settle(new Settlement.Accept(List.of(delivery))).join();
      }
      embedded.topics().delete("r/a");
    }
  }

  @Test
  void aClientThatHasNotConnectedYetGivesEqualJobsTheirOwnIds() throws Exception {
    Message job = Message.builder("a").delay(Duration.ofHours(1)).build();
    try (CuttingProxy proxy = new CuttingProxy(0);
        BlipMQ client =
            BackgroundClient.open(ConnectOptions.to(proxy.address()), Optional.empty())) {
      var enqueued = new FutureTask<>(() -> client.enqueue("t", job));
      Thread caller = Thread.startVirtualThread(enqueued);
      await().until(() -> caller.getState() != Thread.State.RUNNABLE);
      proxy.target(gateway.port());
      assertThat(enqueued.get().id())
          .isNotEqualTo(JobId.of(job, 0, Confirmation.UNKNOWN_OFFSET).text());
      assertThat(enqueued.get().status().state()).isEqualTo(JobStatus.State.SCHEDULED);
    }
  }
}
