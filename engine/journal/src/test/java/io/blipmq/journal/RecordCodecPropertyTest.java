package io.blipmq.journal;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.blipmq.core.port.LogRecord;
import io.blipmq.journal.format.MalformedRecordException;
import io.blipmq.journal.format.NewerRecordException;
import io.blipmq.journal.format.RecordCodec;
import io.blipmq.journal.format.RecordDecoder;
import io.blipmq.journal.format.RecordTail;
import io.blipmq.testkit.Seeds;
import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.util.Arrays;
import java.util.HexFormat;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

/** Whatever a record holds comes back; whatever else comes is refused in one of two ways. */
final class RecordCodecPropertyTest {
  private static final int RECORDS = Boolean.getBoolean("blipmq.campaign") ? 1_000_000 : 3_000;

  private final long seed = Seeds.choose();
  private final Random random = new Random(seed);

  private static ByteBuffer buffer(byte[] bytes) {
    return ByteBuffer.wrap(bytes).order(ByteOrder.LITTLE_ENDIAN);
  }

  @Test
  void decodesWhatWasEncoded() throws Exception {
    for (int i = 0; i < RECORDS; i++) {
      LogRecord record = Records.random(random);
      byte[] bytes = Records.bytes(record);
      LogRecord decoded = RecordDecoder.decode(buffer(bytes));
      assertThat(decoded.getClass()).as("seed %d", seed).isEqualTo(record.getClass());
      assertThat(Records.bytes(decoded)).as("seed %d: %s", seed, record).isEqualTo(bytes);
    }
  }

  @Test
  void storesTheStartsOfFiltersAsNamedValues() throws Exception {
    var plain = new LogRecord.Settle(1, 2, 3, 4, List.of());
    var record = plain.withFilterStarts(Map.of("a/+", 17L));
    var hex = HexFormat.of();
    String stored = hex.formatHex(Records.bytes(plain)) + "0800000066726f6d3a612f2b020000003137";

    assertThat(hex.formatHex(Records.bytes(record))).isEqualTo(stored);
    assertThat(RecordDecoder.decode(buffer(hex.parseHex(stored)))).isEqualTo(record);
  }

  @Test
  void decodesFieldsToTheirPlaces() throws Exception {
    var settle = new LogRecord.Settle(1, 2, 3, 4, java.util.List.of(5L, 6L));
    assertThat(RecordDecoder.decode(buffer(Records.bytes(settle)))).isEqualTo(settle);
    var state =
        new LogRecord.PartitionState(
            1, 2, 3, 4, 5, java.util.List.of(6L), 7, java.util.List.of(8L, 9L, 10L), List.of(), 0);
    assertThat(RecordDecoder.decode(buffer(Records.bytes(state)))).isEqualTo(state);
    var begin = new LogRecord.CheckpointBegin(1, 2, 3, 4);
    assertThat(RecordDecoder.decode(buffer(Records.bytes(begin)))).isEqualTo(begin);
    var producer = new LogRecord.ProducerState(1, 2, java.util.List.of(3L));
    assertThat(RecordDecoder.decode(buffer(Records.bytes(producer)))).isEqualTo(producer);
    var opened = new LogRecord.SubscriptionOpened(1, "größe/#", "日本語", "🙂");
    assertThat(RecordDecoder.decode(buffer(Records.bytes(opened)))).isEqualTo(opened);
  }

  @Test
  void decodesABatchRecordByRecord() throws Exception {
    var codec = new RecordCodec();
    List<LogRecord> records = Stream.generate(() -> Records.random(random)).limit(100).toList();
    int size = Math.toIntExact(records.stream().mapToLong(RecordCodec::bytes).sum());
    ByteBuffer batch = buffer(new byte[size]);
    records.forEach(record -> codec.encode(record, batch));
    assertThat(batch.remaining()).isZero();
    batch.flip();
    for (LogRecord record : records) {
      assertThat(Records.bytes(RecordCodec.decode(batch)))
          .as("seed %d", seed)
          .isEqualTo(Records.bytes(record));
    }
    assertThat(batch.remaining()).isZero();
    for (int length : new int[] {-1, 0, 1, 3, 1 << 30}) {
      assertThatThrownBy(() -> RecordCodec.decode(buffer(new byte[6]).putInt(0, length)))
          .isInstanceOf(MalformedRecordException.class);
    }
    assertThatThrownBy(() -> RecordCodec.decode(buffer(new byte[3])))
        .isInstanceOf(MalformedRecordException.class);
    assertThatThrownBy(() -> RecordCodec.decode(ByteBuffer.allocate(6)))
        .isInstanceOf(IllegalArgumentException.class);
  }

  @Test
  void refusesWhatEndsTooEarlyOrTooLate() {
    for (int i = 0; i < RECORDS / 10; i++) {
      LogRecord record = Records.random(random);
      byte[] bytes = Records.bytes(record);
      // A record is whole without its tail, too; only its length and checksum tell.
      long body = bytes.length - RecordTail.bytes(tail(record));
      for (int length = 0; length < Math.min(bytes.length, 200); length++) {
        assertThat(decodes(Arrays.copyOf(bytes, length)))
            .as("seed %d", seed)
            .isEqualTo(length == body);
      }
      assertThat(decodes(Arrays.copyOf(bytes, bytes.length + 1))).as("seed %d", seed).isFalse();
    }
  }

  @Test
  void refusesHostileBytesWithoutAnythingElse() {
    for (int i = 0; i < RECORDS; i++) {
      byte[] bytes = Records.bytes(Records.random(random));
      for (int flips = 1 + random.nextInt(4); flips > 0; flips--) {
        bytes[random.nextInt(bytes.length)] = (byte) random.nextInt();
      }
      decodes(bytes);
    }
  }

  private static Map<String, String> tail(LogRecord record) {
    return switch (record) {
      case LogRecord.TopicCreated created -> created.settings().toMap();
      case LogRecord.TopicAltered altered -> altered.settings().toMap();
      case LogRecord.Settle settle when settle.notBeforeMillis() != 0 ->
          Map.of("not-before", Long.toString(settle.notBeforeMillis()));
      default -> Map.of();
    };
  }

  private static boolean decodes(byte[] bytes) {
    try {
      RecordDecoder.decode(buffer(bytes));
      return true;
    } catch (MalformedRecordException | NewerRecordException e) {
      return false;
    }
  }
}
