package io.blipmq.system;

import java.io.BufferedInputStream;
import java.io.ByteArrayOutputStream;
import java.io.DataInputStream;
import java.io.DataOutputStream;
import java.io.IOException;
import java.net.InetAddress;
import java.net.Socket;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.HexFormat;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * A client of MQTT 3.1.1 or 5 that says exactly what it is told to. Packets are gathered, and go
 * out in one write when an answer is awaited. It acknowledges what it receives. One thread.
 */
final class MqttWire implements AutoCloseable {
  static final int CONNACK = 2;
  static final int SUBACK = 9;
  static final int UNSUBACK = 11;

  private static final int CONNECT = 1;
  private static final int PUBLISH = 3;
  private static final int PUBACK = 4;
  private static final int PUBREC = 5;
  private static final int PUBREL = 6;
  private static final int PUBCOMP = 7;
  private static final int SUBSCRIBE = 8;
  private static final int UNSUBSCRIBE = 10;
  private static final int PINGREQ = 12;
  private static final int PINGRESP = 13;
  private static final int DISCONNECT = 14;
  private static final int TIMEOUT_MILLIS = 30_000;

  private final Socket socket;
  private final DataInputStream in;
  private final boolean five;
  private final ByteArrayOutputStream gathered = new ByteArrayOutputStream();
  private final ByteArrayOutputStream bytes = new ByteArrayOutputStream();
  private final DataOutputStream body = new DataOutputStream(bytes);
  private final List<Message> inbox = new ArrayList<>();
  private int lastId;
  private String key = "";

  /** Exchanges of QoS 1 and 2 that are not complete, in both directions. */
  private int open;

  record Message(String topic, String payload, int qos, boolean retain) {}

  private record Packet(int type, ByteBuffer body) {}

  MqttWire(int port, boolean five) throws IOException {
    this.socket = new Socket(InetAddress.getLoopbackAddress(), port);
    socket.setTcpNoDelay(true);
    socket.setSoTimeout(TIMEOUT_MILLIS);
    this.in = new DataInputStream(new BufferedInputStream(socket.getInputStream()));
    this.five = five;
  }

  /** A connected client of 3.1.1 without a will. */
  static MqttWire connected(int port, String id, boolean clean) throws IOException {
    MqttWire client = new MqttWire(port, false);
    client.connect(id, clean, !clean, null).await(CONNACK);
    return client;
  }

  /** Makes {@link #connect} send an API key as the user name. */
  MqttWire withKey(String apiKey) {
    key = apiKey;
    return this;
  }

  /** In 3.1.1 a session lasts unless it is clean, whatever {@code lasting} says. */
  MqttWire connect(String id, boolean clean, boolean lasting, @Nullable Message will)
      throws IOException {
    body.writeUTF("MQTT");
    body.write(five ? 5 : 4);
    int willFlags = will == null ? 0 : 4 | will.qos() << 3 | (will.retain() ? 0x20 : 0);
    body.write((clean ? 2 : 0) | willFlags | (key.isEmpty() ? 0 : 0x80));
    body.writeShort(0);
    // A session expiry interval of an hour.
    properties(lasting ? "1100000e10" : "");
    body.writeUTF(id);
    if (will != null) {
      properties("");
      body.writeUTF(will.topic());
      body.writeUTF(will.payload());
    }
    if (!key.isEmpty()) {
      body.writeUTF(key);
    }
    return gather(CONNECT, 0);
  }

  MqttWire subscribe(String filter, int options) throws IOException {
    body.writeShort(nextId());
    properties("");
    body.writeUTF(filter);
    body.write(options);
    return gather(SUBSCRIBE, 2);
  }

  MqttWire unsubscribe(String filter) throws IOException {
    body.writeShort(nextId());
    properties("");
    body.writeUTF(filter);
    return gather(UNSUBSCRIBE, 2);
  }

  MqttWire publish(Message message) throws IOException {
    body.writeUTF(message.topic());
    if (message.qos() > 0) {
      body.writeShort(nextId());
      open++;
    }
    properties("");
    body.write(message.payload().getBytes(StandardCharsets.UTF_8));
    return gather(PUBLISH, message.qos() << 1 | (message.retain() ? 1 : 0));
  }

  MqttWire disconnect() {
    return gather(DISCONNECT, 0);
  }

  private int nextId() {
    lastId = lastId % 0xFFFF + 1;
    return lastId;
  }

  private void properties(String hex) throws IOException {
    if (five) {
      body.write(hex.length() / 2);
      body.write(HexFormat.of().parseHex(hex));
    }
  }

  private MqttWire gather(int type, int flags) {
    gathered.write(type << 4 | flags);
    int length = bytes.size();
    for (; length > 0x7F; length >>>= 7) {
      gathered.write((length & 0x7F) | 0x80);
    }
    gathered.write(length);
    gathered.writeBytes(bytes.toByteArray());
    bytes.reset();
    return this;
  }

  /** Reads up to a packet of that type, and returns its body. */
  ByteBuffer await(int type) throws IOException {
    Packet packet = read();
    while (packet.type() != type) {
      packet = read();
    }
    return packet.body();
  }

  /** Returns when the broker has handled everything that was sent, and every exchange is over. */
  MqttWire settle() throws IOException {
    while (open > 0) {
      read();
    }
    gather(PINGREQ, 0).await(PINGRESP);
    return this;
  }

  /** Completes the exchanges that are open. */
  void complete() throws IOException {
    while (open > 0) {
      read();
    }
    flush();
  }

  /** Reads up to a message of that topic, and takes all that have come, that one last. */
  List<Message> through(String topic) throws IOException {
    int seen = 0;
    while (true) {
      for (; seen < inbox.size(); seen++) {
        if (inbox.get(seen).topic().equals(topic)) {
          List<Message> taken = List.copyOf(inbox.subList(0, seen + 1));
          inbox.subList(0, seen + 1).clear();
          return taken;
        }
      }
      read();
    }
  }

  /** Sends what is gathered and nothing more, and waits until the broker has closed too. */
  void hangUp() throws IOException {
    try (socket) {
      flush();
      socket.shutdownOutput();
      in.readAllBytes();
    }
  }

  private void flush() throws IOException {
    if (gathered.size() > 0) {
      gathered.writeTo(socket.getOutputStream());
      gathered.reset();
    }
  }

  private Packet read() throws IOException {
    flush();
    int first = in.readUnsignedByte();
    int length = 0;
    for (int shift = 0, next = 0x80; next >= 0x80; shift += 7) {
      next = in.readUnsignedByte();
      length |= (next & 0x7F) << shift;
    }
    ByteBuffer packet = ByteBuffer.wrap(in.readNBytes(length));
    switch (first >> 4) {
      case PUBLISH -> received(first, packet);
      case PUBACK, PUBCOMP -> open--;
      case PUBREC -> answer(PUBREL, packet.getShort());
      case PUBREL -> {
        answer(PUBCOMP, packet.getShort());
        open--;
      }
      default -> {}
    }
    return new Packet(first >> 4, packet);
  }

  private void received(int first, ByteBuffer packet) throws IOException {
    String topic = text(packet, packet.getShort());
    int qos = first >> 1 & 3;
    if (qos > 0) {
      answer(qos == 1 ? PUBACK : PUBREC, packet.getShort());
      open += qos - 1;
    }
    if (five) {
      text(packet, packet.get());
    }
    inbox.add(new Message(topic, text(packet, packet.remaining()), qos, (first & 1) != 0));
  }

  private static String text(ByteBuffer packet, int length) {
    byte[] utf8 = new byte[length];
    packet.get(utf8);
    return new String(utf8, StandardCharsets.UTF_8);
  }

  private void answer(int type, short packetId) throws IOException {
    body.writeShort(packetId);
    gather(type, type == PUBREL ? 2 : 0);
  }

  @Override
  public void close() throws IOException {
    socket.close();
  }
}
