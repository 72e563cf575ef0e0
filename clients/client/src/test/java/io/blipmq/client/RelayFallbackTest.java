package io.blipmq.client;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.api.Test;

/** When a client gives up on a direct connection to the leader. */
final class RelayFallbackTest {
  private static final long SECOND = 1_000_000_000;
  private static final Address A = Address.parse("a:7878").getFirst();
  private static final Address B = Address.parse("b:7878").getFirst();

  private final RelayFallback fallback = new RelayFallback();

  @Test
  void beginsOnceWhenTheSameLeaderIsStillNamedAfterThreeSeconds() {
    assertThat(fallback.beginsWith(A, 0)).isFalse();
    assertThat(fallback.beginsWith(A, 3 * SECOND - 1)).isFalse();
    assertThat(fallback.isActive()).isFalse();

    assertThat(fallback.beginsWith(A, 3 * SECOND)).isTrue();
    fallback.reached(B);

    // Followers that do not relay go on naming the leader, which is then tried again.
    assertThat(fallback.beginsWith(A, 4 * SECOND)).isFalse();
    assertThat(fallback.isActive()).isTrue();
  }

  @Test
  void aNewLeaderGetsItsOwnThreeSeconds() {
    fallback.beginsWith(A, 0);
    fallback.beginsWith(A, 3 * SECOND);

    assertThat(fallback.beginsWith(B, 4 * SECOND)).isFalse();
    assertThat(fallback.isActive()).isFalse();
    assertThat(fallback.beginsWith(B, 6 * SECOND)).isFalse();
    assertThat(fallback.beginsWith(B, 7 * SECOND)).isTrue();
  }

  @Test
  void aLeaderThatAcceptsConnectionsIsNoReason() {
    fallback.beginsWith(A, 0);
    fallback.reached(A);

    assertThat(fallback.beginsWith(A, 60 * SECOND)).isFalse();
    assertThat(fallback.isActive()).isFalse();
  }
}
