package io.blipmq.cli.admin;

import static org.assertj.core.api.Assertions.assertThat;

import io.blipmq.cli.FakeBroker;
import io.blipmq.cli.Run;
import io.blipmq.cli.shell.ExitCode;
import io.blipmq.server.config.ServerConfig;
import io.blipmq.server.config.User;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Map;
import java.util.Optional;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

final class PasswdCommandTest {
  private final Run run = Run.with(new FakeBroker());

  @Test
  void theBrokerAcceptsThePasswordOfAFileFromWindows(@TempDir Path folder) throws Exception {
    assertThat(run.input("\uFEFFs3cr\u00e9t word\r\nmore\r\n").exit("passwd", "anna")).isZero();

    Path file = Files.writeString(folder.resolve("passwords"), run.outText());
    Map<String, User> users =
        ServerConfig.load(Optional.empty(), Map.of(), Map.of("auth.password_file", file.toString()))
            .users()
            .users();
    assertThat(users)
        .hasEntrySatisfying(
            "anna", anna -> assertThat(anna.hash().matches("s3cr\u00e9t word")).isTrue());
    assertThat(run.outText()).doesNotContain("s3cr");
    assertThat(run.errText()).isEmpty();
  }

  @ParameterizedTest
  @CsvSource({"anna,'',the password is empty", "a:b,s3cret,colon"})
  void refusesWhatAPasswordFileCannotHold(String user, String password, String cause) {
    assertThat(run.input(password + "\n").exit("passwd", user)).isEqualTo(ExitCode.USAGE);

    assertThat(run.errText()).contains(cause).doesNotContain("s3cret");
    assertThat(run.outText()).isEmpty();
  }
}
