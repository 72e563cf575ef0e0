package io.blipmq.connectors.bridge;

import java.io.ByteArrayOutputStream;
import java.io.DataInputStream;
import java.io.IOException;
import java.io.OutputStream;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.util.List;
import java.util.Set;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.ToIntFunction;

/** An MQTT broker with the limits of cloud services, which mosquitto does not have. */
final class CloudBroker implements AutoCloseable {
  /** Added to a reason code: it comes in a DISCONNECT instead of a PUBACK. */
  static final int DISCONNECT = 0x100;

  /** In place of a reason code: the packet is discarded without an answer. */
  static final int SILENCE = -1;

  final List<Publish> accepted = new CopyOnWriteArrayList<>();
  final List<String> filters = new CopyOnWriteArrayList<>();
  final AtomicInteger publishes = new AtomicInteger();
  final AtomicInteger connections = new AtomicInteger();

  volatile Set<Integer> levels = Set.of(5);
  volatile long sessionSeconds = -1;
  volatile ToIntFunction<String> onSubscribe = filter -> 1;
  volatile ToIntFunction<Publish> onPublish = publish -> 0;

  private final ServerSocket server = new ServerSocket(0, 0, InetAddress.getLoopbackAddress());

  record Publish(String topic, String text, boolean retained) {}

  CloudBroker() throws IOException {
    Thread.startVirtualThread(() -> {
      while (!server.isClosed()) {
        try (Socket client = server.accept()) {
          client.setTcpNoDelay(true);
          serve(new DataInputStream(client.getInputStream()), client.getOutputStream());
        } catch (IOException e) {
          // The bridge is gone, or the test is over.
        }
      }
    });
  }

  Remote.Mqtt remote() {
    return Remote.Mqtt.at("127.0.0.1", server.getLocalPort());
  }

  private void serve(DataInputStream in, OutputStream out) throws IOException {
    in.readByte();
    int level = body(in).get(6) & 0xFF;
    if (!levels.contains(level)) {
      out.write(new byte[] {0x20, 2, 0, 1});
      return;
    }
    connections.incrementAndGet();
    out.write(connack(level == 5));
    for (int first = in.read(); first >= 0; first = in.read()) {
      ByteBuffer body = body(in);
      switch (first >>> 4) {
        case 3 -> {
          if (!publish(first, body, level == 5, out)) {
            // Without a reset, which could destroy the DISCONNECT on its way.
            in.readAllBytes();
          }
        }
        case 8 -> subscribe(body, level == 5, out);
        case 12 -> out.write(new byte[] {(byte) 0xD0, 0});
        default -> {}
      }
    }
  }

  private byte[] connack(boolean v5) {
    ByteArrayOutputStream body = new ByteArrayOutputStream();
    body.writeBytes(new byte[2]);
    MqttProperties properties = new MqttProperties();
    if (sessionSeconds >= 0) {
      properties.withInt(MqttProperties.SESSION_EXPIRY, sessionSeconds);
    }
    if (v5) {
      properties.writeTo(body);
    }
    return MqttMessages.packet(0x20, body);
  }

  private void subscribe(ByteBuffer body, boolean v5, OutputStream out) throws IOException {
    ByteArrayOutputStream answer = new ByteArrayOutputStream();
    answer.write(body.get());
    answer.write(body.get());
    if (v5) {
      answer.write(body.get());
    }
    for (int count = 1; body.hasRemaining(); count++) {
      if (count > 8) {
        throw new IOException("too many filters in one packet");
      }
      String filter = MqttProperties.text(body);
      body.get();
      filters.add(filter);
      int code = onSubscribe.applyAsInt(filter);
      if (code == SILENCE) {
        return;
      }
      answer.write(code);
    }
    out.write(MqttMessages.packet(0x90, answer));
  }

  private boolean publish(int first, ByteBuffer body, boolean v5, OutputStream out)
      throws IOException {
    String topic = MqttProperties.text(body);
    short id = body.getShort();
    if (v5) {
      MqttProperties.read(body);
    }
    var publish =
        new Publish(topic, StandardCharsets.UTF_8.decode(body).toString(), (first & 1) == 1);
    publishes.incrementAndGet();
    int reason = onPublish.applyAsInt(publish);
    if (reason >= DISCONNECT) {
      out.write(new byte[] {(byte) 0xE0, 1, (byte) reason});
      return false;
    }
    if (reason == 0) {
      accepted.add(publish);
      out.write(new byte[] {0x40, 2, (byte) (id >>> 8), (byte) id});
    } else if (reason != SILENCE) {
      out.write(new byte[] {0x40, 3, (byte) (id >>> 8), (byte) id, (byte) reason});
    }
    return true;
  }

  static ByteBuffer body(DataInputStream in) throws IOException {
    int length = 0;
    for (int shift = 0, b = 0x80; b > 0x7F; shift += 7) {
      b = in.readUnsignedByte();
      length |= (b & 0x7F) << shift;
    }
    return ByteBuffer.wrap(in.readNBytes(length));
  }

  @Override
  public void close() throws IOException {
    server.close();
  }
}
