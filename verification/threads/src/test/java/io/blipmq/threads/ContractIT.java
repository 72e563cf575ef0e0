package io.blipmq.threads;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

final class ContractIT {
  @Test
  @Timeout(600)
  void everyWayToConsumeKeepsItsPromises() throws InterruptedException {
    assertThat(Contract.failures()).isEmpty();
  }
}
