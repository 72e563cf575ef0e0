package io.blipmq.core.delivery;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.blipmq.api.BlipException;
import io.blipmq.api.DeadLetterSelection;
import io.blipmq.api.SubscribeOptions;
import io.blipmq.core.Engine;
import io.blipmq.core.MemoryLog;
import io.blipmq.core.registry.RecordedFuture;
import java.time.Duration;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** A settlement that makes a dead letter is answered only when a crash can no longer undo it. */
class DeadLetterAnswerTest {
  private static final SubscribeOptions GROUP = SubscribeOptions.group("g").withMaxRetries(0);

  private final MemoryLog log = new MemoryLog();
  private final Engine engine = Engine.on(log);
  private final Engine.Reader reader = engine.reader("t", GROUP);

  private RecordedFuture giveUp(boolean reject) {
    engine.publish("t", "a");
    engine.publish("t", "b");
    var jobs = reader.poll();
    assertThat(jobs).hasSize(2);
    log.automatic(false);
    ConsumerState consumer = reader.consumer;
    int cursor = jobs.getFirst().cursor();
    assertThat(
            reject
                ? consumer.settle(cursor, 0, 1, new Disposition.Reject(""))
                : consumer.settle(cursor, 0, 1, Disposition.retry(0, "")))
        .isZero();
    var answer = new RecordedFuture();
    consumer.afterRecorded(answer);
    return answer;
  }

  @ParameterizedTest
  @ValueSource(booleans = {true, false})
  void survivesACrashRightAfterTheAnswer(boolean reject) {
    RecordedFuture answer = giveUp(reject);
    while (!answer.isDone()) {
      assertThat(log.answer()).isTrue();
    }
    answer.await();

    Engine next = Engine.on(log.crash(0));
    assertThat(next.reader("t", GROUP).texts()).isEmpty();
    assertThat(next.broker.admin().countDeadLetters("t", "g", DeadLetterSelection.all()))
        .isEqualTo(2);
  }

  @Test
  void failsOnceIfTheDeadLetterIsRefused() {
    RecordedFuture answer = giveUp(true);
    log.failWith(new BlipException.StorageFull("no space"));
    log.automatic(true);
    engine.settle();
    assertThatThrownBy(answer::await)
        .isInstanceOf(BlipException.StorageFull.class)
        .hasMessageContaining("its message will be redelivered");

    log.failWith(null);
    engine.advance(Duration.ofSeconds(2));
    var later = new RecordedFuture();
    reader.consumer.afterRecorded(later);
    engine.settle();
    assertThat(later).isCompleted();
  }
}
