package io.blipmq.cli.messages;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.blipmq.api.BlipException;
import io.blipmq.api.Confirmation;
import io.blipmq.cli.FakeBroker;
import io.blipmq.cli.shell.Lines;
import java.io.ByteArrayInputStream;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.Test;

final class LineForwarderTest {
  private static final String MILLION = "x".repeat(1_000_000) + "\n";
  private static final String FULL =
      ": the buffer is full of lines that the broker has not confirmed";

  private final List<String> warnings = new CopyOnWriteArrayList<>();
  private final SkippedLines skipped = new SkippedLines(warnings::add);

  @Test
  void skipsWhatDoesNotFitIntoTheBufferAndPublishesTheRestAfterTheOutage() {
    LineForwarder forwarder = reading(MILLION.repeat(30), Duration.ZERO);
    await().until(() -> skipped.count() == 14);
    assertThat(warnings).containsExactly("skipped line 17" + FULL);

    LinePublisher.Outcome outcome = forwarder.publish(_ -> confirmed());

    assertThat(outcome.confirmed()).isEqualTo(16);
    assertThat(warnings).containsExactly("skipped line 17" + FULL, "skipped lines 18 to 30" + FULL);
  }

  @Test
  void aBrokerThatIsOnlySlowerThanTheInputGetsEveryLine() {
    LineForwarder forwarder = reading(MILLION.repeat(30), Duration.ofDays(1));
    await().until(() -> forwarder.unconfirmed() == 16);

    assertThat(forwarder.publish(_ -> confirmed()).confirmed()).isEqualTo(30);
    assertThat(warnings).isEmpty();
  }

  @Test
  void aFullTopicCostsItsLinesButARevokedKeyEndsTheCommand() {
    var revoked = new BlipException.NotPermitted("revoked");
    var calls = new AtomicInteger();
    LineForwarder forwarder = reading("a\n".repeat(9), Duration.ZERO);
    await().until(() -> forwarder.unconfirmed() == 9);

    LinePublisher.Outcome outcome =
        forwarder.publish(_ ->
            switch (calls.incrementAndGet()) {
              case 2, 3 -> CompletableFuture.failedFuture(new BlipException.QueueFull("full"));
              case 5 -> CompletableFuture.<Confirmation>failedFuture(revoked).thenApply(one -> one);
              default -> confirmed();
            });

    assertThat(warnings).containsExactly("skipped line 2: full", "skipped line 3: full");
    assertThat(outcome.failure()).containsSame(revoked);
    assertThat(outcome.confirmed()).isEqualTo(2);
    assertThat(forwarder.unconfirmed()).isEqualTo(5);
  }

  @Test
  void anInterruptStopsSendingAndCountsWhatIsLeft() {
    LineForwarder forwarder = reading("a\nb\nc\n", Duration.ZERO);
    await().until(() -> forwarder.unconfirmed() == 3);

    LinePublisher.Outcome outcome =
        forwarder.publish(_ -> {
          Thread.currentThread().interrupt();
          return confirmed();
        });

    assertThat(outcome.confirmed()).isEqualTo(1);
    assertThat(forwarder.unconfirmed()).isEqualTo(2);
  }

  private LineForwarder reading(String input, Duration patience) {
    var forwarder = new LineForwarder(patience, skipped);
    var bytes = new ByteArrayInputStream(input.getBytes(StandardCharsets.UTF_8));
    forwarder.startReading(new Lines(bytes, PublishReport.MAX_MESSAGE_BYTES), _ -> {});
    return forwarder;
  }

  private static CompletableFuture<Confirmation> confirmed() {
    return CompletableFuture.completedFuture(FakeBroker.confirmation(0));
  }
}
