package io.blipmq.gateway;

import static java.nio.charset.StandardCharsets.ISO_8859_1;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.blipmq.api.internal.PemFiles;
import io.blipmq.gateway.connection.auth.Authenticator;
import io.blipmq.gateway.connection.auth.Principal;
import io.blipmq.gateway.connection.config.AddressRange;
import io.blipmq.testkit.tls.CertificateFiles;
import io.blipmq.wire.ClientFrame;
import io.blipmq.wire.ServerFrame;
import io.netty.handler.ssl.JdkSslContext;
import io.netty.handler.ssl.SslContextBuilder;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.net.SocketException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.function.UnaryOperator;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** A node that follows relays its clients to the node that leads. */
final class RelayIT {
  private static final Duration LONG = Duration.ofSeconds(45);
  private static final String WHO = "GET /who HTTP/1.1\r\nHost: x\r\nConnection: close\r\n\r\n";
  private static final Authenticator KEYS = keys("key");

  @TempDir static Path folder;
  private static CertificateFiles nodes;
  private static CertificateFiles device;

  private final List<AutoCloseable> opened = new ArrayList<>();

  @BeforeAll
  static void makeCertificates() {
    nodes = CertificateFiles.make(folder, "nodes", "EC");
    device = CertificateFiles.make(folder, "device", "EC");
  }

  @AfterEach
  void close() throws Exception {
    for (AutoCloseable each : opened.reversed()) {
      each.close();
    }
  }

  private static Authenticator keys(String... known) {
    return new Authenticator() {
      @Override
      public boolean required() {
        return true;
      }

      @Override
      public Optional<Principal> authenticate(String apiKey) {
        return Optional.of(Principal.ANYONE).filter(anyone -> List.of(known).contains(apiKey));
      }
    };
  }

  private <T extends AutoCloseable> T open(T resource) {
    opened.add(resource);
    return resource;
  }

  private RunningNode node(String name) {
    return open(new RunningNode(name));
  }

  private RunningNode node(
      String name, UnaryOperator<GatewayConfig> configure, Authenticator keys) {
    return open(new RunningNode(name, configure, keys, Optional.empty(), LONG));
  }

  private RunningNode node(
      String name, UnaryOperator<GatewayConfig> configure, Optional<TlsConfig> tls) {
    return open(new RunningNode(name, configure, Authenticator.OPEN, tls, LONG));
  }

  private static TlsConfig tls(CertificateFiles own, CertificateFiles trusted) {
    return new TlsConfig(
        List.of(own.certificate()), List.of(own.key()), Optional.of(trusted.certificate()));
  }

  private Socket socket(int port) throws IOException {
    Socket socket = open(new Socket(InetAddress.getLoopbackAddress(), port));
    socket.setSoTimeout((int) LONG.toMillis());
    return socket;
  }

  /** All that is answered until the connection ends. */
  private static String ask(Socket socket, String request) throws IOException {
    ByteArrayOutputStream answer = new ByteArrayOutputStream();
    socket.getOutputStream().write(request.getBytes(ISO_8859_1));
    try {
      socket.getInputStream().transferTo(answer);
    } catch (SocketException reset) {
      // An end like any other.
    }
    return answer.toString(ISO_8859_1);
  }

  // ---- relaying

  @Test
  void redisClientsAreRelayedAndSentinelNamesTheLeader() throws IOException {
    RunningNode leader = node("n1").lead();
    RedisPeer relayed = open(new RedisPeer(node("n2").follow(leader).port()));
    RedisPeer direct = open(new RedisPeer(leader.port()));
    relayed.is("SENTINEL GET-MASTER-ADDR-BY-NAME any", "[leader, 7878]");
    direct.is("SENTINEL GET-MASTER-ADDR-BY-NAME any", "[leader, 7878]");
    relayed.call("LPUSH jobs one");
    direct.is("RPOP jobs", "one");
  }

  @Test
  void clientsOfEveryProtocolReachTheLeader() throws Exception {
    RunningNode leader = node("n1").lead();
    int port = node("n2").follow(leader).port();
    MqttPeer mqtt = open(MqttPeer.five(port, "a")).subscribe("t", "00");
    Lines lines = open(Lines.connect(port)).done(Lines.subscribe("u"));
    WebSocketPeer page = open(WebSocketPeer.open(port, "/", "blipmq.jsonlines"));
    open(Peer.polling(port));

    open(new HttpPeer(port)).post("/api/v1/topics/t/messages", "hello").expect(200);
    String sent = Lines.sendAll("u", "there");
    assertThat(page.text(sent).next()).contains("true");

    assertThat(mqtt.receive().payload()).isEqualTo("hello");
    lines.expect(Lines.delivered(sent, 0));
  }

  @Test
  void theJavaClientIsSentToTheLeader() throws Exception {
    Peer peer = open(Peer.connect(node("n2").follow(node("n1").lead()).port()));
    peer.send(7, new ClientFrame.Hello(2)).expectNack(7, 421, "leader:7878").expectClosed();
  }

  @Test
  void aNativeClientThatBeginsWithVersionZeroIsRelayed() throws Exception {
    Peer peer = open(Peer.connect(node("n2").follow(node("n1").lead()).port()));
    peer.send(7, new ClientFrame.Hello(0)).send(8, new ClientFrame.Hello(2));
    peer.expectNack(7, 426, "unsupported protocol version").expect(8, ServerFrame.Welcome.class);
  }

  @Test
  void theLeaderSeesTheClientAndItsListenerAndNeverAsLocal() throws Exception {
    RunningNode leader = node("n1").lead();
    RunningNode follower =
        node(
            "n2",
            config -> config.with(Listener.fixed(RunningNode.ANY, "http")),
            Authenticator.OPEN);
    Socket client = socket(follower.follow(leader).port(1));

    assertThat(ask(client, WHO))
        .endsWith(
            "<peer=/127.0.0.1:%d listener=/127.0.0.1:%d certificate= via=n2 local=false>"
                .formatted(client.getLocalPort(), follower.port(1)));
    assertThat(ask(socket(leader.port()), WHO)).endsWith("via= local=true>");
  }

  @Test
  void aClientBehindAProxyAndAFollowerKeepsItsAddress() throws Exception {
    List<AddressRange> proxies = List.of(AddressRange.parse("127.0.0.1").orElseThrow());
    RunningNode follower =
        node(
            "n2",
            config ->
                config
                    .withTrustedProxies(proxies)
                    .with(Listener.auto(RunningNode.ANY).withProxyProtocol(true)),
            Authenticator.OPEN);
    Socket proxy = socket(follower.follow(node("n1").lead()).port(1));
    assertThat(ask(proxy, "PROXY TCP4 192.0.2.7 10.0.0.1 51402 7878\r\n" + WHO))
        .contains("peer=/192.0.2.7:51402 ");
  }

  @Test
  void theFollowersListenerDecidesWhoNeedsAKey() throws Exception {
    RunningNode leader = node("n1", config -> config, KEYS).lead();
    RunningNode follower =
        node("n2", config -> config.with(Listener.auto(RunningNode.ANY).withAnonymous(true)), KEYS)
            .follow(leader);
    String path = "/api/v1/topics/t/messages";
    HttpPeer keyed = open(new HttpPeer(follower.port()));
    keyed.post(path, "x").expect(401);
    keyed.post(path, "x", "Authorization", "Bearer key").expect(200);
    open(new HttpPeer(follower.port(1))).post(path, "x").expect(200);
  }

  @Test
  void aLeaderWithoutKeysDoesNotOpenAFollowerThatHasThem() throws Exception {
    RunningNode follower = node("n2", config -> config, KEYS).follow(node("n1").lead());
    assertThat(ask(socket(follower.port()), WHO)).isEmpty();
  }

  @Test
  void aFollowerDescribesItselfAndThenCloses() throws Exception {
    int port = node("n2").follow(node("n1").lead()).port();
    assertThat(ask(socket(port), "GET /own HTTP/1.1\r\nHost: x\r\n\r\n")).endsWith("\r\n\r\nn2");
    // Without keys, only a direct connection gets the console.
    assertThat(ask(socket(port), "GET /console/ HTTP/1.1\r\nHost: x\r\n\r\n"))
        .contains(" 307 ", "//leader:7878/console/");
  }

  @Test
  void aFollowerLeavesAKeyThatItDoesNotKnowToTheLeader() throws Exception {
    RunningNode leader = node("n1", config -> config, keys("key", "added-at-run-time")).lead();
    int port = node("n2", config -> config, KEYS).follow(leader).port();
    String request = "GET /own%s HTTP/1.1\r\nHost: x\r\nConnection: close\r\n%s\r\n";
    for (String key : List.of("key", "added-at-run-time")) {
      for (String asked :
          List.of(
              request.formatted("", "Authorization: Bearer " + key + "\r\n"),
              request.formatted("?access_token=" + key, ""))) {
        assertThat(ask(socket(port), asked)).endsWith(key.equals("key") ? "n2" : "n1");
      }
    }
  }

  @Test
  void aClientThatSendsAndClosesAtOnceIsAnsweredInFull() throws Exception {
    RunningNode follower = node("n2");
    Socket client = socket(follower.port());
    client
        .getOutputStream()
        .write((Lines.sendAll("t", "x") + "\n").repeat(200).getBytes(ISO_8859_1));
    client.shutdownOutput();
    await().atMost(LONG).until(() -> follower.relayed() == 1);
    RunningNode leader = node("n1").lead();
    Lines reader = open(Lines.connect(leader.port())).done(Lines.subscribe("t"));

    follower.follow(leader);

    for (int i = 0; i < 200; i++) {
      reader.expect(Lines.delivered(Lines.sendAll("t", "x"), i));
    }
    assertThat(new String(client.getInputStream().readAllBytes(), ISO_8859_1))
        .startsWith(Lines.SUCCESS);
    await().atMost(LONG).until(() -> follower.relayed() == 0);
  }

  @Test
  @Tag("slow")
  void aSlowReaderGetsEverythingInOrder() throws Exception {
    RunningNode leader = node("n1").lead();
    int port = node("n2").follow(leader).port();
    Lines reader = open(Lines.connect(port, 4_096)).done(Lines.subscribe("t"));
    Lines writer = open(Lines.connect(port));
    String large = Lines.sendAll("t", "x".repeat(200_000));
    for (int i = 0; i < 50; i++) {
      writer.done(large);
    }
    for (int i = 0; i < 50; i++) {
      reader.expect(Lines.delivered(large, i));
    }
  }

  // ---- elections

  @Test
  void connectionsAreHeldUntilSomebodyLeads() throws Exception {
    RunningNode node = node("n2");
    RunningNode deposed = node("n1").lead();
    deposed.abort();
    node.follow(deposed);
    CompletableFuture<HttpPeer.Answer> answer =
        open(new HttpPeer(node.port())).later("POST", "/api/v1/topics/t/messages", "x");
    await().atMost(LONG).until(() -> node.relayed() == 1);

    node.lead();

    answer.get().expect(200);
  }

  @Test
  void relayedConnectionsCloseWhenTheLeadMovesThoughTheOldLeaderIsSilent() throws Exception {
    RunningNode follower = node("n2").follow(node("n1").lead());
    Lines before = open(Lines.connect(follower.port())).done(Lines.subscribe("t"));
    RunningNode next = node("n3").lead();
    Lines reader = open(Lines.connect(next.port())).done(Lines.subscribe("t"));

    follower.follow(next);

    before.expectClosed();
    open(Lines.connect(follower.port())).done(Lines.sendAll("t", "x"));
    reader.expect(Lines.delivered(Lines.sendAll("t", "x"), 0));
  }

  @Test
  void relayedConnectionsCloseWithTheLeadersGateway() throws Exception {
    RunningNode leader = node("n1").lead();
    RunningNode follower = node("n2").follow(leader);
    Lines lines = open(Lines.connect(follower.port())).done(Lines.subscribe("t"));
    leader.abort();
    lines.expectClosed();
    await().atMost(LONG).until(() -> follower.relayed() == 0);
  }

  @Test
  void withoutALeaderOnlyClientsThatTryAgainAreRefused() throws Exception {
    int port =
        open(new RunningNode(
                "n2",
                config -> config,
                Authenticator.OPEN,
                Optional.empty(),
                Duration.ofMillis(50)))
            .port();
    assertThat(ask(socket(port), WHO)).contains(" 503 ", "has no leader");
    assertThat(ask(socket(port), "GET /t HTTP/1.1\r\nAccept: text/event-stream\r\n\r\n")).isEmpty();
    assertThat(ask(socket(port), "\020\015\0\4MQTT\4\2\0\0\0\1a")).isEmpty();
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void anElectedNodeWhoseBrokerIsStartingDoesNotRedirectToItself(boolean relay) throws Exception {
    RunningNode node =
        open(
            new RunningNode(
                "n1",
                config -> config.withRelay(relay),
                Authenticator.OPEN,
                Optional.empty(),
                Duration.ofMillis(50)));
    node.follow(node);

    // Java's HttpURLConnection asks for HTML by default.
    HttpPeer.Answer answer =
        open(new HttpPeer(node.port())).get("/api/v1/events?topics=t", "Accept", "text/html,*/*");

    assertThat(answer.expect(503).headers().firstValue("retry-after")).hasValue("1");
  }

  @Test
  void aBrowserOnAConnectionFromBeforeAnElectionGetsAPageThatReloads() throws Exception {
    RunningNode node =
        node("n2", config -> config.withRelay(false), Optional.empty()).follow(node("n1"));
    HttpPeer http = open(new HttpPeer(node.port()));
    http.get("/api/v1/topics").expect(307);

    node.lead();

    assertThat(http.get("/", "Accept", "text/html,*/*").expect(503).body())
        .contains("location.reload()");
    http.get("/api/v1/topics").expect(200);
  }

  @Test
  void aConnectionFromBeforeAnElectionEndsSoThatTheNextOneReachesTheBroker() throws Exception {
    RunningNode node =
        node("n2", config -> config.withRelay(false), Optional.empty()).follow(node("n1"));
    HttpPeer http = open(new HttpPeer(node.port()));
    http.get("/api/v1/topics").expect(307);

    node.lead();

    http.get("/api/v1/topics").expect(503);
    http.get("/api/v1/topics").expect(200);
  }

  @Test
  void clientsAreRedirectedToALeaderThatCannotRelay() throws Exception {
    ServerSocket older = open(new ServerSocket(0, 1, InetAddress.getLoopbackAddress()));
    int port = node("n2").follow(older.getLocalPort()).port();
    var answer = open(new HttpPeer(port)).later("POST", "/api/v1/topics/t/messages", "x");
    // gRPC begins with HTTP/2's SETTINGS.
    open(older.accept()).getOutputStream().write(new byte[] {0, 0, 0, 4, 0, 0, 0, 0, 0});
    answer.get().expect(307);
  }

  // ---- trust

  @Test
  void aClientPortTakesNoClaim() throws Exception {
    RunningNode leader = node("n1").lead();
    assertThat(ask(socket(leader.port()), "BLIPRLY1C\nquit\n")).doesNotStartWith("R");
  }

  @ParameterizedTest
  @ValueSource(strings = {"BLIPRLY2C", "BLIPRLY1X", "BLIPRLY1Cearly"})
  void aWrongGreetingIsClosed(String greeting) throws Exception {
    assertThat(ask(socket(node("n1").lead().nodePort()), greeting)).isEmpty();
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void aTlsConnectionIsRelayedOverTlsWithItsCertificate(boolean authority) throws Exception {
    Optional<TlsConfig> between = Optional.of(tls(nodes, nodes)).filter(files -> authority);
    UnaryOperator<GatewayConfig> certificates = config -> config.withTls(tls(nodes, device));
    ByteArrayOutputStream crossed = new ByteArrayOutputStream();
    RunningNode follower =
        node("n2", certificates, between)
            .follow(tap(node("n1", certificates, between).lead(), crossed));
    PemFiles.Identity own = PemFiles.identity(device.certificate(), device.key());
    JdkSslContext context =
        (JdkSslContext)
            SslContextBuilder.forClient()
                .keyManager(own.key(), own.chain())
                .trustManager(PemFiles.certificates(nodes.certificate()))
                .build();
    Socket client =
        context
            .context()
            .getSocketFactory()
            .createSocket(socket(follower.port()), "127.0.0.1", follower.port(), true);

    assertThat(ask(client, WHO)).contains("certificate=CN=device via=n2 ");
    assertThat(crossed.toString(ISO_8859_1))
        .startsWith("BLIPRLY1T")
        .doesNotContain("/who", "device");

    assertThat(ask(socket(follower.port()), WHO)).contains("certificate= via=n2 ");
    assertThat(crossed.toString(ISO_8859_1).contains("/who")).isEqualTo(!authority);
  }

  @Test
  void withAnAuthorityOnlyItsNodesMayRelay() throws Exception {
    RunningNode leader = node("n1", config -> config, Optional.of(tls(nodes, nodes))).lead();
    assertThat(ask(socket(leader.nodePort()), "BLIPRLY1C")).isEmpty();
    RunningNode stranger =
        node("n2", config -> config, Optional.of(tls(device, nodes))).follow(leader);
    assertThat(ask(socket(stranger.port()), WHO)).isEmpty();
    RunningNode wary = node("n3", config -> config, Optional.of(tls(nodes, device))).follow(leader);
    assertThat(ask(socket(wary.port()), WHO)).isEmpty();
  }

  /** A port that leads to the node's port between nodes, and records both directions. */
  private int tap(RunningNode node, ByteArrayOutputStream crossed) throws IOException {
    ServerSocket tap = open(new ServerSocket(0, 8, InetAddress.getLoopbackAddress()));
    Thread.ofVirtual()
        .start(() -> {
          try {
            while (true) {
              Socket from = tap.accept();
              Socket to = new Socket(InetAddress.getLoopbackAddress(), node.nodePort());
              Thread.ofVirtual().start(() -> copy(from, to, crossed));
              Thread.ofVirtual().start(() -> copy(to, from, crossed));
            }
          } catch (IOException closed) {
            // The test is over.
          }
        });
    return tap.getLocalPort();
  }

  private static void copy(Socket from, Socket to, ByteArrayOutputStream crossed) {
    try (to) {
      byte[] bytes = new byte[4_096];
      for (int count; (count = from.getInputStream().read(bytes)) >= 0; ) {
        crossed.write(bytes, 0, count);
        to.getOutputStream().write(bytes, 0, count);
      }
    } catch (IOException closed) {
      // The other direction has ended.
    }
  }
}
