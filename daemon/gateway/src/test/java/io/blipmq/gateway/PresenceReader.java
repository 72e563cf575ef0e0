package io.blipmq.gateway;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import java.io.BufferedReader;
import java.io.IOException;
import java.io.InputStream;
import java.io.InputStreamReader;
import java.io.UncheckedIOException;
import java.net.http.HttpResponse;
import java.nio.charset.StandardCharsets;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CopyOnWriteArrayList;
import org.awaitility.core.ThrowingRunnable;
import tools.jackson.databind.JsonNode;
import tools.jackson.databind.json.JsonMapper;

/** A service that knows only what an event stream of the presence topic tells it. */
final class PresenceReader implements AutoCloseable {
  static final String TOPIC = "/api/v1/topics/%24SYS%2Fpresence";

  private final List<JsonNode> events = new CopyOnWriteArrayList<>();
  private final HttpPeer http;
  private final InputStream body;
  private final Runnable tick;

  /** Subscribes with the key {@code all}; {@code tick} moves the broker's clock during a wait. */
  PresenceReader(int port, String query, Runnable tick) throws IOException, InterruptedException {
    this.tick = tick;
    http = new HttpPeer(port);
    String[] headers = {"Authorization", "Bearer all", "Accept", "text/event-stream"};
    var request = http.request("GET", TOPIC + "/messages" + query, "", headers);
    var answer = http.client().send(request, HttpResponse.BodyHandlers.ofInputStream());
    assertThat(answer.statusCode()).isEqualTo(200);
    body = answer.body();
    Thread.ofVirtual().start(this::read);
  }

  private void read() {
    try {
      new BufferedReader(new InputStreamReader(body, StandardCharsets.UTF_8))
          .lines()
          .filter(line -> line.startsWith("data: {"))
          .map(line -> JsonMapper.shared().readTree(line.substring("data: ".length())))
          .filter(message -> message.has("payload"))
          .forEach(one -> events.add(JsonMapper.shared().readTree(one.get("payload").asString())));
    } catch (UncheckedIOException e) {
      // The broker or the test has ended.
    }
  }

  List<JsonNode> events() {
    return List.copyOf(events);
  }

  /** Returns an event's name, client and reason. */
  static String brief(JsonNode event) {
    return String.join(
            " ",
            event.get("event").asString(),
            event.path("client").asString(""),
            event.path("reason").asString(""))
        .replaceAll(" +", " ")
        .strip();
  }

  /** Returns the clients that are connected after these events, by the rule of the manual. */
  static List<String> online(List<JsonNode> events) {
    Map<Long, String> clients = new HashMap<>();
    for (JsonNode event : events) {
      switch (event.get("event").asString()) {
        case "reset" -> clients.clear();
        case "present", "connected" ->
            clients.put(event.get("connection").asLong(), event.get("client").asString());
        case "disconnected" -> clients.remove(event.get("connection").asLong());
        default -> {}
      }
    }
    return List.copyOf(clients.values());
  }

  void eventually(ThrowingRunnable assertion) {
    await()
        .untilAsserted(() -> {
          tick.run();
          assertion.run();
        });
  }

  /** Waits until the last events are these. */
  void endsWith(String... briefs) {
    eventually(() -> assertThat(events()).map(PresenceReader::brief).endsWith(briefs));
  }

  @Override
  public void close() throws IOException {
    body.close();
    http.close();
  }
}
