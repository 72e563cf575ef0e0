package io.blipmq.gateway;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import java.io.ByteArrayOutputStream;
import java.io.PrintStream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/** Each protocol logs its own advice for a wildcard that it lacks. */
@SuppressWarnings("SystemOut") // without a logging backend, warnings go to standard error
final class WildcardWarningsIT {
  @AutoClose private final RunningGateway server = RunningGateway.start();
  private final ByteArrayOutputStream printed = new ByteArrayOutputStream();
  private final PrintStream original = System.err;

  @BeforeEach
  void capture() {
    System.setErr(new PrintStream(printed, true, UTF_8));
  }

  @AfterEach
  void restore() {
    System.setErr(original);
  }

  private void expectOneWarning(String topic, String advice) {
    assertThat(printed.toString(UTF_8).lines())
        .filteredOn(line -> line.contains("event=not_a_wildcard topic=" + topic + " "))
        .singleElement()
        .asString()
        .contains(advice);
  }

  @Test
  void jsonLinesAndFlatBuffersHaveNoWildcards() {
    try (Lines lines = Lines.connect(server.port());
        Buffers buffers = Buffers.connect(server.port())) {
      lines.done(Lines.subscribe("a/#")).done(Lines.subscribe("b/*"));
      buffers.subscribe("c/+");
    }
    expectOneWarning("a/#", "this protocol has no wildcards");
    expectOneWarning("b/*", "this protocol has no wildcards");
    expectOneWarning("c/+", "this protocol has no wildcards");
  }

  @Test
  void mqttAndHttpHaveOtherWildcards() {
    try (MqttPeer mqtt = MqttPeer.five(server.port(), "device");
        HttpPeer http = new HttpPeer(server.port())) {
      mqtt.subscribe("a.>", "00");
      http.post("/api/v1/topics/b.*/receive?group=g", "").expect(200);
    }
    expectOneWarning("a.>", "use + for one level");
    expectOneWarning("b.*", "use + for one level");
  }

  @Test
  void redisHasThemOnlyInPsubscribe() {
    try (RedisPeer redis = new RedisPeer(server.port())) {
      assertThat(redis.call("PSUBSCRIBE a.*")).contains("psubscribe");
      assertThat(redis.call("SUBSCRIBE b.*")).contains("subscribe");
    }
    assertThat(printed.toString(UTF_8)).doesNotContain("topic=a.*");
    expectOneWarning("b.*", "use PSUBSCRIBE");
  }
}
