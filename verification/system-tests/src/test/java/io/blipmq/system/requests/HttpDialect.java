package io.blipmq.system.requests;

import java.io.IOException;
import java.util.List;
import java.util.Locale;
import java.util.Set;
import java.util.TreeSet;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/** A request is a method, a path below /api/v1, headers like {@code Name:value}, and a body. */
final class HttpDialect implements Dialect {
  private static final Pattern LENGTH = Pattern.compile("(?i)content-length: (\\d+)");
  private static final String END_OF_HEAD = "\r\n\r\n";

  @Override
  public String table() {
    return "http.txt";
  }

  /** Reads openapi.json, which OpenApiIT holds equal to the gateway's routes. */
  @Override
  public Set<String> offered(SmallBroker broker) throws IOException {
    Set<String> routes = new TreeSet<>();
    for (var path : broker.get("/openapi.json").path("paths").properties()) {
      for (var member : path.getValue().properties()) {
        if (member.getValue().has("responses")) {
          String below = path.getKey().substring("/api/v1".length());
          routes.add(member.getKey().toUpperCase(Locale.ROOT) + " " + below);
        }
      }
    }
    return routes;
  }

  @Override
  public boolean sends(String request, String operation) {
    return request.matches(operation.replaceAll("\\{\\w+}", "[^/? ]+") + "([? ].*)?");
  }

  /** Every request carries its key; this one only makes the broker see the connection. */
  @Override
  public void logIn(Peer peer, Key key, String firstRequest) throws IOException {
    exchange(peer, List.of(request(List.of("GET", "/nothing"), key)));
  }

  @Override
  public String encode(List<String> words, Key key) {
    return request(words, key);
  }

  static String request(List<String> words, Key key) {
    // Topics are the only variables with a slash.
    String path = words.get(1).replace("/" + Fixture.TOPIC_PREFIX, "%2F" + Fixture.TOPIC_PREFIX);
    var head = new StringBuilder(words.getFirst() + " /api/v1" + path + " HTTP/1.1\r\n");
    head.append("Host: localhost\r\n");
    if (key != Key.NOBODY) {
      head.append("Authorization: Bearer ").append(key.secret()).append("\r\n");
    }
    String body = "";
    for (String word : words.subList(2, words.size())) {
      if (word.matches("[A-Z][\\w-]*:.*")) {
        head.append(word).append("\r\n");
      } else {
        body = word;
      }
    }
    return head + "Content-Length: " + body.length() + END_OF_HEAD + body;
  }

  @Override
  public void exchange(Peer peer, List<String> encoded) throws IOException {
    for (String request : encoded) {
      peer.exchange(request, HttpDialect::isComplete);
    }
  }

  /** An event stream has no length, and counts as complete with its head. */
  static boolean isComplete(String response) {
    int end = response.indexOf(END_OF_HEAD);
    if (end < 0) {
      return false;
    }
    Matcher length = LENGTH.matcher(response).region(0, end);
    return !length.find() || body(response).length() >= Integer.parseInt(length.group(1));
  }

  static String body(String response) {
    return response.substring(response.indexOf(END_OF_HEAD) + END_OF_HEAD.length());
  }
}
