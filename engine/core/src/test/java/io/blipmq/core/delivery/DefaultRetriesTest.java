package io.blipmq.core.delivery;

import static org.assertj.core.api.Assertions.assertThat;

import io.blipmq.api.GroupSettings;
import io.blipmq.api.SubscribeOptions;
import io.blipmq.core.BrokerConfig;
import io.blipmq.core.Engine;
import java.time.Duration;
import org.junit.jupiter.api.Test;

/** How long a failing message is retried when nobody has chosen a number. */
final class DefaultRetriesTest {
  private static final SubscribeOptions GROUP = SubscribeOptions.group("g");

  private Engine engine = Engine.journaled();
  private long lastAttemptSeconds;

  /** Fails every attempt at one message for ten minutes, and returns their number. */
  private int attempts(SubscribeOptions options) {
    Engine.Reader reader = engine.reader("t", options);
    engine.publish("t", Engine.keyed("k", "order"));
    int attempts = 0;
    for (int second = 0; second < 600; second++) {
      for (Engine.Got got : reader.poll()) {
        attempts++;
        lastAttemptSeconds = second;
        reader.consumer.settle(got.cursor(), got.offset(), got.offset(), Disposition.retry(-1, ""));
      }
      engine.advance(Duration.ofSeconds(1));
    }
    return attempts;
  }

  @Test
  void aGroupRetriesForAboutSixMinutes() {
    assertThat(attempts(GROUP)).isEqualTo(21);
    assertThat(lastAttemptSeconds).isBetween(360L, 480L);
  }

  @Test
  void aSubscriberWithoutAGroupRetriesThreeTimes() {
    assertThat(attempts(SubscribeOptions.unnamed())).isEqualTo(4);
  }

  @Test
  void aGroupKeepsItsOwnNumberThroughARestart() {
    engine.reader("t", GROUP.withMaxRetries(3)).close();
    engine.settle();
    engine = engine.restart();
    assertThat(attempts(GROUP)).isEqualTo(4);
  }

  @Test
  void aConfiguredNumberAppliesToGroupsAndSubscribers() {
    BrokerConfig config = Engine.defaults();
    var five = config.subscriptions().with(GroupSettings.unchanged().withMaxRetries(5));
    engine = Engine.inMemory(config.withSubscriptions(five));
    assertThat(attempts(GROUP)).isEqualTo(6);
    assertThat(attempts(SubscribeOptions.unnamed())).isEqualTo(6);
  }
}
