package io.blipmq.cli;

import static org.assertj.core.api.Assertions.assertThat;

import io.blipmq.cli.shell.ExitCode;
import java.time.Duration;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import picocli.CommandLine.ParseResult;

/** A duration on the command line needs its unit. */
final class DurationOptionsTest {
  private final Run run = Run.with(new FakeBroker());

  @ParameterizedTest
  @CsvSource({
    "topics alter a --retain-age 7",
    "topics create a --ttl 3600",
    "pub a b --delay 5000",
    "pub a b --ttl 60",
    "pub a b --timeout 7",
    "sub a --wait 1.5",
    "job a 0:0 --wait 5",
    "request a b --timeout 5",
    "topics --connect-timeout 2",
    "bench --duration 3",
    "schedules declare a --ttl 3600",
  })
  void refusesABareNumber(String line) {
    assertThat(run.exit(line.split(" "))).isEqualTo(ExitCode.USAGE);
    assertThat(run.errText()).contains("has no unit");
  }

  @ParameterizedTest
  @CsvSource({
    "pub a b --ttl 5000, --ttl, PT5S",
    "pubfile a b --ttl=1000, --ttl, PT1S",
    "request a b --ttl 5000, --ttl, PT5S",
    "pub a b --ttl 60ms, --ttl, PT0.06S",
    "topics alter a --retain-age 0, --retain-age, PT0S",
    "topics alter a --retain-age 7d, --retain-age, P7D",
  })
  void takesAUnitOrZeroOrAMessagesTtlInMilliseconds(String line, String option, Duration expected) {
    ParseResult parsed = run.commandLine().parseArgs(line.split(" "));
    while (parsed.hasSubcommand()) {
      parsed = parsed.subcommand();
    }

    assertThat(parsed.matchedOption(option).<Duration>getValue()).isEqualTo(expected);
  }
}
