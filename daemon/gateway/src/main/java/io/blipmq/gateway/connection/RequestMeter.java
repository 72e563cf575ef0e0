package io.blipmq.gateway.connection;

import io.blipmq.api.BlipException;
import io.blipmq.gateway.connection.auth.Principal;

/** Counts the publishes of one request, or refuses all of them. Used on its event loop. */
final class RequestMeter implements Access.Meter {
  private final Principal principal;
  private final LoginUsage.Seat seat;
  private boolean admitted;

  RequestMeter(Principal principal, LoginUsage.Seat seat) {
    this.principal = principal;
    this.seat = seat;
  }

  @Override
  public void count(int messages, long bytes) {
    long waitNanos = admitted ? 0 : seat.spend(0, 0);
    if (waitNanos > 0) {
      throw new BlipException.QueueFull(
          "%s has reached its rate%s; publish again in %d ms"
              .formatted(
                  principal.name(),
                  principal.permissions().policy().rates().suffix(),
                  Math.ceilDiv(waitNanos, 1_000_000)));
    }
    admitted = true;
    var _ = seat.spend(messages, bytes);
  }
}
