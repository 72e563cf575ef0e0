package io.blipmq.core.access;

import org.junit.jupiter.api.Test;
import static org.assertj.core.api.Assertions.assertThat;

final class LeaseHoldersTest {
@Test
void theNamesAreThoseInReleasedJournals() {
assertThat(LeaseHolders.HTTP).isEqualTo("HTTP workers");
assertThat(LeaseHolders.REDIS).isEqualTo("Redis clients");
}
}
