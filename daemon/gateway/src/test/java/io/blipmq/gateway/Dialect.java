package io.blipmq.gateway;

import io.blipmq.api.Message;
import io.blipmq.api.QoS;
import io.blipmq.api.SubscribeOptions;
import io.blipmq.wire.ClientFrame;
import io.blipmq.wire.ClientFrameEncoder;
import io.blipmq.wire.PublishEncoder;
import io.netty.buffer.ByteBuf;
import io.netty.buffer.ByteBufUtil;
import io.netty.buffer.Unpooled;
import java.io.DataInputStream;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.Socket;
import java.nio.charset.StandardCharsets;
import java.util.function.Consumer;

/** Every way to reach the broker, as the bytes that a client sends without reading an answer. */
enum Dialect {
  NATIVE,
  MQTT,
  JSON_LINES,
  FLATBUFFERS,
  HTTP,
  MQTT_OVER_WEBSOCKET,
  JSON_LINES_OVER_WEBSOCKET;

  /** Connects with a small receive buffer. A WebSocket's client has to wait for the upgrade. */
  Socket connect(int port) throws IOException {
    Socket socket = new Socket();
    socket.setReceiveBufferSize(4_096);
    socket.setTcpNoDelay(true);
    socket.connect(new InetSocketAddress(InetAddress.getLoopbackAddress(), port));
    if (this == MQTT_OVER_WEBSOCKET || this == JSON_LINES_OVER_WEBSOCKET) {
      socket
          .getOutputStream()
          .write(upgrade(this == MQTT_OVER_WEBSOCKET ? "Sec-WebSocket-Protocol: mqtt\r\n" : ""));
      StringBuilder head = new StringBuilder();
      while (head.indexOf("\r\n\r\n") < 0) {
        head.append((char) new DataInputStream(socket.getInputStream()).readUnsignedByte());
      }
    }
    return socket;
  }

  byte[] hello() {
    return switch (this) {
      case NATIVE -> bytes(out -> ClientFrameEncoder.encode(out, 1, new ClientFrame.Hello(2)));
      case MQTT -> packet(0x10, out -> text(out, "MQTT").writeByte(4).writeByte(2).writeInt(0));
      case JSON_LINES, FLATBUFFERS, HTTP, JSON_LINES_OVER_WEBSOCKET -> new byte[0];
      case MQTT_OVER_WEBSOCKET -> frame(2, MQTT.hello());
    };
  }

  byte[] publish(String topic, String payload) {
    return switch (this) {
      case NATIVE ->
          bytes(out -> {
            int start = PublishEncoder.begin(out, 2, Push.PLAIN, ascii(topic));
            PublishEncoder.append(out, Message.of(payload));
            PublishEncoder.end(out, start, 1);
          });
      case MQTT -> packet(0x30, out -> text(out, topic).writeBytes(ascii(payload)));
      case JSON_LINES -> ascii(Lines.sendAll(topic, payload) + "\n");
      case FLATBUFFERS -> sized(Buffers.command(Buffers.PUB, topic, payload));
      case HTTP ->
          ascii(
              "POST /api/v1/topics/%s/messages HTTP/1.1\r\nHost: a\r\nContent-Length: %d\r\n\r\n%s"
                  .formatted(topic, payload.length(), payload));
      case MQTT_OVER_WEBSOCKET -> frame(2, MQTT.publish(topic, payload));
      case JSON_LINES_OVER_WEBSOCKET -> frame(1, JSON_LINES.publish(topic, payload));
    };
  }

  byte[] subscribe(String topic) {
    return switch (this) {
      case NATIVE -> {
        SubscribeOptions options = SubscribeOptions.unnamed().withQos(QoS.AT_MOST_ONCE);
        yield bytes(out ->
            ClientFrameEncoder.encode(
                out, 2, new ClientFrame.Subscribe(topic, options, 1 << 20, 0)));
      }
      case MQTT -> packet(0x82, out -> text(out.writeShort(1), topic).writeByte(0));
      case JSON_LINES -> ascii(Lines.subscribe(topic) + "\n");
      case FLATBUFFERS -> sized(Buffers.command(Buffers.SUB, topic, ""));
      case HTTP ->
          ascii(
              "GET /api/v1/topics/%s/messages HTTP/1.1\r\nHost: a\r\nAccept: text/event-stream\r\n\r\n"
                  .formatted(topic));
      case MQTT_OVER_WEBSOCKET -> frame(2, MQTT.subscribe(topic));
      case JSON_LINES_OVER_WEBSOCKET -> frame(1, JSON_LINES.subscribe(topic));
    };
  }

  /** What a well-behaved client sends last. */
  byte[] goodbye() {
    return switch (this) {
      case NATIVE, HTTP -> new byte[0];
      case MQTT -> packet(0xE0, out -> {});
      case JSON_LINES -> ascii("quit\n");
      case FLATBUFFERS -> sized(Buffers.command(Buffers.QUIT, "", ""));
      case MQTT_OVER_WEBSOCKET -> join(frame(2, MQTT.goodbye()), frame(8, new byte[0]));
      case JSON_LINES_OVER_WEBSOCKET -> frame(8, new byte[0]);
    };
  }

  static byte[] join(byte[]... parts) {
    return ByteBufUtil.getBytes(Unpooled.wrappedBuffer(parts));
  }

  private static byte[] upgrade(String headers) {
    return ascii(
        "GET /ws HTTP/1.1\r\nHost: a\r\nUpgrade: websocket\r\nConnection: Upgrade\r\n"
            + "Sec-WebSocket-Version: 13\r\nSec-WebSocket-Key: dGhlIHNhbXBsZSBub25jZQ==\r\n"
            + headers
            + "\r\n");
  }

  /** A WebSocket frame of less than 64 KiB, masked with zeros. */
  private static byte[] frame(int opcode, byte[] data) {
    return bytes(out -> {
      out.writeByte(0x80 | opcode);
      if (data.length < 126) {
        out.writeByte(0x80 | data.length);
      } else {
        out.writeByte(0x80 | 126).writeShort(data.length);
      }
      out.writeInt(0).writeBytes(data);
    });
  }

  private static byte[] packet(int first, Consumer<ByteBuf> writer) {
    byte[] body = bytes(writer);
    return bytes(out -> {
      out.writeByte(first);
      int rest = body.length;
      for (; rest > 0x7F; rest >>>= 7) {
        out.writeByte(0x80 | (rest & 0x7F));
      }
      out.writeByte(rest).writeBytes(body);
    });
  }

  private static ByteBuf text(ByteBuf out, String text) {
    return out.writeShort(text.length()).writeBytes(ascii(text));
  }

  private static byte[] sized(byte[] buffer) {
    return bytes(out -> out.writeInt(buffer.length).writeBytes(buffer));
  }

  private static byte[] bytes(Consumer<ByteBuf> writer) {
    ByteBuf out = Unpooled.buffer();
    writer.accept(out);
    return ByteBufUtil.getBytes(out);
  }

  private static byte[] ascii(String text) {
    return text.getBytes(StandardCharsets.US_ASCII);
  }
}
