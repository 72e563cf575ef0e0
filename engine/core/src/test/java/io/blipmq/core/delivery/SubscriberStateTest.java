package io.blipmq.core.delivery;

import static io.blipmq.api.SubscribeOptions.unnamed;
import static io.blipmq.core.Engine.qos0;
import static io.blipmq.core.topic.arrival.Missed.NONE;
import static org.assertj.core.api.Assertions.assertThat;

import io.blipmq.api.Message;
import io.blipmq.api.OverflowPolicy;
import io.blipmq.api.QoS;
import io.blipmq.api.StartPosition;
import io.blipmq.api.SubscribeOptions;
import io.blipmq.core.Engine;
import io.blipmq.core.topic.DeliverySource;
import io.blipmq.core.topic.arrival.ArrivalClock;
import io.blipmq.core.topic.arrival.Missed;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.EnumSource;
import org.junit.jupiter.params.provider.ValueSource;

/** When a subscriber is signalled, and when its bookmark moves. */
final class SubscriberStateTest implements DeliverySink {
  private final Engine engine = Engine.journaled();
  private final ArrivalClock clock = engine.services().arrivals();
  private final List<String> events = new ArrayList<>();
  private Engine.Reader reader;
  private SubscriberState state;

  private void subscribe(SubscribeOptions options) {
    reader = engine.reader("o/#", options);
    reader.consumer.expectReports();
    state = SubscriberState.of(reader.consumer, options, true);
    state.begin(new StartPosition.Latest(), clock.next());
    assertThat(poll(9)).isEmpty();
  }

  private List<String> poll(int max) {
    events.clear();
    int taken = state.poll(this, gap -> events.add(gap.isCertain() ? "GAP" : "GAP?"), max, false);
    assertThat(events).filteredOn(event -> event.matches("\\d+")).hasSize(taken);
    reader.signals = 0;
    return List.copyOf(events);
  }

  @Override
  public boolean accept(DeliverySource cursor, long offset, int attempt, QoS qos, Message message) {
    return events.add(message.text());
  }

  @Override
  public void gone(Cursor cursor) {
    events.add("gone " + cursor.topic());
  }

  private long finished() {
    return state.bookmark(1).finished().number();
  }

  @Test
  void aRetainedValueTakesCreditAndWaitsForMore() {
    subscribe(unnamed().withPrefetch(1));
    Message value = Message.of("v");
    assertThat(state.offer(value, () -> false)).isFalse();
    assertThat(state.offer(value, () -> true)).isTrue();
    assertThat(state.offer(value, () -> true)).isFalse();

    reader.consumer.addCredit(1, 0);
    assertThat(reader.signals).isOne();
    assertThat(state.offer(value, () -> true)).isTrue();
  }

  @Test
  void aRescanIsSignalledOnceAndOwedUntilItHasEnded() {
    subscribe(unnamed().withRetained());
    state.synced();
    assertThat(state.isScanOwed()).isFalse();
    SubscriberState.rescan(reader.consumer.subscription());
    SubscriberState.rescan(reader.consumer.subscription());

    assertThat(reader.signals).isOne();
    assertThat(state.bookmark(1).scanOwed()).isTrue();
    assertThat(state.takeRescan()).isTrue();
    assertThat(state.takeRescan()).isFalse();
    assertThat(state.isScanOwed()).isTrue();
  }

  @Test
  void aPollWithoutRoomStillTellsAGap() {
    subscribe(unnamed());
    engine.publish("o/a", "1");
    engine.broker.admin().purge("o/a");
    engine.publish("o/a", "2");

    assertThat(poll(0)).containsExactly("GAP");
    assertThat(poll(1)).containsExactly("2");
  }

  @Test
  void deletingATopicWithAnUnsettledDeliveryIsAPossibleGap() {
    subscribe(unnamed());
    engine.publish("o/a", "1");
    assertThat(poll(9)).containsExactly("1");
    engine.broker.admin().delete("o/a");

    assertThat(poll(0)).containsExactly("GAP?");
    assertThat(poll(9)).containsExactly("gone o/a");
  }

  @Test
  void aRetryDoesNotMoveTheBookmark() {
    subscribe(unnamed().withOverflow(OverflowPolicy.DROP_NEW));
    engine.publish("o/a", "1");
    poll(9);
    Bookmark first = state.bookmark(1);
    assertThat(reader.consumer.settle(1, 0, 0, Disposition.retry(1, ""))).isZero();
    engine.advance(Duration.ofSeconds(2));

    assertThat(poll(9)).containsExactly("1");
    assertThat(state.bookmark(1)).isEqualTo(first);
    assertThat(state.bookmarkLags()).isFalse();
  }

  @Test
  void theBookmarkLagsBehindMessagesThatAFullBacklogKept() {
    subscribe(unnamed().withCapacity(2).withOverflow(OverflowPolicy.DROP_NEW));
    for (int i = 0; i < 5; i++) {
      engine.publish("o/a", qos0("" + i));
    }
    assertThat(poll(9)).containsExactly("GAP", "0", "1");
    assertThat(state.bookmarkLags()).isTrue();

    state.advance();
    assertThat(state.bookmarkLags()).isFalse();
    assertThat(finished()).isEqualTo(clock.last());
  }

  @Test
  void withPrioritiesTheBookmarkStopsBeforeTheOldestUnreadOrUnconfirmedMessage() {
    subscribe(unnamed().withPriority("o/b"));
    engine.publish("o/a", "1");
    long unread = clock.last();
    engine.publish("o/b", "2");
    engine.send("o/b", Message.of("3"));
    long unconfirmed = clock.last();

    assertThat(poll(1)).containsExactly("2");
    assertThat(finished()).isEqualTo(unread - 1);
    assertThat(state.hasReached(unread - 1)).isTrue();
    assertThat(state.hasReached(unread)).isFalse();
    assertThat(poll(9)).containsExactly("1");
    assertThat(finished()).isEqualTo(unconfirmed - 1);
    assertThat(state.hasReached(unconfirmed)).isTrue();
  }

  @ParameterizedTest(name = "{0} topics")
  @CsvSource({"8, true", "9, false"})
  void withPrioritiesAndManyTopicsOnlyAHeartbeatMovesTheBookmark(int topics, boolean pollMoves) {
    subscribe(unnamed().withPriority("o/0"));
    for (int i = 0; i < topics; i++) {
      engine.publish("o/" + i, "" + i);
    }
    assertThat(poll(99)).hasSize(topics);
    assertThat(finished() == clock.last()).isEqualTo(pollMoves);
    state.advance();
    assertThat(finished()).isEqualTo(clock.last());
  }

  @ParameterizedTest(name = "catching up: {0}")
  @ValueSource(booleans = {false, true})
  void reachingTheEndWithoutADeliverySignalsOnlyASubscriberThatCatchesUp(boolean waits) {
    subscribe(unnamed().withPrefetch(1).withFilter("key == 'k'"));
    engine.publish("o/a", Engine.keyed("k", "1"));
    assertThat(poll(1)).containsExactly("1");
    engine.publish("o/a", Message.builder("filtered").ttlMillis(500).build());
    assertThat(state.hasReached(waits ? clock.last() : 0)).isEqualTo(!waits);
    reader.signals = 0;
    engine.advance(Duration.ofSeconds(2));

    assertThat(reader.signals).isEqualTo(waits ? 1 : 0);
    assertThat(state.hasReached(clock.last())).isTrue();
  }

  @ParameterizedTest
  @EnumSource
  void aResumeSaysWhetherItHasAGapToTell(Missed missed) {
    subscribe(unnamed());
    assertThat(state.resume(state.bookmark(1), missed, "lost", false)).isEqualTo(missed != NONE);
  }

  @Test
  void aBookmarkOmitsAReplayThatHasCaughtUp() {
    subscribe(unnamed());
    state.begin(StartPosition.earliest(), clock.next());
    assertThat(state.bookmark(1).replay()).isNotNull();
    state.advance();
    assertThat(state.bookmark(1).replay()).isNull();
  }

  @Test
  void withPrioritiesTheBookmarkWaitsForMessagesThatAFullBacklogKept() {
    subscribe(unnamed().withPriority("o/a").withCapacity(2).withOverflow(OverflowPolicy.DROP_NEW));
    long start = finished();
    for (int i = 0; i < 5; i++) {
      engine.publish("o/a", qos0("" + i));
    }
    assertThat(poll(1)).containsExactly("GAP", "0");
    assertThat(finished()).isEqualTo(start);
  }

  @Test
  void theBookmarkLagsUntilItCoversAMessageThatOvertookOneAtQos0() {
    subscribeToMixedTopics();
    engine.send("o/a", Message.of("1"));
    engine.send("o/a", qos0("2"));
    engine.send("o/b", qos0("3"));
    assertThat(poll(9)).containsExactly("3");
    state.advance();
    assertThat(state.bookmarkLags()).isTrue();

    engine.settle();
    assertThat(poll(1)).containsExactly("1");
    assertThat(state.bookmarkLags()).isTrue();
    assertThat(poll(1)).containsExactly("2");
    assertThat(state.bookmarkLags()).isFalse();
    assertThat(finished()).isEqualTo(clock.last());
  }

  @ParameterizedTest(name = "the journal stalls: {0}")
  @ValueSource(booleans = {false, true})
  void overtakingPausesIfItKeepsTheBookmarkFromCatchingUp(boolean stalls) {
    subscribeToMixedTopics();
    overtakeUntilPaused();

    if (stalls) {
      state.advance();
    } else {
      engine.log.answer();
      reader.signals = 0;
      assertThat(state.poll(this, _ -> {}, 9, false)).isEqualTo(2);
    }

    assertThat(state.bookmarkLags()).isEqualTo(stalls);
    assertThat(reader.signals).isOne();
    assertThat(poll(9)).containsExactly("6");
  }

  @Test
  void aPauseEndsSoonIfTheJournalStallsAndTheNextOneIsLonger() {
    subscribeToMixedTopics();
    for (int millis : new int[] {50, 100}) {
      overtakeUntilPaused();
      engine.time.advance(Duration.ofMillis(millis - 1));
      engine.broker.runTimers();
      assertThat(poll(9)).isEmpty();

      engine.time.advance(Duration.ofMillis(2));
      engine.broker.runTimers();
      assertThat(reader.signals).isOne();
      assertThat(poll(9)).containsExactly("6");
      assertThat(state.bookmarkLags()).isTrue();
    }
  }

  private void overtakeUntilPaused() {
    for (int i = 0; i < 256; i++) {
      engine.settle();
      engine.send("o/a", Message.of("1"));
      engine.send("o/a", qos0("2"));
      engine.send("o/b", qos0("3"));
      assertThat(poll(9)).endsWith("3");
      assertThat(poll(9)).isEmpty();
      assertThat(state.bookmarkLags()).isTrue();
    }
    engine.send("o/a", Message.of("4"));
    engine.send("o/a", qos0("5"));
    engine.send("o/b", qos0("6"));
    assertThat(poll(9)).isEmpty();
  }

  private void subscribeToMixedTopics() {
    engine.publish("o/a", "0");
    engine.publish("o/b", "0");
    subscribe(unnamed().withPrefetch(10_000));
    state.needCompleteBookmarks();
    engine.settle();
  }
}
