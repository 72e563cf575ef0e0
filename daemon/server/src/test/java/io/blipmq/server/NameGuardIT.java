package io.blipmq.server;

import static org.assertj.core.api.Assertions.assertThat;

import io.blipmq.gateway.Gateway;
import io.blipmq.gateway.GatewayConfig;
import io.blipmq.gateway.connection.auth.Authenticator;
import io.blipmq.gateway.connection.config.MqttConfig;
import io.blipmq.server.config.ServerConfig;
import io.blipmq.server.metrics.NameGuard;
import io.blipmq.server.metrics.StatusPages;
import io.blipmq.server.operations.Keys;
import io.blipmq.server.operations.PasswordUsers;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.nio.file.Path;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/**
 * Guarded metrics show names only to a key that may watch. The cluster's guide runs them in public.
 */
final class NameGuardIT {
  private static HttpResponse<String> get(Gateway port, String path, String key) throws Exception {
    var request = HttpRequest.newBuilder(URI.create("http://127.0.0.1:" + port.port() + path));
    if (!key.isEmpty()) {
      request.header("Authorization", "Bearer " + key);
    }
    try (HttpClient http = HttpClient.newHttpClient()) {
      return http.send(request.build(), HttpResponse.BodyHandlers.ofString());
    }
  }

  @Test
  void aScrapeWithoutAKeyGetsEverythingButNames(@TempDir Path folder) throws Exception {
    var options =
        Map.of("auth.keys", "name=prometheus;key=watcher;watch,name=app;key=reader;subscribe=#");
    ServerConfig config = ServerConfig.load(Optional.empty(), Map.of(), options);
    Keys keys = new Keys(config.keys(), new PasswordUsers(config.users()));
    var loopback = GatewayConfig.on(new InetSocketAddress(InetAddress.getLoopbackAddress(), 0));
    try (var sample = new SampleBroker(folder, Instant.now(), MqttConfig.defaults());
        StatusPages pages = new StatusPages(10, 10);
        Gateway port = Gateway.serve(loopback, pages.routes(), pages::broker, Authenticator.OPEN)) {
      sample.http.call(200, "POST", "topics/mergers/receive?group=lawyers&wait=0", "");
      sample.http.call(200, "POST", "topics/mergers/messages", "soon");
      pages.running(sample.broker, Optional.empty(), sample.gateway, List::of, Optional::empty);
      assertThat(get(port, "/metrics", "").body()).contains("mergers", "lawyers");

      pages.guardNames(new NameGuard(keys, sample.gateway.stats()));

      assertThat(get(port, "/metrics", "").body())
          .contains(
              "blipmq_wal_healthy 1",
              "blipmq_client_incidents_total{",
              "jvm_gc_collection_seconds_count{")
          .doesNotContain("mergers", "lawyers", "blipmq_series_hidden 0");
      assertThat(get(port, "/metrics", "watcher").body())
          .contains("mergers", "lawyers", "blipmq_series_hidden 0");
      assertThat(get(port, "/metrics", "reader").statusCode()).isEqualTo(403);
      assertThat(get(port, "/metrics", "wrong").statusCode()).isEqualTo(401);
      assertThat(get(port, "/healthz", "").statusCode()).isEqualTo(200);
      assertThat(get(port, "/readyz", "").statusCode()).isEqualTo(200);
    }
  }
}
