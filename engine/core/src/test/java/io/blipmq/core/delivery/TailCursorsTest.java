package io.blipmq.core.delivery;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.blipmq.api.BlipException;
import io.blipmq.api.Message;
import io.blipmq.api.QoS;
import io.blipmq.api.StartPosition;
import io.blipmq.api.SubscriptionStats;
import io.blipmq.api.TopicOptions;
import io.blipmq.core.BrokerConfig;
import io.blipmq.core.Engine;
import io.blipmq.core.Engine.Got;
import io.blipmq.core.Engine.Reader;
import io.blipmq.core.delivery.outcome.Outcomes;
import io.blipmq.core.delivery.tail.TailPartition;
import io.blipmq.core.port.Outcome;
import io.blipmq.core.topic.DeliverySource;
import io.blipmq.core.topic.Partition;
import io.blipmq.core.topic.memory.MemoryPressure;
import io.blipmq.core.topic.memory.StateBudget;
import java.util.Collections;
import java.util.List;
import java.util.stream.IntStream;
import java.util.stream.LongStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** A partition's changes between a tail, a cursor and a parked offset. */
final class TailCursorsTest extends TailFixture {
  private List<Outcome> outcomes(int topic) {
    Partition partition = partition(topic);
    return subscription.lock.call(() -> {
      Outcomes known = subscription.cursor(partition).ledger().outcomes();
      return LongStream.range(0, partition.visible()).mapToObj(known::get).toList();
    });
  }

  private String place(int topic) {
    if (member.hasCursor(source(topic))) {
      return "cursor";
    }
    return member.isParked(source(topic)) ? "parked" : "tail";
  }

  @ParameterizedTest
  @CsvSource({
    "false, true, AT_MOST_ONCE, NONE, true, cursor",
    "false, true, AT_LEAST_ONCE, NONE, true, cursor",
    "true, true, AT_LEAST_ONCE, NONE, true, parked",
    "true, true, AT_MOST_ONCE, NONE, true, tail",
    "true, false, AT_LEAST_ONCE, NONE, true, tail",
    "true, true, AT_MOST_ONCE, HIGH, true, cursor",
    "true, true, AT_MOST_ONCE, HIGH, false, parked"
  })
  void aBacklogThatTheJournalLacksIsParkedOnlyAsALastResort(
      boolean crowded,
      boolean journaled,
      QoS qos,
      MemoryPressure pressure,
      boolean spareState,
      String expected) {
    open(crowded, journaled);
    useFreeCursors();
    engine.publish("f/0", Message.builder("m").qos(qos).build());
    memory.state().take(spareState ? 0 : LIMIT / 8 * 3);

    member.fellBehind(source(0), pressure);

    assertThat(place(0)).isEqualTo(expected);
    assertThat(session.texts()).containsExactly("m");
  }

  @ParameterizedTest
  @CsvSource({"false, NONE", "true, HIGH"})
  void theCursorForARuleAppliesItAtOnce(boolean crowded, MemoryPressure pressure) {
    open(crowded, false);
    useFreeCursors();
    publishBrief(0, 10);
    pass(10);

    member.fellBehind(source(0), pressure);

    assertThat(subscription.lag()).isZero();
    assertThat(stats(0).expired()).isOne();
  }

  @Test
  void onlyAPairWithUnreadEntriesGivesWay() {
    open(false);
    publish(0, 1);

    assertThat(IntStream.of(0, 0, 1).mapToObj(topic -> member.giveWay(source(topic))))
        .containsExactly(true, false, false);
    assertThat(List.of(place(0), place(1))).containsExactly("cursor", "tail");
  }

  @Test
  void parkingBeforeEarlierMessagesSignalsAWaitingConsumer() {
    open(true);
    publish(0, 3);
    use(engine.setReader("", "f/#"));
    TailPartition source = source(0);

    assertSignals(() -> subscription.lock.run(() -> member.cursors.park(source, 1)));

    assertThat(session.poll()).extracting(Got::offset).containsExactly(1L, 2L);
  }

  @Test
  void aSessionThatJoinsBeforeAConfirmationGetsACursorForThatMessage() {
    open(false);
    engine.send("f/0", Message.of("waits"));
    use(engine.setReader("", "f/#"));

    assertThat(place(0)).isEqualTo("cursor");
    assertThat(session.texts()).containsExactly("waits");
  }

  @ParameterizedTest
  @CsvSource({"0, MEMORY, 3", "2, PURGED, 2"})
  void messagesThatVanishWhileAPairIsParkedAreExplained(long purged, Outcome second, int dropped) {
    open(true, false);
    publish(0, 4);
    session.ackAll(session.poll(1));
    park(0);
    evictHistory(0);
    engine.broker.admin().purge("f/0", List.of(purged));

    assertThat(session.poll()).isEmpty();

    assertThat(outcomes(0))
        .containsExactly(Outcome.ACKNOWLEDGED, second, Outcome.MEMORY, Outcome.MEMORY);
    assertThat(stats(0).dropped()).isEqualTo(dropped);
  }

  @Test
  void aCursorThatAloneKeepsItsMessagesInMemoryIsNotParked() {
    open(true, false);
    publish(0, 1_500);
    publish(1, 1);
    IntStream.of(0, 1).forEach(topic -> member.giveWay(source(topic)));
    pass(1_000);

    subscription.lock.run(tails::parkCursors);

    assertThat(List.of(place(0), place(1))).containsExactly("cursor", "parked");
    assertThat(session.poll(1).getFirst().offset()).isZero();
  }

  @ParameterizedTest
  @CsvSource({"16, 0", "17, 1", "40, 24"})
  void sixteenCursorsStayToExplainTheirLosses(int topics, int forgotten) {
    open(false);
    IntStream.range(0, topics).forEach(topic -> publishBrief(topic, 10));
    pass(10);

    assertThat(session.poll()).isEmpty();

    assertThat(cursors()).isEqualTo(16);
    List<Outcome> all = IntStream.range(0, topics).mapToObj(i -> outcomes(i).getFirst()).toList();
    assertThat(Collections.frequency(all, Outcome.EXPIRED)).isEqualTo(16);
    assertThat(Collections.frequency(all, Outcome.FORGOTTEN)).isEqualTo(forgotten);
  }

  @Test
  void theStartAndTheCountersOfAPairSurviveItsCursors() {
    open(false);
    publish(0, 2);
    use(engine.setReader("", "f/#"));
    useFreeCursors();
    publishBrief(0, 10);
    publish(0, 2);
    engine.publish("f/0", Engine.qos0("m"));
    pass(10);
    List<Got> got = session.poll();
    settle(got.get(0), new Disposition.Reject("bad"));
    session.nack(got.get(1), 0);
    session.ackAll(session.poll());
    engine.broker.removeFilter(session.consumer, "other");

    for (int i = 0; i < 2; i++) {
      assertThat(outcomes(0))
          .startsWith(Outcome.BEFORE_START, Outcome.BEFORE_START, Outcome.FORGOTTEN)
          .endsWith(Outcome.FORGOTTEN, Outcome.ACKNOWLEDGED, Outcome.ACKNOWLEDGED);
      assertThat(cursors()).isZero();
      SubscriptionStats stats = stats(0);
      assertThat(stats.delivered()).isEqualTo(4);
      assertThat(
              List.of(
                  stats.acknowledged(), stats.redelivered(), stats.expired(), stats.deadLettered()))
          .containsOnly(1L);
    }
  }

  @Test
  void aFilteredMessageDoesNotMoveTheStartOfAPair() {
    open(false);
    publish(0, 1);
    use(engine.setReader("", "f/#"));
    subscription.declareFilter("key == 'wanted'");
    engine.publish("f/0", Engine.keyed("wanted", "a"));
    engine.publish("f/0", Engine.keyed("other", "b"));
    session.ackAll(session.poll());

    assertThat(stats(0).delivered()).isOne();
    assertThat(outcomes(0)).startsWith(Outcome.BEFORE_START, Outcome.ACKNOWLEDGED);
  }

  @Test
  void aNewTopicInheritsNoCountersFromADeletedOne() {
    open(false);
    publish(0, 2);
    session.ackAll(session.poll());
    assertThat(engine.broker.stats().delivered()).isEqualTo(2);

    engine.broker.admin().delete("f/0");

    assertThat(stats(TOPICS).delivered()).isZero();
    assertThat(place(TOPICS)).isEqualTo("tail");
  }

  @Test
  void aTopicHasACursorOnlyWhileAnotherFilterMatchesIt() {
    open(false);
    long state = memory.state().usedBytes();
    engine.broker.addFilter(session.consumer, "f/0");
    publish(0, 1);
    session.ackAll(session.poll());
    assertThat(cursors()).isOne();

    engine.broker.removeFilter(session.consumer, "f/0");

    assertThat(cursors()).isZero();
    assertThat(memory.state().usedBytes()).isEqualTo(state);
    publish(0, 1);
    assertThat(session.poll()).hasSize(1);
    assertThat(partition(0).memoryEviction().usage().unread())
        .noneMatch(one -> one.reader() instanceof Cursor);
  }

  @Test
  void aPartitionKeepsTheIdThatItsConsumerHasSeen() {
    open(false);
    engine.broker.admin().create("f/two", TopicOptions.defaults().withPartitions(2));
    Reader early = engine.setReader("", "f/0", "f/two");
    IntStream.range(0, 8).forEach(i -> engine.publish("f/two", Engine.keyed("k" + i, "m")));
    List<Got> got = early.poll();
    early.ackAll(got);
    engine.broker.addFilter(early.consumer, "f/#");
    use(early);
    assertThat(cursors()).isEqualTo(3);

    List.of("f/0", "f/two").forEach(one -> engine.broker.removeFilter(early.consumer, one));

    assertThat(cursors()).isZero();
    assertThat(member.cursors.named(source(0))).isSameAs(source(0));
    assertThat(IntStream.range(0, 6).filter(subscription::isIdInTail))
        .hasSameElementsAs(got.stream().map(Got::cursor).toList());
    for (Got one : got) {
      Partition partition = engine.broker.topic("f/two").partitions().get(one.partition());
      long bytes = memory.usedBytes();
      assertThat(subscription.lock.call(() -> subscription.cursor(partition).id()))
          .isEqualTo(one.cursor());
      assertThat(memory.usedBytes()).isEqualTo(bytes);
      assertThat(member.cursors.named(member.tail.find(partition)))
          .returns(one.cursor(), DeliverySource::id)
          .returns("f/two", DeliverySource::topic)
          .returns(one.partition(), DeliverySource::partitionIndex)
          .returns(false, DeliverySource::isPassive)
          .returns(true, DeliverySource::readsFromMemory)
          .returns(member.tail, DeliverySource::index);
    }
  }

  @Test
  void aReplayMayExceedTheStateByAnEighthOfTheLimit() {
    long limit = 1 << 20;
    engine = Engine.inMemory(BrokerConfig.defaults(limit));
    IntStream.range(0, TOPICS).forEach(this::partition);
    publishToAll();
    use(engine.setReader("", "f/#"));
    StateBudget state = engine.broker.budget().state();
    state.take(state.limitBytes() - state.usedBytes() + 1);

    assertThatThrownBy(() -> session.consumer.seek(StartPosition.earliest()))
        .isInstanceOf(BlipException.QueueFull.class)
        .hasMessageContaining("a replay of 40 partitions");
    assertThat(cursors()).isZero();

    state.take(-1);
    session.consumer.seek(StartPosition.earliest());
    assertThat(cursors()).isEqualTo(TOPICS);
  }

  @Test
  void aPurgeShortensTheLagAtOnceAndMakesNoCursorBeyondItsEnd() {
    open(false);
    publish(0, 4);
    session.ackAll(session.poll(1));

    engine.broker.admin().purge("f/0", List.of(1L));
    assertThat(place(0)).isEqualTo("tail");
    engine.broker.admin().purge("f/0", List.of(3L));

    assertThat(subscription.lag()).isOne();
    assertThat(session.poll()).extracting(Got::offset).containsExactly(3L);
  }

  @Test
  void cursorsThatComeAndGoLeaveNoMemoryBehind() {
    open(false);
    publishToAll();
    session.close();
    long before = memory.usedBytes();
    use(engine.setReader("", "f/#"));
    session.consumer.seek(StartPosition.earliest());
    List<Got> got = session.poll();
    session.ackAll(got);

    assertThat(got).hasSize(TOPICS);
    assertThat(cursors()).isZero();
    session.close();
    assertThat(memory.usedBytes()).isEqualTo(before);
  }
}
