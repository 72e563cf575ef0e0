package io.blipmq.cli.admin;

import static org.assertj.core.api.Assertions.assertThat;

import io.blipmq.cli.Run;
import io.blipmq.cli.ServedBroker;
import io.blipmq.cli.shell.ExitCode;
import java.io.ByteArrayInputStream;
import java.util.Arrays;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Test;
import tools.jackson.databind.JsonNode;
import tools.jackson.databind.json.JsonMapper;

final class SchedulesCommandIT {
  @AutoClose private final ServedBroker served = new ServedBroker();

  /** Runs a command whose words are separated by bars; returns its output. */
  private String run(String words) {
    Run run = served.run();
    assertThat(run.exit(words.split("\\|"))).as(run.errText()).isZero();
    return run.outText();
  }

  @Test
  void declaresListsAndDeletes() {
    String declare =
        "schedules|declare|reports/yearly|--cron|30 6 1 JAN *|--zone|Europe/Berlin|--topic|reports"
            + "|--catch-up|2 days|-k|eu|-H|kind=a|--ttl|1h|@all";

    assertThat(run(declare)).isEmpty();
    JsonNode declared = JsonMapper.shared().readTree(run(declare + "|--json"));

    assertThat(declared.path("next_due").asString()).endsWith("-01-01T05:30:00Z");
    assertThat(declared.path("catch_up_ms").asLong()).isEqualTo(172_800_000);
    assertThat(declared.path("message").toString())
        .contains("\"payload\":\"@all\"", "\"key\":\"eu\"", "{\"kind\":\"a\"}", "3600000");
    assertThat(run("schedules").lines())
        .hasSize(2)
        .last()
        .asString()
        .containsSubsequence(
            "reports/yearly", "30 6 1 JAN *", "Europe/Berlin", "reports", "-01-01T06:30+01:00");

    run("schedules|delete|reports/yearly");
    assertThat(run("schedules|list")).isEmpty();
    Run again = served.run();
    assertThat(again.exit("schedules", "delete", "reports/yearly")).isEqualTo(ExitCode.USAGE);
    assertThat(again.errText()).isEqualTo("blipmq: there is no schedule reports/yearly\n");
  }

  @Test
  void aListOfSeveralPagesStaysWhole() {
    byte[] payload = new byte[600_000];
    Arrays.fill(payload, (byte) 0xff);
    for (String name : new String[] {"a", "b", "c"}) {
      Run run = served.run();
      run.in = new ByteArrayInputStream(payload);
      assertThat(run.exit("schedules", "declare", name, "--cron", "@yearly", "--topic", "t", "-"))
          .as(run.errText())
          .isZero();
    }

    assertThat(run("schedules|--json").lines().map(JsonMapper.shared()::readTree))
        .allSatisfy(one -> assertThat(one.at("/message/payload").binaryValue()).isEqualTo(payload))
        .extracting(one -> one.path("name").asString())
        .containsExactly("a", "b", "c");
  }

  @Test
  void aWrongExpressionOrZoneIsWrongUsage() {
    Run run = served.run();

    assertThat(run.exit("schedules", "declare", "a", "--cron", "61 * * * *", "--topic", "t"))
        .isEqualTo(ExitCode.USAGE);
    assertThat(run.exit("schedules declare a --cron @daily --topic t --zone Berlin".split(" ")))
        .isEqualTo(ExitCode.USAGE);

    assertThat(run.errText()).contains("61", "there is no time zone \"Berlin\"");
    assertThat(run("schedules")).isEmpty();
  }
}
