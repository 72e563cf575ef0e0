package io.blipmq.connectors.bridge;

import io.blipmq.api.BlipException;
import io.blipmq.api.ConnectOptions;
import io.blipmq.api.TlsOptions;
import java.util.Optional;

/** The broker at the other end of a bridge. */
public sealed interface Remote {
  /** A BlipMQ daemon or cluster. Requires blipmq-client. */
  record Blip(ConnectOptions options) implements Remote {
    @Override
    public String toString() {
      return options.address();
    }
  }

  /**
   * An MQTT broker; see {@link MqttOptions} for protocol versions and WebSocket. The string form
   * omits the password.
   *
   * @param port the port, usually 1883, or 8883 with TLS
   * @param tls the TLS options, or empty for an unencrypted connection
   */
  record Mqtt(
      String host,
      int port,
      Optional<TlsOptions> tls,
      Optional<String> user,
      Optional<String> password)
      implements Remote {
    public Mqtt {
      if (host.isEmpty() || port < 1 || port > 65_535) {
        throw new BlipException.InvalidRequest(
            "an MQTT broker needs a host and a port from 1 to 65535, got port " + port);
      }
    }

    /** Returns the broker at the given address, without TLS or credentials. */
    public static Mqtt at(String host, int port) {
      return new Mqtt(host, port, Optional.empty(), Optional.empty(), Optional.empty());
    }

    /** Returns a copy that connects with TLS. */
    public Mqtt withTls(TlsOptions options) {
      return new Mqtt(host, port, Optional.of(options), user, password);
    }

    /** Returns a copy that logs in with the given user name and password. */
    public Mqtt withLogin(String user, String password) {
      return new Mqtt(host, port, tls, Optional.of(user), Optional.of(password));
    }

    @Override
    public String toString() {
      return (tls.isPresent() ? "mqtts://" : "mqtt://") + host + ":" + port;
    }
  }
}
