package io.blipmq.gateway.mqtt;

import io.blipmq.api.Durability;
import io.blipmq.api.Message;
import io.blipmq.core.Broker;
import io.blipmq.core.admin.ClientSearch;
import io.blipmq.core.port.MessageLog;
import io.blipmq.core.topic.table.Table;
import io.blipmq.gateway.connection.MqttAdministration.KeptSession;
import io.blipmq.gateway.connection.SessionIds;
import java.time.Instant;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.stream.Stream;

/**
 * Stores persistent sessions in the engine's tables. Other sessions are not stored. Any thread, but
 * a session's entries are changed only by the thread that holds the session.
 */
final class SessionStore {
  private static final String EXPIRY = "expiry";
  private static final String SINCE = "since";
  private static final String OWNER = "owner";

  /** Marks a session whose QoS 0 subscriptions have no backlog to keep. */
  private static final String SUSPENDABLE = "suspendable";

  private static final String PRODUCER = "producer";
  private static final String SEQUENCE = "sequence";

  private final Table sessions;
  private final Table subscriptions;
  private final Table incoming;
  private final Table outgoing;

  SessionStore(Broker broker) {
    sessions = broker.protocolState().table("mqtt/sessions");
    subscriptions = broker.protocolState().table("mqtt/subscriptions");
    incoming = broker.protocolState().table("mqtt/incoming");
    outgoing = broker.protocolState().table("mqtt/outgoing");
  }

  /**
   * Stores a session's owner and expiry.
   *
   * @param sinceMillis when its client disconnected, in epoch milliseconds; 0 while it is connected
   */
  void put(Session session, long sinceMillis) {
    put(session, sinceMillis, Table.NOBODY);
  }

  void put(Session session, long sinceMillis, MessageLog.AppendListener stored) {
    if (session.persistent) {
      Message.Builder value =
          Message.builder("")
              .header(EXPIRY, Long.toString(session.expirySeconds))
              .header(SINCE, Long.toString(sinceMillis));
      if (!session.owner.isEmpty()) {
        value.header(OWNER, session.owner);
      }
      if (!session.keepsQos0Backlog) {
        value.header(SUSPENDABLE, "1");
      }
      sessions.put(session.clientId, value.build(), stored);
    } else {
      stored.appended(Durability.MEMORY);
    }
  }

  /** Removes a session. The listener learns when the journal has the removal. */
  void remove(Session session, MessageLog.AppendListener stored) {
    String id = session.clientId;
    for (GrantedSubscription granted : session.subscriptions.all()) {
      subscriptions.remove(TableKeys.of(id, granted.filter()), Table.NOBODY);
    }
    session.incoming.keySet().forEach(packetId -> forget(incoming, id, packetId));
    session.window.inOrder().forEach(one -> forget(outgoing, id, one.packetId));
    sessions.remove(id, stored);
  }

  /** Forgets the client's QoS 2 publishes, because it will use their identifiers again. */
  void clearIncoming(Session session) {
    session.incoming.keySet().forEach(packetId -> forget(incoming, session.clientId, packetId));
    session.incoming.clear();
  }

  private static void forget(Table table, String clientId, int packetId) {
    table.remove(TableKeys.of(clientId, packetId), Table.NOBODY);
  }

  void put(Session session, GrantedSubscription granted, MessageLog.AppendListener stored) {
    if (session.persistent) {
      subscriptions.put(
          TableKeys.of(session.clientId, granted.filter()), granted.toMessage(), stored);
    } else {
      stored.appended(Durability.MEMORY);
    }
  }

  void remove(Session session, String filter, MessageLog.AppendListener stored) {
    if (session.persistent) {
      subscriptions.ensureRemoved(TableKeys.of(session.clientId, filter), stored);
    } else {
      stored.appended(Durability.MEMORY);
    }
  }

  /**
   * Stores the sequence number of a QoS 2 publish. The journal keeps order, so the caller need not
   * wait.
   */
  void put(Session session, int packetId, Session.Incoming one) {
    if (session.persistent) {
      Message value =
          Message.builder("")
              .header(PRODUCER, Long.toString(one.producer))
              .header(SEQUENCE, Long.toString(one.sequence))
              .build();
      incoming.put(TableKeys.of(session.clientId, packetId), value, Table.NOBODY);
    }
  }

  void removeIncoming(Session session, int packetId, MessageLog.AppendListener stored) {
    if (session.persistent) {
      incoming.ensureRemoved(TableKeys.of(session.clientId, packetId), stored);
    } else {
      stored.appended(Durability.MEMORY);
    }
  }

  /** Returns whether a delivery's packet identifier must be stored before it is sent. */
  static boolean isNoted(Session session, InFlight one) {
    return session.persistent && one.qos == 2;
  }

  void put(Session session, InFlight one, MessageLog.AppendListener stored) {
    outgoing.put(TableKeys.of(session.clientId, one.packetId), OutgoingEntry.of(one), stored);
  }

  void remove(Session session, InFlight one) {
    if (isNoted(session, one)) {
      outgoing.remove(TableKeys.of(session.clientId, one.packetId), Table.NOBODY);
    }
  }

  /** A stored session, and when its client disconnected; 0 if it was connected. */
  record Found(Session session, long sinceMillis) {}

  /** Loads all sessions. Called at startup, before any connection. */
  List<Found> load() {
    Map<String, Found> found = new HashMap<>();
    sessions
        .entries()
        .forEach((id, value) -> {
          Session session = new Session(id, number(value, EXPIRY));
          session.owner = value.headers().get(OWNER).orElse("");
          session.keepsQos0Backlog = value.headers().get(SUSPENDABLE).isEmpty();
          found.put(id, new Found(session, number(value, SINCE)));
        });
    subscriptions
        .entries()
        .forEach((key, value) -> {
          Found owner = found.get(TableKeys.clientId(key));
          if (owner != null) {
            String filter = TableKeys.part(key);
            owner.session().subscriptions.put(GrantedSubscription.of(filter, value));
          }
        });
    incoming
        .entries()
        .forEach((key, value) -> {
          Found owner = found.get(TableKeys.clientId(key));
          if (owner != null) {
            var one = new Session.Incoming(number(value, PRODUCER), number(value, SEQUENCE));
            owner.session().incoming.put(Integer.valueOf(TableKeys.part(key)), one);
          }
        });
    outgoing
        .entries()
        .forEach((key, value) -> {
          Found owner = found.get(TableKeys.clientId(key));
          if (owner != null) {
            InFlight one = OutgoingEntry.toInFlight(Integer.parseInt(TableKeys.part(key)), value);
            owner.session().window.add(one);
            owner.session().window.unbind(one);
          }
        });
    return new ArrayList<>(found.values());
  }

  /** Lists sessions by client identifier, from the tables alone. */
  List<KeptSession> list(ClientSearch search, String after, int most) {
    return sessions.entries().tailMap(after, false).entrySet().stream()
        .filter(entry ->
            search.matches(clientId(entry), owner(entry.getValue()))
                || search.text().equals(entry.getKey()))
        .limit(most)
        .map(entry -> kept(entry.getKey(), entry.getValue()))
        .toList();
  }

  /** Returns the sessions that have this identifier, or this client ID. */
  List<KeptSession> listOf(String client) {
    String prefix = client + SessionIds.SEPARATOR;
    return Stream.concat(
            sessions.entries().subMap(client, true, client, true).entrySet().stream(),
            sessions.entries().subMap(prefix, prefix + Character.MAX_VALUE).entrySet().stream()
                .filter(entry -> clientId(entry).equals(client)))
        .map(entry -> kept(entry.getKey(), entry.getValue()))
        .toList();
  }

  private static String clientId(Map.Entry<String, Message> entry) {
    return SessionIds.clientId(entry.getKey(), owner(entry.getValue()));
  }

  private static String owner(Message value) {
    return value.headers().get(OWNER).orElse("");
  }

  private KeptSession kept(String id, Message value) {
    long since = number(value, SINCE);
    long expirySeconds = number(value, EXPIRY);
    Map<String, Integer> filters = new TreeMap<>();
    subscriptions
        .entries()
        .subMap(TableKeys.of(id, ""), TableKeys.of(id, String.valueOf(Character.MAX_VALUE)))
        .forEach((key, granted) -> {
          String filter = TableKeys.part(key);
          filters.put(filter, GrantedSubscription.of(filter, granted).options().qos());
        });
    Optional<Instant> gone = Optional.of(since).filter(at -> at > 0).map(Instant::ofEpochMilli);
    return new KeptSession(
        id,
        owner(value),
        gone,
        gone.filter(at -> expirySeconds != Session.FOREVER)
            .map(at -> at.plusSeconds(expirySeconds)),
        filters);
  }

  private static long number(Message value, String header) {
    return Long.parseLong(value.headers().get(header).orElse("0"));
  }
}
