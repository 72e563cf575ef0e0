package io.blipmq.core.registry;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.blipmq.api.DeadLetterSelection;
import io.blipmq.api.StartPosition;
import io.blipmq.api.SubscribeOptions;
import io.blipmq.core.BrokerConfig;
import io.blipmq.core.Engine;
import io.blipmq.core.MemoryLog;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** When a dead-letter topic expires after only some of its dead letters have been dealt with. */
class DeadLetterTopicExpiryTest {
  private static final String LETTERS = "$dlq/t/g";
  private static final DeadLetterSelection FIRST = DeadLetterSelection.of(List.of(0L));

  /** Has memory for about 470 topics. */
  private final BrokerConfig config = BrokerConfig.defaults(1 << 20);

  private Engine engine = Engine.on(config, new MemoryLog());

  private void failThreeMessages() {
    Engine.Reader worker = engine.reader("t", SubscribeOptions.group("g").withMaxRetries(0));
    for (int i = 0; i < 3; i++) {
      engine.publish("t", "m");
      worker.nack(worker.poll().getFirst(), 0);
      engine.settle();
    }
  }

  private void archive(int letters) {
    Engine.Reader archive =
        engine.reader(
            "$dlq/#", SubscribeOptions.group("archive").from(new StartPosition.Earliest()));
    archive.ackAll(archive.poll().subList(0, letters));
    archive.close();
    engine.settle();
  }

  private void pass(Duration duration) {
    engine.advance(Duration.ofSeconds(1));
    engine.advance(duration);
    engine.advance(Duration.ofSeconds(1));
  }

  /** Makes memory for state short, for long enough that every topic has had its turn. */
  private void crowd(String prefix) {
    for (int i = 0; i < 1_500; i++) {
      engine.publish(prefix + i, Engine.qos0("m"));
    }
  }

  /** Runs a call that waits for the log. */
  private void run(Runnable call) {
    var done = CompletableFuture.runAsync(call);
    await()
        .pollInSameThread()
        .until(() -> {
          engine.settle();
          return done.isDone();
        });
    done.join();
    engine.settle();
  }

  private long pending() {
    return engine.broker.admin().pendingDeadLetters("t", "g");
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void theTopicGoesOnceAGroupHasAcknowledgedTheRest(boolean restart) {
    failThreeMessages();
    archive(3);
    run(() -> engine.broker.admin().discardDeadLetters("t", "g", FIRST));
    if (restart) {
      engine = engine.restart();
    }
    pass(Duration.ofDays(6));
    assertThat(pending()).isEqualTo(2);

    pass(Duration.ofDays(2));

    assertThat(engine.broker.hasTopic(LETTERS)).isFalse();
  }

  @ParameterizedTest
  @ValueSource(ints = {0, 2})
  void anUnacknowledgedDeadLetterKeepsTheTopic(int acknowledged) {
    failThreeMessages();
    archive(acknowledged);
    run(() -> engine.broker.admin().deleteGroup("$dlq/#", "archive"));
    run(() -> engine.broker.admin().discardDeadLetters("t", "g", FIRST));

    pass(Duration.ofDays(30));
    crowd("a/");

    assertThat(pending()).isEqualTo(2);
  }

  @Test
  void aResendKeepsTheTopicForAnHour() {
    failThreeMessages();
    archive(3);
    run(() -> engine.broker.admin().resendDeadLetters("t", "g", FIRST));

    pass(Duration.ofMinutes(59));
    crowd("a/");
    assertThat(pending()).isEqualTo(2);

    pass(Duration.ofMinutes(3));
    crowd("b/");
    assertThat(engine.broker.hasTopic(LETTERS)).isFalse();
  }

  @Test
  void aResendKeepsTheTopicWithoutAJournalToo() {
    engine = Engine.inMemory(config);
    failThreeMessages();
    archive(3);
    run(() -> engine.broker.admin().resendDeadLetters("t", "g", FIRST));

    pass(Duration.ofMinutes(59));
    crowd("a/");

    assertThat(pending()).isEqualTo(2);
  }
}
