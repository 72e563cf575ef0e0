package io.blipmq.core.topic.table;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.blipmq.api.BlipException;
import io.blipmq.api.BlipMQ;
import io.blipmq.api.Consumer;
import io.blipmq.api.Message;
import io.blipmq.api.OverflowPolicy;
import io.blipmq.api.QoS;
import io.blipmq.api.SubscribeOptions;
import io.blipmq.api.internal.BrokerTables;
import io.blipmq.core.embedded.EmbeddedBroker;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;

final class RetainHeaderTest {
  private static Message retained(String text) {
    return Message.builder(text).header("blip-retain", "1").qos(QoS.AT_MOST_ONCE).build();
  }

  @Test
  void retainsAndClearsButNotForACopyOrARefusedMessage() throws Exception {
    try (BlipMQ blip = BlipMQ.open();
        Consumer full =
            blip.subscribe(
                "t",
                SubscribeOptions.group("g").withCapacity(1).withOverflow(OverflowPolicy.FAIL))) {
      Map<String, Message> table = ((EmbeddedBroker) blip).entries(BrokerTables.RETAINED);
      blip.topic("t").publish(retained("on"));
      assertThatThrownBy(() -> blip.topic("t").publish(retained("off")))
          .isInstanceOf(BlipException.QueueFull.class);
      assertThatThrownBy(blip.topic("u").publishBatch(List.of(retained("a"), retained("b")))::join)
          .hasCauseInstanceOf(BlipException.InvalidRequest.class);
      Message delivered = full.receive().message();
      assertThat(delivered.headers().toMap()).isEqualTo(Map.of("mqtt-retain", "1"));
      blip.topic("copy").publish(delivered);
      assertThat(table).containsOnlyKeys("t");
      assertThat(table.values()).extracting(Message::text).containsExactly("on");

      blip.topic("t").publish(retained(""));
      assertThat(table).isEmpty();
    }
  }
}
