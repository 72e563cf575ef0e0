package io.blipmq.gateway.connection.auth;

import org.jspecify.annotations.Nullable;

/**
 * The credentials of an MQTT or Redis client. The string form omits the password and the user name,
 * since either may be an API key.
 *
 * @param clientId empty if the client has chosen none
 */
public record Login(@Nullable String userName, @Nullable String password, String clientId) {
  /** Returns the possible API key: the password or, without one, the user name. */
  public @Nullable String key() {
    return password == null ? userName : password;
  }

  @Override
  public String toString() {
    return "login of " + clientId;
  }
}
