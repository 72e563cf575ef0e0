package io.blipmq.core.topic;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.blipmq.api.BlipException;
import io.blipmq.api.BlipMQ;
import io.blipmq.api.ErrorCode;
import io.blipmq.api.Message;
import io.blipmq.api.QoS;
import io.blipmq.api.SubscribeOptions;
import io.blipmq.core.Engine;
import io.blipmq.core.MemoryLog;
import io.blipmq.core.embedded.EmbeddedBroker;
import io.blipmq.testkit.Configs;
import java.time.Duration;
import org.junit.jupiter.api.Test;

/** What counts towards the largest size of a message. */
class SizeLimitTest {
  private static final int LIMIT = 10_000;

  private final Engine engine =
      Engine.on(Configs.with(Engine.defaults(), "maxMessageBytes", LIMIT), new MemoryLog());

  private static Message withHeader(int payloadBytes, String value) {
    return Message.builder(new byte[payloadBytes]).header("h", value).build();
  }

  @Test
  void keyAndHeadersHaveTheirOwnLimitInUtf8() {
    int most = LIMIT + 262_144;
    assertThat(engine.publish("t", withHeader(LIMIT, "x".repeat(1_500))).refusal).isNull();
    assertThat(engine.publish("t", withHeader(LIMIT, "x".repeat(most - 1))).refusal).isNull();
    assertThat(engine.publish("t", withHeader(0, "x".repeat(most))).refusal)
        .isEqualTo(ErrorCode.TOO_LARGE);
    assertThat(engine.publish("t", withHeader(LIMIT + 1, "")).text)
        .contains("message of 10001 bytes", "at most 10000");
    assertThat(engine.publish("t", withHeader(0, "€".repeat(100_000))).text)
        .contains("300001 bytes in its key and headers", "at most " + most);
    assertThat(engine.publish("t", Engine.keyed("ü".repeat(140_000), "")).refusal)
        .isEqualTo(ErrorCode.TOO_LARGE);
  }

  @Test
  void theLargestLimitOfADaemonLeavesEveryMessageRoomInAFrame() {
    int largest = (16 << 20) - 65_536;
    SizeLimit limit = new SizeLimit(largest);
    assertThat(limit.allows(withHeader(largest, "x".repeat(32_767)))).isTrue();
    assertThat(limit.allows(withHeader(largest, "x".repeat(32_768)))).isFalse();
  }

  @Test
  void theShortWayOfQos0HasTheSameLimit() {
    Message large =
        Message.builder("").qos(QoS.AT_MOST_ONCE).header("h", "x".repeat(7 << 20)).build();
    try (BlipMQ blip = new EmbeddedBroker(engine.broker)) {
      assertThatThrownBy(() -> blip.topic("t").publish(large))
          .isInstanceOf(BlipException.TooLarge.class);
    }
  }

  @Test
  void theLargestMessageCanBecomeADeadLetter() {
    Engine.Reader worker = engine.reader("t", SubscribeOptions.group("g").withMaxRetries(0));
    engine.publish("t", withHeader(LIMIT, "x".repeat(1_023))).confirmed();

    worker.nack(worker.poll().getFirst(), 0);
    engine.advance(Duration.ofSeconds(1));

    assertThat(engine.reader("$dlq/t/g", SubscribeOptions.group("look")).poll()).hasSize(1);
  }
}
