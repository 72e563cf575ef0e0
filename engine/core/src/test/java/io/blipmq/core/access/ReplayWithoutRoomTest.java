package io.blipmq.core.access;

import static org.assertj.core.api.Assertions.assertThat;

import io.blipmq.api.StartPosition;
import io.blipmq.api.SubscribeOptions;
import io.blipmq.core.BrokerConfig;
import io.blipmq.core.Engine;
import java.time.Duration;
import java.util.List;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** The first subscriber of a broker that deletes idle topics to make room for it. */
final class ReplayWithoutRoomTest {
  private static final int TOPICS = 40;

  private final Engine engine = Engine.inMemory(BrokerConfig.defaults(2 << 20));

  private List<String> replay(String pattern, boolean remote) {
    for (int i = 0; i < TOPICS; i++) {
      engine.publish("idle/" + i, Engine.qos0("m"));
    }
    engine.advance(Duration.ofSeconds(5));
    var state = engine.broker.budget().state();
    while (!state.isShort()) {
      state.take(1_024);
    }
    var page = new Page(SubscribeOptions.unnamed().from(StartPosition.earliest()), pattern);
    List<String> events = (remote ? page.connect(engine) : page.connectLocally(engine)).read();
    assertThat(engine.topics().all()).hasSizeLessThan(TOPICS);
    return events;
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void aReplayOfThoseTopicsIsToldFirst(boolean remote) {
    assertThat(replay("idle/#", remote)).startsWith("GAP?", "m").containsOnlyOnce("GAP?");
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void aReplayOfOtherTopicsIsNotTold(boolean remote) {
    assertThat(replay("other/#", remote)).isEmpty();
  }
}
