package io.blipmq.core;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatIllegalStateException;
import static org.awaitility.Awaitility.await;

import io.blipmq.api.BlipMQ;
import io.blipmq.api.Consumer;
import io.blipmq.api.Delivery;
import io.blipmq.api.Message;
import io.blipmq.api.Settlement;
import io.blipmq.api.SubscribeOptions;
import io.blipmq.core.embedded.EmbeddedBroker;
import io.blipmq.core.port.LogThread;
import java.io.ByteArrayOutputStream;
import java.io.PrintStream;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/** A program without a logger learns of the failures that it would not notice otherwise. */
final class UnseenFailuresWarningTest {
  private final PrintStream original = System.err;
  private final ByteArrayOutputStream printed = new ByteArrayOutputStream();

  @BeforeEach
  void capture() {
    System.setErr(new PrintStream(printed, true, UTF_8));
  }

  @AfterEach
  void restore() {
    System.setErr(original);
  }

  @Test
  void aConsumerWarnsOnceOfSkippedChanges() throws InterruptedException {
    try (BlipMQ bus = BlipMQ.open();
        Consumer door = bus.subscribe("door", SubscribeOptions.unnamed().withRetained())) {
      assertThat(door.receiveRetained(Duration.ofSeconds(30))).isEmpty();
      for (String state : List.of("locked", "forced", "closed")) {
        bus.topic("door").publish(Message.builder(state).retained().build());
      }
      List<Delivery> changes = List.of(door.receive(), door.receive(), door.receive());
      assertThat(printed.toString(UTF_8)).doesNotContain("retained_change_skipped");
      door.settle(Settlement.Retry.now(changes)).join();

      assertThat(door.receive().text()).isEqualTo("closed");
      await().until(() -> printed.toString(UTF_8).contains("use a listener"));
      assertThat(printed.toString(UTF_8))
          .containsOnlyOnce("blipmq: event=retained_change_skipped")
          .contains("topic=door offset=0");
    }
  }

  @Test
  void aThreadWarnsOnceOfCallbacksThatWait() {
    BlipMQ shop = new EmbeddedBroker(Engine.journaled().broker);
    Runnable callback =
        () -> {
          assertThatIllegalStateException().isThrownBy(() -> shop.publish("audit", "one"));
          assertThatIllegalStateException().isThrownBy(() -> shop.publish("audit", "two"));
        };

    CompletableFuture.runAsync(callback, task -> new LogThread("log", task).start()).join();

    assertThat(printed.toString(UTF_8))
        .containsOnlyOnce("blipmq: event=blocking_call_refused")
        .contains("use the asynchronous method");
  }
}
