package io.blipmq.connectors.webhook;

import static org.assertj.core.api.Assertions.assertThat;

import java.time.Duration;
import java.time.Instant;
import java.util.Optional;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** The table of responses in docs/connectors.md. */
final class AnswerTest {
  @ParameterizedTest
  @CsvSource({"199, false", "200, true", "299, true", "300, false"})
  void only2xxIsASuccess(int status, boolean success) {
    assertThat(Answer.of(status, null, Instant.EPOCH).isSuccess()).isEqualTo(success);
  }

  @ParameterizedTest
  @CsvSource({
    "410, 5, false,",
    "500, 5, true,",
    "503, , true,",
    "503, soon, true,",
    "429, -5, true, 4",
    "502, , true, 4",
    "504, ' 5 ', true, 5",
    "429, 000000000000000007, false, 7",
    "429, 86401, false, 86400",
    "503, 9999999999999999999, false, 86400",
    "503, 'Thu, 1 Jan 1970 00:02:00 GMT', false, 120"
  })
  void aRefusalMayUseAnAttemptAndPause(int status, String after, boolean attempt, Long seconds) {
    Answer answer = Answer.of(status, after, Instant.EPOCH);
    assertThat(answer.isFailedAttempt()).isEqualTo(attempt);
    assertThat(answer.isGone()).isEqualTo(status == 410);
    assertThat(answer.pause(2)).isEqualTo(Optional.ofNullable(seconds).map(Duration::ofSeconds));
  }
}
