package io.blipmq.gateway.http.api;

import static org.assertj.core.api.Assertions.assertThat;

import io.blipmq.api.JobId;
import io.blipmq.api.KeptResults;
import io.blipmq.api.Message;
import org.junit.jupiter.api.Test;

/** Which delayed jobs keep their nonce. */
final class EqualJobsTest {
  private final EqualJobs jobs = new EqualJobs();

  private boolean keepsNonce(String text, long createdMillis) {
    Message job = Message.builder(text).delayMillis(1).createdMillis(createdMillis).build();
    return jobs.identify(KeptResults.addressed("t", job)).headers().get(JobId.NONCE).isPresent();
  }

  @Test
  void onlyAnEqualJobOfTheSameMillisecondKeepsIt() {
    assertThat(keepsNonce("a", 1)).isFalse();
    assertThat(keepsNonce("b", 1)).isFalse();
    assertThat(keepsNonce("a", 2)).isFalse();
    assertThat(keepsNonce("a", 1)).isTrue();
  }

  @Test
  void aJobKeepsItIfItsTwinMayBeForgotten() {
    for (int time = 1; time <= EqualJobs.REMEMBERED + 1; time++) {
      assertThat(keepsNonce("a", time)).isFalse();
    }
    assertThat(keepsNonce("a", 1)).isTrue();
    assertThat(keepsNonce("b", 2)).isFalse();
  }
}
