package io.blipmq.core.search;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import io.blipmq.api.BlipException;
import io.blipmq.api.JobId;
import io.blipmq.api.Message;
import io.blipmq.core.BrokerConfig;
import io.blipmq.core.Engine;
import io.blipmq.core.MemoryLog;
import io.blipmq.core.admin.Lookups;
import io.blipmq.core.topic.BrokerTopic;
import io.blipmq.core.topic.memory.MemoryPressure;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Random;
import java.util.concurrent.CompletableFuture;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** The index behind lookups, and the memory that it and the waiters take. */
final class LookupTest {
  private static final int LIMIT_BYTES = 8 << 20;

  private final Engine engine = Engine.on(BrokerConfig.defaults(LIMIT_BYTES), new MemoryLog());
  private final MessageFinder finder = engine.broker.explainer().finder();
  private final BrokerTopic topic = engine.broker.topic("t");
  private final Map<String, Long> newest = new HashMap<>();
  private final Random random = new Random(1);

  private String anyKey() {
    return "k" + random.nextInt(100_000);
  }

  private void publish(int count) {
    List<Message> batch = new ArrayList<>();
    for (int i = 0; i < count; i++) {
      String key = anyKey();
      newest.put(key, topic.endOffset(0) + i);
      batch.add(Message.builder("").key(key).build());
    }
    engine.publish("t", batch.toArray(Message[]::new)).confirmed();
  }

  private void check(String key) {
    assertThat(
            finder
                .withKey(topic, 0, key, message -> true, new Searched())
                .map(MessageFinder.Found::offset))
        .isEqualTo(Optional.ofNullable(newest.get(key)));
  }

  @Test
  @Tag("slow")
  void findsTheNewestMessageWithinAndBeyondItsMemory() {
    for (int round = 0; round < 100; round++) {
      publish(1 + random.nextInt(4_000));
      check(anyKey());
      assertThat(finder.indexBytes()).isLessThanOrEqualTo(LIMIT_BYTES / 8);
    }
    assertThat(topic.endOffset(0) * 7).isGreaterThan(LIMIT_BYTES / 8);
    check("missing");
  }

  /** Publishes messages of ten keys that take turns, with their offset as the header n. */
  private void publishChat(int count, int bytes) {
    for (int sent = 0; sent < count; sent += 10) {
      long end = topic.endOffset(0);
      engine
          .publish(
              "t",
              IntStream.range(0, 10)
                  .mapToObj(i ->
                      Message.builder(new byte[bytes])
                          .key("room" + i)
                          .header("n", "" + (end + i))
                          .build())
                  .toArray(Message[]::new))
          .confirmed();
    }
  }

  private Optional<Long> inRoom3(MessageFinder with, long from, long n) {
    return with.withKey(
            topic,
            from,
            "room3",
            one -> one.headers().get("n").orElseThrow().equals("" + n),
            new Searched())
        .map(MessageFinder.Found::offset);
  }

  @Test
  void aFrequentKeyIsReadInPagesAndNoMatchIsMissed() {
    publishChat(20_000, 200);
    assertThat(inRoom3(finder, 0, -1)).isEmpty();
    int before = engine.log.reads();
    assertThat(inRoom3(finder, 0, 3)).contains(3L);
    assertThat(engine.log.reads() - before).isBetween(1, 60);

    publishChat(20, 300_000);
    publishChat(2_000, 0);
    for (int i = 0; i < 40; i++) {
      long offset = (i < 4 ? 1_999 + i : random.nextInt(2_202)) * 10L + 3;
      assertThat(inRoom3(finder, offset, offset)).contains(offset);
      assertThat(inRoom3(finder, 0, offset)).contains(offset);
      assertThat(inRoom3(finder, offset + 1, offset)).isEmpty();
    }
  }

  @Test
  void aSearchPausesBetweenBoundedStepsAndCanBeEndedThere() {
    publishChat(30_000, 200);
    int[] readsAtPause = {engine.log.reads()};
    MessageFinder pausing =
        finder.pausing(() -> {
          assertThat(engine.log.reads() - readsAtPause[0]).isLessThan(12);
          readsAtPause[0] = engine.log.reads();
        });
    assertThat(inRoom3(pausing, 0, 3)).contains(3L);

    Lookups lookups = engine.broker.admin().lookups();
    Watch watch = lookups.watch();
    watch.change(List.of(), Map.of("a", new Lookup.OfKey("t", "room3", "header.n == '3'", 0)));
    int[] steps = {0};
    Runnable leave =
        () -> {
          if (++steps[0] == 100) {
            throw new BlipException.Disconnected("left");
          }
        };
    List<String> ready = new ArrayList<>();
    assertThatThrownBy(() -> lookups.pausing(leave).poll(watch, (ref, _) -> ready.add(ref)))
        .hasMessage("left");
    assertThat(ready).isEmpty();
    lookups.poll(watch, (ref, _) -> ready.add(ref));
    assertThat(ready).containsExactly("a");
  }

  @Test
  void aWaitingLookupSearchesOnlyNewMessages() {
    publishChat(20_000, 200);
    Lookups lookups = engine.broker.admin().lookups();
    Watch watch = lookups.watch();
    watch.change(List.of(), Map.of("a", new Lookup.OfKey("t", "room3", "header.n == '20013'", 0)));
    List<String> ready = new ArrayList<>();
    lookups.poll(watch, (ref, _) -> ready.add(ref));
    int before = engine.log.reads();
    publishChat(10, 200);
    lookups.poll(watch, (ref, _) -> ready.add(ref));
    assertThat(ready).isEmpty();
    assertThat(engine.log.reads()).isEqualTo(before);
    publishChat(10, 200);
    lookups.poll(watch, (ref, _) -> ready.add(ref));
    assertThat(ready).containsExactly("a");
  }

  @Test
  void anIndexedLookupReadsOnlyItsMessage() {
    engine.publish("t", Message.builder("").key("oldest").build());
    newest.put("oldest", 0L);
    for (int i = 0; i < 70; i++) {
      publish(1_000);
    }
    check("missing");
    int before = engine.log.reads();
    check("missing");
    check("oldest");
    assertThat(engine.log.reads() - before).isOne();
  }

  @Test
  void theFirstLookupOfAResultReadsOnlyItsMessage() {
    for (int first = 0; first < 70_000; first += 100) {
      engine.publish(
          "results/t",
          IntStream.range(first, first + 100)
              .mapToObj(i -> Message.builder("").key("k" + i).build())
              .toArray(Message[]::new));
    }
    int before = engine.log.reads();
    for (long offset : List.of(0L, 65_535L, 65_536L)) {
      assertThat(
              finder
                  .withKey(
                      engine.broker.topic("results/t"),
                      0,
                      "k" + offset,
                      message -> true,
                      new Searched())
                  .map(MessageFinder.Found::offset))
          .hasValue(offset);
    }
    assertThat(engine.log.reads() - before).isEqualTo(3);
  }

  @Test
  void givesItsMemoryUpForAMessage() {
    publish(10_000);
    check("missing");
    topic.maintain(MemoryPressure.OUT);
    engine.advance(Duration.ofSeconds(1));
    assertThat(finder.indexBytes()).isPositive();
    engine.broker.budget().take(LIMIT_BYTES - engine.broker.budget().usedBytes());
    publish(1);
    assertThat(topic.endOffset(0)).isEqualTo(10_001);
    assertThat(finder.indexBytes()).isZero();
    check(newest.keySet().iterator().next());
  }

  private Watch publishAndWatch(String key, long delayMillis) {
    Message job = Message.builder("").key(key).delayMillis(delayMillis).build();
    String id = JobId.of(job, 0, topic.endOffset(0)).text();
    engine.publish("t", job).confirmed();
    Watch watch = engine.broker.admin().lookups().watch(new Lookup.OfJob("t", id, ""), () -> {});
    assertThat(hasEnded(watch)).isFalse();
    return watch;
  }

  /** Runs a call that waits for the log, and lets the log answer. */
  private void runAndRecord(Runnable call) {
    var done = CompletableFuture.runAsync(call, Thread::startVirtualThread);
    await()
        .until(() -> {
          engine.log.settle();
          return done.isDone();
        });
    done.join();
  }

  private boolean hasEnded(Watch watch) {
    return engine.broker.admin().lookups().pollJob(watch).isPresent();
  }

  @Test
  void cancellingADelayWakesOnlyItsWaiter() {
    Watch cancelled = publishAndWatch("a", 60_000);
    Watch other = publishAndWatch("b", 60_000);
    runAndRecord(() -> engine.broker.admin().cancelDelayed("t", "a"));
    assertThat(hasEnded(cancelled)).isTrue();
    assertThat(other.isSignaled()).isFalse();
  }

  @Test
  void deletingATopicWakesTheWaitersOfItsJobs() {
    List<Watch> watches = List.of(publishAndWatch("a", 0), publishAndWatch("b", 60_000));
    runAndRecord(() -> engine.broker.admin().delete("t"));
    assertThat(watches).allMatch(this::hasEnded);
  }

  @Test
  void waitersAreCountedAndLimited() {
    long before = engine.broker.budget().usedBytes();
    Watch watch = engine.broker.admin().lookups().watch();
    assertThatThrownBy(
            () -> {
              for (int i = 0; i < 10_000; i++) {
                watch.change(List.of(), Map.of("ref " + i, new Lookup.OfKey("t", anyKey(), "", 0)));
              }
            })
        .isInstanceOf(BlipException.QueueFull.class);
    assertThat(engine.broker.budget().usedBytes() - before)
        .isBetween(LIMIT_BYTES / 5L, LIMIT_BYTES / 4L);
    watch.release(() -> {});
    assertThat(engine.broker.budget().usedBytes()).isEqualTo(before);
  }

  @Test
  void resultsThatNobodyHasSearchedMakeRoomForASearch() {
    // The index has room for these messages by result or by key, but not for both.
    for (int first = 0; first < 132_000; first += 1_000) {
      engine.publish(
          "results/t",
          IntStream.range(first, first + 1_000)
              .mapToObj(
                  i -> Message.builder("").key("k" + i).header("correlation-data", "c" + i).build())
              .toArray(Message[]::new));
    }
    BrokerTopic results = engine.broker.topic("results/t");
    engine.advance(Duration.ofSeconds(2));
    assertThat(finder.withKey(results, 0, "k0", message -> true, new Searched())).isPresent();
    int before = engine.log.reads();
    assertThat(finder.withKey(results, 0, "k1", message -> true, new Searched())).isPresent();
    assertThat(engine.log.reads() - before).isOne();
  }

  /** Adds waiters until one is refused; returns how many were accepted. */
  private int fill(Watch watch) {
    for (int count = 0; ; count++) {
      try {
        watch.change(List.of(), Map.of("ref " + count, new Lookup.OfKey("t", "k", "", 0)));
      } catch (BlipException.QueueFull e) {
        return count;
      }
    }
  }

  @Test
  void aCallerLeavesRoomForTheWaitersOfOthers() {
    Waiters waiters = engine.broker.explainer().waiters();
    Watch greedy = waiters.open("greedy");
    int taken = fill(greedy);
    assertThatThrownBy(() ->
            waiters
                .open("greedy", "another")
                .change(List.of(), Map.of("", new Lookup.OfKey("t", "k", "", 0))))
        .hasMessageContaining("no memory for more lookups");
    Watch modest = waiters.open("modest");
    assertThat(fill(modest)).isBetween(taken / 10, taken / 7);

    // As the first caller's waiters end, their memory goes to the second.
    int held = modest.size();
    greedy.change(IntStream.range(0, taken / 4).mapToObj(i -> "ref " + i).toList(), Map.of());
    fill(modest);
    assertThat(modest.size()).isGreaterThan(2 * held);
    assertThat(waiters.bytes()).isLessThanOrEqualTo(LIMIT_BYTES / 4);
  }
}
