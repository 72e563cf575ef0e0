package io.blipmq.system;

import java.io.ByteArrayOutputStream;
import java.io.DataInputStream;
import java.io.DataOutputStream;
import java.io.IOException;
import java.net.Socket;
import java.nio.charset.StandardCharsets;
import java.util.List;

/** As much of MQTT 3.1.1 as makes many sessions quickly. One thread. */
final class MqttSocket implements AutoCloseable {
  private static final int CONNECT = 0x10;
  private static final int PUBLISH_QOS_1 = 0x32;
  private static final int RETAIN = 1;
  private static final int USER_AND_PASSWORD = 0xC0;
  private static final int SUBSCRIBE = 0x82;
  private static final int FAILURE = 0x80;

  private final Socket socket;
  private final DataInputStream in;

  /** Not connected yet, as MQTT sees it. */
  MqttSocket(Socket socket) throws IOException {
    this.socket = socket;
    this.in = new DataInputStream(socket.getInputStream());
  }

  /** Connects with a session that lasts; false if it is refused. */
  boolean connect(String clientId) throws IOException {
    return connect(clientId, "");
  }

  /** The same with an API key, unless that is empty. */
  boolean connect(String clientId, String key) throws IOException {
    var body = new ByteArrayOutputStream();
    var out = new DataOutputStream(body);
    out.writeUTF("MQTT");
    out.writeByte(4);
    out.writeByte(key.isEmpty() ? 0 : USER_AND_PASSWORD);
    out.writeShort(0);
    out.writeUTF(clientId);
    if (!key.isEmpty()) {
      out.writeUTF(clientId);
      out.writeUTF(key);
    }
    send(CONNECT, body);
    return read()[1] == 0;
  }

  /** Subscribes at QoS 1; false if one of the filters is refused. */
  boolean subscribe(List<String> filters) throws IOException {
    var body = new ByteArrayOutputStream();
    var out = new DataOutputStream(body);
    out.writeShort(1);
    for (String filter : filters) {
      out.writeUTF(filter);
      out.writeByte(1);
    }
    send(SUBSCRIBE, body);
    byte[] codes = read();
    boolean granted = true;
    for (int i = 2; i < codes.length; i++) {
      granted &= (codes[i] & 0xFF) != FAILURE;
    }
    return granted;
  }

  /** Publishes at QoS 1 and waits for the confirmation. */
  void publish(String topic, String text) throws IOException {
    publish(PUBLISH_QOS_1, topic, text);
  }

  /** The same for a message that later subscribers get, too. */
  void publishRetained(String topic, String text) throws IOException {
    publish(PUBLISH_QOS_1 | RETAIN, topic, text);
  }

  private void publish(int first, String topic, String text) throws IOException {
    var body = new ByteArrayOutputStream();
    var out = new DataOutputStream(body);
    out.writeUTF(topic);
    out.writeShort(1);
    out.write(text.getBytes(StandardCharsets.UTF_8));
    send(first, body);
    read();
  }

  private void send(int first, ByteArrayOutputStream body) throws IOException {
    var packet = new ByteArrayOutputStream();
    packet.write(first);
    int length = body.size();
    while (length > 0x7F) {
      packet.write((length & 0x7F) | 0x80);
      length >>>= 7;
    }
    packet.write(length);
    body.writeTo(packet);
    socket.getOutputStream().write(packet.toByteArray());
  }

  /** What stands behind the length of the next packet, which is a short one. */
  private byte[] read() throws IOException {
    in.readByte();
    return in.readNBytes(in.readByte());
  }

  /** Goes without a word; the session stays. */
  @Override
  public void close() throws IOException {
    socket.close();
  }
}
