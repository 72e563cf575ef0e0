package io.blipmq.journal;

import static org.assertj.core.api.Assertions.assertThat;

import io.blipmq.api.BlipException;
import io.blipmq.api.Durability;
import io.blipmq.api.Message;
import io.blipmq.api.QoS;
import io.blipmq.core.port.LogRecord;
import io.blipmq.core.port.MessageLog;
import io.blipmq.core.topic.table.Table;
import io.blipmq.core.topic.table.Tables;
import io.blipmq.testkit.Configs;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.atomic.AtomicLong;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** What waits for a disk that takes no writes stays bounded. The writer runs only when stepped. */
@Tag("expects:journal_stalled")
final class StalledDiskTest {
  private static final int LIMIT_BYTES = 40_000;

  private final MemoryDisk disk = new MemoryDisk();
  private final AtomicLong clock = new AtomicLong();
  private final Answers answers = new Answers();
  private final JournalConfig config =
      Configs.with(
          LogOnDisk.config("none").withSegmentBytes(1 << 20).withNanos(clock::get),
          "outstandingBytes",
          LIMIT_BYTES);
  private final Journal journal = Journal.openStepped(config, disk);

  StalledDiskTest() {
    journal.replay((_, _) -> {});
  }

  private void retain(String topic, String text, QoS qos, MessageLog.AppendListener listener) {
    Message value = Message.builder(text + " ".repeat(1_000)).qos(qos).build();
    journal.append(
        new LogRecord.TablePut(Tables.RETAINED, topic, value), Durability.MEMORY, listener);
  }

  private void retainPictures(int count) {
    for (int i = 0; i < count; i++) {
      retain("camera/" + i % 5, "picture " + i, QoS.AT_MOST_ONCE, Table.NOBODY);
      clock.addAndGet(Duration.ofMillis(100).toNanos());
    }
  }

  private List<String> stored() {
    journal.close();
    List<String> texts = new ArrayList<>();
    try (Journal reopened = Journal.openStepped(config, disk)) {
      reopened.replay((record, _) ->
          texts.add(
              record instanceof LogRecord.TablePut put
                  ? put.value().text().strip()
                  : LogOnDisk.text(record)));
    }
    return texts;
  }

  @Test
  void onlyTheLatestRetainedValuesWaitAndTheyKeepNoMessageOut() {
    retainPictures(1_000);
    journal.append(Records.publish(0, "message"), Durability.MEMORY, answers.listener(0));

    assertThat(stored())
        .hasSizeLessThan(LIMIT_BYTES / 1_000)
        .endsWith(
            "picture 995", "picture 996", "picture 997", "picture 998", "picture 999", "message");
    assertThat(answers.all()).singleElement().matches(Answers.Answer::stored);
  }

  @Test
  void aValueStaysIfAConfirmationCoversIt() {
    retain("lamp", "confirmed", QoS.AT_LEAST_ONCE, Table.NOBODY);
    journal.append(Records.publish(0, "its message"), Durability.MEMORY, answers.listener(0));
    retain("lamp", "refused", QoS.AT_LEAST_ONCE, Table.NOBODY);
    retain("lamp", "put back", QoS.AT_MOST_ONCE, answers.listener(1));
    retain("lamp", "unconfirmed", QoS.AT_MOST_ONCE, Table.NOBODY);
    journal.append(Records.publish(1, "another message"), Durability.MEMORY, answers.listener(2));
    retain("lamp", "latest", QoS.AT_MOST_ONCE, Table.NOBODY);
    retainPictures(100);

    assertThat(stored())
        .startsWith("confirmed", "its message", "put back", "another message", "latest");
    assertThat(answers.all()).hasSize(3).allMatch(Answers.Answer::stored);
  }

  private void appendState(int number, MessageLog.AppendListener listener) {
    journal.append(new LogRecord.TopicDeleted(number), Durability.MEMORY, listener);
  }

  private void stall() {
    for (int i = 0; i < 1_000; i++) {
      appendState(i, Table.NOBODY);
    }
    assertThat(journal.health().healthy()).as("a burst is no stall").isTrue();
    clock.addAndGet(Duration.ofSeconds(2).toNanos());
  }

  @Test
  void everyRecordIsRefusedWhileTooMuchStateWaits() {
    stall();
    appendState(1_000, answers.listener(0));
    retain("lamp", "on", QoS.AT_MOST_ONCE, answers.listener(1));

    assertThat(answers.all())
        .hasSize(2)
        .allMatch(answer -> answer.failure() instanceof BlipException.StorageFull);
    assertThat(journal.health().healthy()).isFalse();
    assertThat(journal.health().reason()).contains("has stalled: 1000 records wait");

    journal.stepWriter();
    assertThat(journal.health().healthy()).isTrue();
    journal.append(Records.publish(0, "afterwards"), Durability.MEMORY, answers.listener(2));
    assertThat(stored()).hasSize(1_001).endsWith("afterwards");
  }

  @Test
  void noRecordPassesARefusedOneWhoseListenerDoesNotKnowYet() {
    stall();
    appendState(
        1_000,
        new MessageLog.AppendListener() {
          @Override
          public void appended(Durability durability) {}

          @Override
          public void failed(BlipException reason) {
            journal.stepWriter();
            journal.append(Records.publish(0, "too early"), Durability.MEMORY, Table.NOBODY);
          }
        });
    journal.append(Records.publish(0, "afterwards"), Durability.MEMORY, Table.NOBODY);

    assertThat(stored()).doesNotContain("too early").endsWith("afterwards");
  }
}
