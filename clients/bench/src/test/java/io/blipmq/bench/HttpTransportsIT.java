package io.blipmq.bench;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.blipmq.bench.Setup.Transport;
import java.io.IOException;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.net.URI;
import java.nio.ByteBuffer;
import java.util.List;
import org.HdrHistogram.Histogram;
import org.junit.jupiter.api.Test;

/** What servers send over WebSocket and event streams, read in pieces of several sizes. */
final class HttpTransportsIT {
  private static final int MESSAGE_BYTES = 40;
  private static final String UPGRADED =
      "HTTP/1.1 101 Switching Protocols\r\nUpgrade: websocket\r\n\r\n";
  private static final String STREAM = "HTTP/1.1 200 OK\r\nContent-Type: text/event-stream\r\n\r\n";
  private static final String CHUNKED = "HTTP/1.1 200 OK\r\nTransfer-Encoding: chunked\r\n\r\n";

  private record Counts(long received, long outOfOrder, long duplicates) {}

  private static Counts read(Transport transport, String bytes, int piece) throws IOException {
    byte[] all = TextDialect.bytes(bytes);
    try (ServerSocket broker = new ServerSocket(0, 1, InetAddress.getLoopbackAddress())) {
      URI target = URI.create("http://127.0.0.1:" + broker.getLocalPort());
      Plan plan = PlanTest.plan(target, new Plan.Shape(1, 1, 1, MESSAGE_BYTES, 0), 1, 1);
      Dialect dialect = Dialect.of(plan, transport);
      try (LoadSubscriber subscriber = new LoadSubscriber(dialect, 1, new Histogram(3))) {
        HttpDecoder http = new HttpDecoder();
        ByteBuffer in = ByteBuffer.allocateDirect(all.length);
        for (int at = 0; at < all.length; at += piece) {
          int start = in.position();
          http.decode(in.put(all, at, Math.min(piece, all.length - at)), start);
          dialect.parse(in.flip(), subscriber);
          in.compact();
        }
        assertThat(in.position()).as("bytes left over").isZero();
        return new Counts(subscriber.received(), subscriber.outOfOrder(), subscriber.duplicates());
      }
    }
  }

  private static void counts(Transport transport, String bytes, Counts expected)
      throws IOException {
    for (int piece : List.of(1, 2, 3, 7, 50, bytes.length())) {
      assertThat(read(transport, bytes, piece)).as("pieces of %d", piece).isEqualTo(expected);
    }
  }

  private static void refused(Transport transport, String bytes, String why) {
    assertThatThrownBy(() -> read(transport, bytes, 5))
        .isInstanceOf(IOException.class)
        .hasMessageContaining(why);
  }

  /** The payload of an event with a number below 256. */
  private static String text(int number) {
    String id = "@@@@@@@" + (char) ('@' + number % 16) + "@@@@@@@" + (char) ('@' + number / 16);
    return "~" + "@".repeat(16) + id + "x".repeat(MESSAGE_BYTES - 33);
  }

  private static String event(int number) {
    return "id: 7\ndata: {\"payload\":\"" + text(number) + "\"}\n\n";
  }

  private static String chunk(String content) {
    return Integer.toHexString(content.length()) + "\r\n" + content + "\r\n";
  }

  /** An MQTT PUBLISH of 21 bytes. */
  private static String publish(int number) {
    return "0\u0013\0\1a" + "\0".repeat(15) + (char) number;
  }

  @Test
  void readsPacketsHoweverTheyAreFramed() throws IOException {
    String split = publish(3);
    counts(
        Transport.WEBSOCKET,
        UPGRADED
            + ("\u0082\u0015" + publish(0))
            + "\u0089\2hi" // a ping
            + ("\u0082~\0*" + publish(1) + publish(2))
            + ("\2\u007f\0\0\0\0\0\0\0\11" + split.substring(0, 9))
            + "\0\0"
            + ("\u0080\14" + split.substring(9)),
        new Counts(4, 0, 0));
  }

  @Test
  void readsEventsWithAndWithoutChunks() throws IOException {
    String events = ": hi\n\n" + event(0) + event(1) + "data: " + text(2) + "\n\n";
    counts(Transport.EVENT_STREAM, STREAM + events, new Counts(3, 0, 0));
    String chunks = chunk(events.substring(0, 50)) + chunk(events.substring(50));
    counts(Transport.EVENT_STREAM, CHUNKED + chunks, new Counts(3, 0, 0));
  }

  @Test
  void aDuplicateDoesNotMakeUpForALostMessage() throws IOException {
    counts(Transport.EVENT_STREAM, STREAM + event(0) + event(2) + event(2), new Counts(2, 1, 1));
    counts(
        Transport.WEBSOCKET,
        UPGRADED + "\u0082?" + publish(0) + publish(2) + publish(2),
        new Counts(2, 1, 1));
  }

  @Test
  void countsOvertakenMessages() throws IOException {
    counts(Transport.EVENT_STREAM, STREAM + event(16) + event(15), new Counts(2, 1, 0));
    counts(
        Transport.WEBSOCKET, UPGRADED + "\u0082*" + publish(1) + publish(0), new Counts(2, 1, 0));
  }

  @Test
  void dropsResponsesThatHaveALength() throws IOException {
    String response = "HTTP/1.1 201 Created\r\nContent-Length: 40\r\n\r\n" + text(0);
    counts(Transport.POSTED_EVENT_STREAM, response + response, new Counts(0, 0, 0));
    refused(
        Transport.POSTED_EVENT_STREAM,
        response + "HTTP/1.1 507 Full\r\n",
        "says HTTP/1.1 507 Full");
  }

  @Test
  void failsOnStreamsThatEndOrAreDamaged() {
    refused(Transport.WEBSOCKET, UPGRADED + "\u0088\0", "closed the WebSocket");
    refused(Transport.EVENT_STREAM, CHUNKED + "0\r\n\r\n", "ended the stream");
    refused(Transport.EVENT_STREAM, CHUNKED + "zz\r\n", "not a number: zz");
    refused(
        Transport.EVENT_STREAM, STREAM + event(0).replace("xx", "x") + event(1), "damaged payload");
    refused(Transport.EVENT_STREAM, "x".repeat(9_000), "unterminated line");
  }
}
