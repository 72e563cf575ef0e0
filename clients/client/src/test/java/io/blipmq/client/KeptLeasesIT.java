package io.blipmq.client;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.blipmq.api.BlipMQ;
import io.blipmq.api.CancelSignal;
import io.blipmq.api.Cancellation;
import io.blipmq.api.ConnectOptions;
import io.blipmq.api.Consumer;
import io.blipmq.api.Delivery;
import io.blipmq.api.GroupSettings;
import io.blipmq.api.Job;
import io.blipmq.api.Message;
import io.blipmq.api.Settlement;
import io.blipmq.api.SubscribeOptions;
import io.blipmq.api.TopicOptions;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Java workers of a group that keeps its leases, while the broker restarts. */
final class KeptLeasesIT {
  private static final Duration LONG = Duration.ofSeconds(20);
  private static final SubscribeOptions JOBS =
      SubscribeOptions.group("g").forJobs().withAckDeadline(Duration.ofHours(1));

  @TempDir Path folder;
  private LoopbackBroker broker;
  private CuttingProxy proxy;
  private BlipMQ client;

  @BeforeEach
  void start() {
    broker = LoopbackBroker.journaled(folder);
    proxy = new CuttingProxy(broker.port());
    client = BlipMQ.connect(ConnectOptions.to(proxy.address()));
  }

  @AfterEach
  void close() {
    client.close();
    proxy.close();
    broker.close();
  }

  /** Restarts the broker; the client cannot reach the new one until {@link #reconnect}. */
  private void restart() {
    proxy.target(0);
    broker.close();
    broker = LoopbackBroker.journaled(folder);
  }

  private void reconnect() {
    proxy.target(broker.port());
  }

  private static Delivery next(Consumer consumer) throws InterruptedException {
    return consumer.receive(LONG).orElseThrow();
  }

  private static CompletableFuture<Void> accept(Consumer consumer, Delivery delivery) {
    return consumer.settle(new Settlement.Accept(List.of(delivery)));
  }

  private long lag() {
    return client.topics().describe("t").subscriptions().getFirst().lag();
  }

  @Test
  void runningJobsStayWithTheirWorkerAndTheOthersFlow() throws InterruptedException {
    Consumer worker = client.subscribe("t", JOBS.withPrefetch(3));
    assertThat(client.topics().groupSettings("t", "g"))
        .isEqualTo(GroupSettings.jobs().withAckDeadline(Duration.ofHours(1)));
    client.topic("t").publish(Message.builder("long").key("k").build());
    client.topic("t").publish("ends during the outage");
    Delivery running = next(worker);
    Delivery ending = next(worker);

    restart();
    worker.ack(ending);
    try (BlipMQ direct = broker.connect()) {
      Consumer other = direct.subscribe("t", JOBS);
      direct.topic("t").publish(Message.builder("behind the long one").key("k").build());
      direct.topic("t").publish("new");
      Delivery flows = next(other);
      assertThat(flows.text()).isEqualTo("new");
      accept(other, flows).join();
    }
    reconnect();

    worker.extend(running, Duration.ofHours(2)).join();
    accept(worker, running).join();
    Delivery behind = next(worker);
    assertThat(behind.text()).isEqualTo("behind the long one");
    accept(worker, behind).join();
    assertThat(lag()).isZero();
  }

  @Test
  void runningJobsOfAPatternTopicKeepTheirNames() throws InterruptedException {
    client.topics().create("t/#", TopicOptions.defaults());
    Consumer worker = client.subscribe("t/#", JOBS.withPrefetch(3));
    for (String name : List.of("t/a", "t/b", "t/a")) {
      client.publish(name, "job");
    }
    List<Delivery> running = List.of(next(worker), next(worker), next(worker));

    restart();
    reconnect();
    worker.settle(new Settlement.AcceptThrough(running.getLast())).join();
    assertThat(worker.positions().getFirst().lag()).isEqualTo(1);
    client.publish("t/c", "new");
    Delivery later = next(worker);
    assertThat(later.topic()).isEqualTo("t/c");
    worker.settle(new Settlement.Accept(List.of(running.get(1), later))).join();
    assertThat(worker.positions().getFirst().lag()).isZero();
  }

  @Test
  void aJobOutlastsTwoRestartsAndTheWorkerKeepsItsPrefetch() throws InterruptedException {
    Consumer worker = client.subscribe("t", JOBS.withPrefetch(1));
    client.topic("t").publish("long");
    Delivery running = next(worker);
    for (int i = 0; i < 2; i++) {
      restart();
      reconnect();
      worker.extend(running, Duration.ofMinutes(1)).join();
    }
    worker.ack(running);
    await().until(() -> lag() == 0);

    for (String text : List.of("a", "b", "c")) {
      client.topic("t").publish(text);
      Delivery job = next(worker);
      assertThat(job.text()).isEqualTo(text);
      worker.ack(job);
    }
  }

  @Test
  void aWorkerHearsOfACancellationThatCameWhileItWasAway() throws InterruptedException {
    Consumer worker = client.subscribe("t", JOBS);
    Job job = client.enqueue("t", Message.of("long"));
    Delivery running = next(worker);
    CancelSignal signal = worker.cancelSignal(running);

    restart();
    try (BlipMQ direct = broker.connect()) {
      assertThat(direct.job("t", job.id()).cancel()).isEqualTo(Cancellation.RUNNING);
    }
    reconnect();

    assertThat(signal.whenCanceled()).succeedsWithin(LONG);
    accept(worker, running).join();
    assertThat(job.status()).hasToString("dropped: it was canceled");
  }
}
