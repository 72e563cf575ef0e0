package io.blipmq.gateway.relay;

import io.blipmq.api.spi.Logger;
import io.blipmq.gateway.connection.Cause;
import io.blipmq.gateway.connection.ClientConnection;
import io.blipmq.gateway.connection.Connections;
import java.util.HashMap;
import java.util.Map;
import java.util.Set;
import java.util.stream.Collectors;

/**
 * Closes the connections that a vanished node has relayed to this leader. A machine without power
 * closes no socket, so its clients would keep getting jobs. One thread at a time.
 *
 * <p>Silence is counted in health checks, and only in those that another node has answered. So the
 * leader's own pause, or a fault of its own network, counts against nobody.
 */
public final class SilentRelays {
  private static final Logger LOG = Logger.of(SilentRelays.class);

  /** Health checks are at least a second apart. */
  private static final int MAX_SILENT_CHECKS = 10;

  private final Connections connections;
  private final Map<String, Silence> silences = new HashMap<>();

  /** Watches the connections of one period of leadership. */
  public SilentRelays(Connections connections) {
    this.connections = connections;
  }

  /** Counts one health check, given the other members that have and have not answered. */
  public void check(Set<String> answering, Set<String> silent) {
    silences.keySet().removeAll(answering);
    if (!answering.isEmpty()) {
      silent.forEach(node -> silences.computeIfAbsent(node, Silence::new));
      silences.values().removeIf(Silence::check);
    }
  }

  /** A node that has stopped answering. It stays watched if it is removed from the cluster. */
  private final class Silence {
    private final String node;
    private Map<ClientConnection, Long> receivedBytes = Map.of();
    private int checks;

    Silence(String node) {
      this.node = node;
    }

    /** Closes the node's connections if that is due, and returns whether none is left. */
    boolean check() {
      Map<ClientConnection, Long> now =
          connections.all().stream()
              .filter(each -> each.origin().node().equals(node))
              .collect(Collectors.toMap(each -> each, ClientConnection::receivedBytes));
      checks = receivedBytes.entrySet().containsAll(now.entrySet()) ? checks + 1 : 0;
      receivedBytes = now;
      if (checks < MAX_SILENT_CHECKS || now.isEmpty()) {
        return now.isEmpty();
      }
      LOG.warn("event=relayed_connections_closed node={} connections={}", node, now.size());
      // CONNECTION_LOST would take back the jobs of HTTP workers, which can settle them elsewhere.
      now.keySet().forEach(each -> each.close(Cause.TIMEOUT, "the node that relays it is silent"));
      return true;
    }
  }
}
