package io.blipmq.journal.format;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.blipmq.core.port.LogRecord;
import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.util.Map;
import org.junit.jupiter.api.Test;

/** What a broker does with the options that a newer one has added to a record. */
final class RecordTailTest {
  private static final LogRecord RECORD = new LogRecord.SubscriptionPaused(1, true);

  private static LogRecord decode(Map<String, String> tail) throws Exception {
    ByteBuffer payload = ByteBuffer.allocate(100).order(ByteOrder.LITTLE_ENDIAN);
    new RecordEncoder().encode(RECORD, payload);
    RecordTail.encode(tail, payload);
    return RecordDecoder.decode(payload.flip());
  }

  @Test
  void anUnknownOptionIsSkipped() throws Exception {
    assertThat(decode(Map.of("colour", "blue"))).isEqualTo(RECORD);
  }

  @Test
  void anUnknownRequiredOptionIsRefusedByName() {
    assertThatThrownBy(() -> decode(Map.of("!colour", "blue")))
        .isInstanceOf(NewerRecordException.class)
        .hasMessageContaining("the option colour");
  }
}
