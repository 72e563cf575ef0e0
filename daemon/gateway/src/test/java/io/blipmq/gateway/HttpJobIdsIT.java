package io.blipmq.gateway;

import static org.assertj.core.api.Assertions.assertThat;

import io.blipmq.api.Message;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.List;
import java.util.zip.CRC32;
import java.util.zip.CRC32C;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import tools.jackson.databind.JsonNode;

/** The ids that HTTP returns are those that Java workers compute. */
final class HttpJobIdsIT {
  private static final String T = "/api/v1/topics/t";
  private static final String[] GENERATED = {"Blipmq-Dedup-Id", "blip-auto-short-0123456789abcdef"};
  private static final String[] DELAYED = {"Blipmq-Delay-Ms", "1000"};

  @AutoClose private final RunningGateway server = RunningGateway.start();
  @AutoClose private final HttpPeer http = new HttpPeer(server.port());

  @BeforeEach
  void createGroup() {
    http.send("PUT", T + "/groups/g", "").expect(204);
  }

  private String publish(String... headers) {
    return http.post(T + "/messages", "job", headers).expect(200).json().get("id").asString();
  }

  private JsonNode receive() {
    return http.post(T + "/receive?group=g&max=1&wait=20s", "").json().get("messages").get(0);
  }

  private String status(String id) {
    return http.get(T + "/messages/" + id).json().get("status").asString();
  }

  /** The hash that Java clients compute. */
  private static long hash(String text, String payload) {
    byte[] bytes = (text + "\n" + payload).getBytes(StandardCharsets.UTF_8);
    var high = new CRC32();
    var low = new CRC32C();
    high.update(bytes);
    low.update(bytes);
    return high.getValue() << Integer.SIZE | low.getValue();
  }

  @Test
  void aGeneratedDeduplicationIdGivesTheIdItsFingerprint() {
    String id = publish(GENERATED);
    JsonNode job = receive();

    assertThat(id)
        .matches("0-0-\\w+-" + Long.toUnsignedString(hash(GENERATED[1], ""), 36))
        .isEqualTo(job.get("id").asString());
    assertThat(job.get("headers").get(Message.DEDUP_ID).asString()).isEqualTo(GENERATED[1]);
    assertThat(status(id)).isEqualTo("running");
  }

  @Test
  void aDuplicateLeadsToItsOwnOriginal() {
    publish(GENERATED);
    publish(GENERATED[0], GENERATED[1] + "0");
    String duplicate = publish(GENERATED);
    receive();

    assertThat(duplicate).startsWith("d-");
    assertThat(status(duplicate)).isEqualTo("running");
    assertThat(http.get(T).json().get("published").asInt()).isEqualTo(2);
  }

  @Test
  void aDelayedJobsIdHoldsItsNonce() {
    String id = publish(DELAYED);
    server.advance(Duration.ofSeconds(2));
    JsonNode job = receive();

    String nonce = job.get("headers").get("blip-job-nonce").asString();
    assertThat(id).matches("d-\\w+-" + Long.toUnsignedString(hash(nonce, "job"), 36));
    assertThat(job.get("id").asString()).isEqualTo(id);
  }

  @Test
  void equalDelayedJobsAreCanceledOneByOne() {
    String batch = "{\"payload\":\"job\",\"delay_ms\":1000}\n".repeat(100);
    List<String> ids =
        http
            .post(T + "/messages?ids=true", batch, "Content-Type", "application/x-ndjson")
            .json()
            .findValues("ids")
            .stream()
            .flatMap(JsonNode::valueStream)
            .map(JsonNode::asString)
            .toList();
    assertThat(ids).hasSize(100).doesNotHaveDuplicates();

    for (String id : ids) {
      assertThat(status(id)).isEqualTo("scheduled");
      for (String outcome : List.of("not_started", "ended")) {
        assertThat(http.post(T + "/messages/" + id + "/cancel", "").body()).contains(outcome);
      }
    }
  }
}
