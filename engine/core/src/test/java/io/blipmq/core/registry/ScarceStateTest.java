package io.blipmq.core.registry;

import static org.assertj.core.api.Assertions.assertThat;

import io.blipmq.api.Message;
import io.blipmq.api.QoS;
import io.blipmq.api.SubscribeOptions;
import io.blipmq.core.BrokerConfig;
import io.blipmq.core.Engine;
import io.blipmq.core.ManualTime;
import io.blipmq.core.MemoryLog;
import java.time.Duration;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Many lasting topics must not delay the end of short-lived ones until new ones are refused. */
@Tag("slow")
final class ScarceStateTest {
  private static final int STATUSES_A_SECOND = 500;

  private final ManualTime time = new ManualTime(1);
  private final Engine engine = Engine.on(BrokerConfig.defaults(128 << 20), new MemoryLog(), time);

  private Message.Builder message() {
    return Message.builder("v").qos(QoS.AT_LEAST_ONCE).createdMillis(time.wall().toEpochMilli());
  }

  /** An expired status keeps its topic as a retained value, or else as an absent group's lag. */
  @ParameterizedTest
  @ValueSource(booleans = {true, false})
  void expiredMessagesMakeRoomInTime(boolean retained) {
    if (!retained) {
      engine.reader("status/#", SubscribeOptions.group("absent")).close();
    }
    var state = engine.services().budget().state();
    long sensors = 0;
    while (state.limitBytes() - state.usedBytes() > 8 << 20) {
      engine.publish("sensors/" + sensors++, message().retained().build()).confirmed();
    }
    int statuses = 0;
    for (int second = 0; second < 40; second++) {
      for (int i = 0; i < STATUSES_A_SECOND; i++) {
        Message.Builder status = message().ttlMillis(1_000);
        engine.publish("status/" + statuses++, (retained ? status.retained() : status).build());
      }
      engine.advance(Duration.ofSeconds(1));
    }
    assertThat(state.finalRefusals()).isZero();
    assertThat(engine.broker.stats().topics()).isBetween(sensors, sensors + statuses / 2);
  }
}
