package io.blipmq.journal;

import static org.assertj.core.api.Assertions.assertThat;

import io.blipmq.api.Durability;
import io.blipmq.api.Message;
import io.blipmq.core.port.LogRecord;
import java.util.Collections;
import java.util.IntSummaryStatistics;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** How much of the disk a backlog reads. */
final class ReadVolumeTest {
  private static final Message READING = Message.of("x".repeat(400));

  /** The topics take turns to publish some records. Then each topic is read back. */
  private static IntSummaryStatistics readBack(int topics, int rounds, int records, int batch) {
    var disk = new MemoryDisk();
    var answers = new Answers();
    var config = LogOnDisk.config("none").withSegmentBytes(1 << 20);
    try (Journal journal = Journal.openStepped(config, disk)) {
      journal.replay((_, _) -> {});
      long[] ends = new long[topics];
      for (int i = 0; i < topics * rounds * records; i++) {
        int at = i / records % topics;
        journal.append(
            new LogRecord.Publish(at + 1, 0, ends[at], 0, 0, Collections.nCopies(batch, READING)),
            Durability.MEMORY,
            answers.listener(i));
        ends[at] += batch;
        while (journal.stepWriter()) {}
      }
      while (journal.stepReading()) {}
      return disk.readsOf(() -> {
        for (int at = 0; at < topics; at++) {
          assertThat(Pages.read(journal, at + 1, 0, 0, ends[at], 1 << 20)).hasSize((int) ends[at]);
        }
      });
    }
  }

  @ParameterizedTest(name = "{0} topics, {1} records in a row, {2} messages in each")
  @CsvSource({"300, 1, 1", "40, 1, 1", "100, 3, 1", "100, 1, 3"})
  void aBacklogOverManyTopicsReadsLessThanTwiceItsPayloads(int topics, int records, int batch) {
    long payloads = 10L * topics * records * batch * READING.size();
    assertThat(readBack(topics, 10, records, batch).getSum()).isBetween(payloads, 2 * payloads);
  }

  @Test
  void aLongBacklogOfOneTopicReadsAhead() {
    assertThat(readBack(1, 1_500, 1, 1).getCount()).isLessThan(10);
  }
}
