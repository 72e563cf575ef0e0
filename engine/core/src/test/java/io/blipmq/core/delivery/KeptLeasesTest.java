package io.blipmq.core.delivery;

import static org.assertj.core.api.Assertions.assertThat;

import io.blipmq.api.GroupSettings;
import io.blipmq.api.SubscribeOptions;
import io.blipmq.api.internal.WorkTracker;
import io.blipmq.core.Engine;
import io.blipmq.core.MemoryLog;
import io.blipmq.core.delivery.ConsumerState.Running;
import io.blipmq.core.delivery.attempt.AttemptStore;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import org.junit.jupiter.api.Test;

/** The consumers of connections in a group that keeps its leases. */
final class KeptLeasesTest {
  private static final SubscribeOptions JOBS = SubscribeOptions.group("g").forJobs();

  private Engine engine = Engine.journaled();

  private MemoryLog log() {
    return Objects.requireNonNull(engine.log);
  }

  private void kill() {
    engine = Engine.on(engine.config, log().crash(0), engine.time);
  }

  /** Polls as a connection does: again whenever it is signalled. */
  private static List<Engine.Got> receive(Engine.Reader reader, int max) {
    List<Engine.Got> got = new ArrayList<>();
    int signals;
    do {
      signals = reader.signals;
      got.addAll(reader.poll(max - got.size()));
    } while (reader.signals != signals && got.size() < max);
    return got;
  }

  private static List<String> texts(Engine.Reader reader) {
    return receive(reader, 100).stream().map(Engine.Got::text).toList();
  }

  @Test
  void aWorkerGetsAJobOnlyAfterTheJournalKnowsWhoHasIt() {
    Engine.Reader reader = engine.reader("t", JOBS);
    engine.publish("t", "job");
    List<Long> sent = new ArrayList<>();
    do {
      reader.consumer.poll((cursor, offset, attempt, qos, message) -> sent.add(offset), 1);
    } while (sent.isEmpty() && log().answer());
    assertThat(sent).containsExactly(0L);

    kill();
    assertThat(texts(engine.reader("t", JOBS))).isEmpty();
  }

  @Test
  void aWorkerThatComesBackKeepsItsRunningJobAndItsBufferFlowsAtOnce() {
    Engine.Reader before = engine.reader("t", JOBS);
    List.of("running", "buffered").forEach(text -> engine.publish("t", text));
    assertThat(texts(before)).hasSize(2);
    engine.publish("t", "new");
    before.close();
    kill();

    Engine.Reader other = engine.reader("t", JOBS);
    assertThat(texts(other)).containsExactly("new");
    Engine.Reader back = engine.reader("t", JOBS);
    List<Running> claimed =
        List.of(new Running("t", 0, 0, 1), new Running("t", 0, 1, 7), new Running("t", 0, 2, 1));
    assertThat(back.consumer.resume(claimed).resultNow()).containsExactly(1, 0, 0);

    assertThat(texts(other)).containsExactly("buffered");
    assertThat(back.consumer.settle(1, 0, 0, Disposition.ACCEPT)).isZero();
  }

  @Test
  void twoConsumersOfOneConnectionEachClaimTheirOwnJob() {
    for (int i = 0; i < 2; i++) {
      Engine.Reader reader = engine.reader("t", JOBS.withPrefetch(1));
      reader.consumer.peer(() -> "127.0.0.1:50000");
      engine.publish("t", "job");
      assertThat(texts(reader)).hasSize(1);
    }
    kill();

    for (int offset = 0; offset < 2; offset++) {
      var claimed =
          engine.reader("t", JOBS).consumer.resume(List.of(new Running("t", 0, offset, 1)));
      assertThat(claimed.resultNow()).containsExactly(1);
    }
  }

  @Test
  void theJobOfAWorkerThatStaysAwayReturnsOneDeadlineAfterTheStart() {
    Engine.Reader before = engine.reader("t", JOBS);
    engine.publish("t", "job");
    assertThat(texts(before)).hasSize(1);
    engine.time.advance(Duration.ofMinutes(5));
    kill();

    engine.advance(Duration.ofSeconds(29));
    Engine.Reader other = engine.reader("t", JOBS);
    assertThat(texts(other)).isEmpty();
    engine.advance(Duration.ofSeconds(1));
    engine.advance(Duration.ofSeconds(2));
    assertThat(receive(other, 9)).extracting(Engine.Got::attempt).containsExactly(2);
  }

  @Test
  void aListenersExtensionForAWaitingJobDoesNotOutlastARestart() {
    Engine.Reader before = engine.reader("t", JOBS);
    engine.publish("t", "job");
    assertThat(texts(before)).hasSize(1);
    assertThat(before.consumer.settle(1, 0, 0, Disposition.extend(WorkTracker.UNTIL_STARTED)))
        .isZero();
    engine.settle();
    kill();

    Engine.Reader other = engine.reader("t", JOBS);
    engine.advance(Duration.ofSeconds(30));
    engine.advance(Duration.ofSeconds(2));
    assertThat(texts(other)).containsExactly("job");
  }

  @Test
  void withoutTheSettingAndForEmbeddedWorkersJobsReturnAtOnce() {
    Engine.Reader plain = engine.reader("t", SubscribeOptions.group("plain"));
    Engine.Reader embedded = engine.reader("t", JOBS);
    embedded.consumer.join(Worker.embedded());
    engine.publish("t", "job");
    assertThat(List.of(plain.texts(), embedded.texts())).containsOnly(List.of("job"));
    kill();

    assertThat(texts(engine.reader("t", SubscribeOptions.group("plain")))).hasSize(1);
    assertThat(texts(engine.reader("t", JOBS))).hasSize(1);
  }

  @Test
  void aMessageThatLeavesBeforeItIsSentCostsNoCreditAndIsNotRevoked() {
    Engine.Reader reader = engine.reader("t", JOBS.withPrefetch(1));
    List.of("gone", "next").forEach(text -> engine.publish("t", text));
    assertThat(reader.poll()).isEmpty();

    var partition = engine.broker.topic("t").partitions().getFirst();
    reader.consumer.subscription().positions().discard(partition, 0, 1);
    engine.settle();

    assertThat(reader.consumer.wasRevoked()).isFalse();
    assertThat(texts(reader)).containsExactly("next");
  }

  @Test
  void aBusyClientLeavesTheRestOfItsRoundToOthersAndIsNotSignalledForIt() {
    Engine.Reader busy = engine.reader("t", JOBS);
    List.of("a", "b", "c").forEach(text -> engine.publish("t", text));
    assertThat(busy.poll()).isEmpty();
    int signals = busy.signals;

    assertThat(busy.consumer.poll((cursor, offset, attempt, qos, message) -> offset == 0, 9))
        .isOne();
    engine.advance(Duration.ofMillis(10));

    assertThat(busy.signals).isEqualTo(signals);
    assertThat(busy.consumer.unsettled()).isOne();
    kill();
    assertThat(receive(engine.reader("t", JOBS), 9))
        .extracting(got -> got.text() + got.attempt())
        .containsExactly("b1", "c1");
  }

  @Test
  void messagesAtBothLevelsOfQosKeepTheirOrder() {
    Engine.Reader reader = engine.reader("t", JOBS);
    engine.publish("t", Engine.qos0("a"));
    engine.publish("t", "b");
    engine.publish("t", Engine.qos0("c"));
    engine.publish("t", "d");

    List<Engine.Got> got = receive(reader, 9);
    assertThat(got).extracting(Engine.Got::text).containsExactly("a", "b", "c", "d");
    reader.ackAll(got);
    assertThat(engine.broker.table(AttemptStore.TABLE).entries()).isEmpty();
  }

  @Test
  void thePresetFillsInOnlyWhatTheGroupLacks() {
    engine.reader("t", JOBS).close();
    engine.broker.admin().alterGroup("t", "g", GroupSettings.unchanged().withMaxRetries(5));
    engine.reader("t", JOBS.withAckDeadline(Duration.ofMinutes(1)));
    kill();

    assertThat(engine.broker.admin().groupSettings("t", "g"))
        .isEqualTo(GroupSettings.jobs().withMaxRetries(5).withAckDeadline(Duration.ofMinutes(1)));
  }
}
