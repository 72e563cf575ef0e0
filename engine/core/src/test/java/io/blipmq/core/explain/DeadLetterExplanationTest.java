package io.blipmq.core.explain;

import static org.assertj.core.api.Assertions.assertThat;

import io.blipmq.api.DeadLetterSelection;
import io.blipmq.api.SubscribeOptions;
import io.blipmq.core.Engine;
import io.blipmq.core.delivery.Disposition;
import io.blipmq.core.registry.PendingDeadLetters;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import org.junit.jupiter.api.Test;

/** Dead letters show in the figures, and in the reports on their group and their message. */
class DeadLetterExplanationTest {
  private static final SubscribeOptions GROUP = SubscribeOptions.group("g").withPrefetch(5_000);

  private Engine engine = Engine.journaled();

  private void reject(String topic, String pattern, SubscribeOptions group, int messages) {
    Engine.Reader reader = engine.reader(pattern, group);
    for (int i = 0; i < messages; i++) {
      engine.publish(topic, "m");
    }
    reader
        .poll()
        .forEach(got ->
            reader.consumer.settle(
                got.cursor(), got.offset(), got.offset(), new Disposition.Reject("")));
    engine.settle();
    reader.close();
  }

  private Finding message(long offset) {
    var report = engine.broker.explainer().message("t", 0, offset, Optional.of("g"), true);
    return report.findings().getFirst();
  }

  private List<Finding> group(String pattern) {
    return engine.broker.explainer().group(pattern, "g").findings();
  }

  @Test
  void theCountsSurviveARestart() {
    reject("a/b", "a/b", SubscribeOptions.group("workers"), 2);
    reject("t", "t", GROUP, 1);
    engine = engine.restart();
    assertThat(engine.broker.pendingDeadLetters())
        .containsExactly(
            new PendingDeadLetters.Count("a/b", "workers", 2),
            new PendingDeadLetters.Count("t", "g", 1));
    assertThat(engine.broker.pendingDeadLetters("t", "other")).isZero();
  }

  @Test
  void aGroupWithDeadLettersIsNotCalledUpToDate() {
    reject("mail/urgent", "mail/+", GROUP, 1);
    reject("mail/normal", "mail/+", GROUP, 2);
    engine = engine.restart();
    assertThat(group("mail/+").getFirst().title())
        .isEqualTo("Group \"g\" of \"mail/+\" has 3 dead letters");
    assertThat(group("mail/+").stream().skip(1).map(Finding::why))
        .containsExactly(
            "3 dead letters are in 2 topics, such as $dlq/mail/normal/g. The last attempt was"
                + " rejected by the consumer (3 letters).");
  }

  @Test
  void theGroupsReportSaysThatAcknowledgedLettersMayBeDiscarded() {
    reject("t", "t", GROUP, 2);
    Engine.Reader alerts = engine.reader("$dlq/t/g", SubscribeOptions.group("alerts"));
    alerts.ackAll(alerts.poll());
    assertThat(engine.broker.explainer().broker().findings()).isEmpty();
    assertThat(group("t").get(1).severity()).isEqualTo(Severity.INFO);
    assertThat(group("t").get(1).why()).contains("acknowledged 2 of them", "may discard");
  }

  @Test
  void afterARestartADeadMessageIsFoundAmongThousandsWithTheWayToResendItAlone() {
    Engine.Reader worker = engine.reader("t", GROUP);
    engine.publish("t", "done");
    worker.ackAll(worker.poll());
    worker.close();
    reject("t", "t", GROUP, 2_100);
    engine = engine.restart();

    assertThat(message(0).code()).isEqualTo("message-delivered");
    assertThat(message(2).why())
        .isEqualTo("A consumer rejected it. It is in $dlq/t/g. Its dead letter is 0:1.");
    assertThat(message(2).actions()).containsExactly(new Action.ResendDeadLetter("t", "g", 1));
  }

  @Test
  void aDiscardedLetterIsNeitherCountedNorOffered() {
    engine = Engine.inMemory();
    reject("t", "t", GROUP, 3);
    engine.broker.admin().discardDeadLetters("t", "g", DeadLetterSelection.of(Set.of(1L)));
    assertThat(message(1).why()).endsWith("has been resent with a new offset, or discarded.");
    assertThat(message(1).actions()).isEmpty();
    assertThat(engine.broker.explainer().broker().findings())
        .singleElement()
        .satisfies(finding -> assertThat(finding.why()).startsWith("2 dead letters are in"));
  }
}
