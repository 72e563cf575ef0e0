package io.blipmq.server;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.blipmq.gateway.connection.config.MqttConfig;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import tools.jackson.databind.JsonNode;

/** Writes the sample journal of {@link StoredStateIT} through a broker's protocols. One thread. */
final class SampleWriter {
  private final SampleBroker sample;
  private final ApiClient http;

  /** The receipts and ids that the clients were given. */
  private final Map<String, String> answers = new TreeMap<>();

  private SampleWriter(SampleBroker sample) {
    this.sample = sample;
    this.http = sample.http;
  }

  static void write(Path scratch, Path folder, Path properties)
      throws IOException, InterruptedException {
    // Messages take their creation times from the system clock, so the broker's must start there.
    Instant start = Instant.now();
    MqttConfig mqtt = MqttConfig.defaults().withQueueQos0(true);
    try (SampleBroker sample = new SampleBroker(scratch, start, mqtt)) {
      SampleWriter writer = new SampleWriter(sample);
      writer.removeTopic();
      writer.moveClock();
      writer.runJobs();
      writer.pauseSchedule();
      writer.leaveSession();
      writer.fillKeys();
      writer.interruptTransaction();
      SampleBroker.copySegments(scratch, folder);
      assertThat(sample.broker.table("redis/transactions").entries())
          .as("the push was retried before the copy; delete the sample and write it again")
          .hasSize(1);
      writer.answers.put("killed", sample.now().toString());
      Files.write(properties, writer.answers.entrySet().stream().map(Object::toString).toList());
    }
  }

  private void removeTopic() throws IOException, InterruptedException {
    for (String payload : List.of("a", "b", "c")) {
      publish("removed", payload);
    }
    http.call(200, "POST", "topics/removed/purge", "");
    await()
        .until(() -> {
          sample.skip(Duration.ofSeconds(10));
          return !sample.broker.hasTopic("removed");
        });
  }

  /** A jump back with a delayed message forces a checkpoint, which stores the offset floors. */
  private void moveClock() throws IOException, InterruptedException {
    try (RawClient client = new RawClient(sample.gateway.port())) {
      client.write("POST /api/v1/topics/later/messages HTTP/1.1\r\nHost: localhost\r\n");
      client.write("Blipmq-Delay-Ms: 864000000\r\nContent-Length: 1\r\n\r\nx");
      assertThat(client.readText(10)).isEqualTo("HTTP/1.1 2");
    }
    long before = sample.broker.logStats().sinceCheckpointBytes();
    sample.jump(Duration.ofMinutes(-1));
    await().until(() -> sample.broker.logStats().sinceCheckpointBytes() < before);

    http.call(200, "PUT", "topics/fresh", "{\"default_ttl_ms\":7200000}");
    publish("fresh", "two hours");
    sample.jump(Duration.ofDays(1));
    await().until(() -> storedJumps() == 2);
  }

  private int storedJumps() {
    return sample.broker.table("clock").entries().firstEntry().getValue().payload().length
        / (3 * Long.BYTES);
  }

  private void runJobs() throws IOException, InterruptedException {
    String settings = "{\"keep_leases\":true,\"ack_deadline_ms\":\"1h\"}";
    http.call(204, "PUT", "topics/jobs/groups/workers", settings);
    answers.put("done.id", publish("jobs", "done"));
    settle("ack", receive(), "");
    answers.put("dead.id", publish("jobs", "dead"));
    settle("nack", receive(), ",\"dead_letter\":true,\"reason\":\"no customer\"");
    answers.put("resent.id", publish("jobs", "resent"));
    settle("nack", receive(), ",\"dead_letter\":true");
    http.call(
        200, "POST", "topics/jobs/groups/workers/dead-letters/resend", "{\"letters\":[\"0:1\"]}");
    settle("ack", receive(), "");
    answers.put("running.id", publish("jobs", "running"));
    answers.put("running.receipt", receive());
    publish("jobs", "waiting");
  }

  private void pauseSchedule() throws IOException, InterruptedException {
    String schedule =
        "{\"cron\":\"* * * * *\",\"topic\":\"reports\",\"message\":{\"payload\":\"due\"}}";
    http.call(200, "PUT", "schedules/report", schedule);
    http.call(204, "POST", "schedules/report/pause", "");
  }

  /** The session has a backlog at both levels, because this broker queues QoS 0 messages. */
  private void leaveSession() throws IOException, InterruptedException {
    try (var device = new HouseholdDevice(sample.gateway.port(), "lamp", HouseholdDevice.FOREVER)) {
      device.subscribe("news", 0);
      device.subscribe("commands", 1);
    }
    publish("news", "queued");
    publish("commands", "on");
  }

  private void fillKeys() throws IOException, InterruptedException {
    assertThat(sample.redis("RPUSH stack c d", "LPUSH stack b a", "RPUSH stack e", "LPUSH stack z"))
        .isEqualTo("6");
    assertThat(sample.redis("RPUSH expiring a", "EXPIRE expiring 86400")).isEqualTo("1");
    assertThat(sample.redis("RPUSH expired a", "EXPIRE expired 60")).isEqualTo("1");

    answers.put("read.id", sample.redis("XADD events * n 1"));
    answers.put("unread.id", sample.redis("XADD events * n 2"));
    assertThat(
            sample.redis(
                "XGROUP CREATE events g 0", "XREADGROUP GROUP g c COUNT 1 STREAMS events >"))
        .endsWith("n 1");

    http.call(200, "PUT", "topics/declared", "{}");
    assertThat(sample.redis("XADD declared * n 1", "XLEN declared")).isEqualTo("1");
    assertThat(sample.redis("XADD undeclared * n 1", "XLEN undeclared")).isEqualTo("1");
  }

  /** Leaves a push that was refused after its pop, and that the next start can complete. */
  private void interruptTransaction() throws IOException, InterruptedException {
    http.call(
        200, "PUT", "topics/target", "{\"retention\":{\"messages\":1},\"when_full\":\"fail\"}");
    assertThat(sample.redis("RPUSH source moved", "RPUSH target first")).isEqualTo("1");
    assertThat(sample.redis("MULTI", "LPOP source", "RPUSH target moved", "EXEC"))
        .startsWith("moved OOM");
    http.call(200, "PATCH", "topics/target", "{\"retention\":{\"messages\":10}}");
  }

  private String publish(String topic, String payload) throws IOException, InterruptedException {
    return http.call(200, "POST", "topics/" + topic + "/messages", payload).path("id").asString();
  }

  private String receive() throws IOException, InterruptedException {
    JsonNode answer = http.call(200, "POST", "topics/jobs/receive?group=workers&max=1", "");
    return answer.required("messages").required(0).required("receipt").asString();
  }

  private void settle(String how, String receipt, String more)
      throws IOException, InterruptedException {
    String body = "{\"receipts\":[\"" + receipt + "\"]" + more + "}";
    assertThat(http.call(200, "POST", "topics/jobs/" + how, body).path("settled").asInt()).isOne();
  }
}
