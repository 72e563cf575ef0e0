package io.blipmq.core.embedded;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.catchThrowable;
import static org.awaitility.Awaitility.await;

import io.blipmq.api.BlipException;
import io.blipmq.api.BlipMQ;
import io.blipmq.api.Consumer;
import io.blipmq.api.Delivery;
import io.blipmq.api.DeliveryListener;
import io.blipmq.api.ListenOptions;
import io.blipmq.api.Listening;
import io.blipmq.api.Message;
import io.blipmq.api.QoS;
import io.blipmq.api.Requester;
import io.blipmq.api.StartPosition;
import io.blipmq.api.SubscribeOptions;
import io.blipmq.api.Topic;
import io.blipmq.api.internal.listener.StandardConsumer;
import java.lang.reflect.InvocationHandler;
import java.lang.reflect.Proxy;
import java.time.Duration;
import java.util.List;
import java.util.Set;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Flow;
import java.util.concurrent.ForkJoinPool;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.SynchronousQueue;
import java.util.concurrent.ThreadPoolExecutor;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Listeners, Flow subscribers and requests on the executors and threads that programs use. */
final class ListenerThreadsTest {
  private static final Duration LONG = Duration.ofSeconds(30);
  private static final ListenOptions QUIET = ListenOptions.inTurn().withFailures((_, _) -> {});

  private final BlipMQ bus = BlipMQ.open();
  private final Consumer consumer = bus.subscribe("t", "g");
  private final ExecutorService single = Executors.newSingleThreadExecutor();
  private final BlockingQueue<String> seen = new LinkedBlockingQueue<>();
  private final CompletableFuture<Void> release = new CompletableFuture<>();

  @AfterEach
  void close() {
    release.complete(null);
    bus.close();
    single.shutdownNow();
  }

  private void publish(String... texts) throws InterruptedException {
    for (String text : texts) {
      bus.topic("t").publish(Message.builder(text).key("k").retained().build());
    }
  }

  private void see(Delivery delivery) {
    seen.add(delivery.text());
  }

  private void expect(String... texts) {
    await().atMost(LONG).until(() -> seen.size() >= texts.length);
    assertThat(seen).containsExactly(texts);
  }

  private void seeAndInterrupt(Delivery delivery) {
    seen.add(Thread.currentThread().isInterrupted() ? "interrupted" : delivery.text());
    Thread.currentThread().interrupt();
  }

  @Test
  void onMessageKeepsOneThreadThatParksWhenIdleAndEndsWithIt() throws Exception {
    Set<Thread> threads = ConcurrentHashMap.newKeySet();
    publish("a", "b");
    Listening listening =
        consumer.onMessage(delivery -> {
          threads.add(Thread.currentThread());
          seeAndInterrupt(delivery);
        });
    expect("a", "b");
    Thread own = threads.iterator().next();
    await().until(() -> own.getState() == Thread.State.WAITING);
    publish("c");
    expect("a", "b", "c");

    listening.close();

    assertThat(threads).containsExactly(own);
    assertThat(own.join(LONG)).isTrue();
    assertThat(consumer.position().committed()).isEqualTo(3);
  }

  @Test
  void anInterruptDoesNotReachTheNextMessageOfItsKey() throws Exception {
    publish("a", "b", "c");
    single.execute(release::join);
    consumer.listen(single, ListenOptions.concurrent(2), this::seeAndInterrupt);
    release.complete(null);
    expect("a", "b", "c");
  }

  @Test
  void aPoolWithoutAQueueNeedsNoSpareThread() throws Exception {
    publish("a", "b", "c");
    try (var pool = new ThreadPoolExecutor(0, 1, 1, TimeUnit.MINUTES, new SynchronousQueue<>());
        Listening _ = consumer.listen(pool, this::see)) {
      expect("a", "b", "c");
    }
  }

  @Test
  void anExecutorThatThrowsEndsTheListenerAndReturnsItsMessage() throws Exception {
    var broken = new IllegalStateException("broken");
    Listening listening =
        consumer.listen(
            _ -> {
              throw broken;
            },
            QUIET,
            this::see);
    publish("a");
    assertThat(listening.ended().exceptionNow()).isSameAs(broken);
    assertThat(consumer.receive().text()).isEqualTo("a");
  }

  @Test
  void aDirectExecutorRunsOnThePublishersThreadButNotOnTheBrokers() throws Exception {
    consumer.listen(Runnable::run, _ -> seen.add(Thread.currentThread().getName()));
    publish("a");
    bus.topic("t").publish(Message.builder("b").delay(Duration.ofMillis(200)).build());
    expect(Thread.currentThread().getName(), "blipmq-callback");
  }

  @Test
  void closingReturnsTheMessageOfADroppedTask() throws Exception {
    var _ = single.submit(() -> release.get());
    Listening listening = consumer.listen(single, this::see);
    publish("a");
    single.shutdownNow();

    listening.close();

    assertThat(consumer.receive(LONG).orElseThrow().text()).isEqualTo("a");
    assertThat(seen).isEmpty();
  }

  @Test
  void aFullListenerEndsWhenItsTasksAreDropped() throws Exception {
    var _ = single.submit(() -> release.get());
    checkEndAfterShutdownNow(single);
  }

  @Test
  void aFullListenerEndsAlthoughOtherWorkIgnoresTheShutdown() throws Exception {
    ExecutorService pool = Executors.newFixedThreadPool(1);
    pool.execute(release::join);
    checkEndAfterShutdownNow(pool);
  }

  private void checkEndAfterShutdownNow(ExecutorService occupied) throws Exception {
    for (int i = 0; i < 300; i++) {
      bus.topic("t").publish(Message.builder("m" + i).key("k" + i % 16).build());
    }
    Listening listening = consumer.listen(occupied, ListenOptions.concurrent(4), this::see);

    occupied.shutdownNow();

    assertThat(catchThrowable(() -> listening.ended().get(10, TimeUnit.SECONDS)))
        .hasCauseInstanceOf(RejectedExecutionException.class);
    bus.subscribe("t", "g").onMessage(this::see);
    await().atMost(LONG).until(() -> consumer.position().committed() == 300);
    assertThat(seen).hasSize(300).doesNotHaveDuplicates();
  }

  @Test
  void onMessageGoesThroughTheListenMethodOfAWrapper() throws Exception {
    InvocationHandler wrapping =
        (proxy, method, args) -> {
          if (method.getName().equals("listen") && args.length == 3) {
            seen.add("wrapped");
          } else if (method.isDefault()) {
            return InvocationHandler.invokeDefault(proxy, method, args);
          }
          return method.invoke(consumer, args);
        };
    Class<?>[] types = {StandardConsumer.class};
    var wrapper = (Consumer) Proxy.newProxyInstance(types[0].getClassLoader(), types, wrapping);
    wrapper.onMessage(this::see);
    publish("a");
    expect("wrapped", "a");
  }

  @Test
  @Tag("slow")
  void listenersWithEndlessWorkLeaveRoomForAnother() throws Exception {
    for (int i = 0; i < 4 * Runtime.getRuntime().availableProcessors(); i++) {
      String topic = "busy" + i;
      bus.subscribe(topic).onMessage(_ -> bus.topic(topic).tryPublish(Message.of("again")));
      bus.publish(topic, "first");
    }
    consumer.onMessage(this::see);
    publish("a");
    expect("a");
  }

  @Test
  void flowSubscribersWithEndlessWorkLeaveRoomForOtherTasks() throws Exception {
    var pool = new ForkJoinPool(1);
    try {
      for (ExecutorService executor : List.of(single, pool, pool)) {
        Topic topic = bus.topic("busy" + seen.size());
        seen.add(topic.name());
        Consumer busy = topic.subscribe(SubscribeOptions.unnamed().withQos(QoS.AT_MOST_ONCE));
        topic.publish("first");
        busy.publisher(executor).subscribe(new Republishing(topic));
        var ran = new CountDownLatch(1);
        executor.execute(ran::countDown);
        assertThat(ran.await(30, TimeUnit.SECONDS)).isTrue();
      }
    } finally {
      pool.shutdownNow();
    }
  }

  private record Republishing(Topic topic) implements Flow.Subscriber<Delivery> {
    @Override
    public void onSubscribe(Flow.Subscription subscription) {
      subscription.request(Long.MAX_VALUE);
    }

    @Override
    public void onNext(Delivery delivery) {
      var _ = topic.publishAsync(Message.of("again"));
    }

    @Override
    public void onError(Throwable failure) {}

    @Override
    public void onComplete() {}
  }

  @Test
  void aRequesterWhoseReplyTopicIsDeletedIsClosed() throws Exception {
    bus.publish(Requester.DEFAULT_INBOX, "an earlier reply");
    try (Requester requester = bus.requester()) {
      var answer = requester.requestAsync("t", Message.of("?"), LONG);
      bus.topics().delete(Requester.DEFAULT_INBOX);
      assertThat(catchThrowable(answer::join)).hasCauseInstanceOf(BlipException.Closed.class);
    }
  }

  @Test
  void repliesAndTimeoutsNeedNeitherTheCommonPoolNorABlockedCallback() throws Exception {
    var busy = new CountDownLatch(1);
    try (Requester requester = bus.requester()) {
      for (int i = 0; i <= ForkJoinPool.getCommonPoolParallelism(); i++) {
        var _ = ForkJoinPool.commonPool().submit(() -> busy.await(1, TimeUnit.MINUTES));
      }
      var _ =
          requester
              .requestAsync("t", Message.of("?"), LONG)
              .thenAccept(this::see)
              .thenRun(release::join);
      consumer.listen(request -> bus.reply(request, Message.of("!")).join());
      expect("!");

      assertThat(requester.requestAsync("t", Message.of("?"), LONG)).succeedsWithin(LONG);
      assertThat(
              catchThrowable(() -> requester.request("u", Message.of("?"), Duration.ofMillis(2))))
          .isInstanceOf(BlipException.TimedOut.class);
    } finally {
      busy.countDown();
    }
  }

  @Test
  void aFailedChangeIsRetriedBeforeANewerValue() throws Exception {
    Consumer values = bus.subscribe("t", SubscribeOptions.unnamed().withRetained());
    values.listen(
        single,
        QUIET,
        value -> {
          release.join();
          failFirst(value);
        });
    publish("old", "new");
    release.complete(null);
    await().atMost(LONG).until(() -> values.position().committed() == 2);
    assertThat(seen).containsExactly("old", "old", "new");
  }

  @Test
  void aFailedCurrentValueIsRetried() throws Exception {
    publish("current");
    bus.subscribe("t", SubscribeOptions.unnamed().withRetained())
        .listen(single, QUIET, this::failFirst);
    expect("current", "current");
  }

  @Test
  void aReplayEndsWithTheNewestValueAlthoughThatHasFailedBefore() throws Exception {
    Consumer values =
        bus.subscribe("t", SubscribeOptions.unnamed().withRetained().withMaxRetries(0));
    values.listen(
        single,
        QUIET,
        value -> {
          see(value);
          if (seen.size() == 2) {
            throw new IllegalStateException("busy");
          }
        });
    publish("old", "new");
    await().atMost(LONG).until(() -> values.position().committed() == 2);

    values.seek(new StartPosition.Earliest()).join();

    await().atMost(LONG).until(() -> values.position().committed() == 2);
    assertThat(seen).containsExactly("old", "new", "old", "new");
  }

  private void failFirst(Delivery delivery) {
    see(delivery);
    if (seen.size() == 1) {
      throw new IllegalStateException("busy");
    }
  }

  @Test
  void aHandlerInheritsNoThreadLocalButItsClassLoader() throws Exception {
    var user = new InheritableThreadLocal<String>();
    ClassLoader loader = new ClassLoader() {};
    DeliveryListener look =
        _ ->
            seen.add(
                user.get() + " " + loader.equals(Thread.currentThread().getContextClassLoader()));
    single
        .submit(() -> {
          user.set("ann");
          Thread.currentThread().setContextClassLoader(loader);
          bus.subscribe("t").onMessage(look);
          bus.subscribe("t").listen(look);
          bus.subscribe("t").listen(ListenOptions.concurrent(2), look);
          return bus.publish("t", "a");
        })
        .get();

    expect("null true", "null true", "null true");
  }
}
