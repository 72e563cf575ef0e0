package io.blipmq.connectors.bridge;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import io.blipmq.api.Message;
import io.blipmq.api.QoS;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** Runs a publisher on the test's thread, which also shows the messages that it holds back. */
final class MqttPublisherIT {
  private static final int MARKER = 0xF0;

  private final MqttPeer peer = new MqttPeer();
  private final List<String> settled = new ArrayList<>();
  private final List<String> refused = new ArrayList<>();
  private MqttSession session = peer.session(MqttPeer.PATIENT);
  private MqttSocket socket;
  private MqttPublisher publisher;

  MqttPublisherIT() throws IOException {}

  @AfterEach
  void close() throws IOException {
    socket.abort();
    peer.close();
  }

  private void connect(String granted) throws IOException {
    if (socket != null) {
      socket.abort();
    }
    socket = MqttSocket.connect(peer.remote(), session.mqtt);
    peer.accept();
    publisher = new MqttPublisher(session, socket, true, MqttPropertiesTest.parse(granted));
  }

  /** The first letter of a message's name is its topic. */
  private Incoming message(String name, Message.Builder message) {
    return new Incoming(
        name.substring(0, 1), message.build(), name, () -> settled.add(name), refused::add);
  }

  private Incoming message(String name) {
    return message(name, Message.builder(name));
  }

  private void send(String... names) {
    Stream.of(names).map(this::message).forEach(publisher::send);
  }

  private void sendRetained(String... names) {
    for (String name : names) {
      publisher.send(message(name, Message.builder(name).header("mqtt-retain", "1")));
    }
  }

  private void sendAtQos0(String name, int padding) {
    String text = name + " ".repeat(padding);
    publisher.send(message(name, Message.builder(text).qos(QoS.AT_MOST_ONCE)));
  }

  /** Runs the publisher until it would wait, and returns its packets, such as "a#1 retained". */
  private List<String> packets() throws IOException {
    Thread.currentThread().interrupt();
    try {
      assertThatThrownBy(publisher::run).isInstanceOf(InterruptedException.class);
    } finally {
      var ignored = Thread.interrupted();
    }
    socket.send(new byte[] {(byte) MARKER, 0});
    List<String> packets = new ArrayList<>();
    for (var packet = peer.read(); packet.first() != MARKER; packet = peer.read()) {
      packets.add(packet.first() == 0xC0 ? "ping" : describe(packet));
    }
    return packets;
  }

  private static String describe(MqttSocket.Packet publish) throws IOException {
    ByteBuffer body = publish.body().position(3);
    String id = (publish.first() & 2) == 0 ? "" : "#" + Short.toUnsignedInt(body.getShort());
    MqttProperties.read(body);
    String flag = (publish.first() & 1) == 0 ? "" : " retained";
    return UTF_8.decode(body).toString().strip() + id + flag;
  }

  private List<String> nextPackets() {
    return await().pollInSameThread().atMost(MqttPeer.LONG).until(this::packets, p -> !p.isEmpty());
  }

  private void answer(int id, int reason) {
    publisher.answered(id, reason, ", as it said");
  }

  private void measureRoundTrip() throws IOException {
    var ignored = socket.writer.ping();
    assertThat(packets()).containsExactly("ping");
    publisher.ponged();
  }

  @ParameterizedTest
  @CsvSource({"'', 4", "21 0002, 2", "21 0001, 1"})
  void keepsToItsWindowAndTheReceiveMaximum(String granted, int window) throws IOException {
    connect(granted);
    send("a", "b", "c", "d", "e", "f");
    List<String> all = List.of("a#1", "b#2", "c#3", "d#4", "e#5");
    assertThat(packets()).isEqualTo(all.subList(0, window));
    answer(99, 0);
    assertThat(settled).isEmpty();

    answer(1, 0x10);
    answer(1, 0);
    assertThat(settled).containsExactly("a");
    assertThat(packets()).containsExactly(all.get(window));
  }

  @Test
  void confirmationsWidenABusyWindow() throws IOException {
    connect("");
    send("a", "b");
    for (int id = 1; id <= 8; id++) {
      send("c" + id);
      assertThat(packets()).isNotEmpty();
      answer(id, 0);
    }
    send("d", "e", "f", "g");
    assertThat(packets()).containsExactly("d#11", "e#12", "f#13");
  }

  @Test
  void identifiersWrapAroundThoseOfSubscriptionsAndUnconfirmedMessages() throws IOException {
    var patterns = IntStream.range(0, 65_532).mapToObj(Integer::toString).toArray(String[]::new);
    session = peer.session(MqttPeer.PATIENT, patterns);
    connect("");
    send("a", "b", "c");
    assertThat(packets()).containsExactly("a#65533", "b#65534", "c#65535");
    answer(65_534, 0);
    send("d");
    assertThat(packets()).containsExactly("d#65534");
  }

  @Test
  void keepsToTheConfiguredRate() throws IOException {
    session = peer.session(MqttPeer.PATIENT.withMaxRate(1));
    connect("");
    long before = System.nanoTime();
    send("a");
    assertThat(packets()).containsExactly("a#1");
    assertThat(session.throttle.delayNanos(before)).isGreaterThanOrEqualTo(998_000_000);
  }

  @Test
  void refusesOversizedAndExpiredMessagesWithoutSendingThem() throws IOException {
    connect("27 0000000A");
    send("a1", "b12");
    publisher.send(new Incoming("c", Message.of(""), 0, () -> {}, refused::add, System.nanoTime()));
    assertThat(packets()).containsExactly("a1#1");
    assertThat(refused)
        .containsExactly(
            "the packet has 11 bytes, but the MQTT broker accepts at most 10", Incoming.EXPIRED);
  }

  @ParameterizedTest
  @CsvSource({"'', a#1 retained", "25 01, a#1 retained", "25 00, a#1"})
  void retainsOnlyIfTheBrokerCan(String granted, String packet) throws IOException {
    connect(granted);
    sendRetained("a");
    assertThat(packets()).containsExactly(packet);
  }

  @Test
  void aRetainedMessageSupersedesOnlyOlderOnesOfItsTopic() throws IOException {
    connect("");
    sendRetained("a1", "b1", "a2", "a3");
    assertThat(packets()).hasSize(4);
    answer(3, 0);

    connect("");
    sendRetained("a1", "b1", "a3");
    assertThat(packets()).containsExactly("a1#1", "b1#2 retained", "a3#3 retained");
    answer(1, 0);
    assertThat(session.superseded).isEmpty();
  }

  @Test
  void anOrdinaryOrRefusedMessageSupersedesNothing() throws IOException {
    connect("");
    sendRetained("a1", "a2");
    send("a3");
    assertThat(packets()).hasSize(3);
    answer(2, 0x80);
    answer(3, 0);
    assertThat(session.superseded).isEmpty();
  }

  @ParameterizedTest
  @CsvSource({"2000, 2001", "2001, 1"})
  void remembersALimitedNumberOfSupersededMessages(int before, int after) throws IOException {
    IntStream.range(0, before).forEach(session.superseded::add);
    connect("");
    sendRetained("a1", "a2");
    assertThat(packets()).hasSize(2);
    answer(2, 0);
    assertThat(session.superseded).hasSize(after).contains("a1");
  }

  @Test
  void anAnswerSettlesOnlyTheQos0MessagesBeforeIt() throws IOException {
    connect("");
    sendAtQos0("a", 0);
    send("b");
    sendAtQos0("c", 0);
    assertThat(packets()).containsExactly("a", "b#1", "c");
    publisher.ponged();
    assertThat(settled).isEmpty();
    answer(1, 0);
    assertThat(settled).containsExactly("a", "b");
  }

  @Test
  void pingsOnceAfterEachMebibyteAtQos0() throws IOException {
    connect("");
    for (int round = 1; round <= 2; round++) {
      // Without the padding, the two packets have 9 and 7 bytes.
      sendAtQos0("a", (1 << 20) - 16);
      assertThat(packets()).containsExactly("a");
      sendAtQos0("b", 0);
      assertThat(packets()).containsExactly("b", "ping");
      assertThat(packets()).isEmpty();
      publisher.ponged();
      assertThat(settled).hasSize(2 * round);
    }
  }

  @Test
  void pingsForALateAnswerUntilTheMessageIsKnownToHaveArrived() throws IOException {
    session = peer.session(MqttPeer.PATIENT.withAckTimeout(Duration.ofNanos(1)));
    connect("");
    assertThat(packets()).isEmpty();
    send("a");
    assertThat(packets()).containsExactly("a#1", "ping");
    publisher.ponged();
    assertThat(packets()).isEmpty();
    sendAtQos0("b", 0);
    assertThat(packets()).containsExactly("b", "ping");
  }

  @Test
  void givesUpAtOnceIfTheReasonConcernsTheMessage() throws IOException {
    connect("");
    measureRoundTrip();
    int id = 0;
    for (int reason : new int[] {0x81, 0x82, 0x87, 0x90, 0x95, 0x99, 0x9A, 0x9B}) {
      session.suspects.blame(message("a"), 0);
      send("a");
      assertThat(packets()).hasSize(1);
      answer(++id, reason);
      assertThat(session.suspects.contains(message("a"))).isFalse();
    }
    assertThat(refused).hasSize(8).containsOnly("the MQTT broker refused the message, as it said");
    assertThat(settled).isEmpty();
    assertThat(session.warnings.current()).isEmpty();
  }

  @ParameterizedTest
  @CsvSource({"0x80, 8, 0", "0x80, 9, 1", "0x83, 9, 1", "0x89, 9, 0", "0x96, 9, 0", "0x97, 9, 0"})
  void givesUpAtTheTenthRefusalUnlessTheBrokerIsBusy(int reason, int earlier, int givenUp)
      throws IOException {
    connect("");
    send("a");
    assertThat(packets()).hasSize(1);
    session.suspects.blame(message("a"), earlier);
    answer(1, reason);
    assertThat(refused).hasSize(givenUp);
    assertThat(settled).isEmpty();
  }

  @Test
  void aRefusalHoldsEverythingUntilAllAnswersHaveComeAndThenOneMessageProbes() throws IOException {
    connect("");
    send("a", "b");
    assertThat(packets()).hasSize(2);
    answer(1, 0x97);
    send("c");
    assertThat(packets()).isEmpty();
    answer(2, 0x97);
    assertThat(session.warnings.current().get("throttled")).contains("on a, as it said.");
    assertThat(session.throttle.window()).isOne();
    assertThat(nextPackets()).containsExactly("a#3");
  }

  @ParameterizedTest
  @ValueSource(strings = {"accepted", "forbidden", "disconnected"})
  void aTopicIsFullFromTheSecondRefusalUntilItsProbeEnds(String outcome) throws IOException {
    // A history of confirmations keeps the rate high after the slowdown.
    IntStream.range(0, 1_000).forEach(_ -> session.throttle.confirmed(System.nanoTime(), 1));
    connect("");
    send("a");
    for (int id = 1; id <= 2; id++) {
      assertThat(publisher.hasFullTopic()).isFalse();
      assertThat(nextPackets()).containsExactly("a#" + id);
      answer(id, 0x97);
    }
    assertThat(publisher.hasFullTopic()).isTrue();
    assertThat(publisher.isFull("a")).isTrue();
    assertThat(publisher.isFull("b")).isFalse();
    assertThat(nextPackets()).containsExactly("a#3");
    switch (outcome) {
      case "accepted" -> answer(3, 0);
      case "forbidden" -> answer(3, 0x87);
      default -> publisher.end(MqttPublisher.BLAMELESS, "");
    }
    assertThat(publisher.hasFullTopic()).isFalse();
  }

  @Test
  void aSuspectTravelsAloneOverALinkThatHasJustAnswered() throws IOException {
    connect("");
    session.suspects.blame(message("s"), 0);
    session.suspects.blame(message("t"), 0);
    send("a", "s");
    sendAtQos0("b", 0);
    send("t");
    assertThat(packets()).containsExactly("a#1", "ping");
    publisher.ponged();
    assertThat(packets()).isEmpty();
    answer(1, 0);
    assertThat(packets()).containsExactly("s#2");
    answer(2, 0);
    assertThat(session.suspects.contains(message("s"))).isFalse();
    assertThat(packets()).containsExactly("b", "ping");
    publisher.ponged();
    assertThat(packets()).containsExactly("t#3");
  }

  @ParameterizedTest
  @CsvSource({"-1, 5", "0x80, 5", "0x83, 5", "0x95, 2"})
  void givesUpAMessageThatEndsEveryConnection(int reason, int attempts) throws IOException {
    for (int i = 0; i < attempts; i++) {
      assertThat(refused).isEmpty();
      connect("");
      measureRoundTrip();
      send("a");
      assertThat(packets()).containsExactly("a#1");
      assertThat(publisher.end(reason, "it ended"))
          .isEqualTo("it ended, while a message on a was unconfirmed");
    }
    assertThat(refused).containsExactly("each time this message was sent, it ended");
    assertThat(session.reconnectsSoon).isEqualTo(reason == 0x95);
  }

  @ParameterizedTest
  @CsvSource({"-1, AT_LEAST_ONCE", "-1, AT_MOST_ONCE", "0x95, AT_LEAST_ONCE"})
  void aMessageThatWasNotAloneIsIsolatedButNotBlamed(int reason, QoS other) throws IOException {
    connect("");
    send("a");
    publisher.send(message("b", Message.builder("b").qos(other)));
    assertThat(packets()).hasSize(2);
    publisher.end(reason, "");
    assertThat(session.throttle.window()).isOne();
    assertThat(session.suspects.contains(message("a"))).isTrue();
    assertThat(session.suspects.blame(message("a"), 9)).isFalse();
  }

  @Test
  void aCutWhileALargeMessageMayBeUnderWayIsNotItsFault() throws IOException {
    connect("");
    publisher.send(message("a", Message.builder(" ".repeat(100_000))));
    assertThat(packets()).hasSize(1);
    session.suspects.blame(message("a"), 9);
    publisher.end(MqttPublisher.CLOSED, "");
    assertThat(refused).isEmpty();
  }

  @ParameterizedTest
  @CsvSource({"0, 4", "0x8B, 4", "0x89, 1", "0x96, 1", "0x97, 1"})
  void otherEndsLeaveMessagesWithTheirSource(int reason, int window) throws Exception {
    connect("");
    send("a", "b");
    sendAtQos0("c", 0);
    assertThat(packets()).hasSize(3);
    var ignored = socket.writer.ping();
    assertThat(packets()).containsExactly("ping");
    answer(1, 0);

    assertThat(publisher.end(reason, "it ended")).isEqualTo("it ended");
    answer(2, 0);
    publisher.ponged();
    publisher.run();
    assertThat(settled).containsExactly("a");
    assertThat(refused).isEmpty();
    assertThat(session.suspects.contains(message("b"))).isFalse();
    assertThat(session.throttle.window()).isEqualTo(window);
    assertThat(session.reconnectsSoon).isTrue();
  }
}
