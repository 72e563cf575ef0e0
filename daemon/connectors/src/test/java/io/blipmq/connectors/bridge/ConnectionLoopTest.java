package io.blipmq.connectors.bridge;

import static io.blipmq.connectors.bridge.BridgeParts.LONG;
import static org.assertj.core.api.Assertions.assertThat;

import io.blipmq.api.BlipException;
import java.io.IOException;
import java.time.Duration;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

final class ConnectionLoopTest {
  private final ConnectionLoop loop = new ConnectionLoop("b", Duration.ofDays(1));
  private final BlockingQueue<CompletableFuture<String>> attempts = new LinkedBlockingQueue<>();

  @AfterEach
  void close() {
    loop.close();
  }

  @Test
  void reportsAFailureUntilTheNextConnectionIsEstablished() throws Exception {
    loop.start(attempts::add, () -> false);
    CompletableFuture<String> attempt = attempts.take();
    assertThat(loop.isUp()).isFalse();
    // Without hurrying, these pauses would add up to days.
    for (int i = 0; i < 20; i++) {
      loop.established();
      assertThat(loop.failure()).isEmpty();
      assertThat(loop.wasUpWithin(Duration.ZERO)).isTrue();
      loop.hurry();
      attempt.complete("cut " + i);
      attempt = attempts.take();
      assertThat(loop.failure()).contains("cut " + i);
      assertThat(loop.wasUpWithin(Duration.ZERO)).isFalse();
      assertThat(loop.wasUpWithin(Duration.ofMinutes(1))).isTrue();
    }
    loop.established();
    loop.close();
    assertThat(attempt).isDone();
    assertThat(loop.isUp()).isFalse();
    assertThat(loop.failure()).isEmpty();
    assertThat(loop.wasUpWithin(Duration.ofDays(1))).isFalse();
  }

  @ParameterizedTest
  @Tag("slow")
  @CsvSource({"false, 1, 500", "true, 20, 250"})
  void thePauseDoublesUnlessTheFailureCallsForHaste(boolean soon, int failures, long millis)
      throws Exception {
    loop.start(attempts::add, () -> soon);
    for (int i = 0; i < failures; i++) {
      CompletableFuture<String> attempt = attempts.take();
      loop.hurry();
      attempt.complete("cut");
    }
    long start = System.nanoTime();
    attempts.take().complete("cut");
    assertThat(attempts.take()).isNotDone();
    assertThat(System.nanoTime() - start).isGreaterThanOrEqualTo(millis * 1_000_000);
  }

  @Test
  void closingEndsALongPause() throws Exception {
    CompletableFuture<Thread> pausing = new CompletableFuture<>();
    AtomicInteger failures = new AtomicInteger();
    loop.start(
        _ -> {
          throw new IOException("refused");
        },
        () -> {
          if (failures.incrementAndGet() < 20) {
            loop.hurry();
          } else {
            pausing.complete(Thread.currentThread());
          }
          return false;
        });
    Thread thread = pausing.join();
    assertThat(loop.failure()).contains("refused");
    loop.close();
    assertThat(thread.join(LONG)).isTrue();
  }

  @Test
  void onlyAnUnexpectedFailureIsNamedByItsClass() {
    assertThat(ConnectionLoop.reason(new CompletionException(new BlipException.TimedOut("late"))))
        .isEqualTo("late");
    assertThat(ConnectionLoop.reason(new IllegalStateException("odd")))
        .isEqualTo("java.lang.IllegalStateException: odd");
  }
}
