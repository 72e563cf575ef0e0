package io.blipmq.core.access;

import static org.assertj.core.api.Assertions.assertThat;

import io.blipmq.api.Message;
import io.blipmq.api.QoS;
import io.blipmq.core.BrokerConfig;
import io.blipmq.core.Engine;
import io.blipmq.core.MemoryLog;
import java.util.List;
import java.util.stream.Stream;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Unsettled deliveries over many topics, each of which needs a cursor when it comes back. */
final class ReturningBatchesTest {
  private static final long LIMIT = 8 << 20;

  private final Engine engine = Engine.on(BrokerConfig.defaults(LIMIT), new MemoryLog());

  private void publishToAll(QoS qos) {
    for (int i = 0; i < 500; i++) {
      engine.publish("fleet/" + i, Message.builder("moved").qos(qos).build()).confirmed();
    }
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void aCrowdStaysWithinTheMemoryLimit(boolean nacks) {
    publishToAll(QoS.AT_MOST_ONCE);
    List<Engine.Reader> sessions =
        Stream.generate(() -> engine.setReader("", "fleet/#")).limit(60).toList();
    publishToAll(QoS.AT_LEAST_ONCE);
    List<List<Engine.Got>> batches = sessions.stream().limit(45).map(Engine.Reader::poll).toList();

    if (nacks) {
      for (int i = 0; i < batches.size(); i++) {
        for (Engine.Got one : batches.get(i)) {
          sessions.get(i).nack(one, 0);
        }
      }
    } else {
      var settings = sessions.getFirst().consumer.subscription().settings();
      engine.advance(settings.ackDeadline().plusSeconds(1));
    }

    assertThat(batches).allMatch(batch -> batch.size() >= 32);
    assertThat(engine.broker.budget().usedBytes()).isBetween(LIMIT / 2, LIMIT);
  }
}
