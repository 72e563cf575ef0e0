package io.blipmq.connectors.bridge;

import static org.assertj.core.api.Assertions.assertThat;

import io.blipmq.api.Message;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

final class MqttQueueTest {
  private static final long MILLI = 1_000_000;

  private final Warnings warnings = new Warnings("b");
  private final MqttQueue queue = new MqttQueue(warnings);
  private long now = 7_000 * MILLI;

  private Incoming add(String topic) {
    var one = new Incoming(topic, Message.of(""), new Object(), () -> {}, _ -> {});
    queue.add(one);
    return one;
  }

  private List<Incoming> take() {
    List<Incoming> taken = new ArrayList<>();
    for (Incoming next = queue.peek(now); next != null; next = queue.peek(now)) {
      assertThat(queue.remove(now)).isSameAs(next);
      taken.add(next);
    }
    return taken;
  }

  private void refuseAllTwice() {
    assertThat(queue.putBack(take(), now)).isTrue();
    assertThat(queue.putBack(take(), now)).isTrue();
  }

  @Test
  void refusedMessagesGoFirstInTheirOrder() {
    Incoming first = add("a");
    Incoming second = add("b");
    List<Incoming> refused = take();
    Incoming third = add("a");

    assertThat(queue.putBack(refused, now)).isTrue();
    assertThat(queue.hasFullTopic()).isFalse();
    assertThat(queue.untilProbeNanos(now)).isEqualTo(Long.MAX_VALUE);
    assertThat(take()).containsExactly(first, second, third);
  }

  @Test
  void onlyConsecutiveRefusalsOfAMessageMakeItsTopicFull() {
    add("a");
    add("b");
    List<Incoming> both = take();
    for (int i : new int[] {0, 1, 0}) {
      queue.putBack(List.of(both.get(i)), now);
      assertThat(take()).containsExactly(both.get(i));
    }
  }

  @Test
  void otherTopicsPassAFullOneUntilItsProbeIsAccepted() {
    Incoming probe = add("full");
    Incoming second = add("full");
    refuseAllTwice();
    Incoming third = add("full");
    Incoming other = add("other");
    assertThat(queue.hasFullTopic()).isTrue();
    assertThat(queue.isFull("full")).isTrue();
    assertThat(queue.isFull("other")).isFalse();

    now += 100 * MILLI - 1;
    assertThat(take()).containsExactly(other);
    queue.finished(other);
    now++;
    assertThat(take()).containsExactly(probe);

    Incoming fourth = add("full");
    queue.finished(probe);
    assertThat(queue.hasFullTopic()).isFalse();
    assertThat(take()).containsExactly(second, third, fourth);
  }

  @Test
  void pausesDoubleUpToFiveSecondsAndLongOnesAreReported() {
    add("a");
    refuseAllTwice();
    for (long millis : new long[] {100, 200, 400, 800, 1_600, 3_200, 5_000, 5_000}) {
      assertThat(queue.untilProbeNanos(now)).isEqualTo(millis * MILLI);
      assertThat(warnings.current().containsKey("topic-full")).isEqualTo(millis > 400);
      now += millis * MILLI;
      assertThat(queue.putBack(take(), now)).isFalse();
    }
  }

  @Test
  void aSlowProbeLeavesTheLinkToOthersForFourTimesAsLong() {
    add("slow");
    refuseAllTwice();
    now += 900 * MILLI;
    List<Incoming> probe = take();
    now += 2_000 * MILLI;
    queue.putBack(probe, now);
    assertThat(queue.untilProbeNanos(now)).isEqualTo(8_000 * MILLI);

    Incoming other = add("other");
    refuseAllTwice();
    now += 100 * MILLI;
    assertThat(take()).containsExactly(other);
  }

  @ParameterizedTest
  @CsvSource({"16, false", "17, true"})
  void manyFullTopicsSlowTheWholeConnection(int topics, boolean slows) {
    IntStream.range(0, topics).forEach(i -> add("t" + i));
    refuseAllTwice();
    now += 100 * MILLI;
    assertThat(queue.putBack(take(), now)).isEqualTo(slows);
  }

  @Test
  void clearingRemovesMessagesAndProbes() {
    add("a");
    refuseAllTwice();
    add("b");
    queue.clear();
    now += 100 * MILLI;
    assertThat(take()).isEmpty();
    assertThat(queue.hasFullTopic()).isFalse();
  }
}
