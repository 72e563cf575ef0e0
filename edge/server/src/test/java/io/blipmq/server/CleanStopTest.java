package io.blipmq.server;

import static org.assertj.core.api.Assertions.assertThat;

import io.blipmq.api.BlipMQ;
import io.blipmq.api.Consumer;
import io.blipmq.api.EmbeddedOptions;
import io.blipmq.api.Message;
import io.blipmq.api.QoS;
import io.blipmq.api.StartPosition;
import io.blipmq.api.SubscribeOptions;
import java.nio.file.Path;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** What a clean stop leaves in a real journal. */
final class CleanStopTest {
  @TempDir Path folder;

  @Test
  void theOffsetsOfQos0MessagesAreNotUsedAgain() throws InterruptedException {
    Message brief = Message.builder("brief").qos(QoS.AT_MOST_ONCE).build();
    try (BlipMQ blip = BlipMQ.open(EmbeddedOptions.journaled(folder))) {
      blip.publish("t", "stored");
      blip.subscribe("t", SubscribeOptions.group("g")).close(); // X
    }
    for (int run = 1; run <= 3; run++) {
      try (BlipMQ blip = BlipMQ.open(EmbeddedOptions.journaled(folder));
          Consumer all =
              blip.subscribe("t", SubscribeOptions.unnamed().from(StartPosition.earliest()))) {
        System.out.println("DBG " + blip.admin().describe("t")); // X
        blip.publish("t", brief);
        assertThat(all.receive().text()).isEqualTo("stored");
        assertThat(all.receive().offset()).isEqualTo(run);
      }
    }
  }
}
