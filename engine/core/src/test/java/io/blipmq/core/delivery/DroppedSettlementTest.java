package io.blipmq.core.delivery;

import static org.assertj.core.api.Assertions.assertThat;

import io.blipmq.api.BlipException;
import io.blipmq.api.StartPosition;
import io.blipmq.api.SubscribeOptions;
import io.blipmq.core.BrokerConfig;
import io.blipmq.core.Engine;
import io.blipmq.core.MemoryLog;
import io.blipmq.core.port.LogRecord;
import io.blipmq.core.registry.RecordedFuture;
import io.blipmq.core.topic.TopicRow;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.function.Consumer;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;
import org.junit.jupiter.params.provider.ValueSource;

/** A deletion makes unwritten settlements needless, but only once it is stored itself. */
class DroppedSettlementTest {
  private static final SubscribeOptions GROUP = SubscribeOptions.group("g");

  private final MemoryLog log = new MemoryLog();
  private final Engine engine = Engine.on(BrokerConfig.defaults(4 << 20), log);

  enum Timing {
    ASKED_BEFORE,
    ASKED_AFTER,
    /** The journal's thread catches up just before the deletion's record takes its place. */
    JOURNAL_CATCHES_UP
  }

  /** Leaves one acknowledgement in the log's queue, and another one waiting for the next round. */
  private void acknowledgeTwo(Engine.Reader reader) {
    engine.publish("t", "a");
    engine.publish("t", "b");
    List<Engine.Got> got = reader.poll();
    assertThat(got).hasSize(2);
    log.automatic(false);
    got.forEach(one -> assertThat(reader.ack(one)).isZero());
  }

  /** Returns the broker that starts after a crash at the moment of the answer. */
  private Engine crashAtAnswer(Timing timing, Consumer<RecordedFuture> ask, Runnable deletion) {
    var answer = new RecordedFuture();
    CompletableFuture<MemoryLog> left = answer.thenApply(_ -> log.crash(0));
    if (timing == Timing.JOURNAL_CATCHES_UP) {
      log.aroundAppend((record, append) -> {
        if (record instanceof LogRecord.TopicDeleted
            || record instanceof LogRecord.FilterRemoved
            || record instanceof LogRecord.SubscriptionClosed) {
          answerAll();
        }
        append.run();
      });
    }
    if (timing != Timing.ASKED_AFTER) {
      ask.accept(answer);
    }
    deletion.run();
    if (timing == Timing.ASKED_AFTER) {
      ask.accept(answer);
    }
    answerAll();
    assertThat(left).isCompleted();
    return Engine.on(left.join());
  }

  private void answerAll() {
    while (log.answer()) {}
  }

  @ParameterizedTest
  @EnumSource
  void anAcknowledgementHoldsWhenItsTopicIsDeleted(Timing timing) {
    Engine.Reader reader = engine.reader("#", GROUP);
    acknowledgeTwo(reader);

    Engine next =
        crashAtAnswer(
            timing, reader.consumer::afterRecorded, () -> engine.broker.admin().delete("t"));

    assertThat(next.reader("#", GROUP).texts()).isEmpty();
  }

  @ParameterizedTest
  @EnumSource
  void anAcknowledgementHoldsWhenItsFilterIsRemoved(Timing timing) {
    Engine.Reader reader = engine.setReader("session", "t");
    acknowledgeTwo(reader);

    Engine next =
        crashAtAnswer(
            timing,
            reader.consumer::afterRecorded,
            () -> engine.broker.removeFilter(reader.consumer, "t"));

    assertThat(next.setReader("session").texts()).isEmpty();
  }

  @ParameterizedTest
  @EnumSource
  void aSeekInARestingTopicHoldsWhenItsGroupIsDeleted(Timing timing) {
    Engine.Reader reader = engine.reader("t/#", GROUP);
    reader.close();
    for (int i = 0; i < 1_000; i++) {
      engine.publish(i == 500 ? "t/0" : "other/" + i, "m").confirmed();
    }
    assertThat(engine.topics().entry("t/0")).isInstanceOf(TopicRow.class);
    log.automatic(false);
    engine.broker.admin().seek("t/#", "g", new StartPosition.Earliest());
    engine.broker.admin().seek("t/#", "g", new StartPosition.Latest());

    Engine next =
        crashAtAnswer(
            timing,
            reader.consumer::afterRecorded,
            () -> engine.broker.admin().deleteGroup("t/#", "g"));

    assertThat(next.broker.hasGroup("t/#", "g") ? next.broker.lag("t/#", "g") : 0).isZero();
  }

  @ParameterizedTest
  @ValueSource(ints = {0, 1, 2})
  void aCrashKeepsATopicAndItsGroupOrNeither(int records) {
    Engine.Reader reader = engine.reader("t", GROUP);
    acknowledgeTwo(reader);
    answerAll();
    engine.broker.admin().delete("t");

    Engine next = Engine.on(log.crash(records));

    assertThat(next.broker.hasGroup("t", "g")).isEqualTo(next.broker.hasTopic("t"));
  }

  @Test
  void anAcknowledgementIsAnsweredIfItsGroupIsGoneAndTheRoundBeforeFails() {
    Engine.Reader reader = engine.reader("t", GROUP);
    acknowledgeTwo(reader);
    engine.broker.admin().delete("t");
    var answer = new RecordedFuture();
    reader.consumer.afterRecorded(answer);

    log.failWith(new BlipException.StorageFull("no space"));
    answerAll();

    assertThat(answer).isCompletedExceptionally();
  }

  @Test
  void anAcknowledgementFailsIfTheLogRefusesTheDeletionToo() {
    Engine.Reader reader = engine.reader("#", GROUP);
    acknowledgeTwo(reader);
    var answer = new RecordedFuture();
    reader.consumer.afterRecorded(answer);
    engine.broker.admin().delete("t");
    assertThat(log.answer()).isTrue();

    log.failWith(new BlipException.StorageFull("no space"));
    answerAll();

    assertThat(answer).isCompletedExceptionally();
  }
}
