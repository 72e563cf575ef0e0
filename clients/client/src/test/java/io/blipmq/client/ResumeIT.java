package io.blipmq.client;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import io.blipmq.api.BlipException;
import io.blipmq.api.BlipMQ;
import io.blipmq.api.ConnectOptions;
import io.blipmq.api.ConnectionEvent;
import io.blipmq.api.Consumer;
import io.blipmq.api.Delivery;
import io.blipmq.api.ListenOptions;
import io.blipmq.api.Message;
import io.blipmq.api.OverflowPolicy;
import io.blipmq.api.QoS;
import io.blipmq.api.Requester;
import io.blipmq.api.RetryLaterException;
import io.blipmq.api.Settlement;
import io.blipmq.api.StartPosition;
import io.blipmq.api.SubscribeOptions;
import io.blipmq.api.TopicOptions;
import io.blipmq.api.TypedConsumer;
import io.blipmq.api.codec.Codec;
import io.blipmq.api.codec.Format;
import io.blipmq.testkit.Seeds;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Random;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.Flow;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.Supplier;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

// style: independent tests that share one broker and proxy
/** A subscriber without a group, whose link to a real broker is cut. */
final class ResumeIT {
  private static final Duration LONG = Duration.ofSeconds(30);

  @TempDir Path folder;

  /** The texts of deliveries, and gaps, in the order in which the program saw them. */
  private final List<String> seen = new CopyOnWriteArrayList<>();

  private final SubscribeOptions told =
      SubscribeOptions.unnamed()
          .withGapListener(gap ->
              seen.add(
                  Thread.currentThread().getName().contains("event-loop") ? "on loop" : "gap"));

  private volatile boolean connected;
  private LoopbackBroker broker = LoopbackBroker.inMemory();
  private BlipMQ direct = broker.connect();
  private final CuttingProxy proxy = new CuttingProxy(broker.port());
  private final BlipMQ client =
      BlipMQ.connect(
          ConnectOptions.to(proxy.address())
              .withListener(event -> connected = event instanceof ConnectionEvent.Connected));

  @AfterEach
  void close() {
    client.close();
    direct.close();
    proxy.close();
    broker.close();
  }

  private interface Action {
    void run() throws Exception;
  }

  private void outage(Action meanwhile) throws Exception {
    await().atMost(LONG).until(() -> connected);
    proxy.target(0);
    proxy.cut();
    await().atMost(LONG).until(() -> !connected);
    meanwhile.run();
    proxy.target(broker.port());
  }

  private void restart(Supplier<LoopbackBroker> next) {
    direct.close();
    broker.close();
    broker = next.get();
    direct = broker.connect();
  }

  private void publish(String topic, String... texts) throws InterruptedException {
    for (String text : texts) {
      direct.publish(topic, text);
    }
  }

  private Delivery take(Consumer consumer) throws InterruptedException {
    Delivery delivery = consumer.receive(LONG).orElseThrow();
    seen.add(delivery.text());
    return delivery;
  }

  private void finish(Consumer consumer, Delivery delivery) {
    consumer.ack(delivery);
    seen.add(delivery.text());
  }

  private void finishThrough(Consumer consumer, String last) throws InterruptedException {
    do {
      finish(consumer, consumer.receive(LONG).orElseThrow());
    } while (!seen.getLast().equals(last));
  }

  @ParameterizedTest
  @ValueSource(strings = {"t/#", "t/+"})
  void getsOnlyTheUnsettledNamesOfAPatternTopicAgain(String pattern) throws Exception {
    direct.topics().create("t/#", TopicOptions.defaults());
    Consumer consumer = client.subscribe(pattern, told);
    publish("t/a", "a0");
    publish("t/b", "b1");
    publish("t/a", "a2");
    publish("t/c", "c3");
    List<Delivery> got = List.of(take(consumer), take(consumer), take(consumer), take(consumer));
    consumer.settle(new Settlement.AcceptThrough(got.get(2))).join();
    consumer.ack(got.get(3));

    outage(() -> publish("t/d", "d4"));
    finishThrough(consumer, "d4");
    assertThat(seen).containsExactly("a0", "b1", "a2", "c3", "b1", "d4");
  }

  @Test
  void getsTheMessagesOfLightTopicsOnceAlthoughAnEarlierOneIsUnsettled() throws Exception {
    IntStream.range(0, 2_100)
        .forEach(i -> direct.admin().create("t/" + i, TopicOptions.defaults()));
    Consumer consumer = client.subscribe("t/#", told);
    publish("t/0", "slow");
    Delivery slow = take(consumer);
    List<String> topics = List.of("t/a", "t/a", "t/b", "t/1", "t/a", "t/c");
    for (String topic : topics) {
      direct.topic(topic).publish(Message.builder(topic).qos(QoS.AT_MOST_ONCE).build());
      assertThat(take(consumer).topic()).isEqualTo(topic);
    }
    assertThat(broker.isLight("t/a")).isTrue();
    publish("t/b", "woken");
    Delivery woken = take(consumer);

    outage(() -> consumer.ack(slow));
    publish("t/a", "end");
    finishThrough(consumer, "end");

    assertThat(woken.offset()).isEqualTo(1);
    assertThat(String.join(" ", seen)).isEqualTo("slow t/a t/a t/b t/1 t/a t/c woken woken end");
  }

  @Test
  void getsNoAcknowledgedMessageAgainAfterItsTopicHasRested() throws Exception {
    restart(() -> LoopbackBroker.journaled(folder));
    proxy.target(broker.port());
    IntStream.range(0, 2_100)
        .mapToObj(i -> direct.topic("crowd/" + i).publishAsync(Message.of("old")))
        .toList()
        .forEach(CompletableFuture::join);
    Consumer consumer = client.subscribe("t/#", told);
    publish("t/slow", "slow");
    Delivery slow = take(consumer);
    int topics = 0;
    do {
      publish("t/" + topics++, "done");
      consumer.settle(new Settlement.Accept(List.of(consumer.receive(LONG).orElseThrow()))).join();
    } while (!broker.isResting("t/0"));
    publish("t/0", "woken");
    finishThrough(consumer, "woken");

    outage(() -> consumer.ack(slow));
    publish("t/0", "end");
    finishThrough(consumer, "end");

    assertThat(seen).containsExactly("slow", "woken", "end");
  }

  @ParameterizedTest
  @CsvSource({
    "delete, t/gone t/kept, gap t/kept gap end",
    "delete, t/kept t/gone, t/kept gap end",
    "purge, t/gone t/kept, t/gone t/kept end"
  })
  void isToldOfRemovedPrefetchBeforeAnyLaterMessage(String action, String topics, String expected)
      throws InterruptedException {
    Consumer consumer = client.subscribe("t/#", told);
    for (String topic : topics.split(" ", -1)) {
      publish(topic, topic);
    }
    awaitPrefetched(consumer, topics.substring(topics.indexOf(' ') + 1));

    if (action.equals("delete")) {
      direct.topics().delete("t/gone");
    } else {
      direct.admin().purge("t/gone");
    }
    publish("t/kept", "end");
    awaitPrefetched(consumer, "end");

    finishThrough(consumer, "end");
    assertThat(String.join(" ", seen)).isEqualTo(expected);
  }

  private static void awaitPrefetched(Consumer consumer, String text) {
    await()
        .atMost(LONG)
        .until(() -> ((RemoteConsumer) consumer).buffers(one -> one.text().equals(text)));
  }

  private void consume(String way, Consumer consumer) throws InterruptedException {
    switch (way) {
      case "iterator" -> consumer.forEach(delivery -> finish(consumer, delivery));
      case "listen" -> consumer.listen(delivery -> finish(consumer, delivery));
      case "flow" -> consumer.publisher().subscribe(new Finishing(consumer));
      case "typed" ->
          TypedConsumer.of(consumer, Format.of(Codec.string())).stream()
              .forEach(typed -> finish(consumer, typed.delivery()));
      default -> {
        while (!seen.contains("e")) {
          switch (way) {
            case "batch" -> consumer.receiveBatch(9).forEach(one -> finish(consumer, one));
            case "async" -> finish(consumer, consumer.receiveAsync().join());
            case "matching" -> finish(consumer, consumer.receiveMatching(_ -> true));
            default -> throw new IllegalArgumentException(way);
          }
        }
      }
    }
  }

  private final class Finishing implements Flow.Subscriber<Delivery> {
    private final Consumer consumer;

    Finishing(Consumer consumer) {
      this.consumer = consumer;
    }

    @Override
    public void onSubscribe(Flow.Subscription subscription) {
      subscription.request(Long.MAX_VALUE);
    }

    @Override
    public void onNext(Delivery delivery) {
      finish(consumer, delivery);
    }

    @Override
    public void onError(Throwable failure) {
      seen.add(failure.toString());
    }

    @Override
    public void onComplete() {}
  }

  @ParameterizedTest
  @ValueSource(strings = {"iterator", "listen", "flow", "typed", "batch", "async", "matching"})
  void everyWayOfConsumingResumesOrIsTold(String way) throws Exception {
    Consumer consumer = client.subscribe("p/#", told);
    Thread.startVirtualThread(() -> {
      try {
        consume(way, consumer);
      } catch (InterruptedException e) {
        throw new AssertionError(e);
      }
    });
    publish("p/1", "a");
    await().atMost(LONG).until(() -> seen.size() == 1);
    outage(() -> {
      publish("p/2", "b");
      publish("p/1", "c");
      publish("p/2", "d");
    });
    await().atMost(LONG).until(() -> seen.size() == 4);
    outage(() -> {
      publish("p/1", "purged");
      direct.admin().purge("p/1");
    });
    await().atMost(LONG).until(() -> seen.size() == 5);
    publish("p/1", "e");
    await().atMost(LONG).until(() -> seen.size() == 6);
    assertThat(seen).containsExactly("a", "b", "c", "d", "gap", "e");
  }

  @ParameterizedTest
  @CsvSource({"t, 1", "t, 4", "+, 4"})
  void resumesBeforeItsFirstMessage(String pattern, int partitions) throws Exception {
    direct.topics().create("t", TopicOptions.defaults().withPartitions(partitions));
    publish("t", "history");
    Consumer consumer = client.subscribe(pattern, told);
    outage(() -> publish("t", "a", "b", "c", "d", "e"));
    finishThrough(consumer, "e");
    assertThat(seen).containsExactly("a", "b", "c", "d", "e");
  }

  @Test
  void aListenerDoesNotRepeatTheMessagesThatItStillHolds() throws Exception {
    var finish = new CountDownLatch(1);
    Consumer consumer = client.subscribe("t", told);
    consumer.listen(
        Thread::startVirtualThread,
        ListenOptions.concurrent(8).withFailures((_, _) -> {}),
        delivery -> {
          seen.add(delivery.text());
          finish.await();
          if (delivery.text().equals("fails") && delivery.attempt() == 1) {
            throw new IllegalStateException("not yet");
          }
        });
    direct.topic("t").publish(Message.builder("runs").key("k").build());
    direct.topic("t").publish(Message.builder("waits").key("k").build());
    publish("t", "fails");
    await().atMost(LONG).until(() -> seen.size() == 2);

    outage(() -> publish("t", "later"));
    await().atMost(LONG).until(() -> seen.contains("later"));
    finish.countDown();

    await().atMost(LONG).until(() -> consumer.position().committed() == 4);
    assertThat(seen).containsExactlyInAnyOrder("runs", "fails", "later", "waits", "fails");
  }

  @ParameterizedTest
  @ValueSource(ints = {1, 4})
  void aPostponedKeyIsHandledOnceAndInOrderAfterAnOutage(int calls) throws Exception {
    var ready = new AtomicBoolean();
    Consumer consumer = client.subscribe("t", told);
    consumer.listen(
        ListenOptions.concurrent(calls),
        delivery -> {
          if (delivery.text().equals("first") && !ready.get()) {
            throw new RetryLaterException(Duration.ofMillis(5));
          }
          seen.add(delivery.text());
        });
    direct.topic("t").publish(Message.builder("first").key("k").build());
    direct.topic("t").publish(Message.builder("second").key("k").build());
    publish("t", "other");
    await().atMost(LONG).until(() -> seen.contains("other"));

    outage(() -> {
      direct.topic("t").publish(Message.builder("third").key("k").build());
      publish("t", "later");
    });
    await().atMost(LONG).until(() -> seen.contains("later"));
    ready.set(true);

    await().atMost(LONG).until(() -> consumer.position().committed() == 5);
    assertThat(seen).containsExactly("other", "later", "first", "second", "third");
  }

  @ParameterizedTest
  @ValueSource(strings = {"AT_MOST_ONCE", "AT_LEAST_ONCE"})
  void aBacklogThatHasDroppedNewMessagesIsNotRepeated(QoS qos) throws Exception {
    Consumer consumer =
        client.subscribe(
            "t/#",
            told.withQos(qos)
                .withPrefetch(4)
                .withCapacity(20)
                .withOverflow(OverflowPolicy.DROP_NEW));
    // One poll takes a message that moves the bookmark, and then part of the backlog.
    outage(() -> {
      publish("t/calm", "0");
      publish("t/busy", IntStream.range(1, 40).mapToObj(String::valueOf).toArray(String[]::new));
    });
    finishThrough(consumer, "9");

    outage(() -> {});
    finishThrough(consumer, "15");

    assertThat(seen)
        .filteredOn(text -> !text.equals("gap"))
        .isEqualTo(IntStream.range(0, 16).mapToObj(String::valueOf).toList());
  }

  @Test
  void onlyUnsettledDeliveriesComeAgain() throws Exception {
    Consumer consumer = client.subscribe("t", told);
    publish("t", "unsettled", "acknowledged", "rejected", "offline", "late", "unread");
    take(consumer);
    consumer.ack(take(consumer));
    consumer.settle(new Settlement.Reject(List.of(take(consumer)))).join();
    Delivery offline = take(consumer);
    Delivery late = take(consumer);
    outage(() -> consumer.settle(new Settlement.Accept(List.of(offline))).join());
    seen.clear();
    take(consumer);
    consumer.ack(late);
    take(consumer);
    assertThat(seen).containsExactly("unsettled", "unread");
    await().atMost(LONG).until(() -> inFlight() == 2);
  }

  private long inFlight() {
    return direct.stats().inFlight();
  }

  @Test
  void aCommitAndACumulativeAcknowledgementFinishEarlierMessages() throws Exception {
    Consumer consumer = client.subscribe("t", told);
    publish("t", "a", "b", "c", "d", "e");
    take(consumer);
    take(consumer);
    consumer.commit(2).join();
    take(consumer);
    Delivery through = take(consumer);
    outage(() -> consumer.settle(new Settlement.AcceptThrough(through)).join());
    take(consumer);
    assertThat(seen).containsExactly("a", "b", "c", "d", "e");
  }

  @Test
  void aDeadLetterDoesNotHoldTheBookmarkBack() throws Exception {
    ManualTiming timing = new ManualTiming();
    try (BlipMQ timed =
        RemoteBroker.connect(
            ConnectOptions.to(proxy.address()), ClientConfig.defaults().withTiming(timing))) {
      Consumer consumer = timed.subscribe("t", told.withMaxRetries(0));
      publish("t", "poison", "fine");
      consumer.settle(Settlement.Retry.now(List.of(take(consumer)))).join();
      consumer.ack(take(consumer));
      await().atMost(LONG).until(() -> consumer.position().committed() == 2);
      timing.advance(Duration.ofSeconds(1));
      consumer.positions();
      consumer.positions();
      proxy.cut();
      publish("t", "next");
      await()
          .atMost(LONG)
          .until(() -> {
            timing.advance(Duration.ofMillis(100));
            consumer.tryReceive().ifPresent(delivery -> seen.add(delivery.text()));
            return seen.size() > 2;
          });
      assertThat(seen).containsExactly("poison", "fine", "next");
    }
  }

  @Test
  void aReplayAndASeekContinueWhereTheyWereCut() throws Exception {
    List<String> all = IntStream.range(0, 40).mapToObj(Integer::toString).toList();
    for (int i = 0; i < all.size(); i++) {
      publish("p/" + i % 3, all.get(i));
    }
    Consumer consumer =
        client.subscribe("p/+", told.from(new StartPosition.Earliest()).withPrefetch(8));
    finishThrough(consumer, "10");
    outage(() -> {});
    finishThrough(consumer, "39");
    assertThat(seen).isEqualTo(all);
    seen.clear();
    consumer.seek(new StartPosition.Earliest()).join();
    outage(() -> {});
    finishThrough(consumer, "39");
    assertThat(seen).isEqualTo(all);
  }

  @Test
  void theLimitCountsNoRepeats() throws Exception {
    Consumer consumer = client.subscribe("t", told.withLimit(4).withQos(QoS.AT_MOST_ONCE));
    publish("t", "a", "b");
    take(consumer);
    outage(() -> publish("t", "c", "d", "e"));
    consumer.forEach(delivery -> seen.add(delivery.text()));
    assertThat(seen).containsExactly("a", "b", "c", "d");
  }

  @Test
  void aRestartedBrokerContinuesFromItsJournal() throws Exception {
    outage(() -> restart(() -> LoopbackBroker.journaled(folder)));
    Consumer consumer = client.subscribe("p/+", told);
    publish("p/1", "a");
    finishThrough(consumer, "a");
    outage(() -> {
      publish("p/2", "b");
      restart(() -> LoopbackBroker.journaled(folder));
      publish("p/1", "c");
    });
    finishThrough(consumer, "c");
    assertThat(seen).containsExactly("a", "b", "c");
  }

  @Test
  void reusedOffsetsAreNotTakenForFinishedMessages() throws Exception {
    Consumer consumer = client.subscribe("t", told);
    publish("t", "unsettled", "finished");
    take(consumer);
    consumer.ack(take(consumer));
    outage(() -> {
      restart(LoopbackBroker::inMemory);
      publish("t", "new 0", "new 1", "new 2");
    });
    finishThrough(consumer, "new 2");
    assertThat(seen).containsExactly("unsettled", "finished", "gap", "new 0", "new 1", "new 2");
  }

  @ParameterizedTest
  @CsvSource({
    "deleted, ack",
    "deleted, offline",
    "deleted, through",
    "deleted, reject",
    "connected, offline",
    "crashed, ack",
    "crashed, offline"
  })
  void settlingALostMessageLeavesTheOneThatHasItsOffset(String loss, String how) throws Exception {
    Consumer consumer = client.subscribe("p/#", told);
    publish("p/1", "old 0", "old 1", "old 2");
    Delivery old = take(consumer);
    take(consumer);
    Delivery last = take(consumer);
    await().until(() -> System.currentTimeMillis() > last.message().createdMillis());
    Action replace =
        () -> {
          if (loss.equals("crashed")) {
            restart(LoopbackBroker::inMemory);
          } else {
            direct.topics().delete("p/1");
          }
          publish("p/1", "new 0", "new 1");
        };
    if (loss.equals("connected")) {
      replace.run();
    } else {
      outage(replace);
    }
    awaitArrivalOf(2, consumer);
    switch (how) {
      case "ack" -> consumer.ack(old);
      case "offline" -> outage(() -> consumer.ack(old));
      case "through" -> assertNotInFlight(consumer, new Settlement.AcceptThrough(last));
      default -> assertNotInFlight(consumer, new Settlement.Reject(List.of(old)));
    }
    seen.clear();
    finishThrough(consumer, "new 1");
    assertThat(seen).startsWith("gap").endsWith("new 0", "new 1");
  }

  @Test
  void aLateAcknowledgementDoesNotSettleAnotherJobOfAGroup() throws Exception {
    Consumer consumer = client.subscribe("p/#", SubscribeOptions.group("g").withPrefetch(8));
    publish("p/1", "old");
    Delivery old = take(consumer);
    direct.topics().delete("p/1");
    publish("p/1", "new");
    Delivery replacement = take(consumer);
    assertNotInFlight(consumer, new Settlement.Accept(List.of(old)));
    consumer.settle(Settlement.Retry.now(List.of(replacement))).join();
    take(consumer);
    assertThat(seen).containsExactly("old", "new", "new");
  }

  private static void assertNotInFlight(Consumer consumer, Settlement settlement) {
    assertThatThrownBy(consumer.settle(settlement)::join)
        .hasCauseInstanceOf(BlipException.InvalidRequest.class);
  }

  private void awaitArrivalOf(int unsettled, Consumer consumer) {
    await().atMost(LONG).until(() -> connected && inFlight() == unsettled);
    consumer.positions();
  }

  @Test
  void aGapIsOnlyPossibleWhileItMayMeanMessagesThatHaveArrived() throws Exception {
    Consumer consumer =
        client.subscribe(
            "t", told.withGapListener(gap -> seen.add(gap.isCertain() ? "certain" : "possible")));
    publish("t", "unsettled", "finished");
    take(consumer);
    consumer.ack(take(consumer));
    outage(() -> {
      direct.admin().purge("t");
      publish("t", "next");
    });
    finishThrough(consumer, "next");
    assertThat(seen).containsExactly("unsettled", "finished", "possible", "next");
    seen.clear();
    consumer.positions();
    outage(() -> {
      publish("t", "purged");
      direct.admin().purge("t");
      publish("t", "last");
    });
    finishThrough(consumer, "last");
    assertThat(seen).containsExactly("certain", "last");
  }

  @Test
  void aDeletedTopicWhoseMessagesHaveArrivedIsNoCertainGap() throws Exception {
    Consumer consumer =
        client.subscribe(
            "t/#", told.withGapListener(gap -> seen.add(gap.isCertain() ? "certain" : "possible")));
    direct.admin().create("t/gone", TopicOptions.defaults());
    publish("t/kept", "unsettled");
    publish("t/gone", "finished");
    take(consumer);
    consumer.ack(take(consumer));
    consumer.positions();
    direct.topics().delete("t/gone");
    consumer.positions();
    outage(() -> publish("t/kept", "next"));
    finishThrough(consumer, "next");
    assertThat(seen).containsExactly("unsettled", "finished", "possible", "unsettled", "next");
  }

  @Test
  void aDeliveryThatIsGivenBackAfterACutWaitsForItsRetry() throws Exception {
    Consumer consumer = client.subscribe("t", told);
    publish("t", "held");
    Delivery held = take(consumer);
    outage(() -> {});
    awaitPrefetched(consumer, "held");
    consumer.settle(new Settlement.Retry(List.of(held), Optional.of(Duration.ofHours(1)))).join();
    publish("t", "next");
    finishThrough(consumer, "next");
    assertThat(seen).containsExactly("held", "next");
  }

  @Test
  void aCutBeforeAnOwedScanRepeatsNothingThatIsFinished() throws Exception {
    Consumer consumer = client.subscribe("p/#", told.withRetained().withPrefetch(3));
    consumer.positions();
    publish("p/1", "a", "b", "c", "d");
    Delivery busy = take(consumer);
    retain("p/flag", "on");
    direct.admin().purge("p/flag");
    awaitArrivalOf(3, consumer);
    outage(() -> {
      consumer.ack(busy);
      finishThrough(consumer, "c");
    });
    finishThrough(consumer, "on");
    assertThat(seen)
        .filteredOn(one -> !one.equals("gap"))
        .containsExactly("a", "b", "c", "d", "on");
  }

  private void retain(String topic, String value) throws InterruptedException {
    direct.topic(topic).publish(Message.builder(value).retained().build());
  }

  @Test
  void aCopyOfRetainedValuesIsRepairedAfterAGap() throws Exception {
    retain("flags/changed", "old");
    retain("flags/cleared", "old");
    Map<String, String> copy = new ConcurrentHashMap<>();
    client
        .subscribe("flags/+", told.withRetained())
        .listen(one -> {
          one.ack();
          copy.compute(one.topic(), (_, _) -> one.size() == 0 ? null : one.text());
        });
    await().atMost(LONG).until(() -> copy.size() == 2);
    outage(() -> {
      restart(LoopbackBroker::inMemory);
      retain("flags/changed", "new");
      direct.admin().purge("flags/changed");
      retain("flags/added", "new");
    });
    await()
        .atMost(LONG)
        .untilAsserted(
            () -> assertThat(copy).isEqualTo(Map.of("flags/changed", "new", "flags/added", "new")));
    assertThat(seen).containsOnly("gap");
  }

  @Test
  void aValueThatLeavesTheFilterDuringACutIsRemovedWithoutAGap() throws Exception {
    for (String topic : List.of("flags/stays", "flags/leaves")) {
      direct.topic(topic).publish(Message.builder("on").key("eu").retained().build());
    }
    Map<String, String> copy = new ConcurrentHashMap<>();
    client
        .subscribe("flags/+", told.withRemovals().withFilter("key == 'eu'"))
        .listen(one -> copy.compute(one.topic(), (_, _) -> one.size() == 0 ? null : one.text()))
        .awaitRetained(LONG);
    assertThat(copy).hasSize(2);
    outage(() -> retain("flags/leaves", "for others"));
    await().atMost(LONG).untilAsserted(() -> assertThat(copy).containsOnlyKeys("flags/stays"));
    assertThat(seen).isEmpty();
  }

  @Test
  void aRequesterGetsTheReplyThatCameDuringAnOutage() throws Exception {
    try (Consumer service = direct.subscribe("questions");
        Requester requester = client.requester()) {
      var answer = requester.requestAsync("questions", Message.of("?"), LONG);
      Delivery question = service.receive(LONG).orElseThrow();
      outage(() -> direct.reply(question, Message.of("!")).join());
      assertThat(answer.join().text()).isEqualTo("!");
    }
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  @Tag("slow")
  void randomCutsLoseAndRepeatNothing(boolean mixedQos) throws Exception {
    long seed = Seeds.choose();
    Random random = new Random(seed);
    Consumer consumer = client.subscribe("p/#", told.withPrefetch(1 + random.nextInt(40)));
    List<String> published = new ArrayList<>();
    for (int round = 0; round < 6; round++) {
      for (int i = 0; i < 100; i++) {
        int topic = random.nextInt(2 + round);
        published.add(round + "/" + i);
        QoS qos = mixedQos && topic % 2 == 0 ? QoS.AT_MOST_ONCE : QoS.AT_LEAST_ONCE;
        direct.topic("p/" + topic).publish(Message.builder(published.getLast()).qos(qos).build());
      }
      finishThrough(consumer, round + "/" + random.nextInt(100));
      proxy.cut();
    }
    publish("p/1", "end");
    published.add("end");
    finishThrough(consumer, "end");
    assertThat(seen).as("seed %d", seed).isEqualTo(published);
  }
}
