package io.blipmq.connectors.bridge;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import io.blipmq.api.BlipMQ;
import io.blipmq.api.Consumer;
import io.blipmq.api.GroupSettings;
import io.blipmq.api.Headers;
import io.blipmq.api.Message;
import io.blipmq.api.QoS;
import io.blipmq.api.SubscribeOptions;
import io.blipmq.api.TlsOptions;
import io.blipmq.connectors.tls.PemTls;
import io.blipmq.testkit.tls.CertificateFiles;
import java.io.ByteArrayOutputStream;
import java.io.DataInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.TimeUnit;
import java.util.stream.IntStream;
import javax.net.ssl.SSLSocket;
import javax.net.ssl.SSLSocketFactory;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** With brokers that are not whom they say, or do what they may not. */
final class MqttConnectionIT {
  private static final Duration LONG = Duration.ofSeconds(30);
  private static final byte[] CONNACK = {0x20, 3, 0, 0, 0};

  private final ExecutorService threads = Executors.newVirtualThreadPerTaskExecutor();
  private final BlockingQueue<Incoming> received = new LinkedBlockingQueue<>();
  private ServerSocket server;

  @TempDir private Path folder;

  private interface Script {
    void play(Socket client, DataInputStream in) throws IOException;
  }

  @BeforeEach
  void start() throws IOException {
    server = new ServerSocket(0, 0, InetAddress.getLoopbackAddress());
  }

  @AfterEach
  void stop() throws IOException {
    server.close();
    threads.close();
  }

  /** Accepts each client, and its CONNECT. */
  private void broker(Optional<SSLSocketFactory> tls, Script script) {
    threads.execute(() -> {
      while (!server.isClosed()) {
        try (Socket plain = server.accept();
            Socket client = tls.isPresent() ? accept(tls.get(), plain) : plain) {
          DataInputStream in = new DataInputStream(client.getInputStream());
          skipPacket(in);
          client.getOutputStream().write(CONNACK);
          script.play(client, in);
        } catch (IOException e) {
          // The client is gone, or does not trust this one.
        }
      }
    });
  }

  private static Socket accept(SSLSocketFactory tls, Socket plain) throws IOException {
    SSLSocket encrypted = (SSLSocket) tls.createSocket(plain, InputStream.nullInputStream(), true);
    encrypted.setNeedClientAuth(true);
    return encrypted;
  }

  /** One whose length is a single byte. */
  private static void skipPacket(DataInputStream in) throws IOException {
    in.readByte();
    in.skipNBytes(in.readUnsignedByte());
  }

  private MqttConnection open(String host, Optional<TlsOptions> tls, String... patterns)
      throws IOException {
    Remote.Mqtt remote =
        new Remote.Mqtt(host, server.getLocalPort(), tls, Optional.empty(), Optional.empty());
    BridgeOptions options = new BridgeOptions("c", remote, List.of("t"), List.of(patterns));
    try (BlipMQ local = BlipMQ.open()) {
      MqttConnection connection =
          new MqttSession(
                  remote,
                  MqttOptions.defaults(),
                  options,
                  new BridgeState(local, options),
                  new Warnings("c"))
              .connect(received::add, new CompletableFuture<>());
      var _ = connection.subscribe();
      return connection;
    }
  }

  /** Completes with the reason of a refusal, or with an empty text. */
  private static CompletableFuture<String> send(MqttConnection connection, Message message) {
    CompletableFuture<String> done = new CompletableFuture<>();
    connection
        .sink()
        .send(new Incoming("t", message, done, () -> done.complete(""), done::complete));
    return done;
  }

  @Test
  void aBridgeWaitsForASlowBrokerWithoutFailingAndItsDeadLetterSaysWhy() throws Exception {
    CompletableFuture<Void> arrived = new CompletableFuture<>();
    CompletableFuture<Void> answer = new CompletableFuture<>();
    broker(
        Optional.empty(),
        (client, in) -> {
          in.readByte();
          byte[] publish = in.readNBytes(in.readUnsignedByte());
          arrived.complete(null);
          answer.join();
          // PUBACK "not authorized", with the packet id that follows the topic "t".
          client.getOutputStream().write(new byte[] {0x40, 3, publish[3], publish[4], (byte) 0x87});
          in.readAllBytes();
        });
    Remote remote = Remote.Mqtt.at("127.0.0.1", server.getLocalPort());
    Duration deadline = Duration.ofMillis(50);
    try (BlipMQ local = BlipMQ.open();
        Bridge bridge =
            Bridge.start(local, new BridgeOptions("b", remote, List.of("t"), List.of()));
        Consumer dead = local.topic("$dlq/t/bridge-b").subscribe("reader");
        Consumer clock =
            local.subscribe("clock", SubscribeOptions.group("g").withAckDeadline(deadline))) {
      await().atMost(LONG).until(() -> bridge.stats().connected());
      assertThat(local.topics().groupSettings("t", "bridge-b").maxLostWorkers()).contains(0);
      local
          .topics()
          .alterGroup(
              "t",
              "bridge-b",
              GroupSettings.unchanged().withAckDeadline(deadline).withMaxRetries(0));
      local.topic("t").publish("m");
      arrived.join();
      local.topic("clock").publish("tick");
      assertThat(clock.receiveMatching(tick -> tick.attempt() == 2, LONG)).isPresent();
      answer.complete(null);
      Headers letter = dead.receive(LONG).orElseThrow().headers();
      assertThat(letter.get("blip-dead-cause")).contains("rejected");
      assertThat(letter.get("blip-dead-detail").orElseThrow()).contains("87");
    } finally {
      answer.complete(null);
    }
  }

  @Test
  void onlyTheBrokerOfThatNameIsSpokenTo() throws Exception {
    CertificateFiles files = CertificateFiles.make(folder, "mqtt.example", "EC");
    Optional<Path> certificate = Optional.of(files.certificate());
    TlsOptions all = new TlsOptions(certificate, certificate, Optional.of(files.key()));
    TlsOptions trustsOthers = new TlsOptions(Optional.empty(), certificate, all.key());
    broker(Optional.of(PemTls.sockets(all)), (client, in) -> in.readAllBytes());

    open("127.0.0.1", Optional.of(all)).close();
    assertThatThrownBy(() -> open("localhost", Optional.of(all)))
        .isInstanceOf(IOException.class)
        .hasMessageContaining("localhost");
    assertThatThrownBy(() -> open("127.0.0.1", Optional.of(trustsOthers)))
        .isInstanceOf(IOException.class);
  }

  @Test
  void aMessageThatWouldEndTheConnectionIsRefused() throws Exception {
    broker(Optional.empty(), (client, in) -> in.readAllBytes());
    try (MqttConnection connection = open("127.0.0.1", Optional.empty())) {
      var sent = send(connection, Message.builder("x").header("a", "b\nc").build());
      assertThat(sent.join()).contains("control character");
    }
  }

  @Test
  void aPublishDoesNotTakeTheIdentifierOfTheUnansweredSubscribe() throws Exception {
    BlockingQueue<Short> identifiers = new LinkedBlockingQueue<>();
    broker(
        Optional.empty(),
        (client, in) -> {
          // In a PUBLISH, the topic comes first.
          for (int position : new int[] {0, 3}) {
            in.readByte();
            identifiers.add(
                ByteBuffer.wrap(in.readNBytes(in.readUnsignedByte())).getShort(position));
          }
        });
    try (MqttConnection connection = open("127.0.0.1", Optional.empty(), "#")) {
      var _ = send(connection, Message.of("x"));
      assertThat(List.of(identifiers.take(), identifiers.take())).doesNotHaveDuplicates();
    }
  }

  @Test
  void aMessageWithTooManyPropertiesArrivesWithoutTheLast() throws Exception {
    ByteArrayOutputStream body = new ByteArrayOutputStream();
    MqttProperties.write(body, "t".getBytes(StandardCharsets.UTF_8));
    body.write(0);
    body.write(1);
    MqttProperties properties = new MqttProperties();
    IntStream.range(0, 2_000).forEach(i -> properties.withUser("h" + i, "v"));
    properties.withText(MqttProperties.CONTENT_TYPE, "text/plain").writeTo(body);
    BlockingQueue<Integer> acknowledged = new LinkedBlockingQueue<>();
    broker(
        Optional.empty(),
        (client, in) -> {
          skipPacket(in);
          client.getOutputStream().write(MqttMessages.packet(0x32, body));
          acknowledged.add(in.readUnsignedByte());
        });
    try (MqttConnection _ = open("127.0.0.1", Optional.empty(), "#")) {
      Incoming incoming = received.poll(LONG.toSeconds(), TimeUnit.SECONDS);
      Headers headers = incoming.message().headers();
      assertThat(headers.get("h0")).contains("v");
      assertThat(headers.get("content-type")).contains("text/plain");
      incoming.settled().run();
      assertThat(acknowledged.poll(LONG.toSeconds(), TimeUnit.SECONDS)).isEqualTo(0x40);
    }
  }

  @Test
  void aMessageThatTheBrokerDoesNotReadIsNotConfirmedEvenAtQos0() throws Exception {
    CompletableFuture<Void> reads = new CompletableFuture<>();
    broker(
        Optional.empty(),
        (client, in) -> {
          reads.join();
          while (true) {
            boolean ping = in.readUnsignedByte() == 0xC0;
            CloudBroker.body(in);
            if (ping) {
              client.getOutputStream().write(new byte[] {(byte) 0xD0, 0});
            }
          }
        });
    Message large = Message.builder(new byte[1 << 20]).qos(QoS.AT_MOST_ONCE).build();
    try (MqttConnection connection = open("127.0.0.1", Optional.empty())) {
      List<CompletableFuture<?>> sent = new ArrayList<>();
      for (int i = 0; i < 64; i++) {
        sent.add(send(connection, large));
      }
      assertThat(send(connection, Message.builder("x").header("a", "\n").build()).join())
          .as("a refusal, which shows that the others have been handed to the writer")
          .isNotEmpty();
      assertThat(sent).noneMatch(CompletableFuture::isDone);
      reads.complete(null);
      await().atMost(LONG).until(sent.getLast()::isDone);
    } finally {
      reads.complete(null);
    }
  }

  @Test
  void noMoreIsTakenThanTheReceiveMaximumWhateverTheBrokerSends() throws Exception {
    broker(
        Optional.empty(),
        (client, in) -> {
          ByteArrayOutputStream all = new ByteArrayOutputStream();
          for (int i = 1; i <= 1_001; i++) {
            all.writeBytes(new byte[] {0x32, 6, 0, 1, 't', (byte) (i >>> 8), (byte) i, 0});
          }
          client.getOutputStream().write(all.toByteArray());
          in.readAllBytes();
        });
    try (MqttConnection _ = open("127.0.0.1", Optional.empty(), "#")) {
      await().atMost(LONG).until(() -> received.size() == 1_000);
      Incoming first = received.remove();
      assertThat(received).hasSize(999);
      first.settled().run();
      await().atMost(LONG).until(() -> received.size() == 1_000);
    }
  }

  @Test
  void aMessageThatWasNotStoredIsRefusedInsteadOfAcknowledged() throws Exception {
    BlockingQueue<byte[]> answers = new LinkedBlockingQueue<>();
    broker(
        Optional.empty(),
        (client, in) -> {
          skipPacket(in);
          client.getOutputStream().write(new byte[] {0x32, 6, 0, 1, 'x', 0, 7, 0});
          answers.add(in.readNBytes(5));
        });
    Remote remote = Remote.Mqtt.at("127.0.0.1", server.getLocalPort());
    try (BlipMQ local = BlipMQ.open();
        Bridge bridge =
            Bridge.start(local, new BridgeOptions("c", remote, List.of(), List.of("t")))) {
      assertThat(answers.poll(LONG.toSeconds(), TimeUnit.SECONDS))
          .containsExactly(0x40, 3, 0, 7, 0x80);
      assertThat(bridge.warnings().get("message-dropped")).contains("on x", "matches no");
      assertThat(bridge.stats().refused()).isPositive();
    }
  }
}
