package io.blipmq.cli;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import io.blipmq.api.BlipMQ;
import io.blipmq.api.Consumer;
import io.blipmq.api.Message;
import io.blipmq.api.SubscribeOptions;
import io.blipmq.api.internal.Printable;
import io.blipmq.api.internal.ShellCommand;
import io.blipmq.cli.command.TextTable;
import java.io.IOException;
import java.io.OutputStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.stream.Stream;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.Arguments;
import org.junit.jupiter.params.provider.MethodSource;

/** Names that a shell, an option parser, a URL or a terminal could take for something else. */
final class AwkwardNamesIT {
  private static final Duration SOON = Duration.ofSeconds(30);

  @AutoClose private final ServedBroker served = new ServedBroker();
  @AutoClose private final BlipMQ broker = served.connect();

  static Stream<Arguments> names() {
    return Stream.of(
        Arguments.of("-x", "-v"),
        Arguments.of("--json", "--help"),
        Arguments.of("--", "--"),
        Arguments.of("@pom.xml", "@pom.xml"),
        Arguments.of("help", "list"),
        Arguments.of("..", "."),
        Arguments.of("it's \"a\"; ${sys:user.home}", "\"%41 & `b`?\""),
        Arguments.of("a\n\u001b[2J\u00fc\n", "\u202eg=1"));
  }

  @ParameterizedTest
  @MethodSource("names")
  void suggestedCommandsWork(String topic, String group) throws Exception {
    run(
        ShellCommand.of("pub")
            .argument(topic)
            .argument(topic)
            .option("--key", group)
            .option("--header", group + "=1"));
    try (Consumer consumer = broker.subscribe(topic, SubscribeOptions.group(group))) {
      Message message = consumer.receive(SOON).orElseThrow().message();
      assertThat(message.text()).isEqualTo(topic);
      assertThat(message.key()).contains(group);
      assertThat(message.headers().size()).isEqualTo(1);
    }

    run(ShellCommand.of("groups pause").argument(topic).option("--group", group));
    assertThat(broker.topics().describe(topic).subscriptions().getFirst().paused()).isTrue();
    assertThat(run(ShellCommand.of("explain").argument(topic).argument(group)))
        .contains("Group \"%s\" of \"%s\"".formatted(Printable.of(group), Printable.of(topic)));
    assertThat(run(ShellCommand.of("groups")).lines())
        .hasSize(2)
        .last()
        .asString()
        .contains(Printable.of(topic), Printable.of(group));
    run(ShellCommand.of("unsub").argument(topic).option("--group", group));
    assertThat(broker.topics().describe(topic).subscriptions()).isEmpty();
  }

  @Test
  void anArgumentThatBeginsWithAnAtSignIsNotAFile(@TempDir Path folder) throws Exception {
    String text = "@" + Files.writeString(folder.resolve("ada"), "content");

    assertThat(served.run().exit("pub", "t", text)).isZero();
    assertThat(served.run().exit("pub", "t", "@" + text)).isZero();

    assertThat(run(ShellCommand.of("sub t --from earliest --count 2")).lines())
        .containsExactly(text, "@" + text);
  }

  @Test
  void onlyATerminalGetsALongNameOnALineOfItsOwn() throws InterruptedException {
    broker.topic("n".repeat(70)).publish("x");
    Run pipe = served.run();
    Run terminal = served.run();
    terminal.terminal = true;

    assertThat(pipe.exit("topics")).isZero();
    assertThat(terminal.exit("topics")).isZero();

    assertThat(pipe.outText().lines()).hasSize(2);
    assertThat(terminal.outText().lines()).hasSize(3).allMatch(line -> line.length() <= 80);
  }

  @Test
  void aCellThatIsWiderThanATerminalStaysWhole() {
    var table = new TextTable("at", "detail");
    table.row("2030-01-31T09:00:00Z", "d".repeat(90));

    assertThat(table.text().lines()).hasSize(2).allMatch(line -> line.length() == 112);
    assertThat(table.fitted(80).lines())
        .containsExactly("at", "2030-01-31T09:00:00Z", "  detail: " + "d".repeat(90));
  }

  /** Has a real shell split the command into words, runs it, and returns its output. */
  private String run(ShellCommand command) throws IOException {
    Process shell = new ProcessBuilder("bash").start();
    try (OutputStream script = shell.getOutputStream()) {
      script.write(("printf '%s\\0' " + command).getBytes(UTF_8));
    }
    String[] words = new String(shell.getInputStream().readAllBytes(), UTF_8).split("\0");
    Run run = served.run();
    int exit = run.exit(words);
    assertThat(exit).as("%s: %s", command, run.errText()).isZero();
    return run.outText();
  }
}
