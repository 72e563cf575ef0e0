package io.blipmq.journal;

import static org.assertj.core.api.Assertions.assertThat;

import io.blipmq.api.Durability;
import io.blipmq.api.Message;
import io.blipmq.api.QoS;
import io.blipmq.core.port.LogRecord;
import io.blipmq.core.port.MessageLog;
import io.blipmq.core.topic.table.Table;
import io.blipmq.core.topic.table.Tables;
import java.util.List;
import org.junit.jupiter.api.Test;

/** A journal whose work is done when a test says so. */
final class SteppedTest {
  private final MemoryDisk disk = new MemoryDisk();
  private final Answers answers = new Answers();
  private long nanos;

  private Journal open(String policy) {
    Journal journal = Journal.openStepped(LogOnDisk.config(policy).withNanos(() -> nanos), disk);
    journal.replay((_, _) -> {});
    return journal;
  }

  private void append(Journal journal, int number) {
    journal.append(
        Records.publish(number, "r" + number), Durability.MEMORY, answers.listener(number));
  }

  @Test
  void storesNothingBeforeTheWriterIsStepped() {
    Journal journal = open("always");
    append(journal, 1);
    append(journal, 2);
    assertThat(answers.all()).isEmpty();
    assertThat(journal.stepWriter()).isTrue();
    assertThat(answers.all()).hasSize(2).allMatch(Answers.Answer::stored);
    assertThat(journal.stepWriter()).isFalse();
    assertThat(LogOnDisk.read(LogOnDisk.config("always"), disk.afterProcessEnd()))
        .containsExactly("r1", "r2");
  }

  @Test
  void syncsWhenTheIntervalIsStepped() {
    Journal journal = open("interval_ms:20");
    assertThat(journal.stepSync()).isFalse();
    append(journal, 1);
    journal.stepWriter();
    assertThat(journal.syncLatency().count()).isZero();
    assertThat(journal.stepSync()).isTrue();
    assertThat(journal.syncLatency().count()).isEqualTo(1);
    assertThat(journal.stepSync()).isFalse();
  }

  private static void retain(Journal journal, QoS qos, MessageLog.AppendListener listener) {
    var put = new LogRecord.TablePut(Tables.RETAINED, "t", Message.builder("x").qos(qos).build());
    journal.append(put, Durability.MEMORY, listener);
    journal.stepWriter();
  }

  @Test
  void retainedMessagesOfQos0ShareOneSyncInFiveSeconds() {
    Journal journal = open("interval_ms:20");
    for (int i = 0; i < 50; i++) {
      retain(journal, QoS.AT_MOST_ONCE, Table.NOBODY);
      assertThat(journal.stepSync()).isFalse();
      nanos += 100_000_000;
    }
    assertThat(journal.stepSync()).isTrue();
    nanos += 10_000_000_000L;
    assertThat(journal.stepSync()).isFalse();
  }

  @Test
  void theyDelayTheSyncOfNothingElse() {
    Journal journal = open("interval_ms:20");
    retain(journal, QoS.AT_LEAST_ONCE, Table.NOBODY);
    assertThat(journal.stepSync()).isTrue();
    retain(journal, QoS.AT_MOST_ONCE, answers.listener(0));
    assertThat(journal.stepSync()).isTrue();
    append(journal, 1);
    retain(journal, QoS.AT_MOST_ONCE, Table.NOBODY);
    assertThat(journal.stepSync()).isTrue();
  }

  @Test
  void finishesWhatWaitsWhenItIsClosed() {
    Journal journal = open("none");
    append(journal, 1);
    journal.close();
    journal.close();
    assertThat(answers.all()).hasSize(1).allMatch(Answers.Answer::stored);
    assertThat(disk.isClosed()).isTrue();
    append(journal, 2);
    assertThat(answers.all()).hasSize(2);
    assertThat(List.copyOf(LogOnDisk.read(LogOnDisk.config("none"), disk))).containsExactly("r1");
  }
}
