package io.blipmq.cluster;

import static org.assertj.core.api.Assertions.assertThat;

import io.blipmq.core.port.LogRecord;
import org.junit.jupiter.api.Test;

final class JournalPositionTest {
  private static final LogRecord RECORD = new LogRecord.TopicDeleted(1);

  private final JournalPosition position = new JournalPosition();

  private void see(LogRecord... records) {
    for (LogRecord record : records) {
      position.see(record);
    }
  }

  @Test
  void anEntryCountsWhenAllOfItIsThere() {
    assertThat(position.whole()).isEqualTo(LogPosition.NONE);
    see(new LogRecord.Applied(1, 4, 2), RECORD, RECORD, new LogRecord.Applied(2, 6, 3), RECORD);
    assertThat(position.whole()).isEqualTo(new LogPosition(1, 4));
    assertThat(position.missing(new LogPosition(1, 4), 2)).isZero();
    assertThat(position.missing(new LogPosition(2, 6), 3)).isEqualTo(2);
    assertThat(position.missing(new LogPosition(2, 7), 5)).isEqualTo(5);

    see(new LogRecord.Applied(2, 6, 2), RECORD);
    assertThat(position.whole()).isEqualTo(new LogPosition(1, 4));
    see(RECORD);
    assertThat(position.whole()).isEqualTo(new LogPosition(2, 6));
  }

  @Test
  void aStartAtACheckpointFindsItsPlace() {
    see(new LogRecord.CheckpointBegin(1, 0, 0, 0), new LogRecord.Applied(1, 4, 1), RECORD);
    assertThat(position.whole()).isEqualTo(new LogPosition(1, 4));
  }

  @Test
  void aJournalOfASingleBrokerHasNoPositionButIsNotEmpty() {
    assertThat(position.isEmpty()).isTrue();
    see(RECORD);
    assertThat(position.isEmpty()).isFalse();
    assertThat(position.whole()).isEqualTo(LogPosition.NONE);
  }
}
