package io.blipmq.gateway.connection;

import io.blipmq.core.topic.PrivateReplies;
import io.blipmq.gateway.connection.auth.Principal;

/**
 * Gives each subject of a JWT session identifiers of its own, so that nobody can keep it out by
 * using its client ID first. Journals hold the result. Stateless.
 */
public final class SessionIds {
  /** Stands between a client ID and the digest of its subject. */
  public static final String SEPARATOR = "@";

  private SessionIds() {}

  /** Returns the identifier of the session for a principal's client ID. */
  public static String of(String clientId, String principal) {
    return principal.startsWith(Principal.JWT_PREFIX)
        ? clientId + SEPARATOR + PrivateReplies.owner(principal).replace('+', '-').replace('/', '_')
        : clientId;
  }

  /** Returns the ID that the client of a principal's session uses. */
  public static String clientId(String sessionId, String principal) {
    String suffix = of("", principal);
    return sessionId.endsWith(suffix)
        ? sessionId.substring(0, sessionId.length() - suffix.length())
        : sessionId;
  }
}
