package io.blipmq.client;

import io.blipmq.api.ConnectionEvent;
import io.blipmq.api.spi.Logger;
import java.util.Optional;
import java.util.function.Consumer;

/** Reports connection events to the application's listener, or else to the log. Event loop only. */
final class ConnectionReport {
  private static final Logger LOG = Logger.of(ClientSession.class);

  private final Optional<Consumer<ConnectionEvent>> listener;
  private boolean everUp;
  private boolean down;

  ConnectionReport(Optional<Consumer<ConnectionEvent>> listener) {
    this.listener = listener;
  }

  void connected(Address address, String server) {
    if (listener.isPresent()) {
      tell(listener.get(), new ConnectionEvent.Connected(address.toString()));
    } else if (everUp) {
      LOG.info("reconnected address={} server=\"{}\"", address, server);
    }
    everUp = true;
    down = false;
  }

  /** Reports only the first failure of an outage. */
  void disconnected(Address address, String why) {
    if (down) {
      return;
    }
    down = true;
    if (listener.isPresent()) {
      tell(listener.get(), new ConnectionEvent.Disconnected(address.toString(), why));
    } else if (everUp) {
      LOG.warn("connection_lost address={} why=\"{}\"", address, why);
    }
  }

  private void tell(Consumer<ConnectionEvent> told, ConnectionEvent event) {
    try {
      told.accept(event);
    } catch (RuntimeException | Error e) {
      LOG.warn("connection_listener_failed event={}", event, e);
    }
  }
}
