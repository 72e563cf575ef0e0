package io.blipmq.connectors.bridge;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import io.blipmq.api.Message;
import io.blipmq.api.QoS;
import java.io.IOException;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Future;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** The packets of a whole connection, from CONNECT to its end. */
final class MqttPacketsIT {
  private static final MqttOptions V5 = MqttPeer.PATIENT.withVersion(MqttOptions.Version.V5);
  private static final MqttOptions V3 = MqttPeer.PATIENT.withVersion(MqttOptions.Version.V3_1_1);
  private static final MqttOptions HASTY = V5.withAckTimeout(Duration.ofMillis(20));

  private final MqttPeer peer = new MqttPeer();
  private final BlockingQueue<Incoming> received = new LinkedBlockingQueue<>();
  private CompletableFuture<String> ended;
  private MqttSession session;
  private MqttConnection connection;

  MqttPacketsIT() throws IOException {}

  @AfterEach
  void close() throws IOException {
    if (connection != null) {
      connection.close();
    }
    peer.close();
  }

  private Future<MqttConnection> connecting() {
    ended = new CompletableFuture<>();
    return MqttPeer.inBackground(() -> session.connect(received::add, ended));
  }

  /** Answers the next CONNECT, and returns its body. */
  private byte[] greet(String connack) throws IOException {
    peer.accept();
    MqttSocket.Packet connect = peer.read();
    assertThat(connect.first()).isEqualTo(0x10);
    peer.write(connack);
    return connect.body().array();
  }

  private byte[] connect(String connack) throws Exception {
    if (connection != null) {
      connection.close();
    }
    Future<MqttConnection> connecting = connecting();
    byte[] connect = greet(connack);
    connection = connecting.get();
    return connect;
  }

  private byte[] open(MqttOptions options, String... patterns) throws Exception {
    session = peer.session(options, patterns);
    return connect(options.version().equals(V3.version()) ? "2002 0000" : "2003 0000 00");
  }

  /** Completes with the reason of a refusal, or with an empty text. */
  private CompletableFuture<String> send(QoS qos) {
    var done = new CompletableFuture<String>();
    Message message = Message.builder("x").qos(qos).build();
    Sink sink = connection.sink();
    sink.send(new Incoming("t", message, done, () -> done.complete(""), done::complete));
    return done;
  }

  /** Sends MQTT 5 packets, and waits until the bridge has handled them. */
  private void handle(String packets) throws Exception {
    peer.write(packets + "3004 0001 'z' 00");
    assertThat(received.take().topic()).isEqualTo("z");
  }

  @Test
  void aBridgeThatOnlySendsAsksForNoSessionAndDisconnectsCleanly() throws Exception {
    String connect = "0004 'MQTT' 05 02 001E 0D 11 00000000 21 03E8 27 04000000 0008 'bridge-b'";
    assertThat(open(V5)).isEqualTo(MqttPeer.bytes(connect));
    assertThat(connection.subscribe()).isCompleted();
    connection.close();
    peer.expect(0xE0, "");
    assertThat(peer.in()).isEmpty();
  }

  @Test
  void aBridgeThatReceivesLogsInToALastingSession() throws Exception {
    session = peer.session(peer.remote().withLogin("u", "p"), V5.withClientId("c"), "a");
    String head = "0004 'MQTT' 05 C0 001E 0D 11 00093A80 21 03E8 27 04000000";
    assertThat(connect("2005 0000 02 2401"))
        .isEqualTo(MqttPeer.bytes(head + "0001 'c' 0001 'u' 0001 'p'"));
  }

  @Test
  void fallsBackToTheBridgeLevelAndThenToPlain311() throws Exception {
    session = peer.session(MqttPeer.PATIENT);
    Future<MqttConnection> connecting = connecting();
    assertThat(greet("2003 0084 00")).startsWith(MqttPeer.bytes("0004 'MQTT' 05"));
    assertThat(greet("2002 0002")).startsWith(MqttPeer.bytes("0004 'MQTT' 84"));
    assertThat(greet("2002 0000"))
        .isEqualTo(MqttPeer.bytes("0004 'MQTT' 04 02 001E 0008 'bridge-b'"));
    connection = connecting.get();
    assertThat(session.warnings.current()).containsOnlyKeys("downgraded");
    CompletableFuture<String> sent = send(QoS.AT_LEAST_ONCE);
    peer.expect(0x32, "0001 't' 0001 'x'");
    peer.write("4002 0001");
    assertThat(sent.get()).isEmpty();
  }

  @ParameterizedTest
  @CsvSource({
    "'', without an answer",
    "2001 00, is not MQTT",
    "4002 0000, is not MQTT",
    "2002 0001, does not speak MQTT 5",
    "2008 0087 05 1F 0002 'no', 'refused the connection, reason 0x87 (no)'",
    "2005 0000 02 2400, does not support QoS 1"
  })
  void explainsAFailedHandshakeAndClosesTheSocket(String connack, String why) throws Exception {
    session = peer.session(V5);
    Future<MqttConnection> connecting = connecting();
    greet(connack);
    peer.hangUp();
    assertThatThrownBy(connecting::get)
        .hasCauseInstanceOf(IOException.class)
        .hasMessageContaining(why);
    assertThat(peer.in().read()).isEqualTo(-1);
  }

  @ParameterizedTest
  @CsvSource({
    "'', closed the connection",
    "E000, 'ended the connection, reason 0x00'",
    "E007 8B 05 1F 0002 'up', reason 0x8B (up)",
    "E001 8E, reason 0x8E",
    "4001 00, malformed packet",
    "9004 0009 00 01, malformed packet",
    "5002 0001, packet of type 5",
    "30 81808020, packet of 67108865 bytes",
    "30 FFFFFFFF, packet of 268435455 bytes"
  })
  void explainsTheEndOfAConnectionAndClosesTheSocket(String packet, String why) throws Exception {
    open(V5);
    peer.write(packet);
    peer.hangUp();
    assertThat(ended.get()).endsWith(why);
    assertThat(peer.in().read()).isEqualTo(-1);
    assertThat(session.warnings.current().containsKey("name-shared")).isEqualTo(why.endsWith("8E"));
    assertThat(session.reconnectsSoon).isFalse();
  }

  @Test
  void aCloseByTheBrokerNamesTheUnconfirmedMessage() throws Exception {
    open(V5);
    CompletableFuture<String> sent = send(QoS.AT_LEAST_ONCE);
    peer.expect(0x32, "0001 't' 0001 00 'x'");
    peer.hangUp();
    assertThat(ended.get()).endsWith("while a message on t was unconfirmed");
    assertThat(sent).isNotDone();
  }

  @Test
  void resendsAfterAVagueRefusalAndPassesOnTheBrokersWords() throws Exception {
    open(V5);
    CompletableFuture<String> sent = send(QoS.AT_LEAST_ONCE);
    peer.expect(0x32, "0001 't' 0001 00 'x'");
    handle("4003 0001 80");
    assertThat(session.warnings.current().get("throttled")).contains("on t, reason 0x80.");
    assertThat(peer.read().first()).isEqualTo(0xC0);
    peer.write("D000");
    peer.expect(0x32, "0001 't' 0002 00 'x'");
    peer.write("4009 0002 87 05 1F 0002 'no'");
    assertThat(sent.get()).isEqualTo("the MQTT broker refused the message, reason 0x87 (no)");
  }

  @Test
  void reportsWeakSubscriptionsOnceAllAreAnswered() throws Exception {
    open(V5, "a", "$share/g/b", "c");
    CompletableFuture<Void> subscribed = connection.subscribe();
    peer.expect(0x82, "0001 00 0001 'a' 1D");
    peer.expect(0x82, "0002 00 000A '$share/g/b' 19");
    peer.expect(0x82, "0003 00 0001 'c' 1D");
    handle("9004 0003 00 00 9004 0001 00 80");
    assertThat(subscribed).isNotDone();
    handle("9004 0002 00 01");
    assertThat(subscribed).isCompleted();
    assertThat(session.warnings.current().get("subscription-refused")).contains("refuses a, or");
    assertThat(session.warnings.current().get("subscription-qos0")).contains("for c, so");
    assertThat(session.subscribed).isFalse();
  }

  @Test
  void eachOfManyPatternsHasItsOwnIdentifier() throws Exception {
    open(V3, IntStream.rangeClosed(101, 360).mapToObj(i -> "t" + i).toArray(String[]::new));
    var ignored = connection.subscribe();
    for (int id = 1; id <= 260; id++) {
      peer.expect(0x82, "%04X 0004 't%s' 01".formatted(id, 100 + id));
    }
  }

  @Test
  void repeatsARefusedSubscriptionUntilItIsGranted() throws Exception {
    open(HASTY, "a");
    var ignored = connection.subscribe();
    for (String code : List.of("80", "80", "01")) {
      peer.expect(0x82, "0001 00 0001 'a' 1D");
      handle("9004 0001 00" + code);
      assertThat(session.warnings.current().isEmpty()).isEqualTo(code.equals("01"));
    }
  }

  @Test
  void over311ItSubscribesAgainOnlyIfTheSessionIsLost() throws Exception {
    session = peer.session(V3, "a");
    for (String connack : List.of("2002 0100", "2002 0000")) {
      connect(connack);
      CompletableFuture<Void> subscribed = connection.subscribe();
      assertThat(subscribed).isNotDone();
      peer.expect(0x82, "0001 0001 'a' 01");
      peer.write("9003 0001 01");
      subscribed.get();

      connect("2002 0100");
      assertThat(connection.subscribe()).isCompleted();
    }
  }

  @ParameterizedTest
  @ValueSource(booleans = {true, false})
  void acknowledgesQos1MessagesInArrivalOrder(boolean v5) throws Exception {
    open(v5 ? V5 : V3, "#");
    peer.write(
        v5
            ? "3105 0001 'a' 00 'x' 3207 0001 'b' 8102 00 'y' 3A06 0001 'c' 0304 00"
            : "3104 0001 'a' 'x' 3206 0001 'b' 8102 'y' 3A05 0001 'c' 0304");
    List<Incoming> all = List.of(received.take(), received.take(), received.take());
    assertThat(all).map(Incoming::topic).containsExactly("a", "b", "c");
    assertThat(all).map(one -> one.message().text()).containsExactly("x", "y", "");
    assertThat(all).map(Incoming::isRetained).containsExactly(true, false, false);
    assertThat(all)
        .map(one -> one.message().qos())
        .containsExactly(QoS.AT_MOST_ONCE, QoS.AT_LEAST_ONCE, QoS.AT_LEAST_ONCE);

    all.get(0).settled().run();
    all.get(2).settled().run();
    all.get(1).refused().accept("no room");
    peer.expect(0x40, v5 ? "8102 80" : "8102");
    peer.expect(0x40, "0304");
  }

  @Test
  void closingEndsAReaderThatWaitsAtTheReceiveMaximum() throws Exception {
    open(V3, "a");
    var packets = IntStream.rangeClosed(1, 1_001).mapToObj(i -> "3205 0001 'a' %04X".formatted(i));
    peer.write(String.join("", packets.toList()));
    await().atMost(MqttPeer.LONG).until(() -> received.size() == 1_000);
    connection.close();
    assertThat(ended).succeedsWithin(MqttPeer.LONG);
  }

  @Test
  void aPingSettlesALoneQos0Message() throws Exception {
    open(HASTY);
    CompletableFuture<String> sent = send(QoS.AT_MOST_ONCE);
    peer.expect(0x30, "0001 't' 00 'x'");
    assertThat(peer.read().first()).isEqualTo(0xC0);
    assertThat(sent).isNotDone();
    peer.write("D000");
    assertThat(sent.get()).isEmpty();
  }

  @Test
  void eachSilentConnectionDoublesThePatienceOfTheNext() throws Exception {
    session = peer.session(HASTY);
    for (int millis : new int[] {20, 40}) {
      connect("2003 0000 00");
      long before = System.nanoTime();
      CompletableFuture<String> sent = send(QoS.AT_LEAST_ONCE);
      assertThat(ended.get()).matches(".* not confirm a message on t within " + millis + " ?ms");
      assertThat(System.nanoTime() - before).isGreaterThanOrEqualTo(millis * 1_000_000L);
      assertThat(sent).isNotDone();
      assertThat(session.throttle.window()).isOne();
      assertThat(session.warnings.current()).containsOnlyKeys("unconfirmed");
    }
  }

  @Test
  void waitsForAnswersThatMayBeBehindAnIncomingMessage() throws Exception {
    session = peer.session(HASTY, "a");
    ended = new CompletableFuture<>();
    var reading = new CompletableFuture<Incoming>();
    var resume = new CompletableFuture<Void>();
    Future<MqttConnection> connecting =
        MqttPeer.inBackground(() ->
            session.connect(
                one -> {
                  reading.complete(one);
                  resume.join();
                },
                ended));
    greet("2003 0000 00 3004 0001 'a' 00");
    connection = connecting.get();
    CompletableFuture<Void> subscribed;
    try {
      reading.get();
      subscribed = connection.subscribe();
      var any = CompletableFuture.anyOf(subscribed, send(QoS.AT_LEAST_ONCE), ended);
      assertThatThrownBy(() -> any.get(80, TimeUnit.MILLISECONDS))
          .isInstanceOf(TimeoutException.class);
    } finally {
      resume.complete(null);
    }
    subscribed.get();
    assertThat(ended.get()).contains("did not confirm");
    assertThat(session.warnings.current()).containsKey("subscription-refused");
  }

  @Test
  void pingsThreeTimesInTheKeepAliveThatTheBrokerAsksFor() throws Exception {
    session = peer.session(V5);
    long before = System.nanoTime();
    connect("2006 0000 03 13 0001");
    assertThat(peer.in().readNBytes(4)).isEqualTo(MqttPeer.bytes("C000 C000"));
    // With the bridge's own keep-alive, two pings would take 20 seconds.
    assertThat(Duration.ofNanos(System.nanoTime() - before))
        .isBetween(Duration.ofMillis(333), Duration.ofSeconds(19));
  }
}
