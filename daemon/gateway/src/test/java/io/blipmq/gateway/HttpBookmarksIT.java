package io.blipmq.gateway;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import java.io.BufferedReader;
import java.io.InputStreamReader;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.Iterator;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import tools.jackson.databind.JsonNode;
import tools.jackson.databind.json.JsonMapper;

/** Event streams resume from bookmarks, or report a gap. */
@AlsoInACrowd(Crowd.Form.RESTING)
final class HttpBookmarksIT {
  private static final String ALL = "topics/t%2F%23/messages";
  private static final String ONE = "topics/t%2Fa/messages";
  private static final Duration LONG = Duration.ofSeconds(60);

  private final RunningGateway server =
      RunningGateway.start(config ->
          config.withHttp(config.http().withTimes(LONG, LONG, LONG, Duration.ofMillis(100))));
  private final HttpPeer http = new HttpPeer(server.port());

  @AfterEach
  void close() {
    http.close();
    server.close();
  }

  /** Reads a stream as a browser does. */
  private final class Events implements AutoCloseable {
    private final RawHttp socket = RawHttp.connect(server.port(), 4_096);
    private final Iterator<String> lines =
        new BufferedReader(new InputStreamReader(socket.in, StandardCharsets.UTF_8))
            .lines()
            .iterator();
    private final String head;
    private String lastId = "";
    private String lastText = "";

    Events(String target, String... headers) {
      socket.send("GET /api/v1/" + target + " HTTP/1.0\r\nAccept: text/event-stream\r\n");
      List.of(headers).forEach(header -> socket.send(header + "\r\n"));
      head = socket.send("\r\n").head();
      assertThat(head).contains("200 OK");
    }

    /** Returns the next event's payload or name; empty for an id or a comment. */
    String event() {
      lastText = "";
      Map<String, String> fields = new HashMap<>();
      for (String line = lines.next(); !line.isEmpty(); line = lines.next()) {
        lastText += line + "\n";
        fields.put(line.split(":", 2)[0], line.split(":", 2)[1].strip());
      }
      lastId = fields.getOrDefault("id", lastId);
      JsonNode data = JsonMapper.shared().readTree(fields.getOrDefault("data", "{}"));
      return fields.getOrDefault("event", data.path("payload").asString(""));
    }

    /** Returns the next events that are not mere positions. */
    List<String> next(int count) {
      List<String> events = new ArrayList<>();
      // Heartbeats keep the socket from timing out.
      for (int read = 0; events.size() < count; read++) {
        assertThat(read).as("events after %s", events).isLessThan(200);
        String event = event();
        if (!event.isEmpty() && !event.equals("bookmark")) {
          events.add(event);
        }
      }
      return events;
    }

    @Override
    public void close() {
      socket.close();
    }
  }

  /** Reads these events, and returns the id to resume from. */
  private String read(String target, String lastId, String... expected) {
    try (Events events = new Events(target, "Last-Event-ID: " + lastId)) {
      if (expected.length == 0) {
        events.event();
      }
      assertThat(events.next(expected.length)).containsExactly(expected);
      return events.lastId;
    }
  }

  private void publish(String name, String payload, String... headers) {
    http.post("/api/v1/topics/t%2F" + name + "/messages", payload, headers).expect(200);
  }

  private void retain(String name, String payload) {
    publish(name, payload, "Blipmq-Header-Blip-Retain", "true");
  }

  private void purge(String name) {
    http.post("/api/v1/topics/t%2F" + name + "/purge", "").expect(200);
  }

  private String token(String topics) {
    var answer = http.post("/api/v1/tokens", "{\"topics\":[" + topics + "]}").expect(200);
    return "access_token=" + answer.json().get("token").asString();
  }

  @Test
  void aPatternResumesInPublicationOrderEvenBeforeItsFirstMessage() {
    publish("a", "earlier");
    String first = read(ALL, "");
    publish("b", "1");
    publish("a", "2");
    publish("b", "3");
    publish("c", "4");

    read(ALL, read(ALL, first, "1", "2"), "3", "4");
  }

  @Test
  void aPartitionedTopicResumesWithinABatchAndAReplayDoesNotBeginAgain() {
    http.send("PUT", "/api/v1/topics/t%2Fa", "{\"partitions\":3}").expect(200);
    String line = "{\"key\":\"k\",\"payload\":\"%d\"}\n";
    String batch = line.formatted(1) + line.formatted(2) + line.formatted(3);
    publish("a", batch, "Content-Type", "application/x-ndjson");
    String replay = ONE + "?from=earliest";

    read(replay, read(replay, "", "1"), "2", "3");
  }

  @Test
  void aNameInAPatternTopicResumesAmongOthers() {
    String before = read(ONE + "?after=", "");
    http.send("PUT", "/api/v1/topics/t%2F%23", "{\"partitions\":2}").expect(200);
    publish("a", "1");
    publish("b", "other");
    publish("a", "2");

    String id = read(ONE, read(ONE, before, "1"), "2");
    publish("b", "other");
    publish("a", "3");
    read("events?" + token("\"t/a\"") + "&from=earliest", "", "1", "2", "3");
    read(ONE, id, "3");
    String stream = "/api/v1/topics/t%2Fb/messages?from=earliest";
    assertThat(http.event(stream, "Accept", "text/event-stream").json().get("topic").asString())
        .isEqualTo("t/b");
  }

  @Test
  void aStreamResumesAcrossTheHandoverOfItsName() {
    publish("a", "1");
    publish("a", "2");
    String id = read(ONE + "?from=earliest", "", "1", "2");
    http.send("PUT", "/api/v1/topics/t%2F%23", "").expect(200);
    publish("a", "3");
    publish("a", "4");
    publish("a", "5");

    read(ONE, id, "3", "4", "5");
  }

  @Test
  void theHeaderIsNewerThanTheParameter() {
    String target = ONE + "?after=" + read(ONE + "?after=", "");
    publish("a", "1");
    publish("a", "2");

    String id = read(target, "", "1");
    assertThat(id).matches("[A-Za-z].*");
    read(target, id, "2");
  }

  @Test
  void aGapComesBeforeTheNextMessageInAFormThatReleasedPackagesSkip() {
    Map<String, String> ids = Map.of(ALL, read(ALL, ""), ONE, "0");
    publish("a", "seen or lost");
    publish("a", "lost");
    purge("a");
    publish("a", "next");

    ids.forEach((target, id) -> {
      try (Events events = new Events(target, "Last-Event-ID: " + id, "User-Agent: Mozilla/5.0")) {
        assertThat(events.next(1)).containsExactly("gap");
        assertThat(events.lastText).contains("\ndata:{\"certain\":").doesNotContain("data: ");
        assertThat(events.next(1)).containsExactly("next");
      }
    });
  }

  @Test
  void heartbeatsMoveTheBookmarkPastMessagesThatTheFilterSkips() {
    String target = ALL + "?filter=key%3D%3D'mine'";
    String id;
    try (Events events = new Events(target)) {
      events.event();
      String first = events.lastId;
      publish("a", "other");
      await().until(() -> events.event().isEmpty() && !events.lastId.equals(first));
      id = events.lastId;
    }
    purge("a");
    publish("a", "next", "Blipmq-Key", "mine");

    read(target, id, "next");
  }

  @Test
  void retainedValuesComeAgainOnlyAfterAGap() {
    String target = ALL + "?retained=true&after=";
    retain("a", "a1");
    retain("b", "b1");
    String synced = read(target, "", "syncing", "a1", "b1", "synced");
    retain("a", "a2");
    String changed = read(target, synced, "a2");
    retain("a", "");
    purge("a");

    read(target, changed, "gap", "syncing", "b1", "synced");
  }

  @Test
  void aValueThatLeavesTheFilterIsRemovedIfTheStreamAsks() {
    for (String path : List.of(ALL + "?", "events?topics=t/a&")) {
      publish("a", "a1", "Blipmq-Header-Blip-Retain", "true", "Blipmq-Key", "mine");
      try (Events events = new Events(path + "removals=true&filter=key%3D%3D%27mine%27")) {
        assertThat(events.next(3)).containsExactly("syncing", "a1", "synced");
        retain("a", "a2");
        await().until(() -> events.event().isEmpty() && events.lastText.startsWith("data"));
        assertThat(events.lastText)
            .contains("\"topic\":\"t/a\"", "\"payload\":\"\"", "\"retained\":true");
      }
    }
  }

  @Test
  void aPageLearnsOfALostTopicAndGetsTheValueOfAGainedOne() {
    retain("a", "a1");
    retain("b", "b1");
    String narrow = token("\"t/a\"");
    try (RawHttp probe = RawHttp.connect(server.port(), 4_096)) {
      probe.send("HEAD /api/v1/events?topics=t/a,t/b&removals=true HTTP/1.0\r\n");
      probe.send(narrow.replace("access_token=", "Authorization: Bearer ") + "\r\n\r\n");
      assertThat(probe.head()).contains("403 Forbidden");
    }
    String id = read("events?removals=true&" + narrow, "", "syncing", "a1", "synced");

    read("events?removals=true&" + token("\"t/+\""), id, "syncing", "a1", "b1", "synced");
  }

  @Test
  void aStreamThatIsCutAmongTheRetainedValuesGetsThemAgain() {
    String target = ALL + "?retained=true&after=";
    retain("a", "a1");
    retain("b", "b1");

    read(target, read(target, "", "syncing", "a1"), "syncing", "a1", "b1", "synced");
  }

  @Test
  void theResponseConfirmsBookmarksOnlyIfTheyWereAskedFor() {
    try (Events asked = new Events(ONE, "Blipmq-Bookmarks: true");
        Events plain = new Events(ALL)) {
      assertThat(asked.head).contains("Blipmq-Bookmarks: true");
      assertThat(asked.event()).isEqualTo("bookmark");
      assertThat(plain.head).doesNotContain("Blipmq-Bookmarks");
      assertThat(plain.event()).isEmpty();
    }
  }

  @Test
  void oneStreamHasAllTopicsOfATokenAndResumesWithANewOne() {
    String topics = "\"t/a\",\"t/b/#\",\"t/b/x\"";
    String first = read("events?" + token(topics), "");
    publish("b%2Fx", "1");
    publish("secret", "forbidden");
    publish("a", "2");
    publish("b%2Fy", "3");

    read("events?" + token(topics) + "&after=" + first, "", "1", "2", "3");
    read("events?topics=t/a&" + token(topics) + "&after=" + first, "", "2");
    http.get("/api/v1/events?topics=t/a,t/secret&after=" + first + "&" + token(topics)).expect(403);
  }

  @Test
  void aReaderWithATokenThatFallsBehindIsTold() {
    http.send("PUT", "/api/v1/topics/t%2Fa", "{\"retention\":{\"messages\":2}}").expect(200);
    try (Events events = new Events("events?" + token("\"t/#\""))) {
      // Far more than the sockets' buffers hold.
      for (int i = 0; i < 40; i++) {
        publish("a", i + "x".repeat(500_000));
      }
      purge("a");
      publish("a", "last");

      int whole = 0;
      for (String next = events.next(1).getFirst();
          !next.equals("gap");
          next = events.next(1).getFirst()) {
        assertThat(next.substring(0, Math.min(3, next.length()))).startsWith(whole++ + "x");
      }
    }
  }

  @Test
  void aPolyfillResumesWithItsIdInTheQuery() {
    List.of("1", "2", "3").forEach(payload -> publish("a", payload));
    for (String stream : List.of(ALL + "?", ONE + "?", "events?topics=t/a&after=&")) {
      String target = stream + "from=earliest";
      String again = target + "&lastEventId=" + read(target, "", "1");
      read(again, read(again, "", "2"), "3");
      read(target + "&lastEventId=", "", "1");
    }
    String first = read(ALL + "?from=earliest", "", "1");
    read(ALL + "?after=" + first + "&lastEventId=" + read(ALL, first, "2"), "", "3");
    try (Events plain = new Events(ALL + "?lastEventId=" + first)) {
      assertThat(List.of(plain.event(), plain.event()))
          .as("no named event")
          .doesNotContain("bookmark");
    }
  }

  @Test
  void theTypeOfAStreamNamesItsCharset() {
    for (String target : List.of(ONE, "events?topics=t/a", "live")) {
      try (Events program = new Events(target);
          Events browser = new Events(target, "User-Agent: Mozilla/5.0")) {
        assertThat(program.head).contains(": text/event-stream; charset=utf-8\r\n");
        assertThat(browser.head).contains(": text/event-stream; charset=utf-8\r\n");
      }
    }
  }

  @Test
  void textBeyondAsciiIsNotEscaped() {
    retain("a", "café 🙂");
    for (String target : List.of(ONE + "?from=earliest", ONE + "?retained=true")) {
      try (Events events = new Events(target)) {
        assertThat(events.next(1)).containsExactly("café 🙂");
        assertThat(events.lastText).contains("café");
      }
    }
  }

  @Test
  void badRequestsAreRefused() {
    for (String target :
        List.of(
            ALL + "?after=7",
            ALL + "?after=x",
            ONE + "?after=%0Adata:1",
            "events",
            "events?topics=",
            "events?topics=a,b/%23/c",
            "events?topics=a" + ",a".repeat(32),
            "events?topics=a&group=g",
            "events?topics=a&after=" + "A".repeat(1_000))) {
      http.get("/api/v1/" + target, "Accept", "text/event-stream").problem(400, 400);
    }
    assertThat(server.broker().stats().subscriptions()).isZero();
  }

  @Test
  void aBookmarkOfAnotherBrokerGetsAGap() {
    String foreign;
    try (RunningGateway other = RunningGateway.start();
        RawHttp stream = RawHttp.connect(other.port())) {
      other.advance(Duration.ofHours(1));
      try (HttpPeer peer = new HttpPeer(other.port())) {
        peer.post("/api/v1/" + ONE, "x").expect(200);
      }
      stream.send("GET /api/v1/events?topics=t/a HTTP/1.0\r\n\r\n").until("id: ");
      foreign = stream.until("\n").strip();
    }

    read(ALL, foreign, "gap");
  }

  @Test
  void aGroupOnAPatternCanReceiveInPublicationOrder() {
    for (int i = 0; i < 6; i++) {
      publish(i % 2 == 0 ? "a" : "b", Integer.toString(i));
    }
    String receive = "/api/v1/topics/t%2F%23/receive?group=g&max=3&publication_order=true";
    List<String> payloads = new ArrayList<>();
    while (payloads.size() < 6) {
      payloads.addAll(http.post(receive, "").expect(200).json().findValuesAsString("payload"));
    }

    assertThat(payloads).containsExactly("0", "1", "2", "3", "4", "5");
  }
}
