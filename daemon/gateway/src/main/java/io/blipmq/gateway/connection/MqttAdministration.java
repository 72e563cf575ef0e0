package io.blipmq.gateway.connection;

import io.blipmq.core.admin.ClientSearch;
import io.blipmq.core.port.RecordedListener;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import java.util.Optional;

/**
 * Lists and ends MQTT sessions. It is an interface because protocols do not import each other. Any
 * thread but event loops.
 */
public interface MqttAdministration {
  /**
   * A persistent session.
   *
   * @param owner the name of the key that owns it; empty if anyone may resume it
   * @param offlineSince when its client disconnected; empty while it is connected
   * @param expires when it ends unless its client returns; empty while connected, or if it never
   *     expires
   * @param subscriptions the QoS of each filter
   */
  record KeptSession(
      String client,
      String owner,
      Optional<Instant> offlineSince,
      Optional<Instant> expires,
      Map<String, Integer> subscriptions) {}

  /** Returns the matching sessions whose identifiers sort after the given one. */
  List<KeptSession> sessions(ClientSearch search, String after, int most);

  /** Returns the sessions that have this identifier, or this client ID; see {@link SessionIds}. */
  List<KeptSession> sessionsOf(String client);

  /**
   * Ends a session, drops its backlog, and disconnects its client.
   *
   * @param ended called on any thread once the journal has stored or refused the removal
   * @return false if there is no such session
   */
  boolean endSession(String client, RecordedListener ended);
}
