package io.blipmq.cli.command;

import io.blipmq.api.ConnectionEvent;
import io.blipmq.api.Units;
import java.time.Duration;
import java.util.function.Consumer;

/**
 * Reports on standard error when the broker is unreachable, and when it is back. A lost connection
 * is reported even in scripts; the wait for the first connection only to a person. Runs on the
 * client's thread.
 */
final class ConnectionNotices implements Consumer<ConnectionEvent> {
  private final Blipmq blipmq;
  private final Duration connectTimeout;
  private final Duration reconnectLimit;
  private boolean everConnected;
  private volatile boolean lost;
  private volatile String connected;

  ConnectionNotices(Blipmq blipmq, Duration connectTimeout, Duration reconnectLimit) {
    this.blipmq = blipmq;
    this.connectTimeout = connectTimeout;
    this.reconnectLimit = reconnectLimit;
    connected = blipmq.address();
  }

  /** Returns the address of the current or most recent connection. Any thread. */
  String connected() {
    return connected;
  }

  /** Returns whether the connection is down. Any thread. */
  boolean isLost() {
    return lost;
  }

  @Override
  public void accept(ConnectionEvent event) {
    lost = event instanceof ConnectionEvent.Disconnected;
    switch (event) {
      case ConnectionEvent.Connected(String address) -> {
        if (everConnected) {
          say("connected to " + address + (address.equals(connected) ? " again" : ""));
        }
        everConnected = true;
        connected = address;
      }
      case ConnectionEvent.Disconnected(String address, String why) when everConnected ->
          say("lost " + address + ": " + why + "; trying again" + limit(reconnectLimit));
      case ConnectionEvent.Disconnected _ ->
          blipmq.tell(
              "not connected to " + blipmq.address() + " yet; trying" + limit(connectTimeout));
    }
  }

  /** With {@code --json}, scripts read standard error, so the notice is shown only to a person. */
  private void say(String words) {
    if (!blipmq.json()) {
      blipmq.warn(words);
    } else {
      blipmq.tell(words);
    }
  }

  private static String limit(Duration span) {
    return span.equals(Blipmq.UNLIMITED) ? "" : " for " + Units.text(span);
  }
}
