package io.blipmq.journal;

import static org.assertj.core.api.Assertions.assertThat;

import io.blipmq.api.internal.RecordCheck;
import io.blipmq.journal.format.SegmentDescriptor;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Arrays;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;
import org.junit.jupiter.params.provider.ValueSource;

/** Compares the check that clients use with the segments that the journal writes. */
final class RecordCheckTest {
  private final byte[] segment = LogOnDisk.with("one", "two").content(SegmentDescriptor.name(1));

  private static RecordCheck byteByByte(byte[] bytes) {
    var check = new RecordCheck(1);
    for (byte one : bytes) {
      check.update(new byte[] {one}, 1);
    }
    return check;
  }

  @ParameterizedTest
  @MethodSource("io.blipmq.journal.OldFormatTest#folders")
  void acceptsEveryFormat(Path folder) throws IOException {
    try (Stream<Path> files = Files.list(folder)) {
      for (Path file : files.filter(one -> one.toString().endsWith(".wal")).toList()) {
        RecordCheck check = RecordCheck.of(file);
        assertThat(check.isDamaged()).as("%s", file).isFalse();
        assertThat(check.end()).isEqualTo(Files.size(file));
      }
    }
  }

  @Test
  void findsEveryFlippedBit() {
    assertThat(byteByByte(segment).isDamaged()).isFalse();
    for (int bit = 0; bit < 8 * segment.length; bit++) {
      byte[] bytes = segment.clone();
      bytes[bit / 8] ^= (byte) (1 << (bit % 8));
      assertThat(byteByByte(bytes).isDamaged()).as("bit %d", bit).isTrue();
    }
  }

  @Test
  void findsEveryCutWithinARecord() {
    for (int size = LogOnDisk.endOf("one") + 1; size < LogOnDisk.endOf("one", "two"); size++) {
      RecordCheck check = byteByByte(Arrays.copyOf(segment, size));
      assertThat(check.isDamaged()).isTrue();
      assertThat(check.end()).isEqualTo(LogOnDisk.endOf("one"));
    }
  }

  @ParameterizedTest
  @ValueSource(ints = {0, 1, 16, 100})
  void tellsTrailingZerosFromDamage(int zeros) {
    RecordCheck check = byteByByte(Arrays.copyOf(segment, segment.length + zeros));
    assertThat(check.isDamaged()).isFalse();
    assertThat(check.endsInZeros()).isEqualTo(zeros > 0);
  }
}
