package io.blipmq.core.explain;

import static org.assertj.core.api.Assertions.assertThat;

import io.blipmq.core.Engine;
import io.blipmq.core.JobsFixture;
import java.time.Duration;
import java.util.List;
import org.junit.jupiter.api.Test;

/** How a group's report counts the messages that the group will never receive. */
final class SkippedMessagesTest extends JobsFixture {
  private static final String EU = "key == 'eu'";

  private List<Finding> findings() {
    return engine.broker.explainer().group("t", "g").findings();
  }

  private Finding filter() {
    return findings().stream()
        .filter(one -> one.code().equals("group-filter"))
        .findFirst()
        .orElseThrow();
  }

  private void publishKeys(String... keys) {
    List.of(keys).forEach(key -> engine.publish("t", Engine.keyed(key, key)));
  }

  @Test
  void showsTheFilterAndWhatItHasSkipped() {
    useFilter(EU);
    assertThat(filter().title()).endsWith("has filtered out no messages");
    publishKeys("EU", "us", "eu");
    worker.ackAll(worker.poll());

    assertThat(findings().getFirst().code()).isEqualTo("group-up-to-date");
    assertThat(filter().title()).endsWith("has filtered out 2 messages");
    assertThat(filter().why()).startsWith("It has the filter key == 'eu'.");
    List<Finding> ofTopic = engine.broker.explainer().topic("t").findings();
    assertThat(ofTopic).extracting(Finding::code).containsExactly("group-up-to-date");
    assertThat(ofTopic.getFirst().why()).contains("filtered out 2 messages", EU);
    assertThat(engine.broker.explainer().broker().findings()).isEmpty();

    useFilter("");
    assertThat(filter().title()).endsWith("2 messages");
    assertThat(filter().why()).startsWith("It now has no filter.");
  }

  @Test
  void countsAMessageThatWaitedForItsKeyWhenTheFilterChanged() {
    publishKeys("us", "us");
    Engine.Got first = take();
    var other = engine.reader("t", GROUP);
    assertThat(other.poll()).isEmpty();
    useFilter(EU);
    worker.ack(first);

    assertThat(worker.poll()).isEmpty();
    assertThat(filter().title()).endsWith("has filtered out 1 message");
  }

  @Test
  void doesNotCountAMessageAgainAfterARestart() {
    useFilter(EU);
    publishKeys("eu", "us", "us");
    assertThat(worker.texts()).containsExactly("eu");
    engine.settle();
    engine = engine.restart();
    worker = engine.reader("t", GROUP.withFilter(EU));
    publishKeys("us");

    assertThat(worker.texts()).containsExactly("eu");
    assertThat(filter().title()).endsWith("has filtered out 1 message");
  }

  @Test
  void expiredMessagesBehindALiveOneAreNotWaiting() {
    worker.close();
    enqueue(job("lasts"));
    enqueue(job("expires").ttlMillis(1_000));
    enqueue(job("expires later").ttlMillis(3_600_000));
    assertThat(findings().getFirst().why()).startsWith("3 messages are waiting");
    engine.advance(Duration.ofMinutes(2));

    assertThat(findings().getFirst().why()).startsWith("2 messages are waiting");
    assertThat(engine.broker.explainer().broker().findings().getFirst().why())
        .startsWith("2 messages are waiting");
  }

  @Test
  void anExpiredMessageThatAWorkerHasReturnedIsNotWaiting() {
    enqueue(job("expires").ttlMillis(5_000));
    take();
    worker.close();
    engine.advance(Duration.ofMinutes(2));

    assertThat(findings().getFirst().code()).isEqualTo("group-up-to-date");
    assertThat(engine.broker.explainer().broker().findings()).isEmpty();
  }
}
