package io.blipmq.core.topic.delay;

import static org.assertj.core.api.Assertions.assertThat;

import io.blipmq.api.ErrorCode;
import io.blipmq.api.Message;
import io.blipmq.api.SubscribeOptions;
import io.blipmq.core.Engine;
import io.blipmq.core.Engine.Reader;
import io.blipmq.core.MemoryLog;
import java.time.Duration;
import java.time.Instant;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Messages with a delivery time. */
class ScheduledMessagesTest {
  private static final SubscribeOptions GROUP = SubscribeOptions.group("g");

  private final MemoryLog log = new MemoryLog();
  private Engine engine = Engine.on(log);
  private final Instant due = engine.time.wall().plus(Duration.ofHours(1));

  @Test
  void aMessageIsDueByTheBrokersClockAlsoAfterARestart() {
    engine.publish("t", Message.builder("m").deliverAt(due).build());
    engine.advance(Duration.ofHours(1).minusMillis(2));
    engine = Engine.on(engine.config, log.crash(0), engine.time);
    Reader reader = engine.reader("t", GROUP);
    engine.advance(Duration.ofMillis(1));
    assertThat(reader.poll()).isEmpty();
    engine.advance(Duration.ofMillis(1));
    assertThat(reader.poll()).singleElement().matches(got -> got.message().headers().size() == 0);
  }

  @Test
  void aTimeThatHasPassedMeansNow() {
    engine.publish("t", Message.builder("m").deliverAt(Instant.EPOCH).build());
    engine.advance(Duration.ofMillis(1));
    assertThat(engine.reader("t", GROUP).texts()).containsExactly("m");
  }

  @Test
  void theTimeReplacesADelay() {
    engine.publish("t", Message.builder("m").delayMillis(60_000).deliverAt(Instant.EPOCH).build());
    engine.advance(Duration.ofMillis(1));
    assertThat(engine.reader("t", GROUP).texts()).containsExactly("m");
  }

  @Test
  void aShortTtlBesideItIsRefused() {
    Message expiring = Message.builder("m").deliverAt(due).ttlMillis(1_000).build();
    assertThat(engine.publish("t", expiring).refusal).isEqualTo(ErrorCode.INVALID_REQUEST);
  }

  @ParameterizedTest
  @ValueSource(strings = {"", "tomorrow", "2030-01-31T09:00:00", "+999999999-01-01T00:00:00Z"})
  void aBadTimeIsRefused(String time) {
    Message message = Message.builder("m").header(Message.DELIVER_AT, time).build();
    assertThat(engine.publish("t", message).refusal).isEqualTo(ErrorCode.INVALID_REQUEST);
  }
}
