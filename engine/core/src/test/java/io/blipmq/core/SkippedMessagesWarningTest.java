package io.blipmq.core;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.blipmq.api.BlipMQ;
import io.blipmq.api.Consumer;
import io.blipmq.api.OverflowPolicy;
import io.blipmq.api.SubscribeOptions;
import java.io.ByteArrayOutputStream;
import java.io.PrintStream;
import org.junit.jupiter.api.Test;

/** This module's tests have no logging backend, like a program that depends only on it. */
final class SkippedMessagesWarningTest {
  @Test
  @SuppressWarnings("SystemOut") // standard error is what the test observes
  void aProgramWithoutALoggerIsWarnedOnStandardError() throws InterruptedException {
    var printed = new ByteArrayOutputStream();
    PrintStream original = System.err;
    System.setErr(new PrintStream(printed, true, UTF_8));
    try (BlipMQ bus = BlipMQ.open();
        Consumer slow =
            bus.subscribe(
                "events",
                SubscribeOptions.group("g")
                    .withCapacity(10)
                    .withOverflow(OverflowPolicy.DROP_OLDEST))) {
      for (int i = 0; i < 100; i++) {
        bus.publish("events", "event " + i);
      }
      assertThat(slow.receive().text()).isEqualTo("event 90");
      await()
          .untilAsserted(() ->
              assertThat(printed.toString(UTF_8))
                  .containsOnlyOnce(
                      "blipmq: event=messages_skipped group=\"g\" topic=\"events\""
                          + " reason=capacity "));
    } finally {
      System.setErr(original);
    }
  }
}
