package io.blipmq.server;

import io.blipmq.server.config.ServerConfig;
import io.blipmq.server.jwt.JwtVerifier;
import io.blipmq.server.operations.PasswordUsers;
import java.io.IOException;

/** The sources of identities that outlive a broker, so that a node has them before it leads. */
record Logins(PasswordUsers users, JwtVerifier jwts) {
  /** Reads the files of the issuers, and starts nothing. */
  static Logins open(ServerConfig config) throws StartFailedException {
    try {
      return new Logins(new PasswordUsers(config.users()), JwtVerifier.open(config.jwts()));
    } catch (IOException e) {
      throw new StartFailedException("auth.jwt: " + e.getMessage(), e);
    }
  }
}
