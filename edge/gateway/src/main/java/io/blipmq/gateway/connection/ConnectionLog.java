package io.blipmq.gateway.connection;

import io.blipmq.api.spi.Logger;
import io.netty.util.NetUtil;
import java.net.InetSocketAddress;
import java.net.SocketAddress;

/** Logs who connects. In a crowd it logs some of them, and how many it left out. Any thread. */
final class ConnectionLog {
  private static final Logger LOG = Logger.of(ConnectionLog.class);

  private final LineBudget budget = new LineBudget(System::nanoTime);

  /** A peer has introduced itself. */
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

  /** An address as it is written in logs: {@code 127.0.0.1:51402}. */
  static String text(SocketAddress address) {
    return address instanceof InetSocketAddress inet
        ? NetUtil.toSocketAddressString(inet)
        : String.valueOf(address);
  }
}
