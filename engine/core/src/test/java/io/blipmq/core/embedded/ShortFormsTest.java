package io.blipmq.core.embedded;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import io.blipmq.api.BlipMQ;
import io.blipmq.api.Consumer;
import io.blipmq.api.Listening;
import io.blipmq.api.StartPosition;
import io.blipmq.api.SubscribeOptions;
import java.time.Instant;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.LinkedBlockingQueue;
import org.junit.jupiter.api.Test;

/** The calls that a newcomer guesses first. */
final class ShortFormsTest {
  @Test
  void aSubscriberGetsNewMessagesAndAGroupAlsoTheStoredOnes() throws InterruptedException {
    try (BlipMQ broker = BlipMQ.open()) {
      broker.publish("game/1", "early");
      Consumer player = broker.subscribe("game/#");
      Consumer scores = broker.subscribe("game/1", "scores");
      broker.publish("game/1", "late".getBytes(UTF_8));

      assertThat(player.receive().text()).isEqualTo("late");
      assertThat(scores.options().group()).contains("scores");
      BlockingQueue<String> heard = new LinkedBlockingQueue<>();
      try (Listening _ = scores.listen(move -> heard.add(move.text()))) {
        assertThat(heard.take()).isEqualTo("early");
        assertThat(heard.take()).isEqualTo("late");
      }
    }
  }

  @Test
  void startPositionsNeedNoConstructor() throws InterruptedException {
    try (BlipMQ broker = BlipMQ.open()) {
      broker.publish("t", "a");
      broker.publish("t", "b");
      Consumer latest = from(broker, StartPosition.latest());
      broker.publish("t", "c");

      assertThat(from(broker, StartPosition.earliest()).receive().text()).isEqualTo("a");
      assertThat(from(broker, StartPosition.at(1)).receive().text()).isEqualTo("b");
      assertThat(from(broker, StartPosition.at(Instant.EPOCH)).receive().text()).isEqualTo("a");
      assertThat(latest.receive().text()).isEqualTo("c");
    }
  }

  private static Consumer from(BlipMQ broker, StartPosition start) {
    return broker.subscribe("t", SubscribeOptions.unnamed().from(start));
  }
}
