package io.blipmq.core.admin;

import io.blipmq.api.BlipException;
import io.blipmq.api.ConnectionInfo;
import io.blipmq.api.SessionInfo;
import io.blipmq.core.port.LogThread;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.stream.Stream;

/**
 * Finds and removes connections and sessions for one caller. Several logins can use one client ID,
 * and a removal never chooses among them. For threads that may wait.
 */
record ConnectionAdministration(
    ClientDirectory directory, ClientAdministration changes, Caller caller) {
  private static final int MAX_NAMED = 5;

  List<ConnectionInfo> connections(ClientSearch search, long after, int max) {
    caller.checkWatch();
    return directory
        .connections()
        .filter(one -> one.id() > after && search.matches(one.client(), one.principal()))
        .limit(max)
        .toList();
  }

  int close(String client, String principal) {
    caller.checkManage();
    if (client.isEmpty()) {
      throw new BlipException.InvalidRequest("the client ID is empty; name the client to close");
    }
    List<ConnectionInfo> found =
        directory
            .connections()
            .filter(one -> one.client().equals(client) && isOf(one.principal(), principal))
            .toList();
    refuseSeveral(client, found.stream().map(ConnectionInfo::principal));
    directory.close(found);
    for (ConnectionInfo one : found) {
      var detail = Map.of("client", client, "peer", one.peer(), "principal", one.principal());
      caller.audit(new AuditEvent("connection.closed", Long.toString(one.id()), detail), null);
    }
    return found.size();
  }

  List<SessionInfo> sessions(ClientSearch search, String after, int max) {
    caller.checkWatch();
    return directory.sessions(search, after, max);
  }

  /** A session's id is unique, so it wins over the client IDs of other sessions. */
  Optional<String> sessionId(String client, String principal) {
    caller.checkManage();
    List<SessionInfo> found =
        directory.sessionsOf(client).stream()
            .filter(one -> isOf(one.principal(), principal))
            .toList();
    if (found.stream().anyMatch(one -> one.id().equals(client))) {
      return Optional.of(client);
    }
    if (!found.isEmpty() && principal.isEmpty()) {
      // The caller may mean a connected client that has no stored session.
      Stream<String> connected =
          directory
              .connections()
              .filter(one -> one.client().equals(client))
              .map(ConnectionInfo::principal);
      refuseSeveral(client, Stream.concat(found.stream().map(SessionInfo::principal), connected));
    }
    return found.stream().map(SessionInfo::id).findFirst();
  }

  boolean deleteSession(String client, String principal) {
    LogThread.checkMayWait();
    String id = sessionId(client, principal).orElse(null);
    return id != null
        && changes.change(
            new AuditEvent("session.ended", id, Map.of()),
            recorded -> directory.endSession(id, recorded));
  }

  private static boolean isOf(String actual, String wanted) {
    return wanted.isEmpty() || wanted.equals(actual);
  }

  private static void refuseSeveral(String client, Stream<String> principals) {
    List<String> all = principals.distinct().sorted().toList();
    if (all.size() > 1) {
      String some = String.join(", ", all.subList(0, Math.min(all.size(), MAX_NAMED)));
      throw new BlipException.Conflict(
          ("%d logins use the client ID %s; name the principal (--principal on the command line),"
                  + " such as: %s")
              .formatted(all.size(), client, some));
    }
  }
}
