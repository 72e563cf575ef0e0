package io.blipmq.system.requests;

import java.io.IOException;
import java.util.List;
import java.util.Set;
import java.util.TreeSet;

/** A request is a frame's type and name, like {@code 22:PUBLISH}, and its {@link Bytes#fields}. */
record NativeDialect(int version) implements Dialect {
  /** Correlation ids, which the answers repeat. */
  private static final String REQUEST = "REQUEST.";

  private static final String FENCE = "FENCE...";
  private static final int PING = 0x07;
  private static final int CALL = 0x3A;

  /** The types that get no answer on success: PONG, CREDIT, and most of version 1. */
  private static final Set<Integer> UNANSWERED = Set.of(0x03, 0x05, 0x06, 0x08, 0x09, 0x28);

  @Override
  public String table() {
    return "native-" + version + ".txt";
  }

  /** Tries every type, since an unknown one closes the connection, and every operation of CALL. */
  @Override
  public Set<String> offered(SmallBroker broker) throws IOException {
    Set<String> operations = new TreeSet<>();
    for (int type = 0; type < 256; type++) {
      if (ask(broker, frame(type, REQUEST, "")).contains(FENCE)) {
        operations.add("%02X:".formatted(type));
      }
    }
    if (version > 1) {
      for (String name : Bytes.constants("blipmq-wire", "io/blipmq/wire", "\\w+\\.\\w+")) {
        if (!ask(broker, frame(CALL, REQUEST, Bytes.sized(name, 2))).contains("not support")) {
          operations.add("3A:CALL text:" + name + " ");
        }
      }
    }
    return operations;
  }

  private String ask(SmallBroker broker, String frame) throws IOException {
    try (Peer peer = Peer.connect(broker.port(), false)) {
      logIn(peer, Key.ADMIN, "");
      peer.clear();
      exchange(peer, List.of(frame));
      return peer.received();
    }
  }

  @Override
  public boolean sends(String request, String operation) {
    return (request + " ").startsWith(operation);
  }

  @Override
  public void logIn(Peer peer, Key key, String firstRequest) throws IOException {
    exchange(peer, List.of(frame(0x01, REQUEST, Bytes.number(version, 2))));
    if (key != Key.NOBODY) {
      exchange(peer, List.of(frame(0x02, REQUEST, Bytes.sized(key.secret(), 2))));
    }
  }

  @Override
  public String encode(List<String> words, Key key) {
    int type = Integer.parseInt(words.getFirst().substring(0, 2), 16);
    return frame(type, REQUEST, Bytes.fields(words.subList(1, words.size())));
  }

  private static String frame(int type, String correlation, String payload) {
    return Bytes.sized((char) type + correlation + payload, 4);
  }

  @Override
  public void exchange(Peer peer, List<String> encoded) throws IOException {
    boolean unanswered = UNANSWERED.contains((int) encoded.getLast().charAt(4));
    peer.exchange(
        String.join("", encoded) + frame(PING, FENCE, ""),
        answer -> answer.contains(FENCE) && (unanswered || answer.contains(REQUEST)));
  }
}
