package io.blipmq.core.topic;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.blipmq.api.BlipException;
import io.blipmq.api.Confirmation;
import io.blipmq.api.Durability;
import io.blipmq.api.ErrorCode;
import io.blipmq.api.Message;
import io.blipmq.api.Retention;
import io.blipmq.api.Routing;
import io.blipmq.api.StartPosition;
import io.blipmq.api.SubscribeOptions;
import io.blipmq.api.TopicOptions;
import io.blipmq.api.WhenFull;
import io.blipmq.core.BrokerConfig;
import io.blipmq.core.Engine;
import io.blipmq.core.MemoryLog;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.function.IntFunction;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;

/** Batches of messages that need not be alike. */
class BatchTest {
  private static final long PRODUCER = 7;

  private Engine engine = Engine.journaled();

  /** All that the engine says, as runs. */
  private static final class Answers implements BatchListener {
    final List<Run> runs = new ArrayList<>();
    int calls;

    @Override
    public void confirmed(int partition, long firstOffset, int count, Durability durability) {
      answered(List.of(new Run(null, "", partition, firstOffset, count, durability)));
    }

    @Override
    public void refused(ErrorCode code, String message) {
      answered(List.of(new Run(code, message, 0, 0, 0, Durability.MEMORY)));
    }

    @Override
    public void answered(List<Run> answered) {
      calls++;
      runs.addAll(answered);
    }
  }

  private List<BatchListener.Run> publish(long sequence, boolean unit, Message... messages) {
    Answers answers = new Answers();
    Publication batch =
        new Publication(
            List.of(messages),
            Durability.MEMORY,
            Duration.ofSeconds(30).toNanos(),
            PRODUCER,
            sequence,
            Routing.byKey());
    engine.broker.topic("t").publishBatch(batch, unit, answers);
    engine.settle();
    assertThat(answers.calls).isEqualTo(1);
    return answers.runs;
  }

  private List<String> stored() {
    return engine
        .reader("t", SubscribeOptions.unnamed().from(new StartPosition.Earliest()))
        .poll()
        .stream()
        .map(Engine.Got::text)
        .toList();
  }

  @Test
  void messagesThatAreAlikeAreOneRun() {
    assertThat(publish(1, false, Message.of("a"), Message.of("b")))
        .singleElement()
        .matches(run -> run.refusal() == null && run.firstOffset() == 0 && run.count() == 2);
  }

  @Test
  void othersAreOneRunForEachPlaceAndKeepTheirOrder() {
    Message later = Message.builder("later").delay(Duration.ofMinutes(1)).build();
    List<BatchListener.Run> runs =
        publish(1, false, Engine.qos0("a"), Message.of("b"), Message.of("c"), later);
    assertThat(runs).extracting(BatchListener.Run::count).containsExactly(1, 2, 1);
    assertThat(runs)
        .extracting(BatchListener.Run::firstOffset)
        .containsExactly(0L, 1L, Confirmation.UNKNOWN_OFFSET);
    assertThat(stored()).containsExactly("a", "b", "c");
  }

  @Test
  void eachKeyGoesToItsPartition() {
    engine.broker.admin().create("t", TopicOptions.defaults().withPartitions(5));
    List<BatchListener.Run> runs =
        publish(
            1,
            false,
            Engine.keyed("k", "a"),
            Engine.keyed("k", "b"),
            Engine.keyed("customer-7", "c"));
    assertThat(runs)
        .extracting(BatchListener.Run::partition)
        .containsExactly(Routing.partitionOf("k", 5), Routing.partitionOf("customer-7", 5));
    assertThat(runs).extracting(BatchListener.Run::count).containsExactly(2, 1);
  }

  @Test
  void aFullTopicTakesWhatItHasRoomFor() {
    TopicOptions options =
        TopicOptions.defaults().withRetention(Retention.ofMessages(2), WhenFull.FAIL);
    engine.broker.admin().create("t", options);
    List<BatchListener.Run> runs =
        publish(1, false, Message.of("a"), Message.of("b"), Message.of("c"), Message.of("d"));
    assertThat(runs).extracting(BatchListener.Run::count).containsExactly(2, 2);
    assertThat(runs)
        .extracting(BatchListener.Run::refusal)
        .containsExactly(null, ErrorCode.QUEUE_FULL);
    assertThat(publish(2, false, Message.of("e"), Message.of("f")))
        .singleElement()
        .matches(run -> run.refusal() == ErrorCode.QUEUE_FULL);
  }

  @Test
  void resentMessagesAreStoredOnce() {
    for (int i = 0; i < 2; i++) {
      publish(1, false, Message.of("a"), Message.of("b"));
      publish(2, false, Engine.qos0("c"), Message.of("d"));
    }
    assertThat(stored()).containsOnlyOnce("a", "b", "d");
  }

  @Test
  void refusedPartsAreStoredWhenTheyComeAgainBehindManyLaterOnes() {
    refusedPartsComeAgain(() -> {});
  }

  @Test
  void refusedPartsAreStoredWhenTheyComeAgainAfterARestart() {
    refusedPartsComeAgain(() -> engine = engine.restart());
  }

  @Test
  void refusedPartsAreStoredWhenTheyComeAgainAfterACheckpoint() {
    refusedPartsComeAgain(() -> {
      MemoryLog log = Objects.requireNonNull(engine.log);
      log.checkpointDue(true);
      engine.advance(Duration.ofSeconds(2));
      log.checkpointDue(false);
      IntStream.range(0, 5).forEach(_ -> engine.advance(Duration.ofMillis(100)));
      engine = Engine.on(log.crashAfterCheckpoint());
    });
  }

  @Test
  void aRefusedBatchIsStoredWhenItComesAgainBehindManyLaterOnes() {
    engine.broker.admin().create("t", TopicOptions.defaults());
    engine.settle();
    MemoryLog log = Objects.requireNonNull(engine.log);
    log.failWith(new BlipException.StorageFull("the disk is full; make room"));
    publish(1, false, Message.of("first"));
    log.failWith(null);
    for (int i = 2; i < 1_000; i++) {
      publish(i, false, Message.of("later"));
    }
    assertThat(publish(1, false, Message.of("first")))
        .singleElement()
        .matches(run -> run.firstOffset() > 0);
    assertThat(publish(2, false, Message.of("later")))
        .singleElement()
        .matches(run -> run.firstOffset() < 0);
  }

  /** A partition is full and the other one is not; the publisher learns nothing of that. */
  private void refusedPartsComeAgain(Runnable meanwhile) {
    int most = 1_000;
    TopicOptions options =
        TopicOptions.defaults()
            .withPartitions(2)
            .withRetention(Retention.ofMessages(most), WhenFull.FAIL);
    engine.broker.admin().create("t", options);
    SubscribeOptions group = SubscribeOptions.group("g").withPrefetch(9_999);
    Engine.Reader reader = engine.reader("t", group);
    String full = Routing.partitionOf("a", 2) == 0 ? "a" : "b";
    String free =
        IntStream.range(0, 99)
            .mapToObj(i -> "k" + i)
            .filter(key -> Routing.partitionOf(key, 2) != Routing.partitionOf(full, 2))
            .findFirst()
            .orElseThrow();
    publish(1, false, numbered(most, _ -> full));
    Message[] batch = numbered(most, i -> i % 2 == 0 ? full : free);
    assertThat(publish(2, false, batch)).hasSize(most);
    reader.ackAll(reader.poll());
    meanwhile.run();
    assertThat(publish(2, false, batch)).allMatch(run -> run.refusal() == null);
    assertThat(publish(2, false, batch)).allMatch(run -> run.firstOffset() < 0);
    assertThat(engine.reader("t", group).texts())
        .containsExactlyElementsOf(
            IntStream.range(0, most / 2).mapToObj(i -> String.valueOf(2 * i)).toList());
  }

  private static Message[] numbered(int count, IntFunction<String> key) {
    return IntStream.range(0, count)
        .mapToObj(i -> Engine.keyed(key.apply(i), String.valueOf(i)))
        .toArray(Message[]::new);
  }

  @Test
  void otherMessagesAreNotTakenForStoredAfterATopicWasAltered() {
    TopicOptions options = TopicOptions.defaults().withPartitions(2);
    engine
        .broker
        .admin()
        .create("t", options.withRetention(Retention.ofMessages(2), WhenFull.FAIL));
    Message[] batch = {
      Engine.keyed("k", "a"), Engine.keyed("k", "b"), Engine.keyed("k", "c"), Engine.qos0("d")
    };
    publish(1, false, batch);
    engine.broker.admin().alter("t", options);
    publish(1, false, batch);
    assertThat(stored()).contains("a", "b", "c");
  }

  @Test
  void aWholeBatchIsStoredOnceEvenIfItIsCutUpAfterATopicWasAltered() {
    publish(1, false, Message.of("a"), Message.of("b"));
    TopicOptions fail =
        TopicOptions.defaults().withRetention(Retention.ofMessages(100), WhenFull.FAIL);
    engine.broker.admin().alter("t", fail);
    publish(1, false, Message.of("a"), Message.of("b"));
    assertThat(stored()).containsExactly("a", "b");
  }

  @Test
  void theFirstAndTheLastSequenceAreKnownAgain() {
    for (long sequence : new long[] {0, (1L << 47) - 1}) {
      publish(sequence, false, Message.of("a"));
      assertThat(publish(sequence, false, Message.of("a")))
          .singleElement()
          .matches(run -> run.firstOffset() < 0);
    }
  }

  @Test
  void ofBatchesThatAreCutUpTheLastOnesAreKnown() {
    int batches = 1_000;
    for (int i = 1; i <= batches; i++) {
      publish(i, false, Message.of("a"), Engine.qos0("b"));
    }
    for (int i = batches - 250; i <= batches; i++) {
      assertThat(publish(i, false, Message.of("a"), Engine.qos0("b")))
          .allMatch(run -> run.firstOffset() < 0);
    }
    assertThat(publish(1, false, Message.of("a"), Engine.qos0("b")))
        .allMatch(run -> run.firstOffset() >= 0);
  }

  @Test
  void producersThatPublishedLongAgoAreForgottenWhereMemoryIsShort() {
    Engine small = Engine.on(BrokerConfig.defaults(2 << 20), new MemoryLog());
    int producers = 2_000;
    for (int i = 1; i <= producers; i++) {
      small.publishAs(i, 1, "t", "a").confirmed();
    }
    assertThat(small.publishAs(producers, 1, "t", "a").confirmed().offset()).isNegative();
    assertThat(small.publishAs(1, 1, "t", "a").confirmed().offset()).isEqualTo(producers);
  }

  @Test
  void aUnitThatCanNotBeOneIsRefused() {
    assertThatThrownBy(() -> publish(1, true, Message.of("a"), Engine.qos0("b")))
        .isInstanceOf(BlipException.InvalidRequest.class)
        .hasMessageContaining("mixes QoS");
    assertThat(stored()).isEmpty();
  }

  @Test
  void aBatchThatIsNotAUnitMayHaveRetainedMessages() {
    Message[] batch = {
      Message.of("a"),
      Message.builder("old").retained().build(),
      Message.builder("new").retained().build(),
      Message.of("b")
    };
    for (int sent = 0; sent < 2; sent++) {
      assertThat(publish(1, false, batch))
          .extracting(BatchListener.Run::refusal)
          .containsOnlyNulls();
      assertThat(stored()).containsExactly("a", "old", "new", "b");
      assertThat(engine.broker.retained().matching("t", "").map(one -> one.getValue().text()))
          .containsExactly("new");
    }
  }

  @Test
  void duplicatesAreLeftOutOfABatchThatIsNotAUnit() {
    Message a = Message.builder("a").dedupId("a").build();
    assertThat(publish(1, false, a, a, Message.of("b")))
        .extracting(BatchListener.Run::firstOffset)
        .containsExactly(0L, Confirmation.UNKNOWN_OFFSET, 1L);
    assertThat(stored()).containsExactly("a", "b");
  }
}
