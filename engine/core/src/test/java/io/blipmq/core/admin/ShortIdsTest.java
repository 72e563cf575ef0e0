package io.blipmq.core.admin;

import static org.assertj.core.api.Assertions.assertThat;

import io.blipmq.api.JobStatus.State;
import io.blipmq.core.JobsFixture;
import org.junit.jupiter.api.Test;

/** Stored jobs whose deduplication id has filler. */
final class ShortIdsTest extends JobsFixture {
  @Test
  void aJobThatWasStoredWithFillerKeepsItsIdAndItsDuplicates() {
    String id = publish(job("a").dedupId("blip-auto-short-1.HHHH").build());
    String duplicate = enqueue(job("a").dedupId("blip-auto-short-1"));

    assertThat(id).matches("0-0-\\w+");
    assertThat(duplicate).startsWith("d-");
    assertThat(id(take())).isEqualTo(id);
    assertThat(states(id, duplicate)).containsOnly(State.RUNNING);
  }
}
