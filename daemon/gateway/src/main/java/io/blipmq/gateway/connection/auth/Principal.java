package io.blipmq.gateway.connection.auth;

import io.blipmq.api.Ban;

/**
 * The identity and permissions of a client.
 *
 * @param name the name in logs; never the key itself
 * @param changes whether it may change anything at all
 * @param payloads whether it sees the payloads of messages that others have published
 * @param expiresMillis when its browser token or JWT expires, since 1970; 0 without one
 * @param claims what is kept of its JWT's claims
 */
public record Principal(
    String name,
    Permissions permissions,
    boolean changes,
    boolean payloads,
    long expiresMillis,
    ClaimSummary claims) {
  /** Any client of a server that requires no key and permits everything. */
  public static final Principal ANYONE = new Principal("anyone", Permissions.ALL);

  /** A client that has not logged in yet. */
  public static final Principal NOBODY = new Principal("nobody", Permissions.NONE);

  public Principal(String name, Permissions permissions) {
    this(name, permissions, true, true);
  }

  public Principal(String name, Permissions permissions, boolean changes, boolean payloads) {
    this(name, permissions, changes, payloads, 0);
  }

  public Principal(
      String name, Permissions permissions, boolean changes, boolean payloads, long expiresMillis) {
    this(name, permissions, changes, payloads, expiresMillis, ClaimSummary.NONE);
  }

  /** Returns the end of a refusal's text, which names the unusable claims; empty without any. */
  public String claimsHint() {
    return claims.unusable().isEmpty()
        ? ""
        : "; claims that [[auth.jwt]] uses are missing or unusable: "
            + String.join(", ", claims.unusable());
  }

  /** Whether a {@linkplain Ban#login ban of this login} covers the client. */
  public boolean isKnownAs(String login) {
    if (claims.size() == 0 || !login.startsWith(Ban.CLAIM_PREFIX)) {
      return name.equals(login);
    }
    long digest = ClaimSummary.digest(login);
    return claims.digests().anyMatch(own -> own == digest);
  }

  /**
   * Whether the client has presented a browser token, which only permits reading without a group.
   */
  public boolean holdsToken() {
    return expires() && !isJwt();
  }

  /** Whether the login ends at {@link #expiresMillis}. */
  public boolean expires() {
    return expiresMillis != 0;
  }

  /** The prefix of the name of a client that has logged in with an identity provider's token. */
  public static final String JWT_PREFIX = "jwt:";

  /** Whether the client has logged in with an identity provider's token. */
  public boolean isJwt() {
    return name.startsWith(JWT_PREFIX);
  }

  /** The prefix of the name of a user with a password. The names of API keys have no colon. */
  public static final String USER_PREFIX = "user:";

  /** Whether the client has logged in with a password. */
  public boolean isUser() {
    return name.startsWith(USER_PREFIX);
  }

  /** The prefix of the name of a client whose certificate is its login. */
  public static final String CERTIFICATE_PREFIX = "cert:";

  /** Whether the client has logged in with a certificate. */
  public boolean isCertified() {
    return name.startsWith(CERTIFICATE_PREFIX);
  }

  /** Whether another principal's name is the same user, with a password or a certificate. */
  public boolean isSameUser(String other) {
    String prefix = isCertified() ? CERTIFICATE_PREFIX : USER_PREFIX;
    if (!name.startsWith(prefix)) {
      return false;
    }
    String user = name.substring(prefix.length());
    return other.equals(USER_PREFIX + user) || other.equals(CERTIFICATE_PREFIX + user);
  }

  /** Returns a copy with other permissions. */
  public Principal with(Permissions other) {
    return new Principal(name, other, changes, payloads, expiresMillis, claims);
  }

  /** The name of the first unnamed key. Unnamed keys may do everything. */
  private static final String FIRST_KEY = "key-1";

  /**
   * Returns the owner to record for sessions that it creates: its name, or {@link #FIRST_KEY} for
   * every unnamed key. Empty without a key, so that anyone may take them over.
   */
  public String owner() {
    if (name.equals(ANYONE.name)) {
      return "";
    }
    return permissions == Permissions.ALL ? FIRST_KEY : name;
  }
}
