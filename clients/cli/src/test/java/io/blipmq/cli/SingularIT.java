package io.blipmq.cli;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Reports use the singular for a count of one. */
final class SingularIT {
  @AutoClose private final ServedBroker served = new ServedBroker();

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      value = {
        "topics create t --retain-messages 1 -v | retention 1 message,",
        "sub t --count 1 --wait 1ms             | received 0 of 1 message before",
      })
  void oneMessageIsNotPlural(String line, String text) {
    Run run = served.run();

    run.exit(line.split(" ", -1));

    assertThat(run.errText()).contains(text);
  }
}
