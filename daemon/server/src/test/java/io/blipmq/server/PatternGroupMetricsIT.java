package io.blipmq.server;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.blipmq.gateway.Gateway;
import io.blipmq.gateway.GatewayConfig;
import io.blipmq.gateway.connection.auth.Authenticator;
import io.blipmq.gateway.connection.config.MqttConfig;
import io.blipmq.server.metrics.StatusPages;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.nio.file.Path;
import java.time.Instant;
import java.util.List;
import java.util.Optional;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** A group on a pattern has one series in each family, even with more topics than the limits. */
final class PatternGroupMetricsIT {
  private static final String ORDERS = "topics/orders%2F%23";

  private static List<String> series(Gateway port, String name)
      throws IOException, InterruptedException {
    var request =
        HttpRequest.newBuilder(URI.create("http://127.0.0.1:" + port.port() + "/metrics"));
    try (HttpClient http = HttpClient.newHttpClient()) {
      String page = http.send(request.build(), HttpResponse.BodyHandlers.ofString()).body();
      return page.lines().filter(line -> line.startsWith(name + "{")).toList();
    }
  }

  @Test
  void itsLagAndItsDeadLettersAreTotals(@TempDir Path folder) throws Exception {
    var loopback = GatewayConfig.on(new InetSocketAddress(InetAddress.getLoopbackAddress(), 0));
    try (var sample = new SampleBroker(folder, Instant.now(), MqttConfig.defaults());
        StatusPages pages = new StatusPages(3, 3);
        Gateway port = Gateway.serve(loopback, pages.routes(), pages::broker, Authenticator.OPEN)) {
      pages.running(sample.broker, Optional.empty(), sample.gateway, List::of, Optional::empty);
      sample.http.call(204, "PUT", ORDERS + "/groups/shipping", "");
      for (int order = 0; order < 12; order++) {
        // The dead-letter topic of the first order has hashes for a name.
        String id = order == 0 ? "x".repeat(1_015) : String.valueOf(order);
        sample.http.call(200, "POST", "topics/orders%2F" + id + "/messages", "created");
        if (order < 5) {
          String got =
              sample
                  .http
                  .call(200, "POST", ORDERS + "/receive?group=shipping&wait=20s", "")
                  .toString();
          String receipt = got.replaceFirst("(?s).*\"receipt\":(\"[^\"]+\").*", "$1");
          sample.http.call(
              200,
              "POST",
              ORDERS + "/nack",
              "{\"receipts\":[" + receipt + "],\"dead_letter\":true}");
        }
      }
      String lag = "blipmq_subscription_lag";
      String letters = "blipmq_subscription_dead_letters";
      String lagLabels = "{topic=\"orders/#\",pattern=\"orders/#\",subscription=\"shipping\"} ";
      await()
          .untilAsserted(
              () -> assertThat(series(port, lag)).containsExactly(lag + lagLabels + 7.0));
      assertThat(series(port, letters))
          .containsExactly(letters + "{topic=\"orders/#\",subscription=\"shipping\"} 5");

      sample.http.call(200, "POST", ORDERS + "/groups/shipping/resend", "");

      assertThat(series(port, lag)).containsExactly(lag + lagLabels + 12.0);
    }
  }
}
