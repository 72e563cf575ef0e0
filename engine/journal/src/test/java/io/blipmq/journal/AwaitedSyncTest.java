package io.blipmq.journal;

import static org.assertj.core.api.Assertions.assertThat;

import io.blipmq.api.BlipException;
import io.blipmq.api.Durability;
import io.blipmq.api.EmbeddedOptions;
import io.blipmq.api.Message;
import io.blipmq.api.QoS;
import io.blipmq.api.SubscribeOptions;
import io.blipmq.core.BrokerConfig;
import io.blipmq.core.access.Completion;
import io.blipmq.core.delivery.ConsumerState;
import io.blipmq.core.port.LogRecord;
import io.blipmq.core.port.MessageLog;
import io.blipmq.core.topic.table.Table;
import io.blipmq.core.topic.table.Tables;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/** Under the default policy, the journal syncs at once exactly when somebody waits. */
final class AwaitedSyncTest {
  private final BrokerOnDisk at =
      new BrokerOnDisk(
          JournalConfig.of(Path.of("unused"), EmbeddedOptions.DEFAULT_FSYNC),
          BrokerConfig.defaults(64 << 20));
  private final ConsumerState consumer = at.subscribe("t", SubscribeOptions.group("g"));

  /** For each answer to {@link #answer}, the number of syncs until then. */
  private final List<Long> answers = new ArrayList<>();

  private final Completion answer =
      Completion.of(failure -> answers.add(failure == null ? syncs() : -1));
  private long before;

  @BeforeEach
  void countFromHere() {
    at.publish("t", "first");
    at.poll(consumer).getFirst().accept();
    at.pump();
    at.journal().stepSync();
    before += syncs();
  }

  @Test
  void syncsOnceForAMessageAndItsPlainAcknowledgement() {
    for (int i = 0; i < 10; i++) {
      deliver().accept();
      at.pump();
    }

    assertThat(syncs()).isEqualTo(10);
  }

  @Test
  void writesAPlainAcknowledgementAtOnce() {
    deliver().accept();
    at.restart();

    assertThat(at.poll(at.subscribe("t", SubscribeOptions.group("g")))).isEmpty();
  }

  @Test
  void syncsAPlainAcknowledgementAfterTheInterval() {
    deliver().accept();
    at.pump();

    assertThat(at.journal().stepSync()).isTrue();
    assertThat(syncs()).isEqualTo(2);
  }

  @Test
  void skipsTheLaterSyncIfAPublishHasCoveredIt() {
    deliver().accept();
    at.pump();
    deliver();

    assertThat(at.journal().stepSync()).isFalse();
  }

  @Test
  void syncsAnAcknowledgementThatIsAwaitedBeforeItsWrite() {
    deliver().accept();
    consumer.afterRecorded(answer);
    at.pump();

    assertThat(answers).containsExactly(2L);
  }

  @Test
  void syncsAnAcknowledgementThatIsAwaitedAfterItsWrite() {
    deliver().accept();
    at.pump();
    consumer.afterRecorded(answer);
    assertThat(answers).isEmpty();
    at.pump();
    consumer.afterRecorded(answer);

    assertThat(answers).containsExactly(2L, 2L);
  }

  @Test
  void syncsAnAcknowledgementThatIsAwaitedBetweenItsWriteAndItsConfirmation() {
    BrokerOnDisk.Got got = deliver();
    at.journal()
        .append(
            MessageLog.BARRIER,
            Durability.MEMORY,
            new MessageLog.AppendListener() {
              @Override
              public void appended(Durability durability) {
                consumer.afterRecorded(answer);
              }

              @Override
              public void failed(BlipException reason) {}

              @Override
              public boolean isAwaited() {
                return false;
              }
            });
    got.accept();
    at.pump();

    assertThat(answers).containsExactly(2L);
  }

  @Test
  void syncsANewTopicOnlyOnceItIsAwaited() {
    at.publish("new", Message.builder("x").qos(QoS.AT_MOST_ONCE));
    assertThat(syncs()).isZero();
    at.broker().afterRecorded("new", answer);
    at.pump();
    at.broker().afterRecorded("new", answer);

    assertThat(answers).containsExactly(1L, 1L);
  }

  @Test
  void syncsRetainedValuesAtQos0EveryFiveSeconds() {
    Message value = Message.builder("x").qos(QoS.AT_MOST_ONCE).build();
    for (int i = 0; i < 102; i++) {
      at.journal()
          .append(
              new LogRecord.TablePut(Tables.RETAINED, "t", value), Durability.MEMORY, Table.NOBODY);
      at.advance(Duration.ofMillis(100));
      at.journal().stepSync();
    }

    assertThat(syncs()).isBetween(1L, 2L);
  }

  private BrokerOnDisk.Got deliver() {
    at.publish("t", "x");
    return at.poll(consumer).getFirst();
  }

  private long syncs() {
    return at.journal().syncLatency().count() - before;
  }
}
