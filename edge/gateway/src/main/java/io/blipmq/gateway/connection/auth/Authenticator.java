package io.blipmq.gateway.connection.auth;

import java.util.Optional;

/** Says who may come in. Called by event loops: any thread, must not block. */
public interface Authenticator {
  /** Lets everybody in, and takes any key from those who present one. */
  Authenticator OPEN =
      new Authenticator() {
        @Override
        public boolean required() {
          return false;
        }

        @Override
        public Optional<Principal> authenticate(String apiKey) {
          return Optional.of(Principal.ANYONE);
        }
      };

  /** Whether a connection must present a key before it may do anything. */
  boolean required();

  /** Who has that key; empty if nobody. */
  Optional<Principal> authenticate(String apiKey);

  /** Who has logged in with a browser and got that cookie; empty if nobody, or not any more. */
  default Optional<Principal> loggedIn(String cookie) {
    return Optional.empty();
  }

  /** Who comes without a key, where none is required. */
  default Principal anonymous() {
    return Principal.ANYONE;
  }

  /** Who has that name, for what somebody has left to be done; empty if nobody has it any more. */
  default Optional<Principal> named(String name) {
    return Optional.of(anonymous()).filter(one -> one.name().equals(name));
  }

  /** The same for a client with that ID, on which the permissions of a user may depend. */
  default Optional<Principal> named(String name, String clientId) {
    return users().named(name, clientId).or(() -> named(name));
  }

  /** Who may log in with a password. */
  default Users users() {
    return Users.NONE;
  }

  /** Whether a login that is neither a key nor a user counts as none. */
  default boolean ignoresUnknownLogins() {
    return false;
  }

  /** The same keys, and these users. */
  default Authenticator withUsers(Users users) {
    return new DerivedAuthenticator(this, Optional.empty(), users, ignoresUnknownLogins());
  }

  /** The same, but it {@linkplain #ignoresUnknownLogins ignores unknown logins}. */
  default Authenticator ignoringUnknownLogins() {
    return new DerivedAuthenticator(this, Optional.empty(), users(), true);
  }

  /** The same keys, but who comes without one is that; a wrong one is refused all the same. */
  default Authenticator withoutKey(Principal one) {
    return new DerivedAuthenticator(this, Optional.of(() -> one), users(), ignoresUnknownLogins());
  }

  /** The same keys, but none is required; what a client without one may do can be reloaded. */
  default Authenticator withOptionalKey() {
    return new DerivedAuthenticator(
        this, Optional.of(this::anonymous), users(), ignoresUnknownLogins());
  }
}
