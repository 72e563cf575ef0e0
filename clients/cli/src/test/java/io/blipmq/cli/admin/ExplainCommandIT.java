package io.blipmq.cli.admin;

import static org.assertj.core.api.Assertions.assertThat;

import io.blipmq.api.BlipMQ;
import io.blipmq.api.Consumer;
import io.blipmq.api.OverflowPolicy;
import io.blipmq.api.SubscribeOptions;
import io.blipmq.cli.Run;
import io.blipmq.cli.ServedBroker;
import io.blipmq.cli.command.FindingsText;
import io.blipmq.cli.shell.ExitCode;
import java.time.Duration;
import org.awaitility.Awaitility;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;

final class ExplainCommandIT {
  private static final SubscribeOptions BILLING = SubscribeOptions.group("billing");

  private final ServedBroker served = new ServedBroker();
  private final BlipMQ broker = served.connect();

  @AfterEach
  void close() {
    broker.close();
    served.close();
  }

  @Test
  void aBrokerThatIsWellSaysWhatWasChecked() {
    Run run = served.run();
    assertThat(run.exit("explain")).isZero();
    assertThat(run.outText())
        .startsWith("Nothing is wrong. Checked: journal, memory, groups,")
        .contains("connections");
  }

  @Test
  void aDeadLetterIsAWarningWithACommandThatHelps() throws InterruptedException {
    try (Consumer billing = broker.topic("orders").subscribe(BILLING)) {
      broker.topic("orders").publish("a");
      billing.reject(billing.receive());
      Awaitility.await()
          .untilAsserted(() -> {
            Run run = served.run();
            assertThat(run.exit("explain")).isZero();
            assertThat(run.outText())
                .startsWith("WARNING: Group \"billing\" of \"orders\" has given up on messages\n")
                .contains("\n  $ blipmq resend orders --group billing\n");
          });
      Run run = served.run();
      assertThat(run.exit("explain", "orders", "billing", "--offset", "0")).isZero();
      assertThat(run.outText()).contains("It is in $dlq/orders/billing.");
    }
  }

  @Test
  void anErrorIsAlsoTheExitCode() throws InterruptedException {
    SubscribeOptions impatient =
        BILLING.withAckDeadline(Duration.ofMillis(100)).withOverflow(OverflowPolicy.DROP_OLDEST);
    try (Consumer billing = broker.topic("orders").subscribe(impatient)) {
      broker.topic("orders").publish("a");
      assertThat(billing.receive().text()).isEqualTo("a");
      Awaitility.await()
          .untilAsserted(() -> {
            Run run = served.run();
            assertThat(run.exit("explain", "--json")).isEqualTo(ExitCode.FAILED);
            assertThat(run.outText())
                .contains("\"code\":\"group-stuck\"", "\"topic\":\"orders\"")
                .hasLineCount(1);
          });
    }
  }

  @Test
  void sentencesAreWrapped() {
    assertThat(FindingsText.wrapped("one two three fourteen", 8))
        .containsExactly("one two", "three", "fourteen");
    assertThat(FindingsText.wrapped("", 8)).isEmpty();
  }
}
