package io.blipmq.api;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.time.Instant;
import java.time.ZoneId;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

final class StartPositionTest {
  private static final ZoneId ZONE = ZoneId.of("+02:00");

  @Test
  void readsWordsAndOffsets() {
    assertThat(parse("earliest")).isEqualTo(new StartPosition.Earliest());
    assertThat(parse("latest")).isEqualTo(new StartPosition.Latest());
    assertThat(parse("committed")).isEqualTo(new StartPosition.LastCommitted());
    assertThat(parse("offset:5")).isEqualTo(new StartPosition.Offset(5));
    assertThat(parse("offset=0")).isEqualTo(new StartPosition.Offset(0));
  }

  @ParameterizedTest
  @ValueSource(
      strings = {"earliest", "latest", "committed", "offset:5", "time:2026-01-31T10:00:00Z"})
  void hasATextThatNamesIt(String text) {
    assertThat(parse(text).text()).isEqualTo(text);
  }

  @ParameterizedTest
  @ValueSource(
      strings = {
        "time:2026-01-31T10:00:00Z",
        "time=2026-01-31T11:00:00+01:00",
        "time:2026-01-31T10:00Z",
        "time:2026-01-31T12:00:00.000",
        "time:2026-01-31T12:00",
        "time:1769853600000",
      })
  void readsTimes(String text) {
    Instant instant = Instant.parse("2026-01-31T10:00:00Z");
    assertThat(parse(text)).isEqualTo(new StartPosition.Time(instant));
  }

  @Test
  void caseAndSpacesDoNotMatter() {
    assertThat(parse("EARLIEST")).isEqualTo(new StartPosition.Earliest());
    assertThat(parse("Offset: 5\r")).isEqualTo(new StartPosition.Offset(5));
  }

  @ParameterizedTest
  @ValueSource(strings = {"time:1769853600", "time:20260131"})
  void secondsAndDatesAreNotTakenForJanuary1970(String text) {
    assertThatThrownBy(() -> parse(text)).hasMessageContaining("looks like");
  }

  @Test
  void aDayBeginsInTheZoneOfWhoAsks() {
    Instant midnight = Instant.parse("2026-01-30T22:00:00Z");
    assertThat(parse("time:2026-01-31")).isEqualTo(new StartPosition.Time(midnight));
  }

  @ParameterizedTest
  @ValueSource(strings = {"time:-999999999-01-01", "time:+999999999-12-31"})
  void refusesTimesThatHaveNoMilliseconds(String text) {
    assertThatThrownBy(() -> parse(text))
        .isInstanceOf(BlipException.InvalidRequest.class)
        .hasMessageContaining("; use one from -292275055-05-16T16:47:04.192Z to +292278994-08-17");
  }

  @Test
  void theFirstAndTheLastTimeHaveMilliseconds() {
    for (long millis : new long[] {Long.MIN_VALUE, Long.MAX_VALUE}) {
      Instant time = Instant.ofEpochMilli(millis);
      assertThat(new StartPosition.Time(time).time().toEpochMilli()).isEqualTo(millis);
    }
  }

  @ParameterizedTest
  @ValueSource(
      strings = {
        "",
        "early",
        "earliest:1",
        "offset",
        "offset:",
        "offset:-1",
        "offset:x",
        "time",
        "time:",
        "time:noon",
        "time:99999999999999999999",
        "latest=",
        "offset:99999999999999999999"
      })
  void refusesEverythingElse(String text) {
    assertThatThrownBy(() -> parse(text))
        .isInstanceOf(BlipException.InvalidRequest.class)
        .hasMessageContaining("is not a position; use earliest");
  }

  private static StartPosition parse(String text) {
    return StartPosition.parse(text, ZONE);
  }
}
