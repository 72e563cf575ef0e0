package io.blipmq.core.delivery;

import static org.assertj.core.api.Assertions.assertThat;

import io.blipmq.api.GroupSettings;
import io.blipmq.api.SubscribeOptions;
import io.blipmq.api.TopicOptions;
import io.blipmq.core.Engine;
import io.blipmq.core.Engine.Got;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Test;

/** A busy topic does not starve the other topics of its group, whatever ends a poll. */
final class TakingTurnsTest {
  private static final SubscribeOptions GROUP = SubscribeOptions.group("g");

  private final Engine engine = Engine.inMemory();

  private List<String> firstJobs(Engine.Reader worker, int count) {
    for (int i = 0; i < 20; i++) {
      engine.publish("t/busy", "busy");
    }
    engine.publish("t/quiet", "quiet");
    List<String> texts = new ArrayList<>();
    for (int i = 0; i < count; i++) {
      engine.advance(Duration.ofSeconds(1));
      List<Got> got = worker.poll();
      worker.ackAll(got);
      worker.consumer.addCredit(got.size(), 0);
      got.forEach(one -> texts.add(one.text()));
    }
    return texts;
  }

  @Test
  void topicsTakeTurnsUnderARunningLimit() {
    Engine.Reader worker = engine.reader("t/+", GROUP);
    engine.broker.admin().alterGroup("t/+", "g", GroupSettings.unchanged().withMaxRunning(1));
    assertThat(firstJobs(worker, 3)).containsExactly("busy", "quiet", "busy");
  }

  @Test
  void topicsTakeTurnsUnderARateLimit() {
    Engine.Reader worker = engine.reader("t/+", GROUP);
    GroupSettings limit = GroupSettings.unchanged().withRateLimit(1, Duration.ofSeconds(1));
    engine.broker.admin().alterGroup("t/+", "g", limit);
    assertThat(firstJobs(worker, 3)).containsExactly("busy", "quiet", "busy");
  }

  @Test
  void topicsTakeTurnsWhenTheCreditRunsOut() {
    Engine.Reader worker = engine.reader("t/+", GROUP.withPrefetch(1));
    assertThat(firstJobs(worker, 3)).containsExactly("busy", "quiet", "busy");
  }

  @Test
  void anUrgentTopicsPartitionsTakeTurnsWhileALessUrgentTopicWaits() {
    engine.broker.admin().create("t/urgent", TopicOptions.defaults().withPartitions(2));
    Engine.Reader worker = engine.reader("t/+", GROUP.withPriority("t/urgent", "t/busy"));
    engine.broker.admin().alterGroup("t/+", "g", GroupSettings.unchanged().withMaxRunning(1));
    for (int i = 0; i < 8; i++) {
      engine.publish("t/urgent", i % 2 == 0 ? "even" : "odd");
    }
    assertThat(firstJobs(worker, 4)).containsExactly("even", "odd", "even", "odd");
  }

  @Test
  void aBusyKeyDoesNotKeepItsWorkerFromOtherTopics() {
    Engine.Reader worker = engine.reader("t/+", GROUP);
    Engine.Reader other = engine.reader("t/+", GROUP);
    for (int i = 0; i < 20; i++) {
      engine.publish("t/busy", Engine.keyed("k", "busy"));
    }
    assertThat(worker.poll(1)).hasSize(1);
    assertThat(other.poll()).isEmpty();
    other.close();
    engine.publish("t/quiet", "quiet");

    assertThat(List.of(worker.poll(1), worker.poll(1), worker.poll(1)))
        .extracting(got -> got.getFirst().text())
        .containsExactly("busy", "quiet", "busy");
  }
}
