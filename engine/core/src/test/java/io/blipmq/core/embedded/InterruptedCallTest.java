package io.blipmq.core.embedded;

import static org.assertj.core.api.Assertions.assertThat;

import io.blipmq.api.BlipMQ;
import io.blipmq.api.Consumer;
import io.blipmq.api.Listening;
import io.blipmq.api.StartPosition;
import io.blipmq.api.SubscribeOptions;
import java.time.Duration;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** A call that the listener has interrupted has not done its work, however it ends. */
final class InterruptedCallTest {
  @ParameterizedTest
  @ValueSource(booleans = {true, false})
  void aHandlerThatReturnsAtItsInterruptKeepsItsMessage(boolean grouped)
      throws InterruptedException {
    Duration limit = Duration.ofMillis(50);
    SubscribeOptions options =
        (grouped ? SubscribeOptions.group("g") : SubscribeOptions.unnamed())
            .from(StartPosition.earliest())
            .withAckDeadline(limit)
            .withMaxProcessingTime(limit)
            .withMaxRetries(1_000);
    var interrupted = new CountDownLatch(1);
    try (BlipMQ blip = BlipMQ.open();
        Consumer jobs = blip.subscribe("t", options)) {
      Listening listening =
          jobs.onMessage(_ -> {
            try {
              new CountDownLatch(1).await();
            } catch (InterruptedException e) {
              Thread.currentThread().interrupt();
              interrupted.countDown();
            }
          });
      blip.publish("t", "hangs");
      assertThat(interrupted.await(1, TimeUnit.MINUTES)).isTrue();

      listening.close();

      assertThat(jobs.positions().getFirst().committed()).isZero();
    }
  }
}
