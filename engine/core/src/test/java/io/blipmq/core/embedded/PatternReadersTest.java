package io.blipmq.core.embedded;

import static org.assertj.core.api.Assertions.assertThat;

import io.blipmq.api.BlipMQ;
import io.blipmq.api.Consumer;
import io.blipmq.api.Listening;
import io.blipmq.api.SubscribeOptions;
import io.blipmq.api.TopicOptions;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.stream.IntStream;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Readers of a pattern topic in a broker without a journal, which a publisher can outrun. */
final class PatternReadersTest {
  private static final int MESSAGES = 5_000;

  @ParameterizedTest
  @ValueSource(strings = {"t/a", "t/+", "t/#"})
  void aReaderBeyondItsCapacityLosesNothing(String pattern) throws InterruptedException {
    List<Integer> heard = Collections.synchronizedList(new ArrayList<>());
    try (BlipMQ blip = BlipMQ.open()) {
      blip.topics().create("t/#", TopicOptions.defaults());
      Consumer consumer = blip.subscribe(pattern, SubscribeOptions.unnamed().withCapacity(16));
      Listening listening =
          consumer.listen(delivery -> {
            if (delivery.topic().equals("t/a")) {
              heard.add(Integer.parseInt(delivery.text()));
            }
          });
      for (int i = 0; i < MESSAGES; i++) {
        blip.publish("t/a", Integer.toString(i));
        blip.publish("t/others/" + i, "other");
      }
      assertThat(listening.drain(Duration.ofSeconds(30))).isTrue();
      assertThat(heard).isEqualTo(IntStream.range(0, MESSAGES).boxed().toList());
    }
  }
}
