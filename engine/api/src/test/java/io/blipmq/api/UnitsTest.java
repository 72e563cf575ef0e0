package io.blipmq.api;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.time.Duration;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

final class UnitsTest {
  @ParameterizedTest
  @CsvSource({"0,0s", "1ms,1ms", "1500ms,1500ms", "1.5s,1500ms", "90s,90s", "60s,1m", "48h,2d"})
  void durationsAreReadAsTheyArePrinted(String text, String printed) {
    assertThat(Units.text(Units.duration(text))).isEqualTo(printed);
    assertThat(Units.duration(printed)).isEqualTo(Units.duration(text));
  }

  @ParameterizedTest
  @CsvSource({"0,0B", "100B,100B", "1.5K,1536B", "1024K,1M", "64M,64M", "2G,2G", "1024T,1024T"})
  void soAreSizes(String text, String printed) {
    assertThat(Units.text(Units.bytes(text))).isEqualTo(printed);
    assertThat(Units.bytes(printed)).isEqualTo(Units.bytes(text));
  }

  @Test
  void aNumberAloneIsRefusedAndTheErrorShowsHowToWriteIt() {
    assertThatThrownBy(() -> Units.duration("20"))
        .isInstanceOf(BlipException.InvalidRequest.class)
        .hasMessage("'20' has no unit; write 20ms or 20s");
    assertThatThrownBy(() -> Units.bytes("20"))
        .isInstanceOf(BlipException.InvalidRequest.class)
        .hasMessage("'20' has no unit; write 20B");
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      value = {
        "1 s|PT1S",
        "5S|PT5S",
        "5min|PT5M",
        "5 Minutes|PT5M",
        "2 days|P2D",
        "5w|P35D",
        "1y|P365D",
        "1h30m|PT1H30M",
        "1H30M|PT1H30M",
        "1 hour 30 min|PT1H30M",
        "1h30m0s|PT1H30M",
        ".5s|PT0.5S",
        "1_000ms|PT1S",
        "1500\u00b5s|PT0.001S",
        "1.2345s|PT1.234S",
        "PT30S|PT30S",
        "pt5m|PT5M",
        "P1DT2H|PT26H",
        "PT0S|PT0S",
        "01:30:00|PT1H30M",
        "5\u00a0min|PT5M",
        "' 30s\r\n'|PT30S",
      })
  void durationsAreReadAsPeopleAndProgramsWriteThem(String text, Duration expected) {
    assertThat(Units.duration(text)).isEqualTo(expected);
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      value = {
        "5k|5120",
        "64MB|67108864",
        "10 MB|10485760",
        "10g|10737418240",
        "10GB|10737418240",
        "10Gi|10737418240",
        "10 GiB|10737418240",
        "100 bytes|100",
        "2 megabytes|2097152",
      })
  void sizesAreReadAsPeopleAndProgramsWriteThem(String text, long expected) {
    assertThat(Units.bytes(text)).isEqualTo(expected);
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      value = {
        "a_ms|5M|could be minutes or months; write 5m, or days as 30d",
        "a_ms|1.5|has no unit; write 1.5ms or 1.5s",
        "a_ms|30.000|has no unit; write 30.000ms or 30.000s",
        "a_ms|0.4ms|is too small; write 0, or at least 1ms",
        "a_bytes|0.9B|is too small; write 0, or at least 1B",
        "a_bytes|9999999999999G|is too large; write at most 8388607T",
      })
  void aRefusalNamesItsCause(String name, String text, String cause) {
    assertThat(Units.problem(name, text)).contains("'" + text + "' " + cause);
    assertThat(Units.inUnitOf(name, text)).isEqualTo(text);
  }

  @Test
  void thereIsNoProblemWithAReadableTextOrANameWithoutAUnit() {
    assertThat(Units.problem("a_ms", "5 min")).isEmpty();
    assertThat(Units.problem("a_ms", "500")).isEmpty();
    assertThat(Units.problem("port", "soon")).isEmpty();
  }

  @ParameterizedTest
  @ValueSource(strings = {"106752d", "99999999999999999d"})
  void aDurationMustFitIntoNanoseconds(String text) {
    assertThatThrownBy(() -> Units.duration(text))
        .hasMessage("'" + text + "' is too large; write at most 292 years");
  }

  @ParameterizedTest
  @ValueSource(
      strings = {
        "",
        "s",
        "-1s",
        "1.s",
        "5x",
        "5m5m",
        "30s1h",
        "1h,",
        "P",
        "PT",
        "5 MB",
        "1,5h",
        "1,000ms",
        "1.000.000ms",
        "1.2.3s",
        "1 month",
        "P1M",
        "P2W",
        "PT-5S",
        "1:30",
        "1h30",
        "1.02:00:00",
        "2 days, 1:00:05"
      })
  void anInvalidDurationIsRefused(String text) {
    assertThatThrownBy(() -> Units.duration(text))
        .hasMessage(
            "'" + text + "' is not a duration; write for example 500ms, 30s, 5m, 12h or 7d");
  }

  @ParameterizedTest
  @ValueSource(strings = {"", "K", "-1K", "5P", "5s", "1G512M", "1,5 kB", "1,500MB", "10 Mbit"})
  void anInvalidSizeIsRefused(String text) {
    assertThatThrownBy(() -> Units.bytes(text))
        .hasMessage("'" + text + "' is not a size; write for example 100B, 64K, 512M, 2G or 1T");
  }

  @ParameterizedTest
  @CsvSource({
    "ack_deadline_ms,30s,30000",
    "Blipmq-Ttl-Ms,5m,300000",
    "ack_deadline_ms,5000,5000",
    "max_bytes,64M,67108864",
    "max_bytes,1.048576e+06,1048576",
    "max_bytes,1_000_000,1000000",
    "max_bytes,-1,-1",
    "max_bytes,64s,64s",
    "max_bytes,0.5B,0.5B",
    "max_bytes,0.0B,0",
    "directory,64M,64M",
    "max_retries,3s,3s",
    "problems,3s,3s",
  })
  void aNameWithAUnitTakesBothWays(String name, String text, String number) {
    assertThat(Units.inUnitOf(name, text)).isEqualTo(number);
  }

  @Test
  void everyDurationCanBePrinted() {
    assertThat(Units.text(Duration.ofSeconds(-90))).isEqualTo("-90s");
    assertThat(Units.text(Duration.ofMillis(-1_500))).isEqualTo("-1500ms");
    assertThat(Units.text(Duration.ofSeconds(Long.MAX_VALUE, 999_999_999)))
        .isEqualTo(Long.MAX_VALUE + "s");
  }
}
