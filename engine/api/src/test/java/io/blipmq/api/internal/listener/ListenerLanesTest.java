package io.blipmq.api.internal.listener;

import static io.blipmq.api.internal.listener.RecordingConsumer.delivery;
import static io.blipmq.api.internal.listener.RecordingConsumer.offsets;
import static org.assertj.core.api.Assertions.assertThat;

import io.blipmq.api.Delivery;
import io.blipmq.api.ListenOptions;
import io.blipmq.api.Message;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Which deliveries wait for each other, and how many a listener may take. */
final class ListenerLanesTest {
  private final Delivery first = delivery("k", 5, 1);
  private ListenerLanes lanes = new ListenerLanes(ListenOptions.concurrent(2), true, false);

  private void begin(long... offsets) {
    for (long offset : offsets) {
      lanes.begin(delivery("k", offset, 1), false);
    }
  }

  /** Fills the first delivery's lane, and returns how many deliveries that took. */
  private int fill() {
    int count = 0;
    for (; count < 100 && lanes.hasRoom(); count++) {
      begin(100L + count);
    }
    return count;
  }

  @ParameterizedTest
  @CsvSource({
    "NONE, k, 0, false",
    "KEY, k, 0, true",
    "KEY, other, 0, false",
    "KEY, , 0, false",
    "KEY, k, 1, false",
    "PARTITION, , 0, true",
    "PARTITION, k, 1, false"
  })
  void theOrderDecidesWhetherADeliveryWaits(
      ListenOptions.Order order, String key, int partition, boolean waits) {
    lanes = new ListenerLanes(ListenOptions.concurrent(2).withOrder(order), true, false);
    var second = new Delivery("t", partition, 6, 1, Message.builder("job").key(key).build());

    assertThat(lanes.isOrdered(first)).isEqualTo(order != ListenOptions.Order.NONE);
    assertThat(lanes.begin(first, false)).isTrue();
    assertThat(lanes.begin(second, false)).isEqualTo(!waits);
    assertThat(lanes.hasRoom()).isEqualTo(waits);
    assertThat(lanes.next(first)).isSameAs(waits ? second : null);
    assertThat(lanes.hasRoom()).isTrue();
  }

  @ParameterizedTest
  @CsvSource({
    "KEY, true, '[5, 6, 7]', 62",
    "KEY, false, '[5, 6, 7, 8, 7]', 60",
    "PARTITION, true, '[5, 6, 7, 8, 7]', 60"
  })
  void aRedeliveryVoidsTheLaterDeliveriesOfAKeyInAGroup(
      ListenOptions.Order order, boolean grouped, String lane, int room) {
    lanes = new ListenerLanes(ListenOptions.concurrent(2).withOrder(order), grouped, false);
    begin(5, 6, 7, 8, 7);

    assertThat(offsets(lanes.startingWith(first))).hasToString(lane);
    assertThat(fill()).isEqualTo(room);
  }

  @Test
  void deliveriesThatStartOrAreClearedFreeTheirRoom() {
    begin(5, 6, 7, 8);
    Delivery second = lanes.next(first);

    assertThat(offsets(lanes.clear(second))).containsExactly(6L, 7L, 8L);
    assertThat(lanes.startingWith(second)).containsExactly(second);
    assertThat(fill()).isEqualTo(ListenerLanes.MAX_WAITING);
    assertThat(lanes.clear(delivery(null, 9, 1))).hasSize(1);
  }

  @Test
  void aRedeliveryMayWaitLongOnlyBehindAnotherMessage() {
    assertThat(lanes.mayWaitLong(delivery("k", 6, 2))).isFalse();
    begin(5, 6);
    assertThat(lanes.mayWaitLong(delivery("k", 5, 2))).isFalse();
    assertThat(lanes.mayWaitLong(delivery("k", 6, 2))).isTrue();
    lanes.next(first);
    assertThat(lanes.mayWaitLong(delivery("k", 6, 2))).isFalse();
  }

  @Test
  void aFirstAttemptMayWaitLongOnlyBehindASlowCall() {
    long beganNanos = System.nanoTime();
    begin(5);

    boolean waitsLong = lanes.mayWaitLong(delivery("k", 6, 1));

    assertThat(waitsLong && System.nanoTime() - beganNanos < ListenerLanes.SLOW_NANOS).isFalse();
  }

  @Test
  void aLaneRemembersAnExtensionUntilItsDeadlinesRestart() {
    begin(5);
    lanes.begin(delivery("k", 6, 2), true);
    begin(7);

    assertThat(lanes.isExtended(first)).isTrue();
    assertThat(lanes.startingWith(first)).hasSize(3);
    assertThat(lanes.isExtended(first)).isFalse();
  }
}
