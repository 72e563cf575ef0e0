package io.blipmq.gateway.connection;

import io.blipmq.api.Message;
import io.blipmq.core.port.MessageLog;
import io.blipmq.core.subscription.ConsumerState.RecordedListener;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import java.util.Optional;

/**
 * What MQTT keeps for its clients, for those who look after the broker: a port, because protocols
 * do not import each other. Any thread but event loops.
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

  /** Retained messages that a filter matches, by topic, from behind one on. */
  Iterable<Map.Entry<String, Message>> retained(String filter, String after);

  /**
   * Forgets a retained message.
   *
   * @param message the one that is meant: another that has come since stays
   * @param stored told once no restart can bring it back, unless false is returned
   * @return false if another one has come
   */
  boolean forget(String topic, Message message, MessageLog.AppendListener stored);
}
