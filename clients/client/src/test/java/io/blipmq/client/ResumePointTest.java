package io.blipmq.client;

import static org.assertj.core.api.Assertions.assertThat;

import io.blipmq.api.Delivery;
import io.blipmq.api.Message;
import io.blipmq.api.Position;
import io.blipmq.api.QoS;
import io.blipmq.api.Settlement;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

final class ResumePointTest {
  private final List<Long> superseded = new ArrayList<>();
  private final ResumePoint point = new ResumePoint(one -> superseded.add(one.offset()));

  private static Delivery delivery(long offset, QoS qos, long createdMillis) {
    return new Delivery(
        "t", 0, offset, 1, Message.builder("m").qos(qos).createdMillis(createdMillis).build());
  }

  private static Delivery at(long offset) {
    return delivery(offset, QoS.AT_LEAST_ONCE, 1_000 + offset);
  }

  private static Delivery at(String topic, int partition, long offset) {
    return new Delivery(topic, partition, offset, 1, at(offset).message());
  }

  private static Delivery atMostOnce(long offset) {
    return delivery(offset, QoS.AT_MOST_ONCE, 1_000 + offset);
  }

  /** Returns the offsets that the program gets. */
  private List<Long> receive(Delivery... frame) {
    List<Delivery> finished = new ArrayList<>();
    List<Delivery> fresh = point.received(List.of(frame), finished);
    assertThat(Stream.concat(fresh.stream(), finished.stream())).containsExactlyInAnyOrder(frame);
    return fresh.stream().map(Delivery::offset).toList();
  }

  private void reconnect(Delivery... discarded) {
    assertThat(point.lost(List.of(discarded))).isTrue();
  }

  private void brokerHasCommitted(long offset) {
    point.reconcile(List.of(new Position("t", 0, offset, offset, 9, 0, Duration.ZERO)));
  }

  private void assertUnfinished(int count) {
    assertThat(point.awaitsBroker(count - 1)).isTrue();
    assertThat(point.awaitsBroker(count)).isFalse();
  }

  @Test
  void theBookmarkIsTheLastOneBeforeAnUnfinishedDelivery() {
    point.mark("start");
    for (int offset = 0; offset < 3; offset++) {
      receive(at(offset));
      point.mark("after " + offset);
    }
    assertThat(point.finish(at(2))).isTrue();
    assertThat(point.finish(at(2))).isFalse();
    assertThat(point.bookmark()).isEqualTo("start");
    point.finish(at(0));
    assertThat(point.bookmark()).isEqualTo("after 0");
    assertUnfinished(1);
    point.finish(at(1));
    assertThat(point.bookmark()).isEqualTo("after 2");
  }

  @Test
  void lagsUntilADeliveryIsFinishedAndABookmarkFollowsIt() {
    receive(atMostOnce(0));
    assertThat(point.finish(atMostOnce(0))).isTrue();
    assertThat(point.lags()).isTrue();
    point.mark("a");
    assertThat(point.lags()).isFalse();
    receive(at(1));
    point.mark("b");
    assertThat(point.lags()).isTrue();
    point.finish(at(1));
    assertThat(point.lags()).isFalse();
  }

  @Test
  void keepsALimitedNumberOfBookmarksAndHeartbeatsDoNotCount() {
    for (int offset = 0; offset <= 2_048; offset++) {
      point.received(List.of(at(offset)), List.of());
      point.mark("replaced by the heartbeat");
      point.mark("after " + offset);
    }
    point.finishThrough(at(2_047));
    assertThat(point.bookmark()).isEqualTo("after 2046");
    point.finish(at(2_048));
    assertThat(point.bookmark()).isEqualTo("after 2048");
  }

  @Test
  void finishedDeliveriesDoNotCountAgainstTheLimit() {
    for (int offset = 0; offset <= 3_000; offset++) {
      point.received(List.of(at(offset)), List.of());
      point.finish(at(offset - 1));
      point.mark("after " + offset);
    }
    assertThat(point.bookmark()).isEqualTo("after 2999");
  }

  @Test
  void theNextConnectionDeliversOnlyUnfinishedAndNewMessages() {
    receive(at(0), at(1), at(2));
    point.finish(at(0));
    point.finish(at(2));
    reconnect();

    assertThat(receive(at(0), at(1))).containsExactly(1L);
    assertThat(point.awaitsRepeats()).isTrue();
    assertThat(receive(at(2))).isEmpty();
    assertThat(point.awaitsRepeats()).isFalse();
    assertThat(receive(at(3), at(1))).as("a new message and a retry").containsExactly(3L, 1L);
    brokerHasCommitted(1);
    assertUnfinished(2);
  }

  @Test
  void aBookmarkAndASecondCutAmongTheRepeatsForgetNothing() {
    receive(atMostOnce(0), atMostOnce(1), atMostOnce(2));
    reconnect();
    assertThat(receive(atMostOnce(0))).isEmpty();
    point.mark("a");
    reconnect();
    assertThat(receive(atMostOnce(1), atMostOnce(2))).isEmpty();
    point.mark("b");
    reconnect();
    assertThat(point.awaitsRepeats()).isFalse();
  }

  @Test
  void aCutKeepsTheSafeBookmarkAndDropsTheLaterOnes() {
    receive(at(0));
    point.mark("safe");
    receive(at(1));
    point.mark("later");
    receive(at(2));
    point.finish(at(0));
    reconnect();
    point.finishThrough(at(2));

    assertThat(point.bookmark()).isEqualTo("safe");
    assertThat(point.lags()).isFalse();
  }

  @Test
  void discardedQos0MessagesComeAgainOnce() {
    receive(atMostOnce(0), atMostOnce(1), atMostOnce(2));
    reconnect(atMostOnce(1), atMostOnce(2));
    assertThat(receive(atMostOnce(0), atMostOnce(1))).containsExactly(1L);
    reconnect();
    assertThat(receive(atMostOnce(0), atMostOnce(1), atMostOnce(2))).containsExactly(2L);
  }

  @ParameterizedTest
  @CsvSource({"1, 999, true", "1, 1000, false", "1, 1002, false", "1, 1003, true", "3, 1002, true"})
  void aMessageIsNewOutsideTheOffsetsOrCreationTimesReceived(
      long offset, long created, boolean fresh) {
    receive(at(0), at(1), at(2));
    point.finish(at(1));
    reconnect();

    assertThat(receive(delivery(offset, QoS.AT_LEAST_ONCE, created))).hasSize(fresh ? 1 : 0);
    assertThat(point.finish(at(0))).as("the broker has skipped it").isFalse();
    assertThat(point.finish(at(2))).isEqualTo(!fresh);
  }

  @Test
  void finishingADeliveryOfALostConnectionSupersedesItsRepeat() {
    receive(at(0), at(1), at(2));
    point.finish(at(0));
    reconnect(at(2));
    receive(at(0), at(1));
    reconnect(at(1));
    receive(at(0), at(1), at(2), at(3));
    List.of(at(3), at(2), at(1)).forEach(point::finish);

    assertThat(superseded).containsExactly(1L);
  }

  @Test
  void finishingARangeAffectsOnlyItsPartition() {
    receive(at(0), at(1), at(2), at(3));
    receive(at("t", 1, 0));
    receive(at("u", 0, 0));
    reconnect();

    assertThat(point.finishThrough(at(2))).isTrue();
    assertThat(point.finishThrough(at(2))).isFalse();
    assertThat(point.finishThrough(at("unknown", 0, 9))).isFalse();
    assertThat(point.finishThrough(atMostOnce(9))).isTrue();
    assertThat(superseded).containsExactlyInAnyOrder(0L, 1L, 2L);
    assertThat(List.of(at("u", 0, 0), at(3), at("t", 1, 0))).allMatch(point::finish);
  }

  @ParameterizedTest
  @CsvSource({"t, 0, 1", "'', 0, 1", "t, -1, 1", "'', -1, 1", "u, 0, 3", "t, 1, 3"})
  void aCommitFinishesTheEarlierOffsetsOfItsPartition(String topic, int partition, int left) {
    receive(at(0), at(1), at(2));
    point.committed(new Settlement.Commit(topic, partition, 2));
    assertUnfinished(left);
  }

  @Test
  void waitsForRepeatsUntilTheBrokerHasSettledThem() {
    receive(at(0), at(1));
    reconnect();
    brokerHasCommitted(1);
    assertThat(point.awaitsBroker(9)).isTrue();
    brokerHasCommitted(2);
    assertUnfinished(0);
    reconnect();
    assertThat(point.awaitsRepeats()).isFalse();
  }

  @Test
  void doesNotWaitForTheBrokerOnceAllRepeatsHaveArrived() {
    receive(at(0), at(1));
    reconnect();
    receive(at(0), at(1));
    brokerHasCommitted(0);
    assertUnfinished(2);
  }

  @Test
  void aDeletedTopicHoldsNoBookmarkAndItsMessagesCannotComeAgain() {
    receive(at(0));
    point.mark("a");
    point.gone("t", 1);
    assertThat(point.bookmark()).isEmpty();
    point.gone("t", 0);
    assertThat(point.bookmark()).isEqualTo("a");
    receive(at("u", 0, 0));
    assertThat(point.lost(List.of(at(0), at("u", 0, 0)))).isFalse();
  }

  @Test
  void whatWasFinishedBeforeItsTopicRestedDoesNotComeAgain() {
    point.mark("start");
    receive(at("slow", 0, 0));
    receive(at(0));
    point.finish(at(0));
    point.paused("t", 0);
    receive(at(1));
    point.finish(at(1));
    point.paused("t", 0);
    reconnect();

    assertThat(receive(at(0), at(1), at(2))).containsExactly(2L);
  }

  @Test
  void aTopicThatReplacesARestingOneHoldsTheBookmarkWithItsOwnOffsets() {
    point.mark("start");
    receive(at("slow", 0, 0));
    receive(at(0), at(1));
    point.paused("t", 0);
    assertThat(receive(at(0))).containsExactly(0L);
    point.mark("a");
    point.finish(at("slow", 0, 0));

    assertThat(point.bookmark()).isEqualTo("start");
    reconnect();
    assertThat(receive(at(0), at(1))).containsExactly(0L, 1L);
  }

  @Test
  void aTopicThatIsDeletedBeforeItsRepeatsIsNotAwaited() {
    point.mark("start");
    receive(at("slow", 0, 0));
    receive(at(0), at(1));
    reconnect();
    receive(at("slow", 0, 0));
    receive(at(0));
    point.gone("t", 0);
    point.noteRepeats();

    assertThat(point.awaitsRepeats()).isFalse();
    assertThat(receive(at(1))).containsExactly(1L);
    assertUnfinished(2);
  }

  @Test
  void remembersOnlySoManyRestingTopicsWhileADeliveryStaysUnfinished() {
    point.mark("start");
    receive(at("slow", 0, 0));
    for (int i = 1; i <= ResumePoint.MAX_PARTITIONS; i++) {
      point.finish(at("t" + i, 0, receive(at("t" + i, 0, 0)).getFirst()));
      point.paused("t" + i, 0);
    }
    reconnect();

    assertThat(receive(at("t" + (ResumePoint.MAX_PARTITIONS - 1), 0, 0))).isEmpty();
    assertThat(receive(at("t" + ResumePoint.MAX_PARTITIONS, 0, 0))).containsExactly(0L);
  }

  @Test
  void aDeletedTopicsMessagesAreNewIfTheyAreImportedDuringAnOutage() {
    point.mark("start");
    receive(at("slow", 0, 0));
    receive(at(0), at(1));
    point.gone("t", 0);
    reconnect();

    assertThat(receive(at(0), at(1))).containsExactly(0L, 1L);
  }

  @Test
  void afterASeekEveryMessageIsNew() {
    point.mark("a");
    receive(at(0), at(1));
    point.finish(at(1));
    reconnect();
    receive(at(0));
    point.mark("b");
    receive(at("u", 0, 0));
    point.clear();

    assertThat(point.bookmark()).isEmpty();
    assertThat(point.lags()).isFalse();
    assertUnfinished(0);
    assertThat(receive(at(0), at(1))).containsExactly(0L, 1L);
  }
}
