package io.blipmq.core.access;

import static org.assertj.core.api.Assertions.assertThat;

import io.blipmq.core.Engine;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Which messages of an absent session survive its limit. */
final class TrimQueueTest {
  private final Engine engine = Engine.journaled();

  private static int[] numbers(String text) {
    return Stream.of(text.split(" ")).mapToInt(Integer::parseInt).toArray();
  }

  @ParameterizedTest(name = "{0} trimmed to {1}")
  @CsvSource({
    "1 1010, 1000, 1 999",
    "1010 1, 1000, 999 1",
    "2 0 500 3, 3, 1 0 1 1",
    "1 100 300, 101, 1 25 75",
    "1 1, 2, 1 1",
    "3 4, 10, 3 4",
    "1 1 6, 2, 0 0 2",
    "50, 2, 2"
  })
  void eachTopicKeepsItsNewestMessageIfTheLimitAllowsAndTheRestInProportion(
      String backlogs, int limit, String survivors) {
    int[] sent = numbers(backlogs);
    int[] kept = numbers(survivors);
    engine.setReader("device", "t/#").close();
    List<String> expected = new ArrayList<>();
    for (int topic = 0; topic < sent.length; topic++) {
      engine.broker.topic("t/" + topic);
      for (int left = sent[topic]; left > 0; left--) {
        engine.publish("t/" + topic, topic + ":" + left);
        if (left <= kept[topic]) {
          expected.add(topic + ":" + left);
        }
      }
    }

    long dropped = engine.broker.protocolState().trimQueue("", "device", limit);

    assertThat(engine.setReader("device").texts()).isEqualTo(expected);
    assertThat(dropped).isEqualTo(IntStream.of(sent).sum() - expected.size());
  }
}
