package io.blipmq.gateway.connection;

import io.blipmq.core.subscription.ConsumerState.RecordedListener;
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
   * A session that can outlive its connection.
   *
   * @param owner the name of the key that it belongs to; empty if it is anybody's
   * @param offlineSince when its client went; empty while it is connected
   * @param expires when it ends unless its client comes back; empty while that is connected, and if
   *     it never does
   * @param subscriptions the quality of service by filter
   */
  record KeptSession(
      String client,
      String owner,
      Optional<Instant> offlineSince,
      Optional<Instant> expires,
      Map<String, Integer> subscriptions) {}

  /** Sessions by their clients' identifiers, from behind one on. */
  List<KeptSession> sessions(String after, int most);

  /**
   * Ends a session with all that waits in it; a client that has it is disconnected.
   *
   * @param ended told when no restart can bring it back, or that the journal refused; any thread
   * @return false if there is none
   */
  boolean endSession(String client, RecordedListener ended);
}
