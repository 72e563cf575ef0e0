package io.blipmq.gateway;

import static java.util.stream.Collectors.toSet;

import io.blipmq.api.ConnectionInfo;
import io.blipmq.api.SessionInfo;
import io.blipmq.core.Broker;
import io.blipmq.core.admin.ClientDirectory;
import io.blipmq.core.admin.ClientSearch;
import io.blipmq.core.port.RecordedListener;
import io.blipmq.gateway.connection.ClientConnection;
import io.blipmq.gateway.connection.Connections;
import io.blipmq.gateway.connection.MqttAdministration;
import io.blipmq.gateway.connection.MqttAdministration.KeptSession;
import io.blipmq.gateway.connection.SessionIds;
import java.util.List;
import java.util.Set;
import java.util.stream.Stream;

/** A gateway's clients, for the broker's administration. Any thread but event loops. */
record GatewayClients(Broker broker, Connections open, MqttAdministration mqtt)
    implements ClientDirectory {
  @Override
  public Stream<ConnectionInfo> connections() {
    return open.all().stream().map(ClientConnection::info);
  }

  @Override
  public int countOf(String login) {
    return (int) open.all().stream().filter(one -> one.principal().isKnownAs(login)).count();
  }

  @Override
  public void close(List<ConnectionInfo> connections) {
    Set<Long> ids = connections.stream().map(ConnectionInfo::id).collect(toSet());
    open.all().stream().filter(one -> ids.contains(one.id())).forEach(ClientConnection::close);
  }

  @Override
  public List<SessionInfo> sessions(ClientSearch search, String after, int max) {
    return mqtt.sessions(search, after, max).stream().map(this::info).toList();
  }

  @Override
  public List<SessionInfo> sessionsOf(String client) {
    return mqtt.sessionsOf(client).stream().map(this::info).toList();
  }

  private SessionInfo info(KeptSession session) {
    return new SessionInfo(
        session.client(),
        SessionIds.clientId(session.client(), session.owner()),
        session.owner(),
        session.offlineSince().isEmpty(),
        broker.lag("", session.client()));
  }

  @Override
  public boolean endSession(String id, RecordedListener ended) {
    return mqtt.endSession(id, ended);
  }
}
