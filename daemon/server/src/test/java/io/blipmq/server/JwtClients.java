package io.blipmq.server;

import static java.nio.charset.StandardCharsets.ISO_8859_1;

import java.io.IOException;
import java.nio.ByteBuffer;

/** The least of MQTT, Redis and HTTP that the tests of tokens need, as text of bytes. */
final class JwtClients {
  private JwtClients() {}

  /**
   * Sends the CONNECT of MQTT 5 for a persistent session.
   *
   * @param will the topic of a will without a delay; empty for none
   */
  static RawClient mqtt(int port, String clientId, String token, String will) throws IOException {
    return mqtt(port, clientId, token, will, false);
  }

  static RawClient mqtt(int port, String clientId, String token, String will, boolean cleanStart)
      throws IOException {
    RawClient client = new RawClient(port);
    char flags = (char) (0xC0 | (cleanStart ? 2 : 0) | (will.isEmpty() ? 0 : 0x0C));
    // The session never expires, as a sample journal needs, and the client asks for reason strings.
    String properties = "\7\21\377\377\377\377\27\1";
    client.write(
        packet(
            0x10,
            field("MQTT")
                + "\5"
                + flags
                + "\0\0"
                + properties
                + field(clientId)
                + (will.isEmpty() ? "" : "\0" + field(will) + field("gone"))
                + field("any name")
                + field(token)));
    return client;
  }

  static String subscribe(String filter) {
    return subscribe(filter, 1);
  }

  static String subscribe(String filter, int qos) {
    return packet(0x82, "\0\1\0" + field(filter) + (char) qos);
  }

  /**
   * Returns a PUBLISH at QoS 0, with a response topic and correlation data unless they are empty.
   */
  static String publish(String topic, String replyTo, String correlation, String payload) {
    String properties =
        (replyTo.isEmpty() ? "" : "\10" + field(replyTo))
            + (correlation.isEmpty() ? "" : "\11" + field(correlation));
    return packet(0x30, field(topic) + (char) properties.length() + properties + payload);
  }

  static String packet(int first, String body) {
    StringBuilder packet = new StringBuilder().append((char) first);
    int length = body.length();
    for (; length > 127; length >>= 7) {
      packet.append((char) ((length & 127) | 128));
    }
    return packet.append((char) length).append(body).toString();
  }

  static String field(String text) {
    return new String(ByteBuffer.allocate(2).putShort((short) text.length()).array(), ISO_8859_1)
        + text;
  }

  /** Reads an MQTT packet without its length; empty at the end of the connection. */
  static String readPacket(RawClient client) throws IOException {
    String first = client.readText(1);
    int length = 0;
    for (int shift = 0, next = 128; !first.isEmpty() && next >= 128; shift += 7) {
      next = client.readText(1).charAt(0);
      length |= (next & 127) << shift;
    }
    return first + client.readText(length);
  }

  /** Sends a Redis command, and returns the first line of its reply. */
  static String redis(RawClient client, String... words) throws IOException {
    StringBuilder command = new StringBuilder("*" + words.length + "\r\n");
    for (String word : words) {
      command.append('$').append(word.length()).append("\r\n").append(word).append("\r\n");
    }
    client.write(command.toString());
    return readUntil(client, "\r\n").strip();
  }

  /** Sends a GET, and returns the head of its response. */
  static String get(RawClient client, String path, String headers) throws IOException {
    client.write("GET " + path + " HTTP/1.1\r\nHost: localhost\r\n" + headers + "\r\n");
    return readUntil(client, "\r\n\r\n");
  }

  /** Reads up to and including a text, or to the end of the connection. */
  static String readUntil(RawClient client, String end) throws IOException {
    StringBuilder text = new StringBuilder();
    for (String next = " "; !next.isEmpty() && text.indexOf(end) < 0; text.append(next)) {
      next = client.readText(1);
    }
    return text.toString();
  }
}
