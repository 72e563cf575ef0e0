package io.blipmq.cli;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.blipmq.api.BlipMQ;
import io.blipmq.api.Consumer;
import io.blipmq.api.Listening;
import io.blipmq.api.Message;
import io.blipmq.cli.shell.ExitCode;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** What a new user sees of a real broker. */
final class FirstCommandsIT {
  @AutoClose private final ServedBroker served = new ServedBroker();
  @AutoClose private final BlipMQ broker = served.connect();

  @Test
  void requestPrintsTheReply() {
    try (Consumer requests = broker.subscribe("stock");
        Listening _ =
            requests.listen(asked -> broker.reply(asked, Message.of("7 " + asked.text())).join())) {
      Run text = served.run();
      Run json = served.run().input("caps");

      assertThat(text.exit("request", "stock", "hats", "--timeout", "1m")).isZero();
      assertThat(json.exit("request", "stock", "-", "--timeout", "1m", "--json")).isZero();

      assertThat(text.outText()).isEqualTo("7 hats\n");
      assertThat(json.outText()).contains("\"topic\":\"replies\"", "\"payload\":\"7 caps\"");
    }
  }

  @Test
  void aRequestThatTimesOutSaysWhetherItsTopicHasAConsumer() {
    try (Consumer _ = broker.subscribe("stock")) {
      await().until(() -> unanswered("stock").endsWith("although the topic has 1 consumer\n"));
      await().until(() -> unanswered("stok").contains("200ms; the topic has no consumer"));
    }
  }

  private String unanswered(String topic) {
    Run run = served.run();
    assertThat(run.exit("request", topic, "hats", "--timeout", "200ms")).isEqualTo(ExitCode.FAILED);
    return run.errText();
  }

  @Test
  void theAuditLogOfANewBrokerIsEmpty() {
    Run run = served.run();

    assertThat(run.exit("audit", "-v")).isZero();
    assertThat(run.outText() + run.errText()).isEqualTo("no changes have been recorded yet\n");
  }

  @Test
  @Tag("slow")
  void subSaysIfItsWaitEndsWhileTheBrokerIsUnreachable() {
    Run run = served.run();
    CompletableFuture<Integer> exit = run.start("sub", "news", "--wait", "3s", "-v");
    await().until(() -> run.errText().contains("connected to"));

    served.stopListening();

    assertThat(exit.join()).isEqualTo(ExitCode.UNREACHABLE);
    assertThat(run.errText()).contains("the wait ended while the broker was unreachable");
  }

  @Test
  void listsFitATerminalAndAPipeGetsAllColumns() {
    try (Consumer _ = broker.subscribe("orders/europe/created", "billing-service")) {
      assertThat(onTerminal("groups", 80))
          .isEqualTo(
              """
              topic                            group  consumers  lag  in flight  oldest
              orders/europe/created  billing-service          1    0          0       -
              """);
      assertThat(onTerminal("groups", 120)).contains("deadline  retries  backoff\n");
      assertThat(onTerminal("connections", 80).lines()).allMatch(line -> line.length() <= 80);
      Run pipe = served.run();
      assertThat(pipe.exit("groups")).isZero();
      assertThat(pipe.outText()).contains("backoff").hasLineCount(2);
    }
  }

  @Test
  void statsOnATerminalHaveUnitsAndNoRowsOfZeros() {
    assertThat(onTerminal("stats", 80).replaceAll(" +", " "))
        .startsWith("topics 0\nsubscriptions 0\npublished 0\ndelivered 0\nmemory ")
        .endsWith("\nmemory limit 64M\n");
  }

  private String onTerminal(String command, int columns) {
    Run run = served.run();
    run.terminal = true;
    run.columns = columns;
    assertThat(run.exit(command)).isZero();
    return run.outText();
  }
}
