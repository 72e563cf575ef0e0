package io.blipmq.gateway.connection;

import io.blipmq.api.BlipException;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;

/**
 * Lets a client replace its own earlier connection, which it names by a token. A connection whose
 * link has died silently would otherwise keep its deliveries until TCP gives up. Any thread.
 */
public final class Claims {
  private static final int MAX_TOKEN_LENGTH = 64;

  private final Map<Key, StreamConnection> owners = new ConcurrentHashMap<>();
  private final Map<StreamConnection, Key> keys = new ConcurrentHashMap<>();

  private record Key(String principal, String token) {}

  Claims() {}

  /**
   * Gives a token to a connection, on its event loop. The future completes once the token's earlier
   * connection has ended and has returned its deliveries.
   *
   * @param unlessBlocked leaves a blocked connection alone, because closing it would drop requests
   *     that the broker has received
   */
  public CompletableFuture<Void> claim(
      StreamConnection connection, String token, boolean unlessBlocked) {
    if (token.isEmpty() || token.length() > MAX_TOKEN_LENGTH) {
      throw new BlipException.InvalidRequest(
          "a token of " + token.length() + " characters; use 1 to " + MAX_TOKEN_LENGTH);
    }
    release(connection);
    Key key = new Key(connection.client().principal().name(), token);
    keys.put(connection, key);
    StreamConnection earlier = owners.put(key, connection);
    if (earlier == null) {
      return CompletableFuture.completedFuture(null);
    }
    return CompletableFuture.runAsync(
        () -> {
          if (!unlessBlocked || !earlier.isBlocked()) {
            earlier.close(Cause.CONNECTION_LOST, "its client has connected again");
            earlier.end();
          }
        },
        earlier.executor());
  }

  /** Frees the token of a connection, if it has one. */
  public void release(StreamConnection connection) {
    Key key = keys.remove(connection);
    if (key != null) {
      owners.remove(key, connection);
    }
  }
}
