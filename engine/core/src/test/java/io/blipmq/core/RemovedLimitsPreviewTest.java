package io.blipmq.core;

import static org.assertj.core.api.Assertions.assertThat;

import io.blipmq.api.TopicOptions;
import java.time.Duration;
import org.junit.jupiter.api.Test;

/** Without a limit of its own a topic gets the broker's, and a preview counts what that deletes. */
final class RemovedLimitsPreviewTest extends BacklogFixture {
  private static final int COUNT = 20;

  @Test
  void removingATtlCountsWhatTheDefaultTtlExpires() {
    BrokerConfig usual = small();
    var config =
        new BrokerConfig(
            usual.subscriptions(),
            usual.historyMessages(),
            usual.historyAge(),
            usual.maxDeadLetters(),
            Duration.ofHours(1),
            usual.dedupWindow(),
            usual.maxMessageBytes(),
            usual.memoryLimitBytes(),
            usual.createTopics(),
            usual.retainedAllowanceBytes(),
            usual.evictUnreadTopics(),
            0);
    engine = Engine.on(config, new MemoryLog());
    engine.broker.admin().create("t", TopicOptions.defaults().withDefaultTtl(Duration.ofDays(7)));
    engine.reader("t", GROUP).close();
    publish("t", 0, COUNT);
    engine.advance(Duration.ofHours(2));

    assertThat(engine.broker.admin().previewChange("t", before -> TopicOptions.defaults()))
        .isEqualTo(COUNT);
    engine.broker.admin().alter("t", TopicOptions.defaults());
    assertThat(drain(engine.reader("t", GROUP))).isEmpty();
  }
}
