package io.blipmq.journal;

import static org.assertj.core.api.Assertions.assertThat;

import io.blipmq.api.TopicOptions;
import io.blipmq.core.port.LogRecord;
import io.blipmq.journal.recovery.LostOffsets;
import io.blipmq.journal.segment.SegmentAudit;
import org.junit.jupiter.api.Test;

/** The offsets that a gap in the log has cost. */
final class LostOffsetsTest {
  @Test
  void aTopicWithAReusedNumberLosesNothingBelowItsFirstOffset() {
    long first = 1_000_000_000_000L;
    var old = new LogRecord.TopicCreated(1, "old", TopicOptions.defaults());
    var lost = new LostOffsets();
    lost.see(old);
    lost.see(1, 0, 0, 5);
    lost.see(
        new LogRecord.TopicCreated(
            1, "new", old.options(), old.origin(), first, 0, old.settings(), 1));
    lost.gap(9);
    lost.see(1, 0, first + 2, first + 3);

    assertThat(lost.found(_ -> true))
        .containsExactly(new SegmentAudit.Range(1, 0, first, first + 1));
  }
}
