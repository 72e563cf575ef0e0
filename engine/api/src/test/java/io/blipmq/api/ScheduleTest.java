package io.blipmq.api;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.time.Duration;
import java.time.Instant;
import java.time.LocalDate;
import java.time.LocalTime;
import java.time.OffsetDateTime;
import java.time.ZoneId;
import java.util.List;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** Cron expressions, and what else a schedule takes. */
class ScheduleTest {
  private static Schedule of(String cron) {
    return Schedule.of("s", cron, "t", Message.of(""));
  }

  private static Stream<Instant> dueAfter(Schedule schedule, Instant start) {
    return Stream.iterate(schedule.nextAfter(start), schedule::nextAfter);
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      textBlock =
          """
          * * * * *            | 2030-01-01T00:01:00 2030-01-01T00:02:00
          */20 * * * * ?       | 2030-01-01T00:00:20 2030-01-01T00:00:40 2030-01-01T00:01:00
          5/25 9-10 * * *      | 2030-01-01T09:05:00 2030-01-01T09:30:00 2030-01-01T09:55:00
          0 6 * * sat-SUN      | 2030-01-05T06:00:00 2030-01-06T06:00:00 2030-01-12T06:00:00
          0 0 * * 7            | 2030-01-06T00:00:00 2030-01-13T00:00:00
          0 0 3 * FRI          | 2030-01-03T00:00:00 2030-01-04T00:00:00 2030-01-11T00:00:00
          0 0 */10 * FRI       | 2030-01-11T00:00:00 2030-02-01T00:00:00
          0 0 L,15 FEB *       | 2030-02-15T00:00:00 2030-02-28T00:00:00 2031-02-15T00:00:00
          0 0 29 2 *           | 2032-02-29T00:00:00 2036-02-29T00:00:00
          0 9 * * MON#2,FRIL   | 2030-01-14T09:00:00 2030-01-25T09:00:00 2030-02-11T09:00:00
          0 0 * 2 MON#5        | 2044-02-29T00:00:00 2072-02-29T00:00:00 2112-02-29T00:00:00
          @Monthly             | 2030-02-01T00:00:00 2030-03-01T00:00:00
          """)
  void isDueAtTheTimesThatItNames(String cron, String times) {
    List<Instant> expected = Stream.of(times.split(" ")).map(t -> Instant.parse(t + "Z")).toList();

    assertThat(dueAfter(of(cron), Instant.parse("2030-01-01T00:00:00Z")).limit(expected.size()))
        .isEqualTo(expected);
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      textBlock =
          """
          30 2 * * *    | 03-30T12:00+01:00 03-31T03:30+02:00 04-01T02:30+02:00
          30 2 * * *    | 10-26T12:00+02:00 10-27T02:30+02:00 10-28T02:30+01:00
          30 2 * * *    | 10-27T02:10+01:00 10-28T02:30+01:00
          30 * * * *    | 03-31T01:00+01:00 03-31T01:30+01:00 03-31T03:30+02:00 03-31T04:30+02:00
          30 * * * *    | 10-27T02:00+02:00 10-27T02:30+02:00 10-27T02:30+01:00 10-27T03:30+01:00
          """)
  void followsDaylightSavingTimeInBerlin(String cron, String startAndTimes) {
    List<Instant> times =
        Stream.of(startAndTimes.split(" "))
            .map(time -> OffsetDateTime.parse("2030-" + time).toInstant())
            .toList();

    assertThat(
            dueAfter(of(cron).withZone("Europe/Berlin"), times.getFirst()).limit(times.size() - 1))
        .isEqualTo(times.subList(1, times.size()));
  }

  /** These zones change by half an hour, at midnight, by two hours, and by a whole day. */
  @ParameterizedTest
  @ValueSource(
      strings = {"Australia/Lord_Howe", "America/Sao_Paulo", "Antarctica/Troll", "Pacific/Apia"})
  void timesOfDayAreWhereJavaPutsThem(String name) {
    ZoneId zone = ZoneId.of(name);
    List<Instant> expected =
        LocalDate.of(2011, 1, 1)
            .datesUntil(LocalDate.of(2012, 3, 1))
            .flatMap(day ->
                Stream.of(0, 1, 2, 3, 23)
                    .flatMap(hour -> Stream.of(LocalTime.of(hour, 0), LocalTime.of(hour, 20)))
                    .map(time -> day.atTime(time).atZone(zone).toInstant()))
            .distinct()
            .sorted()
            .toList();

    Schedule schedule = of("0,20 0-3,23 * * *").withZone(zone);

    assertThat(dueAfter(schedule, expected.getFirst().minusMillis(1)).limit(expected.size()))
        .isEqualTo(expected);
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      textBlock =
          """
          ''                | it has 0 fields; use 5
          * * * *           | it has 4 fields; use 5
          0 0 0 * * ? 2030  | it has 7 fields
          60 * * * *        | the minute is "60"; use 0 to 59
          0 24 * * *        | the hour is "24"; use 0 to 23
          0 0 0 * *         | the day of the month is "0"; use 1 to 31
          0 0 1 JANVIER *   | the month is "JANVIER"; use 1 to 12 or JAN to DEC
          0 0 * * 8         | the day of the week is "8"; use 0 to 7 or SUN to SAT
          1,,2 * * * *      | the minute is ""
          */90 * * * *      | the step of the minute is "90"; use 1 to 60
          */0 * * * *       | the step of the minute is "0"
          0 22-2 * * *      | the hour range 22-2 runs backwards
          0 0 * * MON#6     | the week in MON#6 is not 1 to 5
          0 0 30 2 *        | it is never due
          0 0 9 1-7 * MON   | restricts both the day of the month and the day of the week
          @every 5m         | there is no such shorthand
          TZ=UTC 0 0 * * *  | give the time zone as the zone of the schedule
          """)
  void aWrongExpressionIsRefusedWithItsFault(String cron, String fault) {
    assertThatThrownBy(() -> of(cron))
        .isInstanceOf(BlipException.InvalidRequest.class)
        .hasMessageContaining("cron expression \"" + cron + "\"")
        .hasMessageContaining(fault);
  }

  @Test
  void refusesWhatCannotRecur() {
    for (Message.Builder message :
        List.of(
            Message.builder("").qos(QoS.AT_MOST_ONCE),
            Message.builder("").delay(Duration.ofSeconds(1)),
            Message.builder("").dedupId("once"),
            Message.builder("").header(Schedule.TIME_HEADER, "now"))) {
      assertThatThrownBy(() -> Schedule.of("s", "@daily", "t", message.build()))
          .hasMessageStartingWith("the message of a schedule has ");
    }
    assertThatThrownBy(() -> Schedule.of("a\nb", "@daily", "t", Message.of("")))
        .hasMessageContaining("control character");
    assertThatThrownBy(() -> of("@daily").withZone("Europe/Bonn"))
        .hasMessageStartingWith("there is no time zone \"Europe/Bonn\"; use a name such as");
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      textBlock =
          """
          0 6 * * MON, WED        | 0 6 * * MON,WED
          0 9 , 17 * * *          | 0 9,17 * * *
          0 6 * * Monday-thursday | 0 6 * * Mon-thu
          0 6 1 January,Sept *    | 0 6 1 Jan,Sep *
          0 6 * * Friday#2        | 0 6 * * Fri#2
          """)
  void anExpressionIsTakenAsPeopleTypeIt(String typed, String usual) {
    assertThat(of(typed).cron()).isEqualTo(usual);
  }

  @ParameterizedTest
  @CsvSource({
    "utc, UTC",
    "europe/berlin, Europe/Berlin",
    "'Europe/Berlin ', Europe/Berlin",
    "America/New York, America/New_York",
    "utc+5:30, UTC+05:30",
    "-03:00, -03:00"
  })
  void aZoneIsTakenAsPeopleTypeIt(String typed, String id) {
    assertThat(of("@daily").withZone(typed).zone().getId()).isEqualTo(id);
  }

  @Test
  void quartzNumbersOfWeekdaysKeepTheirMeaningAndGetAWarning() {
    assertThat(of("0 15 10 ? * 6L").warning())
        .hasValue(
            "day 6 of the week is Saturday here, as in a crontab, but Friday in Quartz; write the"
                + " day's name");
    for (String clear : List.of("0 15 10 ? * FRI#3", "0 6 * * 1-5", "0 0 6 1 * ?", "@weekly")) {
      assertThat(of(clear).warning()).isEmpty();
    }
  }

  @Test
  void spacesInAnExpressionMakeNoDifference() {
    assertThat(of(" 0\t6  * *\u00a0*\r\n")).isEqualTo(of("0 6 * * *"));
  }
}
