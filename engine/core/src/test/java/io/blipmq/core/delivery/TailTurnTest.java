package io.blipmq.core.delivery;

import static org.assertj.core.api.Assertions.assertThat;

import io.blipmq.api.BlipException;
import io.blipmq.api.SubscribeOptions;
import io.blipmq.core.Engine.Got;
import io.blipmq.core.delivery.tail.TailPartition;
import io.blipmq.core.embedded.EmbeddedBroker;
import io.blipmq.core.explain.Finding;
import io.blipmq.core.runtime.Timeout;
import java.time.Duration;
import java.util.List;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** How a session gets cursors while they are rationed. */
final class TailTurnTest extends TailFixture {
  private static final long ALLOWANCE = LIMIT / 16 / Subscription.CURSOR_BYTES;

  private void fallBehind() {
    open(true);
    publishToAll();
    IntStream.range(0, TOPICS).forEach(this::park);
  }

  private boolean take(int cursors) {
    return subscription.lock.call(() -> tails.turn.take(cursors));
  }

  /** Checks how many cursors all turns have reserved, by the room that they leave for growth. */
  private void assertReserved(long cursors) {
    assertThat(tails.budget.mayGrow(cursors - 2 * ALLOWANCE)).as("too few").isFalse();
    assertThat(tails.budget.mayGrow(cursors - 2 * ALLOWANCE + 1)).as("too many").isTrue();
  }

  /** A slow consumer waits, and memory has no room for cursors outside a turn. */
  private void letASlowOneWait() {
    memory.take(LIMIT / 2);
    tails.budget.lend(ALLOWANCE);
    Timeout slow =
        new Timeout() {
          @Override
          protected void fire() {
            tails.budget.withdraw(this);
          }
        };
    assertThat(tails.budget.beginTurn(slow, TOPICS, true)).isFalse();
  }

  private void stall() {
    session.consumer.poll((_, _, _, _, _) -> false, 1);
  }

  private void letAnotherWait() {
    tails.budget.lend(ALLOWANCE);
    Subscription other = engine.setReader("", "f/#").consumer.subscription();
    assertThat(other.lock.call(() -> other.tails.turn.take(TOPICS))).isFalse();
  }

  @ParameterizedTest
  @CsvSource({"true, 31, true", "true, 32, false", "false, 256, true", "false, 257, false"})
  void onlyManyCursorsNeedATurn(boolean crowded, int more, boolean allowed) {
    open(crowded);
    engine.broker.addFilter(session.consumer, "f/0");
    tails.budget.lend(ALLOWANCE);

    assertThat(take(more)).isEqualTo(allowed);
    assertThat(tails.turn.isPaused()).isEqualTo(!allowed);
  }

  @Test
  void eachCursorThatCatchesUpReturnsItsReservation() {
    fallBehind();
    List<Got> got = session.poll();
    assertReserved(TOPICS);

    session.ackAll(got.subList(0, 15));
    assertReserved(TOPICS - 15);
    session.ackAll(got.subList(15, TOPICS));
    assertReserved(0);
  }

  @Test
  void aCursorWithoutATurnReturnsNoReservation() {
    open(true);
    publish(0, 1);
    park(0);
    session.ackAll(session.poll());

    assertThat(cursors()).isZero();
    assertReserved(0);
  }

  @Test
  void aTurnEndsOnceEverythingIsDelivered() {
    fallBehind();
    session.poll();
    pass(99);
    assertReserved(TOPICS);
    pass(1);
    assertReserved(0);
  }

  @Test
  void aConsumerWithoutCreditAsksForNoTurn() {
    fallBehind();
    session.consumer.release();

    assertThat(session.poll()).isEmpty();
    assertReserved(0);
  }

  @ParameterizedTest
  @CsvSource({"true, 0, 1", "true, 20, 1", "true, 21, 6", "false, 21, 1"})
  void cursorsCountSixTimesIfMostReadTheJournal(boolean journaled, int evicted, long weight) {
    open(true, journaled);
    publishToAll();
    IntStream.range(0, TOPICS).forEach(this::park);
    IntStream.range(0, evicted).forEach(this::evictHistory);

    assertThat(take(TOPICS)).isTrue();
    assertReserved(TOPICS * weight);
    tails.budget.lend(2 * ALLOWANCE - 1);
    assertThat(take(50)).isTrue();
    assertReserved(2 * ALLOWANCE - 1 + (TOPICS + 50) * weight);
    session.close();
    assertReserved(2 * ALLOWANCE - 1);
  }

  @Test
  void aWaitingSessionIsSignaledOnlyWhenItsTurnComes() {
    fallBehind();
    tails.budget.lend(ALLOWANCE);
    session.poll();
    int signals = session.signals;
    pass(500);
    assertThat(session.signals).isEqualTo(signals);

    assertSignals(() -> {
      tails.budget.lend(-1);
      pass(1);
    });
    tails.budget.lend(2 * ALLOWANCE);

    assertThat(session.poll()).as("the granted cursors remain its own").hasSize(TOPICS);
    assertReserved(3 * ALLOWANCE - 1 + TOPICS);
  }

  @ParameterizedTest
  @CsvSource({"true, false", "false, false", "false, true"})
  void waitingForATurnIsExplainedWithoutAWarning(boolean crowded, boolean hasReadyCursor) {
    open(crowded);
    IntStream.range(0, 300).forEach(topic -> publish(topic, 1));
    IntStream.range(0, 300).forEach(this::park);
    if (hasReadyCursor) {
      subscription.lock.run(() -> member.cursors.require(source(0)));
    }
    tails.budget.lend(ALLOWANCE);
    assertThat(session.poll()).isEmpty();
    pass(120_000);

    assertThat(explained()).contains("group-waiting-for-turn");
    assertThat(engine.broker.explainer().broker().findings()).isEmpty();

    tails.budget.lend(-ALLOWANCE);
    pass(1);
    assertThat(explained()).contains("group-moving");
  }

  @Test
  void aFullWindowIsExplainedByMemory() {
    open(true);
    publishToAll();
    tails.budget.countWindows(LIMIT);
    memory.take(memory.shortFromBytes());
    assertThat(session.poll()).hasSize(TailWindow.MIN_SIZE);

    assertThat(explained()).contains("group-out-of-memory");
  }

  private List<String> explained() {
    return engine.broker.explainer().topic("f/1").findings().stream().map(Finding::code).toList();
  }

  @Test
  void aWaitingSessionGoesOnWhenTheCrowdIsGone() {
    open(false);
    publishToAll();
    IntStream.range(0, TOPICS).forEach(this::park);
    memory.state().take(LIMIT / 2);
    tails.budget.lend(ALLOWANCE);

    assertSignals(() -> {
      pass(300);
      memory.state().take(-LIMIT / 2);
      pass(100);
    });
    assertThat(session.poll()).hasSize(TOPICS);
  }

  @Test
  void aSessionThatLeavesTheQueueHoldsUpNobody() {
    fallBehind();
    tails.budget.lend(ALLOWANCE);
    session.poll();
    assertThat(tails.budget.isTurnAwaited()).isTrue();

    session.close();
    pass(200);

    assertThat(tails.budget.isTurnAwaited()).isFalse();
  }

  @ParameterizedTest(name = "{0} more cursors, awaited from {1} ms, ends at {2} ms")
  @CsvSource({"0, 0, 2100", "460, 0, 2500", "0, 2200, 4200"})
  void aStalledTurnEndsWithTheFirstSliceThatAnotherAwaits(int more, int awaited, int end) {
    fallBehind();
    stall();
    take(more);
    pass(awaited);
    letASlowOneWait();

    pass(end - awaited - 100);
    assertThat(cursors()).isEqualTo(TOPICS);
    pass(100);
    assertThat(cursors()).isZero();
    assertThat(tails.turn.isPaused()).isTrue();
    assertReserved(ALLOWANCE);

    tails.budget.lend(-ALLOWANCE);
    pass(100);
    assertThat(session.poll()).hasSize(TOPICS);
  }

  @Test
  void cursorsThatWereNeverTakenDoNotLengthenASlice() {
    fallBehind();
    tails.budget.lend(ALLOWANCE);
    session.poll();
    tails.budget.lend(-ALLOWANCE);
    pass(1);
    letAnotherWait();

    pass(1_900);
    assertReserved(ALLOWANCE + TOPICS);
    pass(100);
    assertReserved(ALLOWANCE);
  }

  @Test
  @Tag("expects:backlog_unreadable")
  void aWholeSliceFollowsTheLastWaitForTheJournal() {
    fallBehind();
    evictHistory(0);
    engine.log.failReadsWith(new BlipException.StorageFull("busy"));
    assertThat(session.poll()).isEmpty();
    letASlowOneWait();
    pass(2_900);
    engine.log.failReadsWith(null);

    pass(2_000);
    assertThat(cursors()).isEqualTo(TOPICS);
    pass(1_200);
    assertThat(cursors()).isZero();
  }

  @Test
  void aTurnThatMayNotGrowParksTheCursorsWithoutDeliveries() {
    fallBehind();
    session.poll(1);
    tails.budget.lend(2 * ALLOWANCE);

    assertThat(take(1)).isFalse();
    assertThat(tails.turn.isPaused()).isTrue();
    pass(100);

    assertThat(cursors()).isOne();
    assertThat(subscription.lag()).isEqualTo(TOPICS);
    assertReserved(2 * ALLOWANCE);
  }

  @Test
  void anExpiredMessageHoldsUpTheTailUntilATurnGivesItACursor() {
    open(true);
    useFreeCursors();
    publishBrief(0, 10);
    publish(1, 1);
    pass(10);
    tails.budget.lend(ALLOWANCE);
    assertThat(session.poll()).isEmpty();

    tails.budget.lend(-1);
    pass(1);

    assertThat(session.texts()).containsExactly("m");
    assertThat(stats(0).expired()).isOne();
  }

  @ParameterizedTest
  @CsvSource({
    "true, 32, 33, true, true",
    "true, 31, 33, true, false",
    "true, 32, 32, true, false",
    "true, 32, 33, false, false",
    "false, 32, 33, true, false"
  })
  void aSessionMustSettleBeforeItCatchesUpWhileMemoryIsShort(
      boolean crowded, int unsettled, int parked, boolean isShort, boolean mustSettle) {
    open(crowded);
    publish(TOPICS - 1, unsettled);
    session.poll();
    IntStream.range(0, parked).forEach(this::park);
    memory.take(memory.bytesUntilShort() + (isShort ? 1 : 0));

    assertThat(subscription.lock.call(tails::holdsTooManyCursors)).isEqualTo(mustSettle);
  }

  @Test
  void removingAFilterThatAwaitsItsTurnLetsTheOthersDeliver() {
    fallBehind();
    engine.broker.addFilter(session.consumer, "other");
    engine.publish("other", "later");
    tails.budget.lend(ALLOWANCE);

    assertSignals(() -> engine.broker.removeFilter(session.consumer, "f/#"));

    assertThat(session.texts()).containsExactly("later");
  }

  @Test
  void aStalledConsumerPassesItsTurnOnAndKeepsItsCursorsUntilMemoryIsShort() {
    fallBehind();
    stall();
    letAnotherWait();
    long counted = memory.state().usedBytes();

    pass(100);
    assertReserved(ALLOWANCE);
    pass(5_000);
    assertThat(cursors()).isEqualTo(TOPICS);
    assertThat(memory.state().usedBytes()).isEqualTo(counted);

    memory.take(LIMIT / 4 * 3);
    pass(100);
    assertThat(cursors()).isZero();
    assertThat(subscription.lag()).isEqualTo(TOPICS);
  }

  @ParameterizedTest
  @CsvSource({"0, true", "99, true", "100, false"})
  void withoutRoomASlowConsumerLosesItsTurnToAPromptOneInHalfASecond(int pace, boolean loses) {
    open(true);
    publish(0, 600);
    publishToAll();
    IntStream.range(0, TOPICS).forEach(this::park);
    memory.take(LIMIT / 2);
    stall();
    letAnotherWait();

    for (int i = 0; i < 5; i++) {
      assertThat(cursors()).isEqualTo(TOPICS);
      session.ackAll(pace == 0 ? List.of() : session.poll(pace));
      pass(100);
    }

    assertThat(cursors()).isEqualTo(loses ? 0 : TOPICS);
  }

  @Test
  void anEmbeddedReceiveWithoutATimeoutFindsABacklogOverManyTopics() throws InterruptedException {
    open(true, false);
    session.close();
    IntStream.range(0, 2_000).forEach(this::partition);
    var options = SubscribeOptions.unnamed();
    try (var consumer = new EmbeddedBroker(engine.broker).subscribe("f/#", options)) {
      for (int topic = 0; topic < 2_000; topic++) {
        publish(topic, 1);
        for (var reader : partition(topic).indexingReaders()) {
          assertThat(((TailPartition) reader).giveWay(Long.MAX_VALUE)).isTrue();
        }
      }

      assertThat(consumer.receive(Duration.ZERO)).isPresent();
    }
  }
}
