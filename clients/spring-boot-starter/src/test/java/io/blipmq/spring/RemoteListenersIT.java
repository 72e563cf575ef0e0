package io.blipmq.spring;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.blipmq.api.BlipMQ;
import io.blipmq.api.Consumer;
import io.blipmq.api.Delivery;
import io.blipmq.api.Message;
import io.blipmq.api.SubscribeOptions;
import io.blipmq.api.SubscriptionStats;
import io.blipmq.core.port.Environment;
import io.blipmq.gateway.connection.auth.Authenticator;
import java.io.IOException;
import java.time.Duration;
import java.time.InstantSource;
import java.util.ArrayList;
import java.util.List;
import java.util.Random;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.Flow;
import java.util.concurrent.Future;
import java.util.concurrent.FutureTask;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.Predicate;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.reactivestreams.FlowAdapters;
import org.springframework.boot.autoconfigure.AutoConfigurations;
import org.springframework.boot.autoconfigure.context.LifecycleAutoConfiguration;
import reactor.core.publisher.Flux;
import reactor.core.publisher.Mono;

/** Listeners whose broker is behind a socket. The broker's time moves only when a test moves it. */
final class RemoteListenersIT {
  private static final Duration LONG = Duration.ofSeconds(30);

  /** Longer than the ack deadline, and than the second after which a buffer is taken back. */
  private static final Duration PAST_THE_DEADLINE = Duration.ofSeconds(2);

  private final AtomicLong nanos = new AtomicLong(1);
  private final CapturedLog log = new CapturedLog();
  private final QuickRetryBroker broker =
      new QuickRetryBroker(
          QuickRetryBroker.on(0),
          Authenticator.OPEN,
          new Environment(nanos::get, InstantSource.system(), new Random(1), true));
  private final BlipMQ client = broker.connect();

  /** Each call of a listener, as text and attempt. */
  private final BlockingQueue<String> calls = new LinkedBlockingQueue<>();

  /** Ends the jobs that take long. */
  private final CompletableFuture<Void> release = new CompletableFuture<>();

  @AfterEach
  void stop() {
    release.complete(null);
    client.close();
    broker.close();
    log.close();
  }

  private void called(Delivery job) {
    calls.add(job.text() + "#" + job.attempt());
  }

  private SubscriptionStats group(String topic) {
    return client.topics().describe(topic).subscriptions().stream()
        .filter(group -> group.name().equals("workers"))
        .findFirst()
        .orElseThrow();
  }

  private void advance(Duration by) {
    nanos.addAndGet(by.toNanos());
    broker.runTimers();
  }

  private void awaitSettled(String topic) {
    await().atMost(LONG).until(() -> group(topic).lag() == 0);
  }

  /** Lets backoffs end while it waits. That uses less than a minute of the broker's time. */
  private void awaitSettledWithRetries(String topic) {
    await()
        .atMost(LONG)
        .until(() -> {
          advance(Duration.ofMillis(20));
          return group(topic).lag() == 0;
        });
  }

  private Delivery deadLetter(String topic) throws InterruptedException {
    try (Consumer dead = client.topic("$dlq/" + topic + "/workers").subscribe("reader")) {
      return dead.receive(LONG).orElseThrow();
    }
  }

  /** Lets the broker's default deadline pass for the running job of each topic. */
  private void outlastTheDeadline(List<String> topics) {
    for (String topic : topics) {
      await().atMost(LONG).until(() -> broker.hasStartedJob(topic, "workers"));
    }
    advance(PAST_THE_DEADLINE);
  }

  static class Failing {
    @BlipListener(topic = "checked", group = "workers", ackDeadline = "1m", maxRetries = 1)
    void checked(String job) throws IOException {
      throw new IOException("no such customer");
    }

    @BlipListener(topic = "error", group = "workers", maxRetries = 0)
    void error(String job) {
      throw new AssertionError("impossible");
    }

    @BlipListener(topic = "typed", group = "workers")
    void typed(List<Integer> job) {}
  }

  @Test
  void failuresAreLoggedAndShownByTheDeadLetter() {
    broker
        .application()
        .withBean(Failing.class, Failing::new)
        .run(context -> {
          for (String topic : List.of("checked", "error", "typed")) {
            client.topic(topic).publish("job");
          }
          awaitSettled("error");
          awaitSettled("typed");
          awaitSettledWithRetries("checked");
          assertThat(deadLetter("checked").headers().get("blip-dead-detail"))
              .contains("java.io.IOException: no such customer");
          assertThat(deadLetter("error").headers().get("blip-dead-detail"))
              .contains("java.lang.AssertionError: impossible");
          assertThat(deadLetter("typed").headers().get("blip-dead-cause")).contains("rejected");
        });
    String failed = "event=listener_failed method=Failing.checked topic=checked offset=0 attempt=";
    assertThat(log.lines())
        .contains(
            failed + "1 java.io.IOException: no such customer",
            failed + "2 java.io.IOException: no such customer")
        .anyMatch(line -> line.startsWith("event=payload_unreadable method=Failing.typed"));
  }

  class Asynchronous {
    private CompletableFuture<Void> work(Delivery job) {
      called(job);
      return release.thenRun(() -> {
        if (job.text().equals("bad")) {
          throw new IllegalStateException("failed later");
        }
      });
    }

    @BlipListener(topic = "stage", group = "workers", maxRetries = 0)
    CompletionStage<Void> stage(Delivery job) {
      return work(job).minimalCompletionStage();
    }

    @BlipListener(topic = "future", group = "workers", maxRetries = 0)
    Future<?> future(Delivery job) {
      FutureTask<?> task = new FutureTask<>(() -> work(job).get());
      Thread.startVirtualThread(task);
      return task;
    }

    @BlipListener(topic = "mono", group = "workers", maxRetries = 0)
    Mono<Void> mono(Delivery job) {
      return Mono.fromFuture(() -> work(job));
    }

    @BlipListener(topic = "flow", group = "workers", maxRetries = 0)
    Flow.Publisher<Integer> flow(Delivery job) {
      return FlowAdapters.toFlowPublisher(Flux.range(0, 3).concatWith(mono(job).thenReturn(3)));
    }
  }

  @Test
  void theOutcomeOfAnAsynchronousResultSettlesTheMessage() {
    List<String> topics = List.of("stage", "future", "mono", "flow");
    broker
        .application()
        .withBean(Asynchronous.class, Asynchronous::new)
        .run(context -> {
          for (String topic : topics) {
            client.topic(topic).publish("good");
            client.topic(topic).publish("bad");
            assertThat(calls.take()).isEqualTo("good#1");
          }
          outlastTheDeadline(topics);
          topics.forEach(topic -> assertThat(group(topic).lag()).as(topic).isEqualTo(2));
          release.complete(null);
          for (String topic : topics) {
            Delivery letter = deadLetter(topic);
            assertThat(letter.text()).isEqualTo("bad");
            assertThat(letter.headers().get("blip-dead-detail").orElseThrow())
                .endsWith("java.lang.IllegalStateException: failed later");
            awaitSettled(topic);
            assertThat(group(topic).deadLettered()).isEqualTo(1);
          }
        });
  }

  class Slow {
    @BlipListener(topic = "jobs", group = "workers")
    void work(Delivery job) {
      called(job);
      release.join();
    }
  }

  class SlowWithPrefetch {
    @BlipListener(topic = "jobs", group = "workers", prefetch = 20, maxRetries = 0)
    void work(Delivery job) {
      called(job);
      release.join();
    }
  }

  /** Publishes 50 jobs, the first of which outlasts the deadline. */
  private void runFiftyJobs(Predicate<SubscriptionStats> held) throws InterruptedException {
    for (int i = 0; i < 50; i++) {
      client.topic("jobs").publish("" + i);
    }
    await().atMost(LONG).until(() -> !calls.isEmpty());
    await().atMost(LONG).until(() -> held.test(group("jobs")));
    long inFlight = group("jobs").inFlight();
    outlastTheDeadline(List.of("jobs"));
    // The broker has taken the buffer back. It refills it once the client has emptied its own.
    await().atMost(LONG).until(() -> group("jobs").inFlight() >= inFlight);
    release.complete(null);
    awaitSettled("jobs");
    assertThat(calls)
        .containsExactlyElementsOf(IntStream.range(0, 50).mapToObj(i -> i + "#1").toList());
    assertThat(group("jobs").deadLettered()).isZero();
  }

  @Test
  void aLongJobAndThoseBehindItRunOnce() {
    broker
        .application()
        .withBean(Slow.class, Slow::new)
        .run(context -> runFiftyJobs(group -> group.inFlight() <= 2));
  }

  @Test
  void waitingInThePrefetchIsNoAttempt() {
    broker
        .application()
        .withBean(SlowWithPrefetch.class, SlowWithPrefetch::new)
        .run(context -> runFiftyJobs(group -> group.inFlight() == 20));
  }

  class Limited {
    @BlipListener(topic = "fixed", group = "workers", ackDeadline = "${limit}", maxRetries = 0)
    void fixed(String job) {
      release.join();
    }

    @BlipListener(topic = "capped", group = "workers", maxProcessingTime = "100ms", maxRetries = 0)
    void capped(String job) {
      release.join();
    }
  }

  @Test
  void aJobThatHangsFailsAtTheDeadlineOrTheLimitOfTheAnnotation() {
    broker
        .application()
        .withPropertyValues("limit=5ms")
        .withBean(Limited.class, Limited::new)
        .run(context -> {
          try {
            assertThat(client.topics().groupSettings("fixed", "workers").ackDeadline())
                .contains(Duration.ofMillis(5));
            client.topic("fixed").publish("job");
            client.topic("capped").publish("job");
            outlastTheDeadline(List.of("fixed", "capped"));
            for (String topic : List.of("fixed", "capped")) {
              assertThat(deadLetter(topic).headers().get("blip-dead-cause")).contains("deadline");
            }
          } finally {
            release.complete(null);
          }
        });
  }

  class Keyed {
    @BlipListener(topic = "jobs", group = "workers", concurrency = 4, ackDeadline = "1m")
    void work(Delivery job) {
      if (job.offset() % 7 == 0 && job.attempt() == 1) {
        throw new IllegalStateException("not yet");
      }
      calls.add(job.text());
    }
  }

  @Test
  void keyOrderHoldsThroughFailures() throws InterruptedException {
    List<String> sent = new ArrayList<>();
    for (int i = 0; i < 90; i++) {
      String key = "k" + i % 3;
      sent.add(key + "-" + i);
      client.topic("jobs").publish(Message.builder(sent.getLast()).key(key).build());
    }
    broker
        .application()
        .withBean(Keyed.class, Keyed::new)
        .run(context -> awaitSettledWithRetries("jobs"));
    for (String key : List.of("k0", "k1", "k2")) {
      assertThat(calls.stream().filter(text -> text.startsWith(key)))
          .containsExactlyElementsOf(sent.stream().filter(text -> text.startsWith(key)).toList());
    }
  }

  class Prioritized {
    @BlipListener(
        topic = "jobs/+",
        group = "workers",
        ackDeadline = "1m",
        priority = {"${first}", "jobs/normal"})
    void work(String job) {
      calls.add(job);
    }
  }

  @Test
  void urgentJobsComeFirst() throws InterruptedException {
    for (String kind : List.of("bulk", "normal", "urgent", "bulk", "normal", "urgent")) {
      client.topic("jobs/" + kind).publish(kind);
    }
    broker
        .application()
        .withPropertyValues("first=jobs/urgent")
        .withBean(Prioritized.class, Prioritized::new)
        .run(context -> await().atMost(LONG).until(() -> calls.size() == 6));
    assertThat(calls).containsExactly("urgent", "urgent", "normal", "normal", "bulk", "bulk");
  }

  @Test
  void shutdownFinishesTheRunningJobAndReturnsTheOthers() throws InterruptedException {
    client.topic("jobs").publish("running");
    client.topic("jobs").publish("waiting");
    broker
        .application()
        .withBean(SlowWithPrefetch.class, SlowWithPrefetch::new)
        .run(context -> {
          assertThat(calls.take()).isEqualTo("running#1");
          await().atMost(LONG).until(() -> group("jobs").inFlight() == 2);
          BlipListeners listeners = context.getBean(BlipListeners.class);
          Thread closing = Thread.startVirtualThread(context::close);
          await().atMost(LONG).until(() -> !listeners.isRunning());
          outlastTheDeadline(List.of("jobs"));
          assertThat(closing.isAlive()).isTrue();
          release.complete(null);
          closing.join();
        });
    assertThat(calls).isEmpty();
    try (Consumer next = client.topic("jobs").subscribe("workers")) {
      assertThat(next.receive(LONG).map(Delivery::text)).contains("waiting");
    }
    assertThat(group("jobs").lag()).isEqualTo(1);
  }

  @Test
  void shutdownGivesUpOnAJobThatHangsAndAnotherWorkerGetsIt() throws InterruptedException {
    client.topic("jobs").publish("hangs");
    broker
        .application()
        .withConfiguration(AutoConfigurations.of(LifecycleAutoConfiguration.class))
        .withPropertyValues("spring.lifecycle.timeout-per-shutdown-phase=50ms")
        .withBean(Slow.class, Slow::new)
        .run(context -> assertThat(calls.take()).isEqualTo("hangs#1"));
    try (Consumer next = client.subscribe("jobs", SubscribeOptions.group("workers"))) {
      assertThat(next.receive(LONG).map(Delivery::text)).contains("hangs");
    }
  }
}
