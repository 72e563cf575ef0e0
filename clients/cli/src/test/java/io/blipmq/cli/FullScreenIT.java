package io.blipmq.cli;

import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import io.blipmq.api.BlipMQ;
import io.blipmq.api.SubscribeOptions;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import org.awaitility.Awaitility;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.condition.EnabledOnOs;
import org.junit.jupiter.api.condition.OS;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** {@code blipmq top} as a process of its own, on a real terminal that {@code script} makes. */
final class FullScreenIT {
  private static final Duration LONG = Duration.ofSeconds(50);

  @TempDir private Path folder;

  private final ServedBroker served = new ServedBroker();
  private final BlipMQ broker = served.connect();

  @BeforeEach
  void publish() throws InterruptedException {
    broker.topic("orders").subscribe(SubscribeOptions.group("billing")).close();
    broker.topic("orders").publish("a");
  }

  @AfterEach
  void close() {
    broker.close();
    served.close();
  }

  /**
   * As from a person's shell: it outlives Ctrl+C, which top gets, also where the build runs in the
   * background and ignores it.
   */
  private static String top() {
    return "env --default-signal=INT %s -cp '%s' %s top --addr "
        .formatted(
            ProcessHandle.current().info().command().orElse("java"),
            System.getProperty("java.class.path"),
            Main.class.getName());
  }

  @EnabledOnOs(value = OS.LINUX, disabledReason = "needs GNU env and util-linux")
  @ParameterizedTest
  @ValueSource(strings = {"q", "\u0003"})
  @Tag("slow")
  void showsThePagesAndLeavesTheTerminalAsItWas(String end) throws Exception {
    assumeTrue(Files.isExecutable(Path.of("/usr/bin/script")), "there is a script command");
    Path seen = folder.resolve("seen");
    String command =
        "trap : INT; stty rows 30 cols 100; stty -g >before; %s %s; echo exit $?; stty -g >after"
            .formatted(top(), served.address());
    Process terminal =
        new ProcessBuilder("/usr/bin/script", "-qfc", command, seen.toString())
            .directory(folder.toFile())
            .redirectOutput(ProcessBuilder.Redirect.DISCARD)
            .redirectErrorStream(true)
            .start();
    try {
      await(seen, "TOPICS by rate");
      await(seen, "orders");
      type(terminal, "w");
      await(seen, "WHAT IS WRONG");
      type(terminal, end);
      await(seen, "exit 0");
      assertThat(terminal.onExit()).succeedsWithin(LONG);
      assertThat(Files.readString(seen)).contains("\u001b[?1049h", "\u001b[?1049l\u001b[?25h");
      assertThat(folder.resolve("after")).hasSameTextualContentAs(folder.resolve("before"));
    } finally {
      terminal.descendants().forEach(ProcessHandle::destroy);
      terminal.destroy();
    }
  }

  private static void type(Process terminal, String keys) throws IOException {
    terminal.getOutputStream().write(keys.getBytes(StandardCharsets.UTF_8));
    terminal.getOutputStream().flush();
  }

  private static void await(Path seen, String text) {
    Awaitility.await(text)
        .atMost(LONG)
        .until(() -> Files.exists(seen) && Files.readString(seen).contains(text));
  }

  @Test
  void withoutATerminalItPrintsOnePage() {
    Run run = served.run();
    assertThat(run.exit("top")).as(run.errText()).isZero();
    assertThat(run.outText())
        .startsWith("BlipMQ ")
        .contains("Nothing is wrong.", "\nTOPICS by rate", "\norders ")
        .doesNotContain("\u001b");
  }
}
