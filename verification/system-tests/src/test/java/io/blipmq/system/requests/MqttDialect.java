package io.blipmq.system.requests;

import java.io.IOException;
import java.util.List;
import java.util.Set;
import java.util.concurrent.atomic.AtomicInteger;

/**
 * A request is a packet's first byte and name, like {@code 32:PUBLISH}, and its {@link
 * Bytes#fields}. The word {@code properties} is an empty list of them in MQTT 5.
 */
final class MqttDialect implements Dialect {
  private static final String PINGREQ = "\u00C0\0";
  private static final String PINGRESP = "\u00D0\0";

  private final int level;
  private final AtomicInteger clients = new AtomicInteger();

  /** Takes the protocol level: 4 for MQTT 3.1.1, or 5. */
  MqttDialect(int level) {
    this.level = level;
  }

  @Override
  public String table() {
    return "mqtt.txt";
  }

  /** Returns the packet types that the specification lets a client send. */
  @Override
  public Set<String> offered(SmallBroker broker) {
    return Set.of("1", "3", "4", "5", "6", "7", "8", "A", "C", "E", "F");
  }

  @Override
  public boolean sends(String request, String operation) {
    return request.startsWith(operation);
  }

  @Override
  public void logIn(Peer peer, Key key, String firstRequest) throws IOException {
    if (!firstRequest.startsWith("10:")) {
      String client = "text:client-%d-%d".formatted(level, clients.incrementAndGet());
      exchange(peer, List.of(encode(List.of("10:CONNECT", "u8:2", client), key)));
    }
  }

  /** CONNECT has only its flags, the client ID and the will in the table; this adds the rest. */
  @Override
  public String encode(List<String> words, Key key) {
    int first = Integer.parseInt(words.getFirst().substring(0, 2), 16);
    String properties = level == 5 ? "\0" : "";
    String body =
        Bytes.fields(
            words.stream()
                .skip(1)
                .map(word -> word.equals("properties") ? "raw:" + properties : word)
                .toList());
    if (first == 0x10) {
      boolean login = key != Key.NOBODY;
      body =
          Bytes.sized("MQTT", 2)
              + (char) level
              + (char) (body.charAt(0) | (login ? 0xC0 : 0))
              + "\0\0"
              + properties
              + body.substring(1)
              + (login ? Bytes.sized("user", 2) + Bytes.sized(key.secret(), 2) : "");
    }
    var packet = new StringBuilder().append((char) first);
    int length = body.length();
    for (; length > 0x7F; length >>= 7) {
      packet.append((char) ((length & 0x7F) | 0x80));
    }
    return packet.append((char) length).append(body).toString();
  }

  @Override
  public void exchange(Peer peer, List<String> encoded) throws IOException {
    peer.exchange(String.join("", encoded) + PINGREQ, answer -> answer.contains(PINGRESP));
  }

  @Override
  public String toString() {
    return "MQTT level " + level;
  }
}
