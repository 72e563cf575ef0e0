package io.blipmq.client;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.sun.net.httpserver.HttpExchange;
import com.sun.net.httpserver.HttpServer;
import io.blipmq.api.BlipException;
import io.blipmq.api.ConnectOptions;
import io.blipmq.api.TlsOptions;
import io.blipmq.gateway.TlsConfig;
import io.blipmq.testkit.tls.CertificateFiles;
import java.io.IOException;
import java.net.HttpURLConnection;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.ServerSocket;
import java.net.SocketException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.util.Iterator;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CopyOnWriteArrayList;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Requests to the HTTP API of the real broker. */
final class BrokerHttpIT {
  private static final String TOPIC = "/api/v1/topics/orders";

  private static String send(ConnectOptions to, String method, String path, Optional<String> json)
      throws IOException {
    HttpURLConnection answer =
        BrokerHttp.to(to)
            .send(method, path, json.map(text -> text.getBytes(StandardCharsets.UTF_8)));
    try (var body = answer.getInputStream()) {
      return new String(body.readAllBytes(), StandardCharsets.UTF_8);
    }
  }

  @Test
  void sendsWithAndWithoutABody() throws IOException {
    try (LoopbackBroker broker = LoopbackBroker.inMemory()) {
      ConnectOptions to = ConnectOptions.to("localhost:" + broker.port());
      assertThat(send(to, "PUT", TOPIC, Optional.of("{\"partitions\":3}")))
          .contains("\"partitions\":3");
      assertThat(send(to, "GET", TOPIC, Optional.empty())).contains("\"topic\":\"orders\"");
      assertThat(send(to, "DELETE", TOPIC, Optional.empty())).isEmpty();
    }
  }

  @Test
  void encrypts(@TempDir Path folder) throws IOException {
    CertificateFiles files = CertificateFiles.make(folder, "a.example", "EC");
    var tls = new TlsConfig(List.of(files.certificate()), List.of(files.key()), Optional.empty());
    try (LoopbackBroker broker = LoopbackBroker.withTls(tls)) {
      ConnectOptions to = ConnectOptions.to("blips://127.0.0.1:" + broker.port());
      assertThat(
              send(
                  to.withTls(TlsOptions.defaults().withTrust(files.certificate())),
                  "GET",
                  "/api/v1/stats",
                  Optional.empty()))
          .contains("\"topics\":0");
      assertThatThrownBy(() -> send(to, "GET", "/api/v1/stats", Optional.empty()))
          .isInstanceOf(BlipException.Disconnected.class);
    }
  }

  @Test
  void mentionsTlsOnlyUntilAServerHasAnswered() throws IOException {
    HttpServer server =
        HttpServer.create(new InetSocketAddress(InetAddress.getLoopbackAddress(), 0), 0);
    server.createContext("/closes", HttpExchange::close);
    server.start();
    try {
      var http = BrokerHttp.to(ConnectOptions.to("127.0.0.1:" + server.getAddress().getPort()));
      assertThatThrownBy(() -> http.send("GET", "/closes", Optional.empty()))
          .isInstanceOf(SocketException.class)
          .hasMessageContaining("without an answer, as a port that requires TLS does");
      assertThat(http.send("GET", "/missing", Optional.empty()).getResponseCode()).isEqualTo(404);
      assertThatThrownBy(() -> http.send("GET", "/closes", Optional.empty()))
          .isInstanceOf(SocketException.class)
          .hasMessageNotContaining("TLS");
    } finally {
      server.stop(0);
    }
  }

  @Test
  void waitsForATokenThatTheBrokerAccepts() throws IOException {
    HttpServer server =
        HttpServer.create(new InetSocketAddress(InetAddress.getLoopbackAddress(), 0), 0);
    List<String> seen = new CopyOnWriteArrayList<>();
    server.createContext(
        "/",
        exchange -> {
          seen.add(exchange.getRequestHeaders().getFirst("Authorization"));
          exchange.sendResponseHeaders(seen.getLast().equals("Bearer fresh") ? 204 : 401, -1);
          exchange.close();
        });
    server.start();
    try {
      Iterator<String> tokens = List.of("", "stale", "stale", "fresh").iterator();
      ConnectOptions to = ConnectOptions.to("127.0.0.1:" + server.getAddress().getPort());

      send(to.withToken(tokens::next), "POST", "/", Optional.of("{}"));
      assertThat(seen).containsExactly("Bearer stale", "Bearer fresh");
    } finally {
      server.stop(0);
    }
  }

  @Test
  void saysWhereNobodyAnswers() throws IOException {
    int free;
    try (ServerSocket socket = new ServerSocket(0)) {
      free = socket.getLocalPort();
    }
    assertThatThrownBy(
            () -> send(ConnectOptions.to("127.0.0.1:" + free), "GET", "/", Optional.empty()))
        .isInstanceOf(BlipException.Disconnected.class)
        .hasMessageContaining("127.0.0.1:" + free);
  }
}
