package io.blipmq.gateway.http.api;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.Optional;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Ranges of a file of 100 bytes. */
final class ByteRangeTest {
  @ParameterizedTest
  @CsvSource({
    "bytes=0-, 0, 100",
    "bytes=10-19, 10, 20",
    "bytes=90-999999999999999999, 90, 100",
    "bytes=-30, 70, 100",
    "bytes=-300, 0, 100",
  })
  void isOfTheFile(String header, long from, long to) {
    ByteRange range = ByteRange.of(Optional.of(header), 100).orElseThrow();
    assertThat(range).isEqualTo(new ByteRange(from, to));
    assertThat(range.isEmpty()).isFalse();
  }

  @ParameterizedTest
  @CsvSource({"bytes=100-", "bytes=100-200", "bytes=-0"})
  void mayHaveNothing(String header) {
    assertThat(ByteRange.of(Optional.of(header), 100).orElseThrow().isEmpty()).isTrue();
  }

  @ParameterizedTest
  @CsvSource({
    "''",
    "bytes=-",
    "bytes=20-10",
    "'bytes=0-1,5-6'",
    "lines=1-2",
    "bytes=9999999999999999999999-",
  })
  void isLeftOutWhereItCannotBeRead(String header) {
    assertThat(ByteRange.of(Optional.of(header), 100)).isEmpty();
  }
}
