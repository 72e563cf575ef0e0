package io.blipmq.client;

import io.blipmq.api.BlipException;
import io.blipmq.api.BlipMQ;
import io.blipmq.api.ConnectOptions;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.function.Supplier;
import javax.net.ssl.KeyManagerFactory;
import javax.net.ssl.TrustManagerFactory;

/**
 * Opens a client whose broker may still be down, for the Spring Boot starter. It is not part of the
 * API. Thread-safe.
 */
public final class BackgroundClient {
  private static final Duration FOREVER = Duration.ofDays(36_500);

  private BackgroundClient() {}

  /**
   * The TLS settings for one connection.
   *
   * @param protocols empty for the defaults
   * @param ciphers empty for the defaults
   */
  public record Tls(
      KeyManagerFactory keys,
      TrustManagerFactory trust,
      List<String> protocols,
      List<String> ciphers) {}

  /**
   * Returns a client once it is connected or each host has failed once. The client keeps trying,
   * regardless of the time limits in the options, and reports outages only to their listener.
   *
   * @param tls replaces the TLS settings of the options; called again for each connection
   * @throws BlipException if the options are invalid, or the broker refuses the client
   */
  public static BlipMQ open(ConnectOptions options, Optional<Supplier<Tls>> tls) {
    CompletableFuture<Void> tried = new CompletableFuture<>();
    ConnectOptions patient =
        options
            .withConnectTimeout(FOREVER)
            .withReconnectLimit(FOREVER)
            .withListener(event -> {
              try {
                options.listener().ifPresent(listener -> listener.accept(event));
              } finally {
                tried.complete(null);
              }
            });
    Optional<ClientTls> encryption = tls.map(ClientTls::renewing).or(() -> ClientTls.of(options));
    return RemoteBroker.connect(patient, ClientConfig.defaults(), encryption, tried);
  }
}
