package io.blipmq.connectors.bridge;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import io.blipmq.api.BlipMQ;
import java.io.BufferedInputStream;
import java.io.ByteArrayOutputStream;
import java.io.DataInputStream;
import java.io.IOException;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HexFormat;
import java.util.List;
import java.util.concurrent.Callable;
import java.util.concurrent.Future;
import java.util.concurrent.FutureTask;

/** The broker's end of MQTT connections, which a test plays packet by packet. One thread. */
final class MqttPeer implements AutoCloseable {
  static final Duration LONG = Duration.ofSeconds(30);

  /** Options whose ack timeout no test reaches. */
  static final MqttOptions PATIENT = MqttOptions.defaults().withAckTimeout(Duration.ofHours(1));

  private final ServerSocket server = new ServerSocket(0, 0, InetAddress.ofLiteral("127.0.0.1"));
  private final BlipMQ local = BlipMQ.open();
  private final List<Socket> clients = new ArrayList<>();
  private DataInputStream in;

  MqttPeer() throws IOException {
    server.setSoTimeout((int) LONG.toMillis());
  }

  /** Parses hexadecimal digits, ignoring spaces. Text in single quotes stands for its UTF-8. */
  static byte[] bytes(String notation) {
    var out = new ByteArrayOutputStream();
    String[] parts = notation.split("'", -1);
    for (int i = 0; i < parts.length; i++) {
      String part = parts[i];
      out.writeBytes(
          i % 2 == 1 ? part.getBytes(UTF_8) : HexFormat.of().parseHex(part.replace(" ", "")));
    }
    return out.toByteArray();
  }

  static <T> Future<T> inBackground(Callable<T> work) {
    var task = new FutureTask<>(work);
    Thread.startVirtualThread(task);
    return task;
  }

  Remote.Mqtt remote() {
    return Remote.Mqtt.at("127.0.0.1", server.getLocalPort());
  }

  MqttSession session(MqttOptions options, String... patterns) {
    return session(remote(), options, patterns);
  }

  /** Returns a new session of the bridge "b", which sends "up/#" and receives the patterns. */
  MqttSession session(Remote.Mqtt remote, MqttOptions options, String... patterns) {
    var bridge = new BridgeOptions("b", remote, List.of("up/#"), List.of(patterns));
    var state = new BridgeState(local, bridge);
    return new MqttSession(remote, options, bridge, state, new Warnings("b"));
  }

  /** Accepts the connection to which the following calls apply. */
  Socket accept() throws IOException {
    Socket client = server.accept();
    clients.add(client);
    client.setTcpNoDelay(true);
    client.setSoTimeout((int) LONG.toMillis());
    in = new DataInputStream(new BufferedInputStream(client.getInputStream()));
    return client;
  }

  DataInputStream in() {
    return in;
  }

  MqttSocket.Packet read() throws IOException {
    return new MqttSocket.Packet(in.readUnsignedByte(), CloudBroker.body(in));
  }

  /** Checks the next packet that is not a ping. */
  void expect(int first, String body) throws IOException {
    MqttSocket.Packet packet = read();
    while (packet.first() == 0xC0) {
      packet = read();
    }
    assertThat(packet.first()).isEqualTo(first);
    assertThat(packet.body().array()).isEqualTo(bytes(body));
  }

  void write(String notation) throws IOException {
    clients.getLast().getOutputStream().write(bytes(notation));
  }

  void hangUp() throws IOException {
    clients.getLast().shutdownOutput();
  }

  @Override
  public void close() throws IOException {
    for (Socket client : clients) {
      client.close();
    }
    server.close();
    local.close();
  }
}
