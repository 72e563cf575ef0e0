package io.blipmq.cluster;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.blipmq.core.port.LogRecord;
import io.blipmq.journal.format.MalformedRecordException;
import io.blipmq.journal.format.NewerRecordException;
import io.blipmq.journal.format.RecordCodec;
import java.nio.ByteBuffer;
import java.util.List;
import org.junit.jupiter.api.Test;

final class BatchCodecTest {
  private static final Batch BATCH =
      new Batch(3, 7, List.of(new LogRecord.TopicDeleted(1), new LogRecord.CheckpointEnd(2)));

  private static ByteBuffer encode() {
    long bytes = BATCH.records().stream().mapToLong(RecordCodec::bytes).sum();
    return new BatchCodec().encode(BATCH, (int) bytes);
  }

  @Test
  void readsWhatItWrites() throws Exception {
    assertThat(BatchCodec.decode(encode())).isEqualTo(BATCH);
    assertThat(BatchCodec.isOf(encode(), 3, 7)).isTrue();
    assertThat(BatchCodec.isOf(encode(), 3, 8)).isFalse();
  }

  @Test
  void refusesWhatIsNoEntry() {
    ByteBuffer entry = encode();
    for (int length = 0; length < entry.limit(); length++) {
      ByteBuffer part = entry.duplicate().limit(length);
      assertThatThrownBy(() -> BatchCodec.decode(part))
          .isInstanceOf(MalformedRecordException.class);
    }
    ByteBuffer more = ByteBuffer.allocate(entry.limit() + 1).put(entry).rewind();
    assertThatThrownBy(() -> BatchCodec.decode(more)).isInstanceOf(MalformedRecordException.class);
    more.put(0, (byte) 2);
    assertThatThrownBy(() -> BatchCodec.decode(more)).isInstanceOf(NewerRecordException.class);
  }
}
