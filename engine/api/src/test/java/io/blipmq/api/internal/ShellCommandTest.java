package io.blipmq.api.internal;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.io.OutputStream;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.Collectors;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

final class ShellCommandTest {
  @Test
  void plainWordsStayAsTheyAre() {
    assertThat(ShellCommand.of("blipmq unsub").argument("a/b").option("--group", "g").flag("-v"))
        .hasToString("blipmq unsub a/b --group g -v");
  }

  @Test
  void valuesThatBeginWithADashAreNotTakenForOptions() {
    assertThat(ShellCommand.of("blipmq unsub").argument("-a").option("--group", "-g h"))
        .hasToString("blipmq unsub --group='-g h' -- -a");
  }

  @ParameterizedTest
  @ValueSource(strings = {"sh", "bash"})
  void aRealShellGetsEveryTextBack(String shell) throws IOException {
    List<String> texts =
        new ArrayList<>(List.of("", "$(echo x)", "`echo x`", "\\n", "%s\t1", "\u202e\u00fc\u0085"));
    for (char c = 1; c < 0xa1; c++) {
      texts.addAll(List.of(c + "a", "a" + c + "7", "\u001b" + c + "7'\\", c + "\n."));
      if (c != '\n' || shell.equals("bash")) {
        texts.add("" + c);
      }
      if (shell.equals("bash")) {
        texts.add(c + "7\n");
      }
    }
    String words = texts.stream().map(ShellCommand::quote).collect(Collectors.joining(" "));

    Process process = new ProcessBuilder(shell).redirectErrorStream(true).start();
    try (OutputStream script = process.getOutputStream()) {
      script.write(("printf '%s\\0' " + words).getBytes(UTF_8));
    }

    assertThat(new String(process.getInputStream().readAllBytes(), UTF_8))
        .isEqualTo(String.join("\0", texts) + "\0");
    assertThat(Printable.isSafe(words)).isTrue();
  }
}
