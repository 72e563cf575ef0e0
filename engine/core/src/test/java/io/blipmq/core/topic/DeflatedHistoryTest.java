package io.blipmq.core.topic;

import static org.assertj.core.api.Assertions.assertThat;

import io.blipmq.api.Message;
import io.blipmq.api.QoS;
import io.blipmq.core.Engine;
import java.lang.reflect.Field;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.IdentityHashMap;
import java.util.List;
import java.util.Objects;
import java.util.Random;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Deflating the history saves memory, takes bounded work, and changes no message. */
final class DeflatedHistoryTest {
  private static final Duration ROUND = Duration.ofSeconds(1);
  private static final Duration SLICE = Duration.ofMillis(10);

  private final Engine engine = Engine.inMemory();

  DeflatedHistoryTest() {
    engine.broker.enableHistoryPacking();
  }

  private static String reading(String device, long number) {
    Random random = new Random(number);
    return ("{\"device\":\"%s\",\"number\":%d,\"position\":{\"latitude\":44.5%d,\"longitude\":10.8%d,"
                + "\"satellites\":9},\"motion\":{\"moving\":true,\"speed\":%d,\"direction\":0}}")
        .formatted(
            device, number, random.nextInt(99_999), random.nextInt(99_999), random.nextInt(120));
  }

  private void publish(String topic, int from, int to) {
    for (int i = from; i < to; i++) {
      engine.publish(topic, Engine.qos0(reading(topic, i))).confirmed();
    }
  }

  private void passRound() {
    for (int i = 0; i < ROUND.dividedBy(SLICE); i++) {
      engine.advance(SLICE);
    }
  }

  private Partition partition(String topic) {
    return engine.topics().require(topic).partitions().getFirst();
  }

  private static Object field(Object owner, String name) {
    try {
      Field field = owner.getClass().getDeclaredField(name);
      field.setAccessible(true);
      return field.get(owner);
    } catch (ReflectiveOperationException e) {
      throw new LinkageError(name, e);
    }
  }

  private List<Object> runs(String topic) {
    List<Object> runs = new ArrayList<>();
    Partition partition = partition(topic);
    Chunk chunk = partition.resume(partition.firstKept()).chunk();
    for (; chunk != null; chunk = chunk.next()) {
      for (Object slot : (Object[]) field(chunk, "messages")) {
        if (slot instanceof PackedMessages && !runs.contains(slot)) {
          runs.add(slot);
        }
      }
    }
    return runs;
  }

  private boolean isDeflated(String topic) {
    return runs(topic).stream().anyMatch(run -> field(run, "dictionary") != null);
  }

  private static List<String> scan(Partition partition) {
    List<String> texts = new ArrayList<>();
    MessageScan.run(
        partition,
        partition.firstKept(),
        Long.MAX_VALUE,
        (offset, message) -> texts.add(message.text()));
    return texts;
  }

  @Test
  void readingsTakeAQuarterOfTheirSizeAndComeBackWhole() {
    for (int i = 0; i < 1_200; i += 10) {
      publish("t", i, i + 10);
      passRound();
    }
    passRound();

    Set<byte[]> arrays = Collections.newSetFromMap(new IdentityHashMap<>());
    for (Object run : runs("t")) {
      arrays.add((byte[]) field(run, "bytes"));
      arrays.add((byte[]) Objects.requireNonNullElse(field(run, "dictionary"), new byte[0]));
    }
    List<String> kept = IntStream.range(176, 1_200).mapToObj(i -> reading("t", i)).toList();
    assertThat(arrays.stream().mapToInt(array -> array.length).sum())
        .isBetween(10_000, String.join("", kept).length() / 4);
    assertThat(scan(partition("t"))).isEqualTo(kept);
  }

  @Test
  void theRoundDeflatesWhatPublishersHavePacked() {
    for (int i = 0; i < 33; i++) {
      publish("t", i, i + 1);
      publish("other", 0, 70);
    }
    assertThat(runs("t")).hasSize(2);
    passRound();
    passRound();

    assertThat(runs("t")).hasSize(2).allMatch(run -> field(run, "dictionary") != null);
  }

  @Test
  void maintenanceAndStatisticsInflateNothing() {
    publish("t", 0, 200);
    passRound();
    passRound();
    partition("t").oldestAge();
    partition("t").bytes(5, 150);
    engine.topics().require("t").stats(List.of());

    assertThat(isDeflated("t")).isTrue();
    assertThat(runs("t")).allMatch(run -> field(run, "inflated") == null);
  }

  @Test
  void aTopicWhoseHistoryIsReplacedEveryRoundIsPackedOnlyAfterwards() {
    for (int i = 0; i < 6_000; i += 2_000) {
      publish("t", i, i + 2_000);
      passRound();
      assertThat(runs("t")).isEmpty();
    }
    passRound();
    passRound();

    assertThat(isDeflated("t")).isTrue();
  }

  private List<String> fillTopics(int count) {
    List<String> topics = IntStream.range(0, count).mapToObj(i -> "t" + i).toList();
    Message kilobyte = Engine.qos0("x".repeat(1_024));
    for (String topic : topics) {
      IntStream.range(0, 256).forEach(_ -> engine.publish(topic, kilobyte).confirmed());
    }
    return topics;
  }

  @Test
  void deflatingTakesTurnsWithOtherTimeouts() {
    List<String> topics = fillTopics(8);
    while (topics.stream().noneMatch(this::isDeflated)) {
      engine.advance(Duration.ofMillis(1));
    }
    assertThat(topics).filteredOn(this::isDeflated).hasSize(1);

    passRound();
    assertThat(topics).allMatch(this::isDeflated);
  }

  @Test
  void aRoundAboveTheBudgetIsPackedButNotDeflated() {
    List<String> topics = fillTopics(49);
    passRound();
    passRound();
    assertThat(topics).noneMatch(this::isDeflated).noneMatch(topic -> runs(topic).isEmpty());

    publish("later", 0, 10);
    passRound();
    passRound();
    assertThat(isDeflated("later")).isTrue();
  }

  /** Each seed has its own mix of sizes, entropy, times and arrival numbers. */
  @ParameterizedTest
  @ValueSource(ints = {0, 1, 2, 3, 4, 5, 6, 7, 8})
  void aChunkAnswersTheSameAtEveryStage(int seed) {
    Random random = new Random(seed);
    long spread = seed == 0 ? 1 : 1L << (seed * 8 - 2);
    Chunk chunk = new Chunk(500, 256, 0, 0, 0);
    for (long at = 500; at < 756; at++) {
      byte[] payload = new byte[random.nextInt(8) == 0 ? 0 : random.nextInt(1_030)];
      for (int i = 0; i < payload.length; i++) {
        payload[i] = (byte) random.nextInt(at < 700 ? 4 : 256);
      }
      Message message =
          Message.builder(payload)
              .qos(at < 600 ? QoS.AT_LEAST_ONCE : QoS.AT_MOST_ONCE)
              .key(seed % 2 == 0 ? null : "key")
              .createdMillis(1 + random.nextLong(spread))
              .build();
      chunk.put(at, random.nextInt(40) == 0 ? null : message, 0);
      chunk.putArrival(at, (1L << 60) + random.nextLong(spread));
    }
    List<Object> before = answers(chunk);

    PayloadDeflater deflater = new PayloadDeflater();
    for (long from = 500; from < 756; from += 64) {
      chunk.pack(from, from + 64);
      assertThat(answers(chunk)).isEqualTo(before);
      chunk.deflate(from, from + 64, deflater);
      assertThat(answers(chunk)).isEqualTo(before);
    }
    deflater.rest();

    assertThat((Object[]) field(chunk, "messages"))
        .anyMatch(run -> run instanceof PackedMessages && field(run, "dictionary") != null);
    assertThat((byte[]) field(field(chunk, "arrivals"), "distances")).hasSize(256 * seed);
  }

  @Test
  void keysAndHeadersThatDifferAreDeflatedAndComeBackWhole() {
    List<String> texts = List.of("", "caf\u00e9", "\u6e29\u5ea6", "\ud800", "\0", "x".repeat(900));
    Random random = new Random(1);
    Chunk chunk = new Chunk(0, 256, 0, 0, 0);
    for (int at = 0; at < 256; at++) {
      Message.Builder message = Message.builder(at % 9 == 0 ? "" : reading("t", at));
      message.key(random.nextBoolean() ? null : texts.get(random.nextInt(texts.size())));
      for (int i = at == 100 ? 70 : random.nextInt(3); i > 0; i--) {
        message.header("h" + i, texts.get(random.nextInt(texts.size())));
      }
      chunk.put(at, message.createdMillis(1 + at).build(), 0);
    }
    List<Object> before = answers(chunk);

    chunk.pack(0, 256);
    assertThat(answers(chunk)).isEqualTo(before);
    PayloadDeflater deflater = new PayloadDeflater();
    chunk.deflate(0, 256, deflater);
    deflater.rest();

    assertThat(answers(chunk)).isEqualTo(before);
    assertThat((Object[]) field(chunk, "messages"))
        .filteredOn(run -> run instanceof Message || field(run, "dictionary") == null)
        .as("only the message with very large headers stays plain")
        .containsExactly(chunk.message(100));
  }

  private static List<Object> answers(Chunk chunk) {
    List<Object> all = new ArrayList<>();
    for (long at = chunk.base; at < chunk.end; at++) {
      all.addAll(List.of(chunk.has(at), chunk.arrival(at), chunk.isAtLeastOnce(at)));
      all.addAll(List.of(chunk.createdMillis(at), chunk.memoryBytes(at)));
      Message message = chunk.message(at);
      if (message != null) {
        all.addAll(List.of(message.buffer(), message.key(), message.qos()));
        message.headers().forEach(all::add);
        all.addAll(List.of(message.createdMillis(), message.memoryBytes()));
      }
    }
    return all;
  }

  @Test
  void readersGetTheirOwnTopicsBytesWhileItIsDeflatedEvictedAndDeleted() {
    List<String> topics = List.of("a", "b", "c");
    topics.forEach(topic -> publish(topic, 0, 200));
    AtomicBoolean done = new AtomicBoolean();
    AtomicInteger seen = new AtomicInteger();
    List<CompletableFuture<Void>> readers = new ArrayList<>();
    for (String topic : topics) {
      Partition partition = partition(topic);
      MessageScan.Visitor check =
          (offset, message) -> {
            assertThat(message.text()).isEqualTo(reading(topic, offset));
            return seen.incrementAndGet() > 0;
          };
      Runnable read =
          () -> {
            do {
              MessageScan.runInMemory(partition, partition.firstKept(), partition.visible(), check);
            } while (!done.get());
          };
      readers.add(CompletableFuture.runAsync(read, Thread.ofPlatform()::start));
    }

    try {
      for (int i = 200; i < 3_000; i += 200) {
        for (String topic : i < 2_000 ? topics : topics.subList(0, 2)) {
          publish(topic, i, i + 200);
        }
        passRound();
        if (i == 2_000) {
          engine.broker.admin().delete("c");
        }
      }
    } finally {
      done.set(true);
    }

    readers.forEach(CompletableFuture::join);
    assertThat(seen).hasPositiveValue();
    assertThat(isDeflated("a")).isTrue();
  }
}
