package io.blipmq.server;

import io.blipmq.gateway.CannotListenException;
import io.blipmq.gateway.GatewayConfig;
import java.io.IOException;
import java.net.InetSocketAddress;

/** The daemon could not start; the message is one line that says why and what to do. */
public final class StartFailedException extends Exception {
  private static final long serialVersionUID = 1;

  StartFailedException(String message) {
    super(message);
  }

  StartFailedException(String message, Throwable cause) {
    super(message, cause);
  }

  /** Returns the exception for client listeners that cannot be opened. */
  static StartFailedException cannotOpen(GatewayConfig gateway, Exception e) {
    if (!(e instanceof CannotListenException listen)) {
      return new StartFailedException(String.valueOf(e.getMessage()), e);
    }
    boolean own = listen.address().equals(gateway.address());
    return cannotListen(listen.address(), own ? "server" : "listener", listen);
  }

  /** Returns the exception for a failed bind; {@code table} is where the address is configured. */
  static StartFailedException cannotListen(InetSocketAddress address, String table, IOException e) {
    String where = StartReport.text(address);
    if (isInUse(e) && PortProbe.isBroker(address)) {
      return new StartFailedException(
          "a broker is already running here, on "
              + where
              + "; use that one, or give this one its own port and journal: --port, WAL_PATH",
          e);
    }
    String reason =
        e instanceof CannotListenException listen
            ? listen.reason()
            : String.valueOf(e.getMessage());
    if (table.equals("cluster")) {
      return new StartFailedException(
          "cannot listen on "
              + where
              + ": "
              + reason
              + "; give this node another address in cluster.nodes",
          e);
    }
    String advice =
        isInUse(e)
            ? "the port is in use; stop the program that uses it, or set another " + table + ".port"
            : reason.contains("ermission")
                ? "permission denied; use port 1024 or above, or another " + table + ".bind_addr"
                : reason + "; set another " + table + ".bind_addr";
    return new StartFailedException("cannot listen on " + where + ": " + advice, e);
  }

  static boolean isInUse(IOException e) {
    return String.valueOf(e.getMessage()).contains("in use");
  }
}
