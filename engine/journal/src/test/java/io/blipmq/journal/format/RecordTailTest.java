package io.blipmq.journal.format;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.blipmq.api.Message;
import io.blipmq.core.port.LogRecord;
import io.blipmq.journal.segment.RecordView;
import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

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

  @ParameterizedTest
  @ValueSource(longs = {0, 5})
  void anUnknownOptionDoesNotChangeTheArrivalNumberOfAPublish(long dedupMillis) {
    List<Message> messages = List.of(Message.of("a"), Message.builder("b").key("k").build());
    ByteBuffer record = ByteBuffer.allocate(200).order(ByteOrder.LITTLE_ENDIAN);
    record.position(RecordDescriptor.HEADER_BYTES);
    new RecordEncoder()
        .encode(new LogRecord.Publish(1, 0, 7, 0, 0, messages, dedupMillis, 42), record);
    RecordTail.encode(Map.of("colour", "blue"), record);
    RecordView view = new RecordView();

    assertThat(view.on(record.flip())).isTrue();

    assertThat(view.arrival()).isEqualTo(42);
    assertThat(record.position()).isZero();
  }

  @Test
  void anUnknownRequiredOptionIsRefusedByName() {
    assertThatThrownBy(() -> decode(Map.of("!colour", "blue")))
        .isInstanceOf(NewerRecordException.class)
        .hasMessageContaining("the option colour");
  }
}
