package io.blipmq.system.requests;

import java.io.IOException;
import java.util.List;
import java.util.Locale;
import java.util.Set;
import java.util.TreeSet;

/** A request is a command with its arguments. */
final class RedisDialect implements Dialect {
  @Override
  public String table() {
    return "redis.txt";
  }

  /** Offers each word in the gateway's Redis code to the command table, alone and with a prefix. */
  @Override
  public Set<String> offered(SmallBroker broker) throws IOException {
    Set<String> commands = new TreeSet<>();
    for (String word : Bytes.constants("blipmq-gateway", "io/blipmq/gateway/redis", "[a-z]{3,}")) {
      for (String name : List.of(word, "p" + word, "s" + word)) {
        try (Peer peer = Peer.connect(broker.port(), false)) {
          logIn(peer, Key.ADMIN, name);
          exchange(peer, List.of(command("MULTI"), command(name), command("DISCARD")));
          if (!peer.received().contains("unknown command")) {
            commands.add(name);
          }
        }
      }
    }
    return commands;
  }

  @Override
  public boolean sends(String request, String operation) {
    return (request.toLowerCase(Locale.ROOT) + " ").startsWith(operation + " ");
  }

  @Override
  public void logIn(Peer peer, Key key, String firstRequest) throws IOException {
    exchange(peer, key == Key.NOBODY ? List.of() : List.of(command("AUTH", key.secret())));
  }

  @Override
  public String encode(List<String> words, Key key) {
    return command(words.toArray(String[]::new));
  }

  static String command(String... words) {
    var request = new StringBuilder("*" + words.length + "\r\n");
    for (String word : words) {
      request.append('$').append(word.length()).append("\r\n").append(word).append("\r\n");
    }
    return request.toString();
  }

  @Override
  public void exchange(Peer peer, List<String> encoded) throws IOException {
    peer.exchange(
        String.join("", encoded) + command("PING", "fence"),
        answer -> answer.contains("fence\r\n") || answer.contains("-NOAUTH"));
  }
}
