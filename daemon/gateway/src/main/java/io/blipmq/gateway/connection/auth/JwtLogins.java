package io.blipmq.gateway.connection.auth;

import io.blipmq.api.BlipException;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.function.Supplier;

/** Identifies clients by the JSON Web Tokens of identity providers. Any thread; never blocks. */
public interface JwtLogins {
  /** Knows no provider. */
  JwtLogins NONE =
      new JwtLogins() {
        @Override
        public boolean isFor(String credential) {
          return false;
        }

        @Override
        public CompletableFuture<Principal> verify(String token) {
          return CompletableFuture.failedFuture(
              new BlipException.Unauthenticated("this broker has no [[auth.jwt]] table"));
        }

        @Override
        public Optional<Principal> absent(String name) {
          return Optional.empty();
        }
      };

  /** Returns whether a credential is meant as such a token, valid or not. */
  boolean isFor(String credential);

  /**
   * Returns the principal of a token. The result is complete at once, unless the token's signing
   * key has to be fetched, which takes a few seconds at most.
   *
   * @return fails with {@link BlipException.Unauthenticated} if the token is refused, or with
   *     {@link BlipException.SigningKeyUnavailable} if its signing key cannot be fetched now
   */
  CompletableFuture<Principal> verify(String token);

  /**
   * Returns a cheap check for a token that {@link #verify} has accepted. The check gives its
   * principal until it expires or its issuer's keys change. An empty result calls for verifying it.
   */
  default Supplier<Optional<Principal>> recheck(String token) {
    return Optional::empty;
  }

  /**
   * Returns a principal whose token is gone, for work that was permitted when it logged in, such as
   * a will. It may publish wherever some token of its issuer may. Empty for any other name.
   */
  Optional<Principal> absent(String name);
}
