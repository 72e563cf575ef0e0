package io.blipmq.gateway;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.blipmq.core.explain.Check;
import io.blipmq.core.explain.Finding;
import java.time.Duration;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.Consumer;
import java.util.stream.StreamSupport;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import tools.jackson.databind.JsonNode;
import tools.jackson.databind.json.JsonMapper;

/** The broker's figures, followed and looked back at. */
final class LiveFiguresIT {
  private static final Duration SOON = Duration.ofSeconds(20);

  private final RunningGateway server = RunningGateway.start();
  private final HttpPeer http = new HttpPeer(server.port());

  @AfterEach
  void close() {
    http.close();
    server.close();
  }

  private RawHttp follow(String query) {
    RawHttp events = RawHttp.connect(server.port());
    events.request("GET /api/v1/live" + query);
    assertThat(events.head()).contains("200 OK", "text/event-stream");
    return events;
  }

  private static JsonNode next(RawHttp events) {
    String event = events.until("\n\n");
    return JsonMapper.shared().readTree(event.substring(event.indexOf("data: ") + 6));
  }

  @Test
  void showsAPageOfTopics() {
    for (String topic : new String[] {"a", "b1", "b2", "b3"}) {
      http.send("PUT", "/api/v1/topics/" + topic, "").expect(200);
    }
    try (RawHttp events = follow("?topics=b&limit=2");
        RawHttp rest = follow("?topics=b&after=b2")) {
      JsonNode event = next(events);
      assertThat(event.get("broker").get("topics").asInt()).isEqualTo(4);
      assertThat(event.get("broker").get("connections").asInt()).isPositive();
      assertThat(event.get("topics")).hasSize(2);
      assertThat(event.get("next").asString()).isEqualTo("b2");
      assertThat(next(rest).get("topics").get(0).get("topic").asString()).isEqualTo("b3");
    }
  }

  @Test
  void goesOnAsThingsChange() {
    http.send("PUT", "/api/v1/topics/t/groups/g", "").expect(204);
    try (RawHttp events = follow("?topic=t")) {
      assertThat(next(events).get("subscriptions").get(0).get("lag").asInt()).isZero();
      http.post("/api/v1/topics/t/messages", "x").expect(200);
      JsonNode event = next(events);
      while (event.get("subscriptions").get(0).get("lag").asInt() == 0) {
        event = next(events);
      }
      assertThat(event.get("topic").get("published").asInt()).isEqualTo(1);
      assertThat(event.get("broker").get("lag").asInt()).isEqualTo(1);
    }
    http.get("/api/v1/live?topic=t&topics=u").problem(400, 400);
  }

  @Test
  void endsWithTheLastWhoFollows() {
    try (RawHttp first = follow("");
        RawHttp second = follow("")) {
      next(first);
      next(second);
    }
    await().atMost(SOON).until(() -> server.gateway().stats().connections() <= 1);
    try (RawHttp again = follow("")) {
      next(again);
      next(again);
    }
  }

  @Test
  @Tag("expects:live_figures_failed")
  void goesOnAfterAFailure() {
    AtomicBoolean failed = new AtomicBoolean();
    server
        .broker()
        .explainer()
        .add(
            new Check() {
              @Override
              public String name() {
                return "first";
              }

              @Override
              public void run(Consumer<Finding> found) {
                if (failed.compareAndSet(false, true)) {
                  throw new IllegalStateException("the first time");
                }
              }
            });
    try (RawHttp events = follow("")) {
      assertThat(next(events).get("findings").asInt()).isZero();
      assertThat(failed).isTrue();
    }
  }

  @Test
  void remembersTheLastHour() {
    http.send("PUT", "/api/v1/topics/t/groups/g", "").expect(204);
    server.advance(Duration.ofSeconds(10));
    for (int i = 0; i < 20; i++) {
      http.post("/api/v1/topics/t/messages", "x").expect(200);
    }
    server.advance(Duration.ofSeconds(10));
    server.advance(Duration.ofSeconds(10));

    JsonNode history = http.get("/api/v1/history").expect(200).json();

    assertThat(history.get("step_ms").asInt()).isEqualTo(10_000);
    assertThat(StreamSupport.stream(history.get("published").spliterator(), false))
        .extracting(JsonNode::asDouble)
        .contains(2.0);
    assertThat(history.get("lag").get(history.get("lag").size() - 1).asInt()).isEqualTo(20);
  }
}
