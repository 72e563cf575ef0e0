package io.blipmq.client;

import static org.assertj.core.api.Assertions.assertThat;

import io.blipmq.testkit.Seeds;
import java.time.Duration;
import java.util.Random;
import org.junit.jupiter.api.Test;

final class BackoffTest {
  @Test
  void doublesUpToTheLongestWaitWithJitter() {
    long seed = Seeds.choose();
    Backoff backoff = new Backoff(Duration.ofNanos(100), Duration.ofNanos(1_000), new Random(seed));
    for (long expected : new long[] {100, 200, 400, 800, 1_000, 1_000}) {
      assertThat(backoff.nextNanos(0)).as("seed " + seed).isBetween(expected / 2, expected);
    }
    backoff.reset();
    assertThat(backoff.nextNanos(0)).as("seed " + seed).isBetween(50L, 100L);
  }

  @Test
  void staysShortForSomeSeconds() {
    Backoff backoff =
        new Backoff(Duration.ofMillis(50), Duration.ofSeconds(2), new Random(Seeds.choose()));
    for (int i = 0; i < 20; i++) {
      assertThat(backoff.nextNanos(9_000_000_000L)).isLessThanOrEqualTo(250_000_000);
    }
    assertThat(backoff.nextNanos(11_000_000_000L)).isGreaterThanOrEqualTo(1_000_000_000);
  }
}
