package io.blipmq.core.topic;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import io.blipmq.api.Message;
import io.blipmq.api.QoS;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.List;
import java.util.SplittableRandom;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** The circular array against a queue, with messages of all sizes and changes of its capacity. */
final class LightHistoryPropertyTest {
  private static final int MAX_MESSAGES = 20;

  private record Kept(long arrival, Message message) {
    @Override
    public String toString() {
      return "%d %s %s %s %d"
          .formatted(
              arrival, message.text(), message.key(), message.headers(), message.createdMillis());
    }
  }

  private final ArrayDeque<Kept> model = new ArrayDeque<>();

  private final LightHistory history =
      new LightHistory() {
        @Override
        void dropped(long arrival) {
          assertThat(model.removeFirst().arrival).isEqualTo(arrival);
        }
      };

  @ParameterizedTest
  @ValueSource(longs = {1, 2, 3, 4, 5})
  void keepsTheNewestMessagesWhole(long seed) {
    var random = new SplittableRandom(seed);
    history.reset("räume/1".getBytes(UTF_8), 1_000);
    for (long arrival = 1; arrival < 2_000; arrival++) {
      Message message = message(random, arrival);
      if (random.nextInt(30) == 0 || history.capacity() < message.memoryBytes()) {
        history.resize(message.memoryBytes() + random.nextInt(5_000));
      }
      history.add(message, arrival, MAX_MESSAGES);
      model.addLast(new Kept(arrival, message));

      List<Kept> kept = new ArrayList<>();
      history.forEach((one, number) -> kept.add(new Kept(number, one)));
      assertThat(kept).hasSizeLessThanOrEqualTo(MAX_MESSAGES).hasToString(model.toString());
      assertThat(history.usedBytes())
          .isEqualTo(kept.stream().mapToInt(one -> one.message.memoryBytes()).sum());
      assertThat(history.name()).isEqualTo("räume/1");
    }
  }

  private static Message message(SplittableRandom random, long number) {
    Message.Builder message =
        Message.builder((number + ",").repeat(random.nextInt(random.nextBoolean() ? 3 : 150)));
    if (random.nextInt(4) == 0) {
      message.key("k" + number);
    }
    for (int i = random.nextInt(8) - 4; i > 0; i--) {
      message.header("h" + i, "€".repeat(random.nextInt(300)));
    }
    return message.qos(QoS.AT_MOST_ONCE).createdMillis(number).build();
  }
}
