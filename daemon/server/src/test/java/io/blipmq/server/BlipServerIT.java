package io.blipmq.server;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import io.blipmq.server.config.PasswordHash;
import io.blipmq.server.config.ServerConfig;
import io.netty.util.NetUtil;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.HashMap;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** The daemon within this process: what it opens, whom it lets in, how it ends. */
final class BlipServerIT {
  @TempDir Path folder;

  @Test
  void demandsAKeyWhereKeysAreSet() throws Exception {
    try (BlipServer server = start(Map.of("allowed_api_keys", "dev-key-1,dev-key-2"));
        RawClient client = RawClient.greeted(server.port())) {
      client.publish("demo", 0, new byte[1]);
      assertThat(client.read().code()).isEqualTo(401);
      assertThat(client.auth("dev-key-3").code()).isEqualTo(401);
      assertThat(client.auth("dev-key-2").type()).isEqualTo(RawClient.ACK);
      assertThat(client.subscribe("demo")).isPositive();
    }
  }

  @Test
  void servesMetricsToAClientThatHasClosedItsOutput() throws Exception {
    try (BlipServer server = start(Map.of())) {
      for (int i = 0; i < 10; i++) {
        try (Socket netcat = new Socket(NetUtil.LOCALHOST4, server.httpPort().orElseThrow())) {
          String request = "GET /metrics HTTP/1." + i % 2 + "\r\nHost: localhost\r\n\r\n";
          netcat.getOutputStream().write(request.getBytes(UTF_8));
          netcat.shutdownOutput();
          assertThat(netcat.getInputStream().readAllBytes())
              .asString(UTF_8)
              .contains("process_start_time_seconds");
        }
      }
    }
  }

  @Test
  void answersOnBothLoopbacksUnlessAnAddressIsSet() throws Exception {
    assumeTrue(canListen(NetUtil.LOCALHOST6), "this machine has no IPv6");
    try (BlipServer server = start(Map.of());
        Socket six = new Socket(NetUtil.LOCALHOST6, server.port());
        RawClient four = RawClient.greeted(server.port())) {
      six.getOutputStream().write("*1\r\n$4\r\nPING\r\n".getBytes(UTF_8));
      assertThat(six.getInputStream().readNBytes(5)).asString(UTF_8).isEqualTo("+PONG");
      assertThat(four.ping().correlation()).isEqualTo(6);
    }
    try (BlipServer server = start(Map.of("server.bind_addr", "127.0.0.1"));
        ServerSocket free = new ServerSocket(server.port(), 1, NetUtil.LOCALHOST6)) {
      assertThat(free.isBound()).isTrue();
    }
  }

  @Test
  void startsWhenAnotherProgramHasItsPortOnTheIpv6Loopback() throws Exception {
    assumeTrue(canListen(NetUtil.LOCALHOST6), "this machine has no IPv6");
    int port;
    try (ServerSocket probe = new ServerSocket(0)) {
      port = probe.getLocalPort();
    }
    try (ServerSocket other = new ServerSocket(port, 1, NetUtil.LOCALHOST6);
        BlipServer server = start(Map.of("server.port", "" + other.getLocalPort()));
        RawClient client = RawClient.greeted(server.port())) {
      assertThat(client.ping().correlation()).isEqualTo(6);
    }
  }

  @Test
  void aListenerOnTheIpv6LoopbackReplacesTheAutomaticOne() throws Exception {
    assumeTrue(canListen(NetUtil.LOCALHOST6), "this machine has no IPv6");
    int port;
    try (ServerSocket probe = new ServerSocket(0)) {
      port = probe.getLocalPort();
    }
    Map<String, String> options =
        Map.of(
            "server.port",
            "" + port,
            "listener",
            "redis://[::1]:" + port,
            "server.trusted_proxies",
            "127.0.0.1");
    try (BlipServer server = start(options);
        Socket six = new Socket(NetUtil.LOCALHOST6, port);
        RawClient four = RawClient.greeted(server.port())) {
      six.getOutputStream().write("*1\r\n$4\r\nPING\r\n".getBytes(UTF_8));
      assertThat(six.getInputStream().readNBytes(5)).asString(UTF_8).isEqualTo("+PONG");
      assertThat(four.ping().correlation()).isEqualTo(6);
    }
    assertThat(ServerConfig.load(Optional.empty(), Map.of(), options).gateway().trustedProxies())
        .noneMatch(range -> range.contains(NetUtil.LOCALHOST6));
  }

  @Test
  void aTrustedProxyOnTheLoopbackMayComeOverIpv6() throws Exception {
    Map<String, String> options = Map.of("server.trusted_proxies", "127.0.0.1");

    assertThat(ServerConfig.load(Optional.empty(), Map.of(), options).gateway().trustedProxies())
        .anyMatch(range -> range.contains(NetUtil.LOCALHOST6));
  }

  private static boolean canListen(InetAddress address) {
    try (ServerSocket socket = new ServerSocket(0, 1, address)) {
      return socket.isBound();
    } catch (IOException e) {
      return false;
    }
  }

  @Test
  void refusesLargerMessagesThanConfigured() throws Exception {
    try (BlipServer server = start(Map.of("server.max_message_size_bytes", "100"));
        RawClient client = RawClient.greeted(server.port())) {
      client.publish("demo", 0, new byte[101]);
      assertThat(client.read().type()).isEqualTo(RawClient.NACK);
      client.publish("demo", 0, new byte[100]);
      assertThat(client.ping().correlation()).isEqualTo(6);
    }
  }

  @Test
  void closesConnectionsBeyondTheLimit() throws Exception {
    try (BlipServer server = start(Map.of("server.max_connections", "1"));
        RawClient first = RawClient.greeted(server.port());
        RawClient second = new RawClient(server.port())) {
      assertThat(second.ended()).isTrue();
      assertThat(first.ping().correlation()).isEqualTo(6);
      assertThat(get(server, "/metrics").body())
          .contains("blipmq_connections 1\n", "blipmq_connections_refused_total 1\n");
    }
  }

  @Test
  void closesConnectionsThatDoNotIntroduceThemselves() throws Exception {
    try (BlipServer server = start(Map.of("server.hello_timeout_ms", "50"));
        RawClient mute = new RawClient(server.port())) {
      assertThat(mute.ended()).isTrue();
    }
  }

  @Test
  void keepsWhatTheJournalHolds() throws Exception {
    try (BlipServer server = start(Map.of());
        RawClient client = RawClient.greeted(server.port())) {
      long subscription = client.subscribe("demo");
      client.publish("demo", 1, new byte[3]);
      client.ping();
      assertThat(client.poll(subscription).type()).isEqualTo(RawClient.PUBLISH);
    }
    try (BlipServer server = start(Map.of())) {
      assertThat(get(server, "/metrics").body()).contains("\ntopics 1\n");
    }
    try (BlipServer server = start(Map.of("wal.enabled", "false"))) {
      assertThat(get(server, "/metrics").body()).contains("\ntopics 0\n");
    }
  }

  @Test
  void makesNoTopicsWhereThatIsConfigured() throws Exception {
    try (BlipServer server = start(Map.of("queues.auto_create_topics", "false"));
        RawClient client = RawClient.greeted(server.port())) {
      client.publish("demo", 0, new byte[1]);
      assertThat(client.read().type()).isEqualTo(RawClient.NACK);
    }
  }

  @Test
  void saysWhichPortIsInUseAndLeavesNothingOpen() throws Exception {
    try (ServerSocket other = new ServerSocket(0, 1, InetAddress.getLoopbackAddress())) {
      String taken = String.valueOf(other.getLocalPort());

      CompletableFuture<Void> hangsUp = CompletableFuture.runAsync(() -> hangUp(other));
      assertThatThrownBy(() -> start(Map.of("server.port", taken)))
          .isInstanceOf(StartFailedException.class)
          .hasMessage(
              "cannot listen on 127.0.0.1:%s: the port is in use; stop the program that uses it, or set"
                      .formatted(taken)
                  + " another server.port");
      hangsUp.get(30, TimeUnit.SECONDS);
      assertThatThrownBy(
              () -> start(Map.of("tls.certificates", "none.pem", "tls.keys", "none.pem")))
          .isInstanceOf(StartFailedException.class)
          .hasMessageContaining("none.pem: no such file");
      assertThatThrownBy(() -> start(Map.of("tls.client_ca", "ca.pem")))
          .isInstanceOf(StartFailedException.class)
          .hasMessageContaining("TLS has 0 certificates and 0 keys");
      assertThat(folder).isEmptyDirectory();
    }
    start(Map.of()).close();
  }

  private static void hangUp(ServerSocket listener) {
    try {
      listener.accept().close();
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  @Test
  void aSecondOneSaysThatABrokerIsAlreadyRunningHere() throws Exception {
    try (BlipServer first = start(Map.of("allowed_api_keys", "k"))) {
      Map<String, String> same =
          Map.of(
              "server.port", String.valueOf(first.port()),
              "metrics.port", String.valueOf(first.httpPort().orElseThrow()));

      assertThatThrownBy(() -> start(same))
          .isInstanceOf(StartFailedException.class)
          .hasMessageStartingWith("a broker is already running here, on 127.0.0.1:" + first.port());
    }
  }

  @Test
  void startsWithoutMetricsWhereTheirPortIsInUse() throws Exception {
    try (ServerSocket other = new ServerSocket(0, 1, InetAddress.getLoopbackAddress());
        BlipServer server = start(Map.of("metrics.port", String.valueOf(other.getLocalPort())));
        RawClient client = RawClient.greeted(server.port())) {
      assertThat(server.httpPort()).isEmpty();
      assertThat(client.ping().correlation()).isEqualTo(6);
    }
  }

  @Test
  void saysWhyTheJournalCannotBeOpened() throws Exception {
    Path file = Files.writeString(folder.resolve("file"), "x");

    try (BlipServer server = start(Map.of())) {
      assertThat(server.httpPort()).isPresent();
      assertThatThrownBy(() -> start(Map.of()))
          .isInstanceOf(StartFailedException.class)
          .hasMessageContaining(folder.resolve("wal").toString())
          .hasMessageNotContaining("\n");
    }
    assertThatThrownBy(() -> start(Map.of("wal.path", file.toString())))
        .isInstanceOf(StartFailedException.class)
        .hasMessageContaining(file.toString())
        .hasMessageNotContaining("\n");
  }

  @Test
  void letsDeliveriesSettleBeforeItEnds() throws Exception {
    BlipServer server = start(Map.of("server.shutdown_timeout_ms", "60000"));
    try (RawClient client = RawClient.greeted(server.port())) {
      long subscription = client.subscribe("demo");
      client.publish("demo", 1, new byte[3]);
      client.ping();
      long tag = client.poll(subscription).correlation();

      CompletableFuture<Void> ended = CompletableFuture.runAsync(server::close);
      await().until(() -> get(server, "/readyz").statusCode() == 503);
      assertThat(get(server, "/readyz").body()).contains("the broker is stopping");
      assertThat(get(server, "/healthz").statusCode()).isEqualTo(200);
      await().until(() -> isRefused(server.port()));
      client.publish("demo", 0, new byte[3]);
      assertThat(client.read().code()).isEqualTo(503);
      assertThat(ended).isNotDone();

      client.ack(subscription, tag);
      ended.get(30, TimeUnit.SECONDS);
      assertThat(client.ended()).isTrue();
    } finally {
      server.close();
    }
  }

  @Test
  void waitsNoLongerThanConfigured() throws Exception {
    BlipServer server = start(Map.of("server.shutdown_timeout_ms", "50"));
    try (RawClient client = RawClient.greeted(server.port())) {
      long subscription = client.subscribe("demo");
      client.publish("demo", 1, new byte[3]);
      client.ping();
      client.poll(subscription);

      server.close();
      assertThat(client.ended()).isTrue();
    }
  }

  @Test
  void aStormOfLoginsDegradesHealth(@TempDir Path folder) throws Exception {
    Path users = Files.writeString(folder.resolve("passwd"), PasswordHash.line("u", "p"));
    try (BlipServer server = start(Map.of("auth.password_file", users.toString()))) {
      await()
          .untilAsserted(() -> {
            for (int i = 0; i < 10; i++) {
              try (RawClient device = new RawClient(server.port())) {
                device.write("\20\23\0\4MQTT\4\302\0\0\0\1c\0\1u\0\1x");
              }
            }
            assertThat(get(server, "/healthz").body())
                .contains("\"degraded\"", "\"logins\":{\"reason\":", "before their turn");
          });
    }
  }

  @Test
  void answersNothingButItsPagesOnTheirPort() throws Exception {
    try (BlipServer server = start(Map.of())) {
      HttpResponse<String> metrics = get(server, "/metrics");
      assertThat(metrics.headers().firstValue("content-type"))
          .hasValue("text/plain; version=0.0.4; charset=utf-8");
      assertThat(get(server, "/healthz").body()).startsWith("{\"status\":\"ok\"");
      assertThat(get(server, "/api/v1/topics").statusCode()).isEqualTo(404);
    }
  }

  private BlipServer start(Map<String, String> options) throws Exception {
    Map<String, String> all = new HashMap<>(options);
    all.putIfAbsent("server.port", "0");
    all.putIfAbsent("metrics.port", "0");
    all.putIfAbsent("wal.path", folder.resolve("wal").toString());
    return BlipServer.start(ServerConfig.load(Optional.empty(), Map.of(), all));
  }

  private static boolean isRefused(int port) {
    try (Socket socket = new Socket(InetAddress.getLoopbackAddress(), port)) {
      return !socket.isConnected();
    } catch (IOException e) {
      return true;
    }
  }

  private static HttpResponse<String> get(BlipServer server, String path) throws Exception {
    int port = server.httpPort().orElseThrow();
    HttpRequest request =
        HttpRequest.newBuilder(URI.create("http://127.0.0.1:" + port + path))
            .timeout(Duration.ofSeconds(30))
            .build();
    try (HttpClient client = HttpClient.newHttpClient()) {
      return client.send(request, HttpResponse.BodyHandlers.ofString());
    }
  }
}
