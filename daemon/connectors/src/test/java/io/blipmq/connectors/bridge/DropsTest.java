package io.blipmq.connectors.bridge;

import static io.blipmq.connectors.bridge.BridgeParts.GROUP;
import static io.blipmq.connectors.bridge.BridgeParts.await;
import static org.assertj.core.api.Assertions.assertThat;

import io.blipmq.api.BlipMQ;
import io.blipmq.api.Consumer;
import io.blipmq.api.Delivery;
import io.blipmq.api.Message;
import io.blipmq.api.QoS;
import io.blipmq.api.TopicOptions;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** When a message expires, and how a bridge reports the messages that it gives up. */
final class DropsTest {
  private static final long HOUR = 3_600_000;

  private final BridgeParts parts = new BridgeParts();
  private final BlipMQ local = parts.local;
  private final Warnings warnings = parts.warnings;

  @AfterEach
  void close() {
    parts.close();
  }

  private static Message aged(long ageMillis, long ttlMillis) {
    long created = System.currentTimeMillis() - ageMillis;
    return Message.builder("m").createdMillis(created).ttlMillis(ttlMillis).build();
  }

  @ParameterizedTest
  @CsvSource({
    "AT_MOST_ONCE, false, message-dropped, use QoS 1, 0",
    "AT_LEAST_ONCE, true, message-dropped, longer TTL, 0",
    "AT_LEAST_ONCE, false, message-refused, refused: too large, 1"
  })
  void onlyAnUnexpiredQos1MessageBecomesADeadLetter(
      QoS qos, boolean expired, String code, String text, int letters) throws Exception {
    Consumer group = local.subscribe("t", GROUP);
    local.publish("t", Message.builder("m").qos(qos).build());
    parts.drops.refuse(group, group.receive(), expired ? Incoming.EXPIRED : "too large");
    assertThat(warnings.current()).containsOnlyKeys(code);
    assertThat(warnings.current().get(code)).contains(text);
    assertThat(parts.drops.count()).isEqualTo(1 - letters);
    await().until(() -> group.position().committed() == 1);
    await().until(() -> local.admin().deadLetters("", 9).size() == letters);
  }

  @Test
  void aWarningLastsForItsTimeOrUntilItIsCleared() {
    warnings.set("set", "first");
    warnings.set("set", "second");
    warnings.raise("raised", "text", Duration.ofMinutes(1));
    warnings.raise("brief", "text", Duration.ofMillis(1));
    warnings.topicFull("t", "no room", 499_999_999);
    await().until(() -> !warnings.current().containsKey("brief"));
    assertThat(warnings.current()).isEqualTo(Map.of("set", "second", "raised", "text"));
    warnings.set("set", "");
    warnings.topicFull("t", "no room", 500_000_000);
    assertThat(warnings.current()).containsOnlyKeys("raised", "topic-full");
  }

  @ParameterizedTest
  @CsvSource({
    "20000, 60000, 40000",
    "-20000, 60000, 60000",
    "59900, 60000, 1000",
    "60500, 60000, 1000",
    "62000, 60000, 60000",
    "400, 500, 500",
    "20000, 0, 3153600000000"
  })
  void aDeadlineTrustsOnlyAPlausibleAge(long age, long ttl, long left) {
    await()
        .untilAsserted(() -> {
          long nanos = new Incoming("t", aged(age, ttl), 1, () -> {}, _ -> {}).leftNanos();
          assertThat(nanos / 1_000_000).isBetween(left - 100, left);
        });
  }

  @ParameterizedTest
  @CsvSource({"plain, 5, 0, 0", "plain, 0, 1, 1", "plain, 5, 1, 1", "ttl, 0, 0, 2", "ttl, 5, 0, 2"})
  void aLocalMessageLivesForItsTtlFromItsArrival(String topic, long age, long ttl, long life)
      throws Exception {
    local.topics().create("ttl", TopicOptions.defaults().withDefaultTtl(Duration.ofHours(2)));
    Consumer group = local.subscribe(topic, GROUP);
    local.publish(topic, aged(age * HOUR, ttl * HOUR));
    Delivery one = group.receive();
    assertThat(parts.state.ttlMillis(topic, one.message())).isEqualTo(life * HOUR);
    long deadline = Incoming.deadlineNanos(one.message(), 8 * HOUR);
    assertThat((deadline - System.nanoTime()) / 1_000_000).isGreaterThan(8 * HOUR - 60_000);
  }

  @Test
  void aMessageCrossesWithTheTimeThatIsLeftAndItsCreationTime() throws Exception {
    Message waited = aged(HOUR, 3 * HOUR);
    Consumer group = local.subscribe("t", GROUP);
    new BlipSink(local, parts.warnings, new CompletableFuture<>())
        .send(new Incoming("t", waited, 1, () -> {}, _ -> {}));

    Message crossed = group.receive().message();
    assertThat(crossed.ttlMillis()).isBetween(2 * HOUR - 60_000, 2 * HOUR);
    assertThat(crossed.createdMillis()).isEqualTo(waited.createdMillis());
  }

  @Test
  void aValueExpiresFromItsReceipt() throws Exception {
    assertThat(parts.state.hasExpired(aged(HOUR, HOUR))).isTrue();
    local.publish("t", aged(2 * HOUR, HOUR).toBuilder().retained().build());
    assertThat(List.of(aged(HOUR, 0), aged(HOUR, 2 * HOUR), parts.state.retained().get("t")))
        .noneMatch(parts.state::hasExpired);
  }
}
