package io.blipmq.gateway.connection.auth;

import java.util.Optional;
import java.util.concurrent.CompletableFuture;

/** Users with passwords, whose permissions may depend on their client ID. Never blocks. */
public interface Users {
  /** Knows no user. */
  Users NONE =
      new Users() {
        @Override
        public boolean has(String userName) {
          return false;
        }

        @Override
        public CompletableFuture<Optional<Principal>> check(
            String userName, String password, String clientId) {
          return CompletableFuture.completedFuture(Optional.empty());
        }

        @Override
        public Optional<Principal> named(String principalName, String clientId) {
          return Optional.empty();
        }
      };

  /** Whether there is a user of that name. */
  boolean has(String userName);

  /**
   * Checks a password on another thread. Cancel the result to save the work.
   *
   * @return empty if the password is wrong; fails with {@link
   *     io.blipmq.api.BlipException.QueueFull} if too many checks are waiting
   */
  CompletableFuture<Optional<Principal>> check(String userName, String password, String clientId);

  /**
   * The permissions of a user, a certificate's name or anonymous clients, with that client ID.
   * Empty for the name of an API key.
   */
  Optional<Principal> named(String principalName, String clientId);
}
