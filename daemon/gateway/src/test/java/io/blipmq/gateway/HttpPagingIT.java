package io.blipmq.gateway;

import static org.assertj.core.api.Assertions.assertThat;

import io.blipmq.api.Message;
import io.blipmq.api.Schedule;
import io.blipmq.api.SubscribeOptions;
import io.blipmq.api.TopicOptions;
import io.blipmq.core.Broker;
import io.blipmq.gateway.http.Page;
import java.net.URLEncoder;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import tools.jackson.databind.JsonNode;

/**
 * Every GET route, on a broker in which every list is larger than a page. The routes come from the
 * OpenAPI document, so a new list fails here until it is filled and counted too.
 */
@Tag("slow")
final class HttpPagingIT {
  private static final String ROOT = "/api/v1";

  /** A page, the entry that fills it, and the members around them. */
  private static final int MAX_RESPONSE_BYTES = Page.MAX_BYTES * 3 / 2;

  /** JSON has six bytes for each of these characters. */
  private static final String LONG = "\1".repeat(900);

  private static final String LARGE = "x".repeat(300_000);
  private static final int NAMES = 320;
  private static final int LETTERS = 110;
  private static final int MESSAGES = 16;
  private static final int CLIENTS = 360;

  private final RunningGateway server = RunningGateway.start();
  private final HttpPeer http = new HttpPeer(server.port());
  private final List<MqttPeer> clients = new ArrayList<>();

  @AfterEach
  void close() {
    clients.forEach(MqttPeer::close);
    http.close();
    server.close();
  }

  @Test
  void everyResponseIsBoundedAndItsPagesHaveEveryEntryOnce() {
    fill();
    Map<String, Integer> listed = new TreeMap<>();
    for (var route : http.get(ROOT + "/openapi.json").json().get("paths").properties()) {
      JsonNode get = route.getValue().path("get");
      String template = route.getKey();
      boolean streamed = template.contains("{backup}") || template.endsWith("/events");
      if (get.isMissingNode() || get.has("tags") || streamed) {
        continue;
      }
      String path =
          template
              .replace("{topic}", encoded(LONG))
              .replace("{group}", "g0")
              .replace("{id}", "0:0")
              .replace("{schedule}", "s0");
      if (get.toString().contains("parameters/Limit")) {
        listed.put(template.substring(ROOT.length()), readAllPages(path));
      } else {
        bounded(template.endsWith("/messages") ? path + "?from=earliest&max=1000" : path);
      }
    }
    assertThat(listed.remove("/bans")).isEqualTo(NAMES);
    assertThat(listed.remove("/schedules")).isEqualTo(MESSAGES);
    assertThat(listed)
        .isEqualTo(
            Map.of(
                "/topics", 1 + NAMES + LETTERS + MESSAGES,
                "/live", 1 + NAMES + LETTERS + MESSAGES,
                "/groups", NAMES + LETTERS,
                "/topics/{topic}/subscriptions", NAMES,
                "/dead-letters", LETTERS,
                "/delayed", MESSAGES,
                "/topics/{topic}/delayed", MESSAGES,
                "/retained", MESSAGES,
                "/sessions", CLIENTS,
                "/connections", CLIENTS));

    assertCut("/groups?sort=lag&limit=1000", "groups", NAMES + LETTERS);
    assertCut("/live?limit=1000&topic=" + encoded(LONG), "subscriptions", NAMES);
    assertCut("/live?limit=" + NAMES + "&sort=rate", "topics", NAMES);
    assertCut("/connections?sort=received_bytes&limit=" + CLIENTS, "connections", CLIENTS);
    assertThat(browse("after")).isEqualTo(MESSAGES);
    assertThat(browse("before")).isEqualTo(MESSAGES);
  }

  private void fill() {
    Broker broker = server.broker();
    broker.admin().create(LONG, TopicOptions.defaults().withPartitions(MESSAGES));
    for (int i = 0; i < NAMES; i++) {
      broker.admin().create(LONG + i, TopicOptions.defaults());
      broker.admin().bans().add("user:" + LONG + i, "");
      broker.unsubscribe(broker.subscribe(LONG, SubscribeOptions.group("g" + i), () -> {}));
    }
    for (int i = 0; i < LETTERS; i++) {
      String topic = ROOT + "/topics/" + encoded(LONG + i);
      http.post(topic + "/messages", "x").expect(200);
      List<String> receipts = http.post(topic + "/receive?group=g&wait=20s", "").receipts();
      http.settle(topic + "/nack", receipts, ",\"dead_letter\":true").expect(200);
    }
    for (int i = 0; i < CLIENTS; i++) {
      clients.add(MqttPeer.three(server.port(), "€".repeat(1_000) + i, false));
    }
    String messages = ROOT + "/topics/" + encoded(LONG) + "/messages";
    for (int i = 0; i < MESSAGES; i++) {
      http.post(messages, LARGE, "Blipmq-Key", "k" + i).expect(200);
      http.post(messages, LARGE, "Blipmq-Delay-Ms", "1h").expect(200);
      broker.schedules().declare(Schedule.of("s" + i, "@daily", LONG, Message.of(LARGE)));
      clients.getFirst().publish(3, "retained/" + i, 77, "", LARGE).next();
    }
  }

  private JsonNode bounded(String path) {
    HttpPeer.Answer answer = path.contains("/live") ? http.event(path) : http.get(path);
    assertThat(answer.expect(200).body().length()).as(path).isLessThan(MAX_RESPONSE_BYTES);
    return answer.json();
  }

  /** Counts the entries, but not the connections of this test's own HTTP client. */
  private int readAllPages(String path) {
    List<JsonNode> entries = new ArrayList<>();
    int pages = 0;
    String after = "";
    do {
      JsonNode page = bounded(path + "?limit=1000&after=" + encoded(after));
      page.valueStream().filter(JsonNode::isArray).forEach(list -> list.forEach(entries::add));
      after = page.path("next").asString("");
      pages++;
    } while (!after.isEmpty());
    assertThat(pages).as(path).isGreaterThan(1);
    assertThat(new HashSet<>(entries).size()).as(path).isEqualTo(entries.size());
    entries.removeIf(entry -> entry.path("protocol").asString("").equals("http"));
    return entries.size();
  }

  private void assertCut(String path, String list, int entries) {
    JsonNode page = bounded(ROOT + path);
    assertThat(page.has("next")).as(path).isFalse();
    assertThat(page.get(list).size() + page.get("more_" + list).asInt())
        .as(path)
        .isEqualTo(entries);
  }

  private int browse(String direction) {
    String path = ROOT + "/topics/" + encoded(LONG) + "/messages?max=1000&" + direction + "=";
    List<String> keys = new ArrayList<>();
    JsonNode page = bounded(path);
    while (!page.get("messages").isEmpty()) {
      page.get("messages").forEach(message -> keys.add(message.get("key").asString()));
      page = bounded(path + page.get(direction).asString());
    }
    assertThat(keys).doesNotHaveDuplicates();
    return keys.size();
  }

  private static String encoded(String text) {
    return URLEncoder.encode(text, StandardCharsets.UTF_8);
  }
}
