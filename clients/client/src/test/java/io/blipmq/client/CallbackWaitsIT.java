package io.blipmq.client;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatIllegalStateException;

import io.blipmq.api.BlipMQ;
import io.blipmq.api.Consumer;
import io.blipmq.api.EmbeddedOptions;
import io.blipmq.api.Message;
import io.blipmq.api.Requester;
import java.nio.file.Path;
import java.time.Duration;
import java.util.concurrent.FutureTask;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** A blocking call on the thread that it depends on is refused, and leaves nothing behind. */
final class CallbackWaitsIT {
  private static final Duration LONG = Duration.ofSeconds(20);

  @Test
  void onAClientsEventLoop() throws Exception {
    try (LoopbackBroker broker = LoopbackBroker.inMemory();
        BlipMQ client = broker.connect()) {
      check(client);
    }
  }

  @Test
  void onAJournalsThread(@TempDir Path folder) throws Exception {
    try (BlipMQ embedded = BlipMQ.open(EmbeddedOptions.journaled(folder))) {
      check(embedded);
    }
  }

  @Test
  void anotherJournalsThreadMayWait(@TempDir Path one, @TempDir Path two) throws Exception {
    try (BlipMQ calling = BlipMQ.open(EmbeddedOptions.journaled(one));
        BlipMQ other = BlipMQ.open(EmbeddedOptions.journaled(two))) {
      other.subscribe("ask").onMessage(asked -> other.reply(asked, Message.of("reply")).join());
      Requester requester = other.requester();
      Consumer consumer = other.subscribe("t");
      Message late = Message.builder("late").delay(Duration.ofMillis(200)).build();
      var waits =
          new FutureTask<>(() -> {
            var _ = other.topic("t").publishAsync(late);
            return requester.request("ask", consumer.receive().message(), LONG).text();
          });
      var _ = calling.subscribe("go").receiveAsync().thenRun(waits);
      var _ = calling.topic("go").publishAsync(Message.of("now"));
      assertThat(waits).succeedsWithin(LONG).isEqualTo("reply");
    }
  }

  private static void check(BlipMQ blip) throws Exception {
    Consumer witness = blip.subscribe("t");
    Requester requester = blip.requester();
    var callback =
        blip.subscribe("go")
            .receiveAsync()
            .thenRun(() -> {
              assertThatIllegalStateException().isThrownBy(() -> blip.publish("t", "refused"));
              assertThatIllegalStateException().isThrownBy(() -> blip.subscribe("t", "group"));
              assertThatIllegalStateException()
                  .isThrownBy(() -> requester.request("t", Message.of("refused"), LONG));
              assertThatIllegalStateException().isThrownBy(witness::receive);
            });
    var _ = blip.topic("go").publishAsync(Message.of("now"));
    assertThat(callback).succeedsWithin(LONG);

    blip.publish("t", "first");
    assertThat(witness.receive().text()).isEqualTo("first");
    assertThat(blip.topics().describe("t").subscriptions()).hasSize(1);
  }
}
