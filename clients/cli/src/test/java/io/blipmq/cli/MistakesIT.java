package io.blipmq.cli;

import static org.assertj.core.api.Assertions.assertThat;

import io.blipmq.api.BlipMQ;
import io.blipmq.cli.shell.ExitCode;
import io.blipmq.gateway.connection.auth.Authenticator;
import io.blipmq.gateway.connection.auth.Permissions;
import io.blipmq.gateway.connection.auth.Principal;
import java.util.List;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** A newcomer's mistakes get a hint, and keep their result. */
final class MistakesIT {
  @AutoClose private final ServedBroker served = new ServedBroker();
  private final BlipMQ broker = served.direct();

  private Run run(String line, int exitCode) {
    Run run = served.run();
    assertThat(run.exit(line.split(" "))).as(run::errText).isEqualTo(exitCode);
    return run;
  }

  private String warnings(String line) {
    return run(line, ExitCode.OK).errText();
  }

  @Test
  void subAndExplainNameTheRealWildcards() {
    assertThat(run("explain orders/*", ExitCode.FAILED).errText()).contains("orders/#");
    assertThat(warnings("sub orders/* --group g --wait 1ms")).containsOnlyOnce("orders/#");
    assertThat(run("explain orders/* g", ExitCode.OK).outText()).contains("orders/#");
    assertThat(run("explain orders/* g --json", ExitCode.OK).outText()).doesNotContain("orders/#");
  }

  @ParameterizedTest
  @ValueSource(
      strings = {
        "topics create t --retain-age 30d --ttl 0 --retain-bytes 5000",
        "topics create t --retain-age 01:30:00",
        "sub orders/* --wait 1ms --json",
        "sub orders/+ --wait 1ms"
      })
  void clearArgumentsAndJsonOutputGetNoHint(String line) {
    assertThat(warnings(line)).isEmpty();
  }

  @Test
  void subRefusesAnotherFilterUntilTheGroupIsChanged() {
    broker.subscribe("t", "billing").close();
    String sub = "sub t --filter key=='a' --wait 1ms --group ";

    assertThat(warnings(sub + "own") + warnings(sub + "own")).isEmpty();
    Run refused = served.run();
    assertThat(refused.exit((sub + "billing").split(" "))).isNotZero();
    assertThat(refused.errText()).contains("has no filter", "blipmq groups settings t");

    assertThat(warnings("groups settings t --group billing --filter key=='a'")).isEmpty();
    assertThat(warnings(sub + "billing")).isEmpty();
  }

  @Test
  void aReaderIsToldOfItsGroupWithoutADeniedRequest() {
    var reader = new Principal("reader", Permissions.of(List.of(), List.of("t"), false));
    try (var limited = new ServedBroker(Authenticator.OPEN.withoutKey(reader))) {
      limited.direct().subscribe("t", "billing").close();
      Run verbose = limited.run();
      assertThat(verbose.exit("sub t -v --wait 1ms --group billing".split(" "))).isZero();
      assertThat(verbose.errText()).contains("group billing, waiting");
      assertThat(limited.deniedRequests()).isZero();
    }
  }

  @ParameterizedTest
  @CsvSource({
    "status, blipmq explain",
    "stop, SIGTERM",
    "start --data-dir d, WAL_PATH=FOLDER",
    "--data-dir=d, WAL_PATH=FOLDER",
    "start -- --config c.toml, put --config before it",
    "pub t, put - after the topic",
    "pub t --lines, put - after the topic",
    "request t, put - after the topic"
  })
  void aUsageErrorNamesTheRemedy(String line, String remedy) {
    assertThat(run(line, ExitCode.USAGE).errText()).contains(remedy).hasLineCount(1);
  }

  @ParameterizedTest
  @ValueSource(strings = {"pub t m --addr 7878", "start --addr 7878"})
  void anAddressThatIsOnlyAPortGetsAHint(String line) {
    Run withoutNetwork = Run.with(broker);

    assertThat(DirectStart.of(line.split(" "))).isEmpty();
    assertThat(withoutNetwork.exit(line.split(" "))).isZero();
    assertThat(withoutNetwork.errText()).containsOnlyOnce("write 127.0.0.1:7878");
  }
}
