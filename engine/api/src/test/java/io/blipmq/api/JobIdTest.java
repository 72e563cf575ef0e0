package io.blipmq.api;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** The text form of job ids. */
final class JobIdTest {
  @ParameterizedTest
  @ValueSource(longs = {1, 36, Long.MAX_VALUE, Long.MIN_VALUE, -36, -1})
  void theTextKeepsEveryFingerprint(long fingerprint) {
    String text = "0-7-abc-" + Long.toUnsignedString(fingerprint, 36);
    assertThat(JobId.parse(text).text()).isEqualTo(text);
  }
}
