package io.blipmq.gateway;

import static org.assertj.core.api.Assertions.assertThat;

import io.blipmq.api.TopicOptions;
import java.time.Duration;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;

/** The settings of topics over HTTP. */
final class HttpTopicSettingsIT {
  private static final String T = "/api/v1/topics/t";
  private static final String BROKER = "\"timestamps\":\"broker\"";

  private final RunningGateway server = RunningGateway.start();
  private final HttpPeer http = new HttpPeer(server.port());

  @AfterEach
  void close() {
    http.close();
    server.close();
  }

  @Test
  void aSettingIsCreatedShownAndKeptByOtherChanges() {
    assertThat(http.send("PUT", T, "{" + BROKER + "}").expect(200).body()).contains(BROKER);
    http.send("PATCH", T, "{\"capacity\":5}").expect(200);

    assertThat(http.get(T).body()).contains(BROKER, "\"capacity\":5");
    assertThat(http.send("PATCH", T, "{\"timestamps\":\"publisher\"}").expect(400).body())
        .contains("cannot be undone");
  }

  @Test
  void aSettingIsAltered() {
    assertThat(http.send("PUT", T, "").expect(200).body()).doesNotContain("timestamps");
    assertThat(http.send("PATCH", T, "{" + BROKER + "}").expect(200).body()).contains(BROKER);
  }

  @Test
  void aWrongValueCreatesNothing() {
    assertThat(http.send("PUT", T, "{\"timestamps\":\"now\"}").expect(400).body())
        .contains("publisher or broker");
    http.send("PUT", T, "{\"timestamps\":1}").expect(400);
    http.get(T).expect(404);
  }

  @Test
  void concurrentPatchesKeepEachOthersChanges() {
    String path = "/api/v1/topics/patched";
    http.send("PUT", path, "").expect(200);
    for (int i = 1; i <= 100; i++) {
      var capacity = http.later("PATCH", path, "{\"capacity\":" + i + "}");
      var ttl = http.later("PATCH", path, "{\"default_ttl_ms\":" + i + "}");
      capacity.join().expect(200);
      ttl.join().expect(200);
      assertThat(server.broker().options("patched"))
          .isEqualTo(TopicOptions.defaults().withCapacity(i).withDefaultTtl(Duration.ofMillis(i)));
    }
  }
}
