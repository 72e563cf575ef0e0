package io.blipmq.connectors.bridge;

import io.blipmq.api.BlipException;
import io.blipmq.api.ConnectOptions;
import io.blipmq.api.TlsOptions;
import java.util.Optional;

/** The broker at the other end of a bridge. */
public sealed interface Remote {
  /** A BlipMQ daemon or cluster; needs blipmq-client. */
  record Blip(ConnectOptions options) implements Remote {
    @Override
    public String toString() {
      return options.address();
    }
  }

  /**
   * Any broker that speaks MQTT; see {@link MqttOptions} for versions and WebSocket. Its text shows
   * no password.
   *
   * @param port usually 1883, with TLS 8883
   * @param tls how the connection is encrypted; empty where it is not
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
            "an MQTT broker has a host and a port from 1 to 65535, got port " + port);
      }
    }

    /** One without TLS and without a password. */
    public static Mqtt at(String host, int port) {
      return new Mqtt(host, port, Optional.empty(), Optional.empty(), Optional.empty());
    }

    public Mqtt withTls(TlsOptions options) {
      return new Mqtt(host, port, Optional.of(options), user, password);
    }

    public Mqtt withLogin(String user, String password) {
      return new Mqtt(host, port, tls, Optional.of(user), Optional.of(password));
    }

    @Override
    public String toString() {
      return (tls.isPresent() ? "mqtts://" : "mqtt://") + host + ":" + port;
    }
  }
}
