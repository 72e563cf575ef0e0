package io.blipmq.gateway.connection.auth;

import java.util.List;
import java.util.Optional;
import java.util.function.Supplier;

/**
 * The keys of another authenticator, with the settings of a listener or a connection.
 *
 * @param keyless the principal of a client without a key; empty to leave that to {@code keys}
 */
record DerivedAuthenticator(
    Authenticator keys,
    Optional<Supplier<Principal>> keyless,
    Users users,
    boolean ignoresUnknownLogins)
    implements Authenticator {

  @Override
  public boolean required() {
    return keyless.isEmpty() && keys.required();
  }

  @Override
  public Optional<Principal> authenticate(String apiKey) {
    return keys.authenticate(apiKey);
  }

  @Override
  public Optional<Principal> loggedIn(String cookie) {
    return keys.loggedIn(cookie);
  }

  @Override
  public Principal anonymous() {
    return keyless.isPresent() ? keyless.get().get() : keys.anonymous();
  }

  @Override
  public Optional<String> certifiedName() {
    return keys.certifiedName();
  }

  @Override
  public BannedLogins bans() {
    return keys.bans();
  }

  @Override
  public JwtLogins jwts() {
    return keys.jwts();
  }

  @Override
  public Optional<TokenSecret> tokenSecret() {
    return keys.tokenSecret();
  }

  @Override
  public Optional<String> keyDigest(String name) {
    return keys.keyDigest(name);
  }

  @Override
  public List<Secret> secrets(String name) {
    return keys.secrets(name);
  }

  @Override
  public Optional<Principal> named(String name) {
    return keys.named(name);
  }
}
