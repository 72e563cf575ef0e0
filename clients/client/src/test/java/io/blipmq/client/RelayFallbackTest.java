package io.blipmq.client;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.List;
import org.junit.jupiter.api.Test;

/** When a client gives up on a direct connection to the leader. */
final class RelayFallbackTest {
  private static final long SECOND = 1_000_000_000;
  private static final Address A = Address.parse("a:7878").getFirst();
  private static final Address B = Address.parse("b:7878").getFirst();
  private static final Address BALANCER = Address.parse("balancer:7878").getFirst();

  private final RelayFallback fallback = new RelayFallback(List.of(BALANCER));

  private static void beginsAfter(long nanos, RelayFallback fallback, Address leader) {
    long start = 60 * SECOND;
    assertThat(fallback.beginsWith(leader, start)).isFalse();
    assertThat(fallback.patienceNanos()).isEqualTo(nanos);
    assertThat(fallback.beginsWith(leader, start + nanos - 1)).isFalse();
    assertThat(fallback.isActive()).isFalse();
    assertThat(fallback.beginsWith(leader, start + nanos)).isTrue();
    assertThat(fallback.isActive()).isTrue();
  }

  @Test
  void eachLeaderAndEachConnectionGetsASecond() {
    beginsAfter(SECOND, fallback, A);
    beginsAfter(SECOND, fallback, B);
    fallback.reset();
    beginsAfter(SECOND, fallback, B);
  }

  @Test
  void aClientThatHasReachedALeaderWaitsLonger() {
    fallback.beginsWith(A, 0);
    fallback.reached(A);

    beginsAfter(3 * SECOND, fallback, A);
  }

  @Test
  void aClientThatWasGivenTheLeadersAddressWaitsLonger() {
    beginsAfter(3 * SECOND, new RelayFallback(List.of(A, B)), A);
  }

  @Test
  void theLeaderIsTriedAgainIfFollowersDoNotRelay() {
    beginsAfter(SECOND, fallback, A);
    fallback.reached(BALANCER);

    assertThat(fallback.beginsWith(A, 120 * SECOND)).isFalse();
    assertThat(fallback.isActive()).isTrue();
    assertThat(fallback.patienceNanos()).isEqualTo(Long.MAX_VALUE);
  }
}
