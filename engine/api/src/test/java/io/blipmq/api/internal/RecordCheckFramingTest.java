package io.blipmq.api.internal;

import static org.assertj.core.api.Assertions.assertThat;

import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.util.zip.CRC32;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** The segments are written as in {@link JournalSketch}. */
final class RecordCheckFramingTest {
  private static RecordCheck check(byte[] bytes) {
    var check = new RecordCheck(1);
    check.update(bytes, bytes.length);
    return check;
  }

  private static RecordCheck check(String sketch) {
    return check(JournalSketch.segment(1, sketch));
  }

  @ParameterizedTest
  @CsvSource({
    "'',    false, 32, 1, 0",
    "ab,    false, 72, 3, 2",
    "aS,    false, 72, 3, 1",
    "a__,   false, 52, 2, 1",
    "a_b,   true,  52, 2, 1",
    "a+b,   true,  52, 2, 1",
    "Ga,    false, 72, 3, 2",
    "G++a,  false, 72, 5, 4",
    "Ga+b,  true,  72, 3, 2",
    "Cab,   false, 72, 3, 2",
    "Ca_,   true,  52, 2, 1",
    "CaG_,  false, 72, 3, 2"
  })
  void endsAfterTheLastValidRecord(
      String sketch, boolean damaged, long end, long nextId, long lastDataId) {
    RecordCheck check = check(sketch);
    assertThat(check.isDamaged()).isEqualTo(damaged);
    assertThat(check.end()).isEqualTo(end);
    assertThat(check.nextId()).isEqualTo(nextId);
    assertThat(check.lastDataId()).isEqualTo(lastDataId);
  }

  @ParameterizedTest
  @CsvSource({"a, 0", "5, 5", "5a, 5", "5aSL, 5", "5ab, 0", "5ab6c, 6"})
  void knowsTheRaftEntryWithWhichASegmentEnds(String sketch, long index) {
    assertThat(check(sketch).appliedIndex()).isEqualTo(index);
  }

  @ParameterizedTest
  @CsvSource({
    "!a, 2, true",
    "!a, 3, false",
    "!a, 127, false",
    "!a, 128, true",
    "a, 2, true",
    "a, 3, true",
    "Ca, 1, true",
    "Ca, 3, true"
  })
  void aLaterFormatHasALaterVersionAndAnUnknownHeader(String sketch, int version, boolean damaged) {
    byte[] bytes = JournalSketch.segment(1, sketch);
    bytes[8] = (byte) version;
    assertThat(check(bytes).isDamaged()).isEqualTo(damaged);
    assertThat(check(bytes).endsInZeros()).isFalse();
  }

  @Test
  void aRecordWithoutAPayloadIsDamageDespiteItsChecksum() {
    byte[] bytes = JournalSketch.segment(1, "_");
    ByteBuffer out = ByteBuffer.wrap(bytes).order(ByteOrder.LITTLE_ENDIAN).putLong(32, 1);
    var crc = new CRC32();
    crc.update(bytes, 32, 12);
    out.putInt(44, (int) crc.getValue());
    assertThat(check(bytes).isDamaged()).isTrue();
  }

  @Test
  void remembersOnlyTheFirstThousandGaps() {
    assertThat(check("a" + "G".repeat(1_001)).gaps()).hasSize(1_000).startsWith(52L, 72L);
  }
}
