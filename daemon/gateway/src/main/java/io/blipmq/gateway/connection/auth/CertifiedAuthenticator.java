package io.blipmq.gateway.connection.auth;

import java.util.Optional;

/**
 * The login of one connection whose certificate is verified. The client is always the certificate's
 * principal: a key, user name or password adds nothing, and no cookie or key's token is valid.
 *
 * @param name the name in the certificate
 */
record CertifiedAuthenticator(Users users, BannedLogins bans, String name)
    implements Authenticator {
  @Override
  public boolean required() {
    return false;
  }

  @Override
  public Optional<Principal> authenticate(String apiKey) {
    return Optional.of(anonymous());
  }

  @Override
  public Principal anonymous() {
    String principal = Principal.CERTIFICATE_PREFIX + name;
    return users.named(principal, "").orElseGet(() -> new Principal(principal, Permissions.NONE));
  }

  @Override
  public Optional<String> certifiedName() {
    return Optional.of(name);
  }
}
