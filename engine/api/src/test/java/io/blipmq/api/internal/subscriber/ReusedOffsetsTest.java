package io.blipmq.api.internal.subscriber;

import static org.assertj.core.api.Assertions.assertThat;

import io.blipmq.api.Delivery;
import io.blipmq.api.Message;
import java.util.stream.LongStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

final class ReusedOffsetsTest {
  private static final long CREATED = 1_000;

  private final ReusedOffsets offsets = new ReusedOffsets(2);

  private static Delivery delivery(long offset, String text, long createdMillis) {
    return new Delivery(
        "t", 0, offset, 1, Message.builder(text).createdMillis(createdMillis).build());
  }

  private static Delivery old(long offset) {
    return delivery(offset, "old", CREATED);
  }

  private static Delivery newer(long offset) {
    return delivery(offset, "new", CREATED + 1);
  }

  private void endCursorAfter(long offset) {
    offsets.delivered(old(offset));
    offsets.cursorEnded();
  }

  @ParameterizedTest
  @CsvSource({"old, 1000, false", "new, 1000, true", "old, 1001, true", "old, 999, true"})
  void anotherPayloadOrCreationTimeReplacesADelivery(String text, long created, boolean replaced) {
    endCursorAfter(5);
    assertThat(offsets.isReplaced(old(5))).isFalse();
    Delivery next = delivery(5, text, created);
    offsets.delivered(next);

    assertThat(offsets.isReplaced(old(5))).isEqualTo(replaced);
    assertThat(offsets.isReplacedThrough(old(5))).isEqualTo(replaced);
    assertThat(offsets.isReplaced(next)).isFalse();
  }

  @ParameterizedTest
  @CsvSource({
    "t, 0, 4, 1001, true",
    "t, 0, 4, 1000, false",
    "t, 0, 6, 1001, false",
    "t, 1, 4, 1001, false",
    "u, 0, 4, 1001, false"
  })
  void aRangeIsReplacedByANewerMessageInsideIt(
      String topic, int partition, long offset, long created, boolean replaced) {
    endCursorAfter(9);
    offsets.delivered(
        new Delivery(
            topic, partition, offset, 1, Message.builder("m").createdMillis(created).build()));

    assertThat(offsets.isReplacedThrough(old(5))).isEqualTo(replaced);
    assertThat(offsets.isReplaced(old(5))).isFalse();
  }

  @Test
  void anOffsetAboveTheEndedCursorIsReusableOnlyAfterTheNextOneEnds() {
    endCursorAfter(5);
    offsets.delivered(newer(5));
    offsets.delivered(old(6));
    assertThat(offsets.isReplacedThrough(old(6))).isFalse();

    offsets.cursorEnded();
    offsets.delivered(newer(6));
    assertThat(offsets.isReplaced(old(6))).isTrue();
  }

  @Test
  void remembersTwiceThePrefetchOfUnsettledDeliveries() {
    endCursorAfter(9);
    LongStream.range(0, 5).forEach(offset -> offsets.delivered(newer(offset)));
    offsets.settled(newer(3));
    offsets.delivered(newer(5));

    assertThat(LongStream.range(0, 9).filter(offset -> offsets.isReplaced(old(offset))))
        .containsExactly(1L, 2L, 4L, 5L);
  }
}
