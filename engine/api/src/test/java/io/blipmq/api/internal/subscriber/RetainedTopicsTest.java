package io.blipmq.api.internal.subscriber;

import static org.assertj.core.api.Assertions.assertThat;

import io.blipmq.api.Message;
import io.blipmq.api.SubscribeOptions;
import java.util.List;
import org.junit.jupiter.api.Test;

final class RetainedTopicsTest {
  private long nanos = -5;
  private final RetainedTopics topics =
      new RetainedTopics(SubscribeOptions.unnamed().withRetained(), () -> nanos);

  @Test
  void forgetsOnlyTheValuesThatExpiredFirst() {
    topics.saw("lasting", Message.of("v"), true);
    topics.saw("long", Message.builder("v").ttlMillis(86_400_000).build(), true);
    for (int i = 0; i < 10_000; i++) {
      nanos += 1_000_000_000;
      topics.saw("t" + i, Message.builder("v").ttlMillis(500).build(), true);
    }

    topics.syncing();
    List<String> cleared = topics.synced();
    assertThat(cleared.size()).isLessThan(3 * RetainedTopics.KEPT_EXPIRED);
    assertThat(cleared).contains("lasting", "long", "t9000", "t9999");
  }

  @Test
  void withRemovalsItForgetsOnlyTheRemovedValues() {
    var held = new RetainedTopics(SubscribeOptions.unnamed().withRemovals(), () -> nanos);
    for (int i = 0; i < 10_000; i++) {
      nanos += 1_000_000_000;
      held.saw("t" + i, Message.builder("v").ttlMillis(500).build(), true);
    }
    held.saw("t7", RetainedTopics.noValue(1), true);

    held.syncing();
    assertThat(held.synced()).hasSize(9_999).doesNotContain("t7");
  }
}
