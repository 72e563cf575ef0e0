package io.blipmq.system.requests;

import java.io.IOException;
import java.util.List;
import java.util.Set;

/** A request is a line without spaces. Only a WebSocket can carry a key. */
record JsonLinesDialect(boolean webSocket) implements Dialect {
  @Override
  public String table() {
    return "json-lines.txt";
  }

  @Override
  public Set<String> offered(SmallBroker broker) throws ClassNotFoundException {
    return Bytes.cases("io.blipmq.gateway.jsonlines.Command");
  }

  @Override
  public boolean sends(String request, String operation) {
    return request.startsWith("{\"command\":\"" + operation + "\"");
  }

  @Override
  public void logIn(Peer peer, Key key, String firstRequest) throws IOException {
    if (webSocket) {
      String upgrade =
          "GET /ws HTTP/1.1\r\nHost: localhost\r\nConnection: Upgrade, close\r\n"
              + "Upgrade: websocket\r\nSec-WebSocket-Version: 13\r\n"
              + "Sec-WebSocket-Key: AAAAAAAAAAAAAAAAAAAAAA==\r\n"
              + (key == Key.NOBODY ? "" : "Authorization: Bearer " + key.secret() + "\r\n");
      peer.exchange(upgrade + "\r\n", HttpDialect::isComplete);
    }
    exchange(peer, List.of());
  }

  @Override
  public String encode(List<String> words, Key key) {
    return line(words.getFirst());
  }

  private String line(String text) {
    if (!webSocket) {
      return text + "\n";
    }
    int length = text.length();
    String size =
        length < 126
            ? Bytes.number(0x80 + length, 1)
            : length < 65_536
                ? (char) 0xFE + Bytes.number(length, 2)
                : (char) 0xFF + Bytes.number(length, 8);
    // A final text frame whose mask is zero.
    return (char) 0x81 + size + "\0\0\0\0" + text;
  }

  @Override
  public void exchange(Peer peer, List<String> encoded) throws IOException {
    peer.exchange(String.join("", encoded) + line("{}"), answer -> answer.contains("Malformed"));
  }

  @Override
  public boolean carriesKeys() {
    return webSocket;
  }
}
