package io.blipmq.core.topic;

import static org.assertj.core.api.Assertions.assertThat;

import io.blipmq.api.JobStatus.State;
import io.blipmq.api.Position;
import io.blipmq.api.QoS;
import io.blipmq.api.StartPosition;
import io.blipmq.api.SubscribeOptions;
import io.blipmq.core.BrokerConfig;
import io.blipmq.core.Engine;
import io.blipmq.core.JobsFixture;
import io.blipmq.core.MemoryLog;
import io.blipmq.core.port.LogRecord;
import io.blipmq.core.registry.RecordedFuture;
import io.blipmq.testkit.Configs;
import java.time.Duration;
import java.util.List;
import java.util.Objects;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/** Groups pass QoS 0 messages without a record, and a restart still shows what happened. */
final class UnloggedTailTest extends JobsFixture {
  @BeforeEach
  void letEveryGroupDefer() {
    BrokerConfig defaults = Engine.defaults();
    var settings = Configs.with(defaults.subscriptions(), "recordsQos0Offsets", false);
    engine = Engine.on(defaults.withSubscriptions(settings), new MemoryLog());
    worker = engine.reader("t", GROUP);
  }

  @Test
  void byDefaultBridgesAndSessionsDeferUntilAReaderMayStoreOffsets() {
    for (SubscribeOptions options : List.of(GROUP, SubscribeOptions.unnamed())) {
      engine = Engine.journaled();
      worker = engine.reader("t", SubscribeOptions.group("bridge-shop").withMaxRetries(1_000_000));
      Engine.Reader session = engine.setReader("session", "t");
      engine.reader("#", SubscribeOptions.unnamed());
      int before = records().size();
      pass(5);
      assertThat(session.poll()).hasSize(5);
      assertThat(records()).hasSize(before);

      engine.reader("t", options).close();
      assertThat(engine.restart().publish("t", "next").confirmed().offset()).isEqualTo(5);
      pass(2);
      assertThat(engine.restart().publish("t", "next").confirmed().offset()).isEqualTo(7);
    }
  }

  @Test
  void aGroupThatIsOnlyNamedLikeABridgeRecordsItsOffsets() {
    engine = Engine.journaled();
    engine.publish("t", "first").confirmed();
    Engine.Reader reader = engine.reader("#", SubscribeOptions.group("bridge-to-erp"));
    reader.ackAll(reader.poll());
    engine.publish("t", Engine.qos0("x")).confirmed();
    engine.publish("later", Engine.qos0("x")).confirmed();
    assertThat(reader.poll()).hasSize(2);

    engine = engine.restart();

    assertThat(engine.publish("t", "next").confirmed().offset()).isEqualTo(2);
    assertThat(engine.publish("later", "next").confirmed().offset()).isEqualTo(1);
  }

  @Test
  void noKindOfGroupWritesARecordForAMessage() {
    List<Engine.Reader> readers =
        List.of(
            engine.reader("#", SubscribeOptions.group("pattern")),
            engine.reader("t", SubscribeOptions.group("careless").withQos(QoS.AT_MOST_ONCE)),
            engine.reader("t", SubscribeOptions.group("picky").withFilter("key == 'none'")),
            engine.setReader("session", "t"));
    int before = records().size();

    for (int i = 0; i < 20; i++) {
      pass(1);
      assertThat(readers).map(reader -> reader.poll().size()).containsExactly(1, 1, 0, 1);
      var recorded = new RecordedFuture();
      worker.consumer.afterRecorded(recorded);
      assertThat(recorded.isDone()).isTrue();
      engine.advance(Duration.ofSeconds(1));
    }

    assertThat(records()).hasSize(before);
  }

  @Test
  void aLongTailIsRecordedOnceASecondSoThatFewOffsetsAreReused() {
    int before = records().size();
    pass(100);
    engine.advance(Duration.ofSeconds(2));
    pass(5);

    assertThat(records()).hasSize(before + 1);
    assertCaughtUpAfterACrash(100);
  }

  @Test
  void aJournaledMessageMakesTheGroupRecordTheJobsBeforeIt() {
    publish(job("first").build());
    worker.ack(take());
    String done = publish(job("done").qos(QoS.AT_MOST_ONCE).build());
    take();
    String waiting = publish(job("waiting").build());

    crash();

    assertThat(position().committed()).isEqualTo(2);
    // Only a checkpoint stores the creation time that would prove the first id.
    assertThat(states(done, waiting)).containsExactly(State.UNKNOWN, State.WAITING);
    assertThat(worker.texts()).containsExactly("waiting");
  }

  @Test
  void aJobThatACrashHasErasedIsUnknown() {
    String id = publish(job("done").qos(QoS.AT_MOST_ONCE).build());
    take();
    assertThat(states(id)).containsExactly(State.DONE);

    crash();

    assertThat(states(id)).containsExactly(State.UNKNOWN);
  }

  @Test
  void theRecordsOfAnotherGroupDoNotPutAGroupBehind() {
    pass(5);
    var late = SubscribeOptions.group("late");
    engine.reader("t", late.from(new StartPosition.Latest()));

    assertCaughtUpAfterACrash(0);
    String id = publish(job("new").build());
    Engine.Reader reader = engine.reader("t", late);
    reader.ackAll(reader.poll());
    assertThat(engine.broker.admin().jobStatus("t", id, "late").state()).isEqualTo(State.DONE);
  }

  @Test
  void aLaterRecordHasTheRangesThatAnEarlierOneLeftOut() {
    for (int i = 0; i < 8; i++) {
      publish(job("held").build());
    }
    List<Engine.Got> held = worker.poll();
    List.of(1, 3, 5).forEach(index -> worker.ack(held.get(index)));
    String done = publish(job("done").qos(QoS.AT_MOST_ONCE).build());
    take();
    worker.ack(held.get(7));
    publish(job("last").build());

    crash();

    assertThat(states(done)).as("the job does not wait again").containsExactly(State.UNKNOWN);
    assertThat(worker.poll()).map(Engine.Got::offset).containsExactly(0L, 2L, 4L, 6L, 9L);
  }

  @Test
  void aCleanStopRecordsEverything() {
    pass(5);
    engine.broker.close();
    assertCaughtUpAfterACrash(5);
  }

  @Test
  void aCheckpointRecordsEverything() {
    String done = publish(job("done").qos(QoS.AT_MOST_ONCE).build());
    take();
    engine.checkpoint().begin(true);
    while (engine.checkpoint().isUnderWay()) {
      engine.advance(Duration.ofMillis(20));
    }
    assertCaughtUpAfterACrash(1);
    assertThat(states(done)).containsExactly(State.DONE);
  }

  @Test
  void aPurgeRecordsEverything() {
    pass(5);
    run(() -> engine.broker.admin().purge("t", List.of(2L)));
    assertCaughtUpAfterACrash(5);
  }

  private void pass(int messages) {
    for (int i = 0; i < messages; i++) {
      engine.publish("t", Engine.qos0("x"));
      take();
    }
  }

  private void crash() {
    engine = engine.restart();
    worker = engine.reader("t", GROUP);
  }

  private void assertCaughtUpAfterACrash(long end) {
    crash();
    assertThat(position()).isEqualTo(new Position("t", 0, end, end, end, 0, Duration.ZERO));
  }

  private Position position() {
    return worker.consumer.positions().getFirst();
  }

  private List<LogRecord> records() {
    return Objects.requireNonNull(engine.log).records();
  }
}
