package io.blipmq.gateway;

import static java.nio.charset.StandardCharsets.ISO_8859_1;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.blipmq.api.Ban;
import io.blipmq.api.Message;
import io.blipmq.gateway.connection.Cause;
import io.blipmq.gateway.connection.Incidents;
import io.blipmq.gateway.connection.auth.Authenticator;
import io.blipmq.gateway.connection.auth.BannedLogins;
import io.blipmq.gateway.connection.auth.LoginPolicy;
import io.blipmq.gateway.connection.auth.LoginReview;
import io.blipmq.gateway.connection.auth.Permissions;
import io.blipmq.gateway.connection.auth.Principal;
import io.blipmq.wire.FrameDescriptor;
import java.io.IOException;
import java.net.InetAddress;
import java.net.Socket;
import java.nio.ByteBuffer;
import java.time.Duration;
import java.time.Instant;
import java.time.InstantSource;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;
import tools.jackson.databind.JsonNode;

/** Bans, limits and the sender's header on every protocol, for a client that shows no key. */
@SuppressWarnings("NullAway.Init") // each test begins with start
final class LoginRulesIT {
  private static final String[] OPERATOR = {"Authorization", "Bearer operator"};
  private static final String MESSAGES = "/api/v1/topics/t/messages";
  private static final LoginPolicy SIGNED = new LoginPolicy(0, 0, 0, true);

  /** One message of {@link #LARGE} uses this up for longer than a test lasts. */
  private static final LoginPolicy BYTE_A_SECOND = new LoginPolicy(0, 1, 0, false);

  private static final String LARGE = "x".repeat(100);

  private final BannedLogins bans = new BannedLogins(InstantSource.system());
  private final List<AutoCloseable> opened = new ArrayList<>();
  private RunningGateway server;
  private HttpPeer http;

  /** The protocols that keep a connection. */
  enum Protocol {
    NATIVE_1,
    NATIVE_2,
    MQTT,
    REDIS,
    JSON_LINES,
    FLATBUFFERS
  }

  @FunctionalInterface
  private interface Publisher {
    void publish(String payload) throws IOException;
  }

  private void start(LoginPolicy policy) {
    var device =
        new Principal(
            "device", Permissions.of(List.of("#"), List.of("#"), false).withPolicy(policy));
    Authenticator keys =
        new Authenticator() {
          @Override
          public boolean required() {
            return true;
          }

          @Override
          public Optional<Principal> authenticate(String key) {
            return Optional.of(new Principal(key, Permissions.ALL))
                .filter(_ -> key.equals("operator"));
          }

          @Override
          public Optional<Principal> named(String name) {
            return Optional.of(device);
          }

          @Override
          public BannedLogins bans() {
            return bans;
          }
        };
    server =
        RunningGateway.with(
            keys.withoutKey(device),
            config ->
                config
                    .with(Listener.fixed(config.listeners().getFirst().bind(), "jsonlines"))
                    .with(Listener.fixed(config.listeners().getFirst().bind(), "flatbuffers")));
    http = keep(new HttpPeer(server.port()));
  }

  @AfterEach
  void close() throws Exception {
    for (AutoCloseable each : opened) {
      each.close();
    }
    server.close();
  }

  private <T extends AutoCloseable> T keep(T client) {
    opened.add(client);
    return client;
  }

  private int port(int listener) {
    return server.gateway().addresses().get(listener).getPort();
  }

  private Socket socket(String first) throws IOException {
    Socket socket = keep(new Socket(InetAddress.getLoopbackAddress(), server.port()));
    socket.setSoTimeout(30_000);
    return write(socket, first);
  }

  private static Socket write(Socket socket, String bytes) throws IOException {
    socket.getOutputStream().write(bytes.getBytes(ISO_8859_1));
    return socket;
  }

  private static String read(Socket socket, int bytes) throws IOException {
    return new String(socket.getInputStream().readNBytes(bytes), ISO_8859_1);
  }

  private static String packet(int first, String body) {
    return "" + (char) first + (char) body.length() + body;
  }

  private static String field(String text) {
    return "\0" + (char) text.length() + text;
  }

  private static String mqttConnect(String clientId, int keepAliveSeconds) {
    return packet(0x10, field("MQTT") + "\4\2\0" + (char) keepAliveSeconds + field(clientId));
  }

  private static String redis(String... words) {
    StringBuilder command = new StringBuilder("*" + words.length + "\r\n");
    for (String word : words) {
      command.append('$').append(word.length()).append("\r\n").append(word).append("\r\n");
    }
    return command.toString();
  }

  private Publisher connect(Protocol protocol) throws IOException {
    return switch (protocol) {
      case NATIVE_1 -> {
        Peer peer = keep(Peer.polling(server.port()));
        yield payload -> {
          byte[] body = ("\1" + field("t") + payload).getBytes(ISO_8859_1);
          var frame = ByteBuffer.allocate(13 + body.length).putInt(9 + body.length);
          peer.sendBytes(frame.put((byte) 3).putLong(7).put(body).array());
        };
      }
      case NATIVE_2 -> {
        Peer peer = keep(Peer.pushed(server.port()));
        yield payload -> Push.publish(peer, 7, "t", Message.of(payload));
      }
      case MQTT -> {
        Socket socket = socket(mqttConnect("c" + opened.size(), 0));
        yield payload -> write(socket, packet(0x30, field("t") + payload));
      }
      case REDIS -> {
        Socket socket = socket("");
        yield payload -> write(socket, redis("XADD", "t", "*", "payload", payload));
      }
      case JSON_LINES -> {
        Lines lines = keep(Lines.connect(port(1)));
        yield payload -> lines.send(Lines.sendAll("t", payload));
      }
      case FLATBUFFERS -> {
        Buffers buffers = keep(Buffers.connect(port(2)));
        yield payload -> buffers.publish("t", payload);
      }
    };
  }

  private List<JsonNode> stored() {
    JsonNode page = http.get(MESSAGES + "?from=earliest&max=1000&wait=1ms", OPERATOR).json();
    return page.path("messages").valueStream().toList();
  }

  private List<JsonNode> awaitStored(int count) {
    return await().until(this::stored, all -> all.size() == count);
  }

  private String connections() {
    return http.get("/api/v1/connections", OPERATOR).expect(200).body();
  }

  private void awaitIncident(Cause cause) {
    await()
        .until(() ->
            server.gateway().stats().incidents().counts().stream()
                .anyMatch(one -> one.cause() == cause && one.total() > 0));
  }

  private long incidents() {
    return server.gateway().stats().incidents().counts().stream()
        .mapToLong(Incidents.Count::total)
        .sum();
  }

  private void ban() {
    bans.set("device", new Ban("device", Instant.EPOCH, Optional.empty(), ""));
    server.gateway().reviewLogins(LoginReview.banning("device"));
  }

  // ---- the sender

  @ParameterizedTest
  @EnumSource
  void aMessageNamesItsSender(Protocol protocol) throws IOException {
    start(SIGNED);
    connect(protocol).publish("x");

    assertThat(awaitStored(1).getFirst().path("headers").path(Message.SENDER).asString())
        .isEqualTo("device");
  }

  @Test
  void aClaimedSenderIsReplacedOrRemoved() {
    start(SIGNED);
    String header = "Blipmq-Header-" + Message.SENDER;
    http.post(MESSAGES, "own", header, "another").expect(200);
    http.post(MESSAGES, "unsigned", header, "device", OPERATOR[0], OPERATOR[1]).expect(200);
    Message claimed = Message.builder("x").header("Blip-Sender", "another").build();
    Push.publish(keep(Peer.pushed(server.port())), 7, "t", Message.of("first"), claimed);

    assertThat(awaitStored(4))
        .extracting(one -> one.path("headers").properties().toString())
        .containsExactly(
            "[blip-sender=\"device\"]",
            "[]",
            "[blip-sender=\"device\"]",
            "[blip-sender=\"device\"]");
  }

  @Test
  void repeatedUserPropertiesCarryNoSenderButTheTrueOne() throws IOException {
    start(SIGNED);
    String claim = "\46" + field(Message.SENDER) + field("fake");
    Socket peer =
        socket(
            packet(0x10, field("MQTT") + "\5\2\0\0\0" + field("c"))
                + packet(0x82, "\0\1\0" + field("t") + "\0")
                + packet(0x30, field("t") + (char) (2 * claim.length()) + claim + claim + "END"));

    assertThat(readUntil(peer, "END"))
        .contains(Message.SENDER + field("device"))
        .doesNotContain("fake");
  }

  @Test
  void aStreamsFieldsCannotPoseAsTheSender() throws IOException {
    start(LoginPolicy.NONE);
    Socket peer =
        socket(
            redis("XADD", "t", "*", Message.SENDER, "fake")
                + redis("XADD", "t", "*", Message.SENDER, "fake", "last", "END")
                + redis("XRANGE", "t", "-", "+"));

    assertThat(readUntil(peer, "END")).doesNotContain(Message.SENDER);
  }

  private static String readUntil(Socket socket, String end) throws IOException {
    StringBuilder text = new StringBuilder();
    while (text.indexOf(end) < 0) {
      String next = read(socket, 1);
      assertThat(next).as("a byte after %s", text).isNotEmpty();
      text.append(next);
    }
    return text.toString();
  }

  // ---- rates

  @ParameterizedTest
  @EnumSource
  void aPublisherAboveItsRateIsSlowedAndLosesNothing(Protocol protocol) throws IOException {
    start(new LoginPolicy(100, 0, 0, false));
    List<String> payloads = IntStream.range(0, 121).mapToObj(i -> "m" + i).toList();
    long began = System.nanoTime();
    Publisher publisher = connect(protocol);
    for (String payload : payloads) {
      publisher.publish(payload);
    }

    assertThat(awaitStored(payloads.size()))
        .extracting(one -> one.path("payload").asString())
        .isEqualTo(payloads);
    assertThat(Duration.ofNanos(System.nanoTime() - began)).isGreaterThan(Duration.ofMillis(199));
  }

  @ParameterizedTest
  @EnumSource
  void aDebtHoldsBackEveryConnectionOfItsLogin(Protocol protocol) throws IOException {
    start(BYTE_A_SECOND);
    Publisher first = connect(protocol);
    first.publish(LARGE);
    awaitStored(1);
    first.publish("held");
    connect(protocol).publish("held too");

    await().until(() -> connections().split("has reached its limit", -1).length == 3);
    assertThat(stored()).hasSize(1);
  }

  @Test
  void aRequestAboveTheRateGets429AndStoresNothing() {
    start(BYTE_A_SECOND);
    String lines = "{\"topic\":\"t\",\"payload\":\"%s\"}\n".formatted(LARGE).repeat(2);
    String[] batch = {"Content-Type", "application/x-ndjson"};
    http.post("/api/v1/messages", lines, batch).expect(200);

    assertThat(http.post(MESSAGES, "x").expect(429).body()).contains("max_bytes_per_second 1");
    http.post("/api/v1/messages", lines, batch).expect(429);
    http.get(MESSAGES + "?from=earliest").expect(200);
    assertThat(stored()).hasSize(2);
  }

  @Test
  void aWillCountsAtConnectAndIsRefusedDuringADebt() throws IOException {
    start(BYTE_A_SECOND);
    String connect =
        packet(0x10, field("MQTT") + "\4\6\0\0" + field("c") + field("t") + field(LARGE));
    Socket first = socket(connect);
    assertThat(read(first, 4)).isEqualTo("\40\2\0\0");

    assertThat(read(socket(connect), 4)).isEqualTo("\40\2\0\3");
    assertThat(read(socket(mqttConnect("other", 0)), 4)).isEqualTo("\40\2\0\0");
    first.close();
    awaitStored(1);
  }

  @Test
  void neitherSideOfAHeldConnectionFindsItDead() throws IOException {
    start(BYTE_A_SECOND);
    String publish = packet(0x30, field("t") + LARGE);
    Socket mqtt = socket(mqttConnect("c", 1) + publish + publish);
    awaitStored(1);
    Peer frames = keep(Peer.pushed(server.port()));
    Push.publish(frames, 7, "t", Message.of("held"));

    assertThat(frames.read().type()).isEqualTo(FrameDescriptor.PING);
    // Answers come every half keep alive, so the fourth comes after the client's time is up.
    assertThat(read(mqtt, 12)).isEqualTo("\40\2\0\0" + "\320\0".repeat(4));
  }

  // ---- connections

  @ParameterizedTest
  @EnumSource
  void aConnectionBeyondTheLimitDoesNothing(Protocol protocol) throws Exception {
    start(new LoginPolicy(0, 0, 1, false));
    connect(protocol).publish("first");
    awaitStored(1);
    AutoCloseable first = opened.getLast();

    connect(protocol).publish("refused");
    awaitIncident(Cause.QUEUE_FULL);
    assertThat(http.post(MESSAGES, "refused").expect(429).body()).contains("at most 1 connection");

    first.close();
    await().until(() -> http.post(MESSAGES, "second").status() == 200);
    http.post(MESSAGES, "third").expect(200);
    assertThat(stored())
        .extracting(one -> one.path("payload").asString())
        .containsExactly("first", "second", "third");
  }

  @Test
  void aDeviceAtItsLimitReplacesItsOwnDeadConnection() throws IOException {
    start(new LoginPolicy(0, 0, 1, false));
    assertThat(read(socket(mqttConnect("c", 0)), 4)).isEqualTo("\40\2\0\0");

    assertThat(read(socket(mqttConnect("other", 0)), 4)).isEqualTo("\40\2\0\3");
    assertThat(read(socket(mqttConnect("c", 0)), 4)).isEqualTo("\40\2\0\0");
  }

  // ---- bans

  @ParameterizedTest
  @EnumSource
  void aBanEndsAConnectionAndKeepsTheNextOneOut(Protocol protocol) throws IOException {
    start(LoginPolicy.NONE);
    connect(protocol).publish("before");
    awaitStored(1);

    ban();
    await().until(() -> !connections().contains("\"device\""));
    awaitIncident(Cause.BANNED);
    long incidents = incidents();
    connect(protocol).publish("refused");

    await().until(() -> incidents() > incidents);
    assertThat(http.post(MESSAGES, "refused").expect(403).body()).contains("device is banned");
    assertThat(stored()).hasSize(1);
  }

  @ParameterizedTest
  @EnumSource(names = {"BANNED", "ADMINISTRATOR"})
  void theWaitingMessagesOfAClosedPublisherAreReportedAsDropped(Cause cause) throws IOException {
    start(BYTE_A_SECOND);
    String publish = packet(0x30, field("t") + LARGE);
    Socket device = socket(mqttConnect("c", 0) + publish);
    awaitStored(1);
    write(device, publish.repeat(2));
    await().until(() -> connections().contains("has reached its limit"));

    if (cause == Cause.BANNED) {
      ban();
    } else {
      http.send("DELETE", "/api/v1/connections?client=c", "", OPERATOR).expect(200);
    }

    await()
        .untilAsserted(() ->
            assertThat(server.gateway().stats().incidents().counts())
                .filteredOn(one -> one.action() == Incidents.Action.DROPPED && one.cause() == cause)
                .extracting(Incidents.Count::example)
                .singleElement()
                .asString()
                .endsWith("discarded at least 210 bytes"));
  }

  @Test
  void aBanOfTheListenersOwnLoginLeavesClientsWithKeysAlone() throws IOException {
    start(LoginPolicy.NONE);
    ban();
    Socket peer = socket(redis("LLEN", "l") + redis("AUTH", "operator") + redis("LLEN", "l"));

    assertThat(readUntil(peer, ":0")).contains("device is banned").contains("+OK");
  }
}
