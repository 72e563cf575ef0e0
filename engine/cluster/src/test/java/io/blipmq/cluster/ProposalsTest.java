package io.blipmq.cluster;

import static org.assertj.core.api.Assertions.assertThat;

import io.blipmq.api.BlipException;
import io.blipmq.api.Durability;
import io.blipmq.api.Message;
import io.blipmq.api.QoS;
import io.blipmq.core.port.LogRecord;
import io.blipmq.core.port.MessageLog.AppendListener;
import io.blipmq.core.topic.table.Table;
import io.blipmq.core.topic.table.Tables;
import io.blipmq.journal.SupersededValues;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Test;

final class ProposalsTest {
  private final Proposals proposals = new Proposals(new SystemThreads());
  private final List<String> answers = new ArrayList<>();

  private void append(int number, int bytes) {
    var publish = new LogRecord.Publish(1, 0, number, 0, 0, List.of(Message.of(new byte[bytes])));
    proposals.append(
        publish,
        new AppendListener() {
          @Override
          public void appended(Durability durability) {
            answers.add(number + " " + durability);
          }

          @Override
          public void failed(BlipException reason) {
            answers.add(number + " " + reason.code());
          }
        });
  }

  @Test
  void refusesWhatNoEntryTakes() {
    append(1, Replicator.MAX_ENTRY_BYTES);
    assertThat(answers).containsExactly("1 TOO_LARGE");
  }

  @Test
  void replacedRetainedValuesDoNotPileUp() {
    Message picture = Message.builder(new byte[1 << 20]).qos(QoS.AT_MOST_ONCE).build();
    long untilDropped = SupersededValues.MAX_UNCOUNTED_BYTES / picture.size() + 1;
    for (long i = 0; i < untilDropped * (1 + 128 / untilDropped); i++) {
      proposals.append(new LogRecord.TablePut(Tables.RETAINED, "camera", picture), Table.NOBODY);
    }

    append(1, 1);

    assertThat(answers).as("refusals").isEmpty();
  }

  @Test
  void refusesMessagesWhenTooMuchWaitsAndTellsTheRestInTheEnd() {
    for (int i = 0; i < 9; i++) {
      append(i, 16 << 20);
    }
    assertThat(answers).containsExactly("7 QUEUE_FULL", "8 QUEUE_FULL");
    answers.clear();
    proposals.close();
    append(9, 1);
    assertThat(answers).hasSize(8).last().isEqualTo("9 SHUTTING_DOWN");
  }
}
