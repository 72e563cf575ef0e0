package io.blipmq.server;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.BufferedInputStream;
import java.io.ByteArrayOutputStream;
import java.io.DataInputStream;
import java.io.IOException;
import java.net.InetAddress;
import java.net.Socket;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;

/** An MQTT 5 client of a {@link Household}, which fails if the broker refuses it anything. */
final class HouseholdDevice implements AutoCloseable {
  /** A session expiry, in seconds. */
  static final int FOREVER = -1;

  private static final byte[] NO_PROPERTIES = {0};
  private static final byte[] PACKET_ID = {0, 1};

  final boolean sessionPresent;

  private final Socket socket;
  private final DataInputStream in;
  private final byte[] takenId = new byte[2];

  /** Connects, with a will and without a keep alive. */
  HouseholdDevice(int port, String id, int expirySeconds) throws IOException {
    this(port, id, expirySeconds, new byte[0]);
  }

  private HouseholdDevice(int port, String id, int expirySeconds, byte[] properties)
      throws IOException {
    socket = new Socket(InetAddress.getLoopbackAddress(), port);
    socket.setTcpNoDelay(true);
    in = new DataInputStream(new BufferedInputStream(socket.getInputStream()));
    byte[] header =
        ByteBuffer.allocate(10 + properties.length)
            .put(new byte[] {5, 0x04, 0, 0, (byte) (5 + properties.length), 0x11})
            .putInt(expirySeconds)
            .put(properties)
            .array();
    send(0x10, text("MQTT"), header, text(id), NO_PROPERTIES, text("gone/" + id), text("offline"));
    byte[] connack = expect(0x20);
    assertThat(connack[1]).as("CONNACK of " + id).isZero();
    sessionPresent = connack[0] == 1;
  }

  /** Connects to a session that never expires, with a Receive Maximum of 1. */
  static HouseholdDevice oneAtATime(int port, String id) throws IOException {
    return new HouseholdDevice(port, id, FOREVER, new byte[] {0x21, 0, 1});
  }

  void subscribe(String filter, int qos) throws IOException {
    send(0x82, PACKET_ID, NO_PROPERTIES, text(filter), new byte[] {(byte) qos});
    assertThat(expect(0x90)[3]).as("SUBACK of " + filter).isEqualTo((byte) qos);
  }

  /** Publishes a retained message at QoS 1; an empty one removes it. */
  void retain(String topic, String payload) throws IOException {
    send(0x33, text(topic), PACKET_ID, NO_PROPERTIES, payload.getBytes(StandardCharsets.UTF_8));
    byte[] answer = expect(0x40);
    assertThat(answer.length == 2 || answer[2] >= 0).as("PUBACK of " + topic).isTrue();
  }

  /** Reads so many messages, and waits until the broker has their acknowledgements. */
  void receive(int messages) throws IOException {
    for (int i = 0; i < messages; i++) {
      int first = in.readUnsignedByte();
      ByteBuffer body = ByteBuffer.wrap(body());
      assertThat(first >> 4).as("a PUBLISH").isEqualTo(3);
      if ((first & 6) != 0) {
        int id = 2 + body.getShort();
        send(0x40, new byte[] {body.get(id), body.get(id + 1)});
      }
    }
    send(0xC0);
    expect(0xD0);
  }

  /** Reads a message of QoS 1 without acknowledging it, and returns {@code topic=payload}. */
  String take() throws IOException {
    assertThat(in.readUnsignedByte() & 0xF6).as("a PUBLISH of QoS 1").isEqualTo(0x32);
    ByteBuffer body = ByteBuffer.wrap(body());
    byte[] topic = new byte[body.getShort()];
    int propertyBytes = body.get(topic).get(takenId).get();
    body.position(body.position() + propertyBytes);
    return new String(topic, StandardCharsets.UTF_8) + "=" + StandardCharsets.UTF_8.decode(body);
  }

  /** Acknowledges the message that was taken last. */
  void acknowledge() throws IOException {
    send(0x40, takenId);
  }

  /** Passes over messages of QoS 0. */
  private byte[] expect(int type) throws IOException {
    int first = in.readUnsignedByte();
    byte[] body = body();
    if ((first & 0xF6) == 0x30) {
      return expect(type);
    }
    assertThat(first).isEqualTo(type);
    return body;
  }

  private byte[] body() throws IOException {
    int length = 0;
    int next = 0x80;
    for (int shift = 0; next >= 0x80; shift += 7) {
      next = in.readUnsignedByte();
      length |= (next & 0x7F) << shift;
    }
    return in.readNBytes(length);
  }

  private static byte[] text(String text) {
    byte[] bytes = text.getBytes(StandardCharsets.UTF_8);
    return ByteBuffer.allocate(2 + bytes.length).putShort((short) bytes.length).put(bytes).array();
  }

  /** Sends a packet of less than 128 bytes. */
  private void send(int first, byte[]... parts) throws IOException {
    var packet = new ByteArrayOutputStream();
    packet.writeBytes(new byte[] {(byte) first, 0});
    for (byte[] part : parts) {
      packet.writeBytes(part);
    }
    byte[] bytes = packet.toByteArray();
    bytes[1] = (byte) (bytes.length - 2);
    socket.getOutputStream().write(bytes);
  }

  /** Goes without DISCONNECT, so that its will is published, and waits for the broker's close. */
  @Override
  public void close() throws IOException {
    try (socket) {
      socket.shutdownOutput();
      in.readAllBytes();
    }
  }
}
