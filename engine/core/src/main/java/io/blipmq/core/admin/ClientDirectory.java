package io.blipmq.core.admin;

import io.blipmq.api.ConnectionInfo;
import io.blipmq.api.SessionInfo;
import io.blipmq.core.port.RecordedListener;
import java.util.List;
import java.util.stream.Stream;

/**
 * The connections and MQTT sessions of a broker's gateway. The defaults are those of a broker
 * without a port. Any thread but event loops.
 */
public interface ClientDirectory {
  /** Returns the connections, sorted by id. */
  default Stream<ConnectionInfo> connections() {
    return Stream.empty();
  }

  /** Returns how many connections a ban of this login covers. */
  default int countOf(String login) {
    return 0;
  }

  /** Closes the connections that are still open. */
  default void close(List<ConnectionInfo> connections) {}

  /** Returns the matching sessions whose ids sort after the given one. */
  default List<SessionInfo> sessions(ClientSearch search, String after, int max) {
    return List.of();
  }

  /** Returns the sessions that have this id, or this client ID. */
  default List<SessionInfo> sessionsOf(String client) {
    return List.of();
  }

  /**
   * Ends a session, drops its backlog, and disconnects its client.
   *
   * @param ended called on any thread once the journal has stored or refused the removal
   * @return false if there is no such session
   */
  default boolean endSession(String id, RecordedListener ended) {
    return false;
  }
}
