package io.blipmq.testkit;

import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import java.time.Duration;
import org.junit.jupiter.api.Test;

final class QuickPollingTest {
  /** Awaitility reveals its delay only when it refuses a shorter timeout. */
  @Test
  void appliesWithoutAnAnnotation() {
    assertThatThrownBy(() -> await().atMost(Duration.ofMillis(1)).until(() -> true))
        .hasMessageContaining("poll delay (20 milliseconds)");
  }
}
