package io.blipmq.cli.admin;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.blipmq.api.BlipMQ;
import io.blipmq.api.Consumer;
import io.blipmq.cli.Run;
import io.blipmq.cli.ServedBroker;
import java.time.Duration;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/** The commands show a group on a pattern as one group, and take its pattern. */
final class PatternGroupCommandsIT {
  private static final String ORDERS = "tenants/+/orders/+";

  @AutoClose private final ServedBroker served = new ServedBroker();
  @AutoClose private final BlipMQ broker = served.connect();

  private String run(String command) {
    Run run = served.run();
    assertThat(run.exit(command.split(" "))).as(run.errText()).isZero();
    return run.outText();
  }

  private String onGroup(String command) {
    return run(command + " " + ORDERS + " --group shipping");
  }

  @BeforeEach
  void threeOfFiveOrdersAreDead() throws InterruptedException {
    try (Consumer shipping = broker.subscribe(ORDERS, "shipping")) {
      for (int order = 0; order < 3; order++) {
        broker.topic("tenants/acme/orders/" + order).publish("created");
        shipping.reject(shipping.receive(Duration.ofSeconds(30)).orElseThrow(), "no address");
      }
    }
    broker.topic("tenants/acme/orders/3").publish("created");
    broker.topic("tenants/zeta/orders/4").publish("created");
    await().until(() -> broker.admin().deadLetters("", 10).size() == 3 && lag() == 2);
  }

  private long lag() {
    return broker.admin().groupStats(ORDERS, "shipping").lag();
  }

  @Test
  void listsHaveOneLineForItAndItsTopicsOnRequest() {
    assertThat(run("groups").lines().skip(1))
        .singleElement()
        .asString()
        .startsWith(ORDERS)
        .containsPattern("shipping +0 +2 .* 5 topics, 3 dead letters$");
    assertThat(run("groups --by-topic").lines()).hasSize(6);
    assertThat(run("dead-letters").lines().skip(1))
        .singleElement()
        .asString()
        .startsWith(ORDERS)
        .containsPattern("shipping +3 ");
    assertThat(run("dead-letters --by-topic").lines()).hasSize(4);
    assertThat(onGroup("dead-letters show").lines()).hasSize(4);
  }

  @Test
  void aDryRunAndAResendTakeThePattern() {
    String preview = onGroup("dead-letters resend --dry-run --json");
    assertThat(preview).contains("\"count\":3");
    String upTo = preview.replaceFirst("(?s).*\"up_to\":(\\d+).*", "$1");

    assertThat(onGroup("dead-letters resend --json --up-to " + upTo)).contains("\"count\":3");
    assertThat(lag()).isEqualTo(5);
  }

  @Test
  void theNativeResendTakesThePattern() {
    assertThat(served.run().exit("resend", ORDERS, "--group", "shipping")).isZero();
    assertThat(lag()).isEqualTo(5);
  }

  @Test
  void aGroupWhosePatternMatchesNoTopicYetCanBeMoved() {
    broker.subscribe("planned/+", "waiting").close();
    run("seek planned/+ --group waiting --to earliest");
  }
}
