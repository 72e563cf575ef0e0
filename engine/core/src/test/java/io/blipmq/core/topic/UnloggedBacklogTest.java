package io.blipmq.core.topic;

import static org.assertj.core.api.Assertions.assertThat;

import io.blipmq.api.Message;
import io.blipmq.api.QoS;
import io.blipmq.api.Retention;
import io.blipmq.api.SubscribeOptions;
import io.blipmq.api.TopicOptions;
import io.blipmq.api.WhenFull;
import io.blipmq.core.BrokerConfig;
import io.blipmq.core.Engine;
import io.blipmq.core.Engine.Reader;
import io.blipmq.core.MemoryLog;
import io.blipmq.core.topic.memory.MemoryPressure;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.SplittableRandom;
import java.util.stream.IntStream;
import java.util.stream.LongStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** A queue on disk that has some messages at QoS 0. */
final class UnloggedBacklogTest {
  /** Returns a broker with 8 MiB of memory, and a large queue whose groups are away. */
  private static Engine diskQueue(WhenFull policy, String... groups) {
    Engine small = Engine.on(BrokerConfig.defaults(8 << 20), new MemoryLog());
    small
        .broker
        .admin()
        .create("t", TopicOptions.defaults().withRetention(Retention.ofMessages(100_000), policy));
    for (String group : groups) {
      small.reader("t", SubscribeOptions.group(group)).close();
    }
    return small;
  }

  /** Publishes 10 kB at a time until one is not confirmed; returns how many were. */
  private static int fill(Engine small, int count, int qos0Every) {
    String text = "x".repeat(10_000);
    for (int i = 0; i < count; i++) {
      boolean qos0 = qos0Every > 0 && i % qos0Every == 0;
      if (small.publish("t", qos0 ? Engine.qos0(text) : Message.of(text)).confirmation == null) {
        return i;
      }
      small.advance(Duration.ofMillis(5));
    }
    return count;
  }

  private static void assertReads(Engine small, String group, long from, long to) {
    Reader reader = small.reader("t", SubscribeOptions.group(group));
    reader.consumer.addCredit(100_000, 0);
    List<Long> offsets = new ArrayList<>();
    for (int i = 0; i < 2_000; i++) {
      List<Engine.Got> some = reader.poll(100);
      some.forEach(got -> offsets.add(got.offset()));
      reader.ackAll(some);
      small.advance(Duration.ofMillis(5));
    }
    assertThat(offsets).isEqualTo(LongStream.range(from, to).boxed().toList());
  }

  @ParameterizedTest
  @CsvSource({"FAIL, 2000", "BLOCK, 2000", "FAIL, 100", "BLOCK, 7"})
  void onlyTheQos0MessagesOfABacklogNeedMemory(WhenFull policy, int qos0Every) {
    Engine small = diskQueue(policy, "first", "second");

    assertThat(fill(small, 2_000, qos0Every)).isEqualTo(2_000);

    long qos0Bytes = 2_000 / qos0Every * 10_000L;
    assertThat(small.broker.budget().usedBytes()).isBetween(qos0Bytes, qos0Bytes + (1 << 20));
    assertReads(small, "first", 0, 2_000);
    assertReads(small, "second", 0, 2_000);
    assertThat(small.broker.budget().usedBytes()).isLessThan(1 << 20);
  }

  @Test
  void aMixedBacklogIsFullOnceItsQos0MessagesCrowdOutOtherTopics() {
    Engine small = diskQueue(WhenFull.FAIL, "g");
    small.reader("other", SubscribeOptions.group("g")).close();

    int accepted = fill(small, 2_000, 2);

    assertThat(accepted).isBetween(1_300, 1_500);
    small.publish("other", Message.of(new byte[500_000])).confirmed();
    assertReads(small, "g", 0, accepted);
    assertThat(fill(small, 10, 2)).isEqualTo(10);
  }

  @Test
  void qos0MessagesOfAPlainTopicWaitForAGroupAfterACheckpoint() {
    Engine before = Engine.on(BrokerConfig.defaults(8 << 20), new MemoryLog());
    before.reader("t", SubscribeOptions.group("g")).close();
    assertThat(fill(before, 10, 0)).isEqualTo(10);
    before.checkpoint().begin(true);
    while (before.checkpoint().isUnderWay()) {
      before.advance(Duration.ofMillis(5));
    }
    Engine small = Engine.on(before.config, before.log.crashAfterCheckpoint());

    assertThat(fill(small, 2_000, 100)).isEqualTo(2_000);

    assertReads(small, "g", 0, 2_010);
  }

  @Test
  void sharedPagesTakeNoRoomFromAQueue() {
    assertThat(qos0RoomBesideACatchUp(false)).isEqualTo(qos0RoomBesideACatchUp(true));
  }

  private static int qos0RoomBesideACatchUp(boolean pagesGone) {
    Engine small = diskQueue(WhenFull.FAIL, "g");
    small.reader("q/#", SubscribeOptions.group("one")).close();
    small.reader("q/#", SubscribeOptions.group("two")).close();
    for (int i = 0; i < 100; i++) {
      small.publish("q/" + i, Message.of(new byte[3_000])).confirmed();
      small.topics().require("q/" + i).maintain(MemoryPressure.OUT);
    }
    Reader reader = small.reader("q/#", SubscribeOptions.group("one"));
    for (int i = 0; i < 100; i++) {
      reader.ackAll(reader.poll());
      small.advance(Duration.ofMillis(1));
    }
    SharedPages pages = small.services().reads().shared();
    assertThat(pages.usedBytes()).isGreaterThan(300_000);
    if (pagesGone) {
      pages.giveWay();
    }
    int accepted = 0;
    while (small.publish("t", Engine.qos0("x".repeat(10_000))).confirmation != null) {
      accepted++;
    }
    return accepted;
  }

  @Test
  void aQos0BatchThatSpansChunksIsKeptWhole() {
    Engine small = diskQueue(WhenFull.FAIL, "g");
    fill(small, 200, 0);
    Message one = Engine.qos0("x".repeat(2_000));
    small.publish("t", IntStream.range(0, 600).mapToObj(_ -> one).toArray(Message[]::new));

    assertReads(small, "g", 0, 800);
  }

  @ParameterizedTest
  @ValueSource(strings = {"ttl", "purge", "delete"})
  void qos0MessagesThatAreGoneNeedNoMemory(String cause) {
    Engine small = diskQueue(WhenFull.FAIL, "g");
    for (int i = 0; i < 20; i++) {
      var message = Message.builder(new byte[100_000]).qos(QoS.AT_MOST_ONCE);
      small.publish("t", message.ttl(Duration.ofMinutes(1)).build()).confirmed();
    }
    assertThat(fill(small, 1_000, 0)).isEqualTo(1_000);
    assertThat(small.broker.budget().usedBytes()).isGreaterThan(2_000_000);

    switch (cause) {
      case "ttl" -> small.advance(Duration.ofMinutes(1));
      case "purge" -> small.broker.admin().purge("t");
      default -> small.broker.admin().delete("t");
    }
    small.advance(Duration.ofSeconds(5));

    assertThat(small.broker.budget().usedBytes()).isBetween(0L, 1L << 20);
    if (cause.equals("ttl")) {
      assertReads(small, "g", 20, 1_020);
    }
  }

  @ParameterizedTest
  @ValueSource(longs = {1, 2, 3, 4, 5, 6})
  void readersAtAnyPaceGetEachConfirmedMessageOnceAndInOrder(long seed) {
    var random = new SplittableRandom(seed);
    Engine small = diskQueue(WhenFull.FAIL);
    List<Reader> readers =
        List.of(
            small.reader("t", SubscribeOptions.group("g")),
            small.reader("#", SubscribeOptions.group("h").withPublicationOrder()),
            small.reader("t", SubscribeOptions.unnamed()));
    readers.forEach(reader -> reader.consumer.addCredit(100_000, 0));
    long[] next = new long[readers.size()];
    long confirmed = 0;
    for (int step = 0; step < 3_000; step++) {
      if (step < 600) {
        String text = "x".repeat(1 << random.nextInt(16));
        var batch = new Message[random.nextInt(1, 30)];
        Arrays.fill(batch, random.nextInt(8) < seed ? Engine.qos0(text) : Message.of(text));
        confirmed += small.publish("t", batch).confirmation == null ? 0 : batch.length;
      }
      int index = random.nextInt(readers.size());
      Reader reader = readers.get(index);
      for (Engine.Got got : reader.poll(random.nextInt(1, 50 << index))) {
        assertThat(got.offset()).isEqualTo(next[index]++);
        reader.ack(got);
      }
      small.advance(Duration.ofMillis(5));
    }
    assertThat(next).containsOnly(confirmed);
    assertThat(small.broker.budget().usedBytes()).isBetween(0L, 1L << 20);
  }
}
