package io.blipmq.server;

import static org.assertj.core.api.Assertions.assertThat;

import io.blipmq.api.BlipMQ;
import io.blipmq.api.Consumer;
import io.blipmq.api.Delivery;
import io.blipmq.api.EmbeddedOptions;
import io.blipmq.api.JobStatus.State;
import io.blipmq.api.Message;
import io.blipmq.api.SubscribeOptions;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** The status of jobs on a real journal. */
class JobStatusTest {
  @TempDir Path folder;

  @Test
  void statusesAndResultsAreTrueAfterARestart() throws InterruptedException {
    List<String> done = new ArrayList<>();
    String dead;
    String retrying;
    String scheduled;
    SubscribeOptions group = SubscribeOptions.group("g").withRetryBackoff(Duration.ofHours(1));
    try (BlipMQ blip = BlipMQ.open(EmbeddedOptions.journaled(folder));
        Consumer worker = blip.subscribe("t", group)) {
      dead = blip.enqueue("t", Message.of("dead")).id();
      worker.reject(worker.receive(), "no such customer");
      retrying = blip.enqueue("t", Message.of("retrying")).id();
      worker.nack(worker.receive());
      scheduled = blip.enqueue("t", Message.builder("s").delay(Duration.ofHours(1)).build()).id();
      for (int i = 0; i < 2_500; i++) {
        Message.Builder job = Message.builder("job " + i).keepResult().dedupId("job " + i);
        blip.enqueue("t", job.build());
        // A duplicate has no offset, so its id has to be searched for.
        done.add(blip.enqueue("t", job.build()).id());
        Delivery taken = worker.receive();
        blip.reply(taken, Message.of("result " + i)).join();
        worker.ack(taken);
      }
    }
    try (BlipMQ blip = BlipMQ.open(EmbeddedOptions.journaled(folder))) {
      assertThat(blip.job("t", dead).status()).hasToString("dead: no such customer");
      assertThat(blip.job("t", retrying).status().state()).isEqualTo(State.RETRYING);
      assertThat(blip.job("t", scheduled).status().state()).isEqualTo(State.SCHEDULED);
      for (int i = 0; i < done.size(); i += 7) {
        assertThat(blip.job("t", done.get(i)).status().result().map(Message::text))
            .hasValue("result " + i);
      }
    }
  }
}
