package io.blipmq.core.explain;

import static org.assertj.core.api.Assertions.assertThat;

import io.blipmq.api.BlipException;
import io.blipmq.api.Message;
import io.blipmq.api.SubscribeOptions;
import io.blipmq.api.TopicOptions;
import io.blipmq.core.BrokerConfig;
import io.blipmq.core.Engine;
import io.blipmq.core.Engine.Reader;
import java.time.Duration;
import java.util.List;
import org.junit.jupiter.api.Test;

/** The findings about many names with one prefix. */
final class NameFindingsTest {
  private Engine engine = Engine.inMemory();

  private void declare(String pattern) {
    engine.broker.admin().create(pattern, TopicOptions.defaults());
  }

  private void publishToEach(String prefix, int names, Message message) {
    for (int i = 0; i < names; i++) {
      engine.publish(prefix + i, message).confirmed();
    }
  }

  private static List<Finding> only(String code, Report report) {
    return report.findings().stream().filter(one -> one.code().equals(code)).toList();
  }

  private List<Finding> findings(String code) {
    return only(code, engine.broker.explainer().broker());
  }

  @Test
  void aCrowdGetsTheCommandUntilItsPatternIsDeclared() {
    publishToEach("results/", 1_300, Engine.qos0("x"));
    publishToEach("shop/orders/", 999, Engine.qos0("x"));
    assertThat(findings("topic-crowd")).isEmpty();
    publishToEach("shop/orders/", 1_200, Engine.qos0("x"));
    publishToEach("carts/", 1_100, Engine.qos0("x"));

    Finding crowd = findings("topic-crowd").getFirst();
    assertThat(crowd.title()).contains("shop/orders/");
    assertThat(crowd.remedy()).contains("blipmq topics create 'shop/orders/#'");

    declare("shop/#");
    assertThat(findings("topic-crowd").getFirst().remedy()).contains("'carts/#'");
    declare("carts/+");
    assertThat(findings("topic-crowd")).isEmpty();
  }

  @Test
  void aTopicInsideAPatternSaysWhyItKeepsItsName() {
    Reader worker = engine.reader("orders/backlog", SubscribeOptions.group("g"));
    engine.publish("orders/backlog", "x");
    engine.publish("orders/delayed", Message.builder("x").delay(Duration.ofDays(1)).build());
    engine.publish("orders/id", Message.builder("x").dedupId("id").build());
    engine.publish("orders/idle", Engine.qos0("x"));
    engine.publish("orders/unread", "x");
    declare("orders/#");

    assertThat(findings("topic-keeps-name"))
        .extracting(one -> one.topic() + ": " + one.why())
        .containsExactlyInAnyOrder(
            "orders/backlog: Its subscriptions have not settled all of its messages.",
            "orders/delayed: It has 1 delayed message.",
            "orders/id: It has deduplication ids from before the declaration.",
            "orders/unread: It has QoS 1 messages that nobody has read.");
    worker.ackAll(worker.poll());
    Explainer explainer = engine.broker.explainer();
    assertThat(only("topic-keeps-name", explainer.topic("orders/#"))).hasSize(3);
    assertThat(only("topic-keeps-name", explainer.topic("orders/idle")).getFirst().why())
        .contains("next message");
  }

  @Test
  void theMemoryReportNamesAPrefixWhoseTopicsAreEachSmall() {
    engine.publish("ev/quiet/big", Message.of(new byte[20_000]));
    publishToEach("ev/acme/", 100, Message.of(new byte[2_000]));

    Finding largest = engine.broker.explainer().memory().findings().get(1);

    assertThat(largest.title()).startsWith("100 names under ev/acme/ hold");
  }

  @Test
  void fullStateNamesThePrefixOfTheRetainedValues() {
    engine = Engine.inMemory(BrokerConfig.defaults(4 << 20));
    engine.reader("ev/quiet/#", SubscribeOptions.group("victim"));
    publishToEach("ev/quiet/", 20, Message.builder("x").retained().build());
    declare("ev/acme/#");
    Message value = Message.builder(new byte[10_000]).retained().build();
    for (int i = 0; i < 1_000 && findings("state-full").isEmpty(); i++) {
      try {
        engine.publish("ev/acme/" + i, value);
      } catch (BlipException.QueueFull e) {
        // The finding ends the loop.
      }
    }

    assertThat(findings("state-full").getFirst().why())
        .contains("under ev/acme/")
        .doesNotContain("victim");
  }
}
