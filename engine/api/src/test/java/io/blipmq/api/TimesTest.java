package io.blipmq.api;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.time.Instant;
import java.time.ZoneId;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

final class TimesTest {
  private static final ZoneId BERLIN = ZoneId.of("Europe/Berlin");

  @ParameterizedTest
  @ValueSource(
      strings = {
        "2030-01-31T13:00:00Z",
        "2030-01-31t13:00z",
        "2030-01-31T14:00",
        "2030-01-31 14:00:00",
        "2030-01-31T14:00:00+0100",
        "2030-01-31T14:00:00 01:00",
        "2030-01-31 15:00:00+02",
        "2030-01-31T07:30:00.000-05:30",
        "2030-01-31T14:00:00,000000000+01:00",
        "2030-01-31 14:00:00 +0100",
        "2030-01-31 13:00:00 UTC",
        "2030-01-31T22:00+09:00[Asia/Tokyo]",
        "2030-01-31T13:00Z[Etc/UTC]",
        "2030-01-31 22:00 Asia/Tokyo",
        "Thu, 31 Jan 2030 13:00:00 GMT",
        "Thu Jan 31 13:00:00 UTC 2030",
        "Thu Jan 31 14:00:00 CET 2030",
        "Thu Jan 31 02:00:00 PM CET 2030",
        "Thu Jan 31 14:00:00 2030",
        "Thu Jan 31 17:00:00 +04 2030",
        "Thu 31 Jan 14:00:00 CET 2030",
        "Thu, 31 Jan 2030 14:00:00 +0100",
        "2030-01-31 8:00-05:00",
        "Thu 31 Jan 2030 02:00:00 PM CET",
        "Thu Jan 31 2030 14:00:00 GMT+0100 (Central European Standard Time)",
        "1896094800000",
        "@1896094800",
        " 2030-01-31T13:00Z\r\n",
      })
  void readsWhatPeopleAndProgramsWrite(String text) {
    assertThat(Units.time(text, BERLIN)).isEqualTo(Instant.parse("2030-01-31T13:00:00Z"));
  }

  @ParameterizedTest
  @CsvSource({
    "0,1970-01-01T00:00:00Z",
    "1500,1970-01-01T00:00:01.5Z",
    "@1896094800.25,2030-01-31T13:00:00.25Z",
    "2030-01-31,2030-01-30T23:00:00Z",
    "2030-01-31T13:00:00.12Z,2030-01-31T13:00:00.120Z",
    "Thu Jan  3 12:05:00 AM UTC 2030,2030-01-03T00:05:00Z",
    "2030-10-27 02:30,2030-10-27T00:30:00Z",
    "2030-10-27 02:30 CET,2030-10-27T01:30:00Z",
    "2030-03-31 02:30,2030-03-31T01:30:00Z",
  })
  void readsEdges(String text, Instant expected) {
    assertThat(Units.time(text, BERLIN)).isEqualTo(expected);
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      value = {
        "1896094800|looks like seconds since 1970, but a number is milliseconds; write @1896094800",
        "1896094800.5|looks like seconds",
        "1896094800000000|looks like microseconds since 1970; write milliseconds: 1896094800000",
        "1896094800000000000|looks like nanoseconds",
        "2030|looks like a date",
        "20300131|looks like a date",
        "203001311400|looks like a date",
        "20300131140000|looks like a date",
        "01/02/2030|is not a time; write for example",
        "2030/1/31 2:00 PM|is not a time; write for example",
        "20300131T130000Z|is not a time; write for example",
        "31/Jan/2030:13:00:00 +0000|is not a time; write for example",
        "1896094800s|is not a time; write for example",
        "2030-01-31 08:00:00 -0500 EST|write for example",
        "2030-01-31 12:05 am|write for example",
        "2030-07-31 08:00 CET|has the abbreviation CET",
        "Fri Jan 31 13:00:00 UTC 2030|is not a valid time",
        "2030-01-31 08:00 CST|has the abbreviation CST",
        "2030-01-31 08:00 Europe/Nowhere|Europe/Nowhere",
        "2030-02-30|is not a valid time",
        "2030-01-31T25:00|is not a valid time",
        "2030-01-31 13:00 pm|is not a valid time",
        "2030-01-31 1400|is not a time",
        "2030-01-31 14|is not a time",
        "2030-01-31-14:00|is not a time",
        "noon|is not a time; write for example 2030-01-31T09:00:00Z",
      })
  void aRefusalNamesItsCause(String text, String cause) {
    assertThatThrownBy(() -> Units.time(text, BERLIN))
        .isInstanceOf(BlipException.InvalidRequest.class)
        .hasMessageStartingWith("'" + text + "' ")
        .hasMessageContaining(cause);
  }

  @Test
  void withoutALocalZoneTheTimeMustNameOne() {
    assertThat(Units.time("2030-01-31 14:00+01")).isEqualTo(Instant.parse("2030-01-31T13:00:00Z"));
    assertThatThrownBy(() -> Units.time("2030-01-31T14:00"))
        .hasMessageContaining("has no time zone");
  }
}
