package io.blipmq.gateway.connection;

import static java.util.Objects.requireNonNull;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.blipmq.api.BlipException;
import io.blipmq.gateway.connection.auth.LoginPolicy;
import io.blipmq.gateway.connection.auth.Permissions;
import io.blipmq.gateway.connection.auth.Principal;
import org.junit.jupiter.api.Test;

final class LoginUsageTest {
  private static final long MILLI = 1_000_000;
  private static final LoginPolicy POLICY = new LoginPolicy(10, 1_000, 2, false);

  /** The clock wraps around during the tests. */
  private long nowNanos = Long.MAX_VALUE - 50 * MILLI;

  private final LoginUsage usage = new LoginUsage(() -> nowNanos);

  private static Principal login(String name) {
    return new Principal(name, Permissions.NONE.withPolicy(POLICY));
  }

  private LoginUsage.Seat seat(String name) {
    return requireNonNull(usage.take(login(name), "", null));
  }

  @Test
  void aLoginSavesUpOneSecondAndItsConnectionsTakeTurns() {
    LoginUsage.Seat first = seat("a");
    LoginUsage.Seat second = seat("a");
    nowNanos += 3_600_000 * MILLI;

    assertThat(first.spend(10, 0)).isZero();
    assertThat(first.spend(1, 0)).isEqualTo(100 * MILLI);
    assertThat(second.spend(1, 0)).isEqualTo(200 * MILLI);
    assertThat(seat("b").spend(1, 0)).isZero();
    nowNanos += 200 * MILLI;
    assertThat(first.spend(0, 0)).isZero();
    assertThat(first.spend(1, 6_000)).isEqualTo(5_000 * MILLI);
  }

  @Test
  void aRenewedLoginKeepsItsSeatAndARefusedOneToo() {
    LoginUsage.Seat renewed = requireNonNull(usage.take(login("a"), "", seat("a")));
    LoginUsage.Seat second = seat("a");
    LoginUsage.Seat other = seat("b");

    assertThat(usage.take(login("a"), "", renewed)).isNotNull();
    assertThatThrownBy(() -> usage.take(login("a"), "", other))
        .isInstanceOf(BlipException.QueueFull.class);
    second.leave();
    assertThat(usage.take(login("a"), "", other)).isNotNull();
  }

  @Test
  void forgetsTheLoginsThatHaveLeftButNotTheirDebts() {
    LoginUsage.Seat debtor = seat("debtor");
    assertThat(debtor.spend(1, 100_000_000)).isPositive();
    debtor.leave();
    for (int i = 0; i < 10_000; i++) {
      seat("device-" + i).leave();
      nowNanos += MILLI;
    }

    assertThat(usage.logins()).isLessThanOrEqualTo(1_024);
    assertThat(seat("debtor").spend(0, 0)).isPositive();
  }
}
