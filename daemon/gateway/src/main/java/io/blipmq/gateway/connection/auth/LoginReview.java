package io.blipmq.gateway.connection.auth;

import java.util.Optional;

/** Tells what has become of open logins after a change of keys, users or rules. Never blocks. */
@FunctionalInterface
public interface LoginReview {
  /**
   * Returns what a login permits now; empty if its credential has ended.
   *
   * @param held the principal that the connection has
   * @param clientId the client ID with which it logged in; empty if it gave none
   */
  Optional<Permissions> permissions(Principal held, String clientId);

  /** Returns the review that ends the logins of one name, and the browser tokens that it issued. */
  static LoginReview ending(String name) {
    return (held, clientId) ->
        held.name().equals(name) ? Optional.empty() : Optional.of(held.permissions());
  }

  /** Whether the logins that this review ends are banned, rather than revoked. */
  default boolean isBan() {
    return false;
  }

  /** Returns the review that ends the logins that a ban covers. */
  static LoginReview banning(String login) {
    return new LoginReview() {
      @Override
      public Optional<Permissions> permissions(Principal held, String clientId) {
        return held.isKnownAs(login) ? Optional.empty() : Optional.of(held.permissions());
      }

      @Override
      public boolean isBan() {
        return true;
      }
    };
  }
}
