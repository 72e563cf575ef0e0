package io.blipmq.system;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** What {@code distribution/release.sh} does for the scripts that make a release. */
final class ReleaseScriptsSystemTest {
  @ParameterizedTest
  @ValueSource(
      strings = {
        "echo \"Java $(no_such_function)\"",
        "list() { echo \"Java $(no_such_function)\"; }; list | cat",
        "for jar in $(no_such_function); do :; done",
        "modules=$(no_such_function; echo java.base)"
      })
  void aFailureInASubstitutionEndsTheScript(String line) throws IOException, InterruptedException {
    String script = "set -euo pipefail; root=$0; source $root/distribution/release.sh\n";
    Process bash =
        new ProcessBuilder("bash", "-c", script + line + "\necho went on", "../..")
            .redirectErrorStream(true)
            .start();

    assertThat(new String(bash.getInputStream().readAllBytes(), UTF_8))
        .contains("failed: no_such_function")
        .doesNotContain("went on");
    assertThat(bash.waitFor()).isNotZero();
  }
}
