package io.blipmq.core.access;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.api.Test;

final class LeaseHoldersTest {
  @Test
  void theNamesAreThoseInReleasedJournals() {
    assertThat(LeaseHolders.HTTP).isEqualTo("HTTP workers");
    assertThat(LeaseHolders.REDIS).isEqualTo("Redis clients");
  }
}
