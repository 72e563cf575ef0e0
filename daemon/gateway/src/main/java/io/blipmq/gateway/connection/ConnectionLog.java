package io.blipmq.gateway.connection;

import io.blipmq.api.internal.LineBudget;
import io.blipmq.api.spi.Logger;
import io.netty.util.NetUtil;
import java.net.InetSocketAddress;
import java.net.SocketAddress;

/** Logs new connections at a limited rate, and how many lines it has omitted. Any thread. */
final class ConnectionLog {
  private static final Logger LOG = Logger.of(ConnectionLog.class);

  private final LineBudget budget = new LineBudget(System::nanoTime);

  /** Logs a client that has completed its handshake. */
  void connected(ClientConnection connection) {
    connection.announced();
    long leftOut = LOG.isInfoEnabled() ? budget.take() : -1;
    if (leftOut > 0) {
      LOG.info("event=connections_not_logged lines={}", leftOut);
    }
    if (leftOut >= 0) {
      LOG.infoPairs("event=connected", connection.pairs());
    }
  }

  /** Formats an address for the log: {@code 127.0.0.1:51402}. */
  static String text(SocketAddress address) {
    return address instanceof InetSocketAddress inet
        ? NetUtil.toSocketAddressString(inet)
        : String.valueOf(address);
  }
}
