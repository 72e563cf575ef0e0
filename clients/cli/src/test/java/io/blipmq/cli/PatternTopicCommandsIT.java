package io.blipmq.cli;

import static org.assertj.core.api.Assertions.assertThat;

import io.blipmq.api.BlipMQ;
import io.blipmq.api.EmbeddedOptions;
import io.blipmq.api.Message;
import io.blipmq.api.SubscribeOptions;
import io.blipmq.api.TopicOptions;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import tools.jackson.databind.json.JsonMapper;

/** The commands on a pattern topic and its names. */
final class PatternTopicCommandsIT {
  @AutoClose private final ServedBroker served = new ServedBroker();

  private Run run(int exitCode, String command, String input) {
    Run run = served.run().input(input);
    run.interactive = command.startsWith("sub");
    assertThat(run.exit(command.split(" ", 0))).as(run.errText()).isEqualTo(exitCode);
    return run;
  }

  private String out(String command) {
    return run(0, command, "").outText();
  }

  private static List<String> names(String lines) {
    return lines
        .lines()
        .map(line -> JsonMapper.shared().readTree(line).path("topic").asString())
        .toList();
  }

  @Test
  void theTopicIsManagedByItsPattern() {
    out("topics create orders/# --retain-age 30d");
    out("topics alter orders/# --retain-messages 100 --at-most 0");
    out("pub orders/1 a");
    out("pub orders/2 b");

    assertThat(names(out("topics --json"))).containsExactly("orders/#");
    assertThat(out("stats orders/#")).contains("100 messages or 30d");
    assertThat(names(out("sub orders/# --from earliest --count 2 --format json")))
        .containsExactly("orders/1", "orders/2");
    Run one = run(0, "sub orders/2 --group g --count 1", "");
    assertThat(one.outText()).isEqualTo("b\n");
    assertThat(one.errText()).contains("new group").doesNotContain("new topic", "of 2 messages");
    for (String verb : List.of("purge", "delete", "create")) {
      Run refused = served.run();
      assertThat(refused.exit("topics", verb, "orders/1")).isNotZero();
      assertThat(refused.errText()).contains("pattern topic orders/#");
    }
    assertThat(out("topics purge orders/# --dry-run")).startsWith("2 messages of topic orders/# ");
    out("topics purge orders/#");
    assertThat(out("topics purge orders/# --dry-run")).startsWith("0 messages of topic orders/# ");
    out("topics delete orders/#");
    assertThat(out("topics --json")).isEmpty();
  }

  @Test
  void creatingAPatternReportsTheTopicsThatItTakesOver() {
    for (int i = 1; i <= 5; i++) {
      out("pub orders/" + i + " a");
    }
    String create = "topics create orders/# --partitions 2 --retain-age 30d";

    assertThat(out(create + " --dry-run"))
        .startsWith("topic orders/# would take over 5 automatic topics (orders/1, orders/2, ")
        .contains("orders/3, ...)", "loses its settled history", "topics alter NAME");
    assertThat(names(out("topics --json"))).doesNotContain("orders/#");
    out("topics alter orders/1 --retain-age 30d");
    assertThat(out(create + " --dry-run --json")).contains("\"automatic\":4");

    Run created = run(0, create, "");
    assertThat(created.outText()).isEmpty();
    assertThat(created.errText())
        .hasLineCount(1)
        .startsWith("blipmq: topic orders/# takes over 4 automatic topics (orders/2, ");
    assertThat(run(0, "topics create other/#", "").errText()).isEmpty();
    assertThat(out("topics create plain --dry-run")).endsWith(" 0 automatic topics\n");
    assertThat(run(1, "topics create orders/# --dry-run", "").errText())
        .contains("different options");
  }

  @Test
  void aPatternIsCreatedEvenIfItsPreviewFails() {
    out("pub orders/1 a");
    // Only the HTTP request uses TLS, which the port lacks.
    Run run = Run.connecting(_ -> served.connect());

    assertThat(run.exit("topics", "create", "orders/#", "--tls", "--addr", served.address()))
        .isZero();

    assertThat(run.errText()).isEmpty();
    assertThat(names(out("topics --json"))).contains("orders/#");
  }

  @Test
  void theJournalToolsShowNames(@TempDir Path folder) throws Exception {
    try (BlipMQ old = BlipMQ.open(EmbeddedOptions.journaled(folder))) {
      old.topics().create("orders/#", TopicOptions.defaults());
      old.publish("orders/1", "a");
      old.publish("orders/2", "b");
      old.publish("orders/3", Message.builder("c").delay(Duration.ofDays(1)).build());
      old.subscribe("orders/2", SubscribeOptions.group("g")).close();
    }
    String export = out("wal export " + folder);

    assertThat(names(export)).containsExactly("orders/1", "orders/2", "orders/3");
    assertThat(names(out("wal export --topic orders/1 " + folder))).containsExactly("orders/1");
    assertThat(names(out("wal export --unsettled-by g " + folder))).containsExactly("orders/2");
    assertThat(out("wal dump --topic orders/2 " + folder)).hasLineCount(1).contains("to orders/2");
    assertThat(out("wal dump --type publish --json " + folder)).contains("\"topic\":\"orders/1\"");

    out("topics create orders/#");
    assertThat(run(0, "import -", export).outText()).startsWith("stored 2 messages");
    assertThat(run(0, "import -", export).outText()).contains("2 already stored");
    assertThat(names(out("sub orders/+ --from earliest --count 2 --format json")))
        .containsExactly("orders/1", "orders/2");
  }
}
