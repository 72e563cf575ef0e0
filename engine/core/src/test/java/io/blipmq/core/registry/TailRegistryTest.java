package io.blipmq.core.registry;

import static org.assertj.core.api.Assertions.assertThat;

import io.blipmq.api.OverflowPolicy;
import io.blipmq.api.Retention;
import io.blipmq.api.StartPosition;
import io.blipmq.api.SubscribeOptions;
import io.blipmq.api.TopicOptions;
import io.blipmq.api.WhenFull;
import io.blipmq.core.Engine;
import io.blipmq.core.Engine.Reader;
import io.blipmq.core.delivery.ConsumerState;
import io.blipmq.core.delivery.Subscription;
import io.blipmq.core.delivery.SubscriptionSettings;
import io.blipmq.core.delivery.tail.Tail;
import io.blipmq.core.delivery.tail.TailPartition;
import io.blipmq.core.topic.DeliverySource;
import io.blipmq.core.topic.memory.StateBudget;
import java.util.List;
import java.util.Optional;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** Which filters and topics share a tail, and the state that this takes. */
final class TailRegistryTest {
  private static final TopicOptions HOLDS_BACK =
      TopicOptions.defaults().withRetention(Retention.ofMessages(2), WhenFull.FAIL);

  private final Engine engine = Engine.inMemory();
  private final TailRegistry tails = engine.subscriptions().tails();
  private final StateBudget state = engine.broker.budget().state();

  private void create(String topic, int partitions) {
    engine.broker.admin().create(topic, TopicOptions.defaults().withPartitions(partitions));
  }

  private Subscription subscribe(SubscribeOptions options) {
    ConsumerState consumer = engine.broker.subscribeToFilters(Optional.empty(), options, () -> {});
    engine.broker.addFilter(consumer, "f/#");
    return consumer.subscription();
  }

  private static int cursors(Reader reader) {
    Subscription subscription = reader.consumer.subscription();
    return subscription.lock.call(() -> subscription.cursors().size());
  }

  @ParameterizedTest
  @CsvSource({"'', f/#, 31, 31", "'', f/#, 32, 0", "'', f/a, 32, 32", "durable, f/#, 32, 32"})
  void onlyAWidePatternWithoutANameSharesATail(
      String name, String filter, int partitions, int cursors) {
    Reader early = engine.setReader(name, filter);
    create("f/a", partitions);
    assertThat(cursors(early)).isEqualTo(cursors);
    early.close();

    assertThat(cursors(engine.setReader(name, filter))).isEqualTo(cursors);
  }

  @Test
  void optionsThatATailCannotServeKeepTheirCursors() {
    SubscribeOptions plain = SubscribeOptions.unnamed();
    SubscriptionSettings settings = subscribe(plain).settings();

    assertThat(List.of(plain, plain.from(new StartPosition.LastCommitted())))
        .allMatch(one -> TailRegistry.suits(one, settings));
    assertThat(
            List.of(
                plain.from(StartPosition.earliest()),
                plain.withPriority("f/a"),
                plain.withPartitions(0)))
        .noneMatch(one -> TailRegistry.suits(one, settings));
    assertThat(subscribe(plain.withOverflow(OverflowPolicy.FAIL)).sharesTails()).isFalse();
  }

  @Test
  void eachCapacityHasItsOwnTail() {
    create("f/a", 32);
    IntStream.of(5, 6, 5).forEach(one -> subscribe(SubscribeOptions.unnamed().withCapacity(one)));

    assertThat(engine.broker.topic("f/a").indexes())
        .extracting(one -> ((Tail) one.index()).members())
        .containsExactly(2, 1);
  }

  @Test
  void anOverlappingPatternAndTheSeventeenthKeepTheirCursors() {
    Reader session = engine.setReader("");
    for (int i = 1; i <= 17; i++) {
      create(i + "/a", 32);
      engine.broker.addFilter(session.consumer, i + "/#");
      assertThat(cursors(session)).isEqualTo(i <= 16 ? 0 : 32);
    }

    assertThat(cursors(engine.setReader("", "1/#", "1/+"))).isEqualTo(32);
  }

  @Test
  void joiningTakesThePredictedStateAndTheLastMemberReturnsAll() {
    create("f/a", 32);
    List<Reader> sessions = List.of(engine.setReader(""), engine.setReader(""));
    long idle = state.usedBytes();

    for (Reader session : sessions) {
      long before = state.usedBytes();
      long predicted = tails.bytesToJoin(session.consumer.subscription(), "f/#").orElseThrow();
      engine.broker.addFilter(session.consumer, "f/#");
      assertThat(state.usedBytes() - before).isEqualTo(predicted + FilterIndex.bytes("f/#"));
    }
    sessions.forEach(session -> engine.broker.removeFilter(session.consumer, "f/#"));

    assertThat(state.usedBytes()).isEqualTo(idle);
    assertThat(engine.broker.topic("f/a").indexes()).isEmpty();
    assertThat(engine.broker.topic("f/new").indexes()).isEmpty();
  }

  @ParameterizedTest
  @CsvSource({"false, 412", "true, 1200"})
  void aNewTopicTakesThePredictedState(boolean holdsBack, long bytes) {
    create("f/a", 32);
    IntStream.range(0, 3).forEach(_ -> engine.setReader("", "f/#"));
    TopicOptions options = (holdsBack ? HOLDS_BACK : TopicOptions.defaults()).withPartitions(2);
    assertThat(tails.matches("f/b").bytesToAdd(options)).isEqualTo(bytes);
    assertThat(tails.matches("g/b").bytesToAdd(options)).isZero();
    long before = state.usedBytes();
    engine.broker.admin().create("g/b", options);
    long unread = state.usedBytes() - before;

    engine.broker.admin().create("f/b", options);

    assertThat(state.usedBytes() - before).isEqualTo(2 * unread + bytes);
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void everyMemberHasACursorForATopicThatHoldsPublishersBack(boolean altered) {
    create("f/a", 32);
    Reader early = engine.setReader("", "f/#");
    if (altered) {
      create("f/b", 1);
      engine.broker.admin().alter("f/b", HOLDS_BACK);
    } else {
      engine.broker.admin().create("f/b", HOLDS_BACK);
    }
    Reader late = engine.setReader("", "f/#");
    engine.publish("f/b", "m");

    for (Reader session : List.of(early, late)) {
      assertThat(cursors(session)).isOne();
      assertThat(session.texts()).containsExactly("m");
    }
    engine.broker.removeFilter(late.consumer, "f/#");
    assertThat(cursors(late)).isZero();
    engine.broker.admin().delete("f/b");
    assertThat(cursors(engine.setReader("", "f/#"))).isZero();
  }

  @Test
  void eachPartitionGetsItsOwnSharedId() {
    create("f/a", 32);
    engine.setReader("", "f/#");
    var tail = (Tail) engine.broker.topic("f/b").indexes().getFirst().index();

    assertThat(tail.partitions())
        .extracting(TailPartition::id)
        .hasSize(33)
        .doesNotHaveDuplicates()
        .allMatch(id -> id >= DeliverySource.FIRST_SHARED_ID);
  }
}
