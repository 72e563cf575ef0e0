package io.blipmq.examples;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.io.InputStream;
import java.io.UncheckedIOException;
import java.net.URISyntaxException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.Set;
import java.util.concurrent.TimeUnit;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

/** Each example, run as a process of its own, says what its text file says, and nothing more. */
final class ExamplesTest {
  /** DocumentationSystemTest runs these. */
  private static final Set<String> NEED_A_DAEMON = Set.of("EdgeGateway", "EventIngestion");

  /** Each of these has a system test of its name. */
  private static final Set<String> NEED_A_BROWSER = Set.of("EmbeddedWithPort", "LivePage");

  @TempDir private Path folder;

  /** By the files of expected output, so that an example without one is missed below. */
  static Stream<String> examples() throws IOException, URISyntaxException {
    Path expected =
        Path.of(Objects.requireNonNull(ExamplesTest.class.getResource("QuickStart.txt")).toURI());
    try (Stream<Path> files = Files.list(Objects.requireNonNull(expected.getParent()))) {
      return files
          .map(file -> String.valueOf(file.getFileName()))
          .filter(name -> name.endsWith(".txt"))
          .map(name -> name.substring(0, name.length() - 4))
          .sorted()
          .toList()
          .stream();
    }
  }

  static Stream<String> selfContained() throws IOException, URISyntaxException {
    return examples().filter(example -> !NEED_A_DAEMON.contains(example));
  }

  @ParameterizedTest
  @MethodSource("selfContained")
  @Tag("slow")
  void saysWhatItShows(String example) throws Exception {
    assertThat(run(example)).isEqualTo(expected(example));
  }

  @Test
  void everyExampleIsRunAndListed() throws Exception {
    List<String> sources;
    try (Stream<Path> files = Files.list(Path.of("src/main/java"))) {
      sources =
          files
              .map(file -> String.valueOf(file.getFileName()).replace(".java", ""))
              .sorted()
              .toList();
    }
    assertThat(Stream.concat(examples(), NEED_A_BROWSER.stream()))
        .containsExactlyInAnyOrderElementsOf(sources);
    assertThat(Files.readString(Path.of("README.md"))).contains(sources);
  }

  @Test
  void theOneThatMovesSaysTheSameWithAJournal() throws Exception {
    String moving = "MovingToTheDaemon";
    assertThat(run(moving, "journal:" + folder.resolve("embedded"))).isEqualTo(expected(moving));
  }

  @Test
  @Tag("slow")
  void eachPaymentIsBookedOnceThoughTheProgramIsKilledInATransaction() throws Exception {
    Process first = program("ExactlyOnce", folder.toString(), "40").start();
    try {
      assertThat(first.inputReader().readLine()).isEqualTo("starting at offset 0");
      assertThat(first.inputReader().readLine()).startsWith("paused");
    } finally {
      first.destroyForcibly().waitFor();
    }
    assertThat(run("ExactlyOnce", folder.toString()))
        .isEqualTo("starting at offset 40\nbalance: 5050\n");
  }

  private ProcessBuilder program(String example, String... arguments) {
    List<String> command = new ArrayList<>();
    command.add(Path.of(System.getProperty("java.home"), "bin", "java").toString());
    command.add("-XX:TieredStopAtLevel=1");
    command.addAll(List.of("-XX:+UseSerialGC", "--enable-native-access=ALL-UNNAMED"));
    command.addAll(List.of("--sun-misc-unsafe-memory-access=deny", "-Djava.io.tmpdir=" + folder));
    command.addAll(List.of("-cp", System.getProperty("java.class.path")));
    command.add(example);
    command.addAll(List.of(arguments));
    return new ProcessBuilder(command).redirectError(ProcessBuilder.Redirect.INHERIT);
  }

  private String run(String example, String... arguments) throws Exception {
    Path output = folder.resolve("output");
    Process process =
        program(example, arguments)
            .redirectErrorStream(true)
            .redirectOutput(output.toFile())
            .start();
    try {
      assertThat(process.waitFor(50, TimeUnit.SECONDS)).as("ends by itself").isTrue();
    } finally {
      process.destroyForcibly();
    }
    String said = Files.readString(output);
    assertThat(process.exitValue()).as(said).isZero();
    return said;
  }

  private static String expected(String example) {
    try (InputStream file =
        Objects.requireNonNull(ExamplesTest.class.getResourceAsStream(example + ".txt"))) {
      return new String(file.readAllBytes(), StandardCharsets.UTF_8);
    } catch (IOException unreadable) {
      throw new UncheckedIOException(unreadable);
    }
  }
}
