package io.blipmq.gateway.connection.auth;

import java.util.List;
import java.util.Optional;

/** Identifies clients by their credentials. Called on event loops, so it must not block. */
public interface Authenticator {
  /** Admits every client, with any key or none. */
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

  /** Returns the owner of an API key; empty if the key is not valid. */
  Optional<Principal> authenticate(String apiKey);

  /** Returns the principal of a browser's login cookie; empty if it is unknown or has ended. */
  default Optional<Principal> loggedIn(String cookie) {
    return Optional.empty();
  }

  /** Returns the principal of a client without a key, where none is required. */
  default Principal anonymous() {
    return Principal.ANYONE;
  }

  /** Finds a principal by name, for deferred work such as a will; empty if it no longer exists. */
  default Optional<Principal> named(String name) {
    return Optional.of(anonymous()).filter(one -> one.name().equals(name));
  }

  /** Like {@link #named(String)}, for an MQTT client, whose permissions may depend on its ID. */
  default Optional<Principal> named(String name, String clientId) {
    return users().named(name, clientId).or(() -> named(name)).or(() -> jwts().absent(name));
  }

  /** Returns a digest of the API key with this name, to which its tokens are bound. */
  default Optional<String> keyDigest(String name) {
    return Optional.empty();
  }

  /**
   * Returns the key of the principal with this name, and then those that may have had this name at
   * an earlier start.
   */
  default List<Secret> secrets(String name) {
    return List.of();
  }

  /** Returns the secret for tokens that other brokers accept too; empty if there is none. */
  default Optional<TokenSecret> tokenSecret() {
    return Optional.empty();
  }

  /** Returns the users who can log in with a password. */
  default Users users() {
    return Users.NONE;
  }

  /** Returns the identity providers whose tokens can log in. */
  default JwtLogins jwts() {
    return JwtLogins.NONE;
  }

  /** Returns the logins that are refused although their credentials are valid. */
  default BannedLogins bans() {
    return BannedLogins.NONE;
  }

  /** Whether a login that is neither a key nor a user is treated as anonymous. */
  default boolean ignoresUnknownLogins() {
    return false;
  }

  /**
   * Returns the name in the certificate that is this connection's login; empty if there is none.
   */
  default Optional<String> certifiedName() {
    return Optional.empty();
  }

  /** Returns the login of a connection whose verified certificate has this name. */
  default Authenticator certified(String name) {
    return new CertifiedAuthenticator(users(), bans(), name);
  }

  /** Returns a copy with these users. */
  default Authenticator withUsers(Users users) {
    return new DerivedAuthenticator(this, Optional.empty(), users, ignoresUnknownLogins());
  }

  /** Returns a copy that {@linkplain #ignoresUnknownLogins ignores unknown logins}. */
  default Authenticator ignoringUnknownLogins() {
    return new DerivedAuthenticator(this, Optional.empty(), users(), true);
  }

  /**
   * Returns a copy in which a client without a key acts as the principal. A wrong key is refused.
   */
  default Authenticator withoutKey(Principal one) {
    return new DerivedAuthenticator(this, Optional.of(() -> one), users(), ignoresUnknownLogins());
  }

  /** Returns a copy that requires no key. The anonymous permissions still follow reloads. */
  default Authenticator withOptionalKey() {
    return new DerivedAuthenticator(
        this, Optional.of(this::anonymous), users(), ignoresUnknownLogins());
  }
}
