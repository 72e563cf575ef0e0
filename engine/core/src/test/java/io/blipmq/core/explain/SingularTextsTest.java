package io.blipmq.core.explain;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.blipmq.api.Message;
import io.blipmq.api.SubscribeOptions;
import io.blipmq.api.TopicOptions;
import io.blipmq.core.Engine;
import io.blipmq.core.delivery.Disposition;
import java.util.List;
import java.util.Optional;
import org.junit.jupiter.api.Test;

/** Numbers, nouns and verbs agree in the engine's texts. */
class SingularTextsTest {
  private final Engine engine = Engine.inMemory();

  @Test
  void oneOfEverythingIsSingular() {
    Engine.Reader worker = engine.reader("t", SubscribeOptions.group("g"));
    engine.publish("t", "a");
    Engine.Got got = worker.poll().getFirst();
    worker.consumer.settle(got.cursor(), got.offset(), got.offset(), new Disposition.Reject(""));

    assertThat(Message.of("a")).asString().startsWith("Message[1 byte, ");
    assertThat(Message.of("ab")).asString().startsWith("Message[2 bytes, ");
    assertThat(engine.broker.admin().deadLetters("", 1).getFirst())
        .hasToString("1 dead letter of group g of t");
    assertThat(engine.broker.admin().previewPurge("t", List.of()))
        .asString()
        .startsWith("1 message, ");
    assertThat(engine.broker.explainer().memory().findings())
        .extracting(Finding::why)
        .anyMatch(why -> why.startsWith("1 message is in memory"));
    assertThatThrownBy(
            () -> engine.broker.admin().alter("t", TopicOptions.defaults().withPartitions(2)))
        .hasMessageContaining("has 1 partition, which");
  }

  @Test
  void aConsumerThatStandsForManyClientsIsPlural() {
    Engine.Reader clients = engine.reader("t", SubscribeOptions.group("g").withPrefetch(1));
    clients.consumer.peer(() -> "Redis clients");
    engine.publish("t", Engine.keyed("k", "a"));
    engine.publish("t", Engine.keyed("k", "b"));
    clients.poll();
    engine.reader("t", SubscribeOptions.group("g")).poll();

    assertThat(engine.broker.explainer().group("t", "g").findings())
        .extracting(finding -> finding.title() + ". " + finding.why())
        .contains(
            "Redis clients hold 1 unacknowledged message. They have held the oldest for 0 seconds,"
                + " and will receive no more until they settle some.");
    var behind = engine.broker.explainer().message("t", 0, 1, Optional.of("g"), true);
    assertThat(behind.findings().getFirst().why())
        .endsWith("Redis clients have not acknowledged offset 0.");
  }
}
