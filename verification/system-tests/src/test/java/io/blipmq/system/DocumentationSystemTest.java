package io.blipmq.system;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatCode;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;
import static org.junit.jupiter.api.Assertions.assertAll;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import io.blipmq.api.BlipMQ;
import io.blipmq.api.Consumer;
import io.blipmq.api.EmbeddedOptions;
import io.blipmq.api.Settlement;
import io.blipmq.server.config.ConfigException;
import io.blipmq.server.config.ServerConfig;
import io.blipmq.testkit.daemon.Ports;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.FutureTask;
import java.util.concurrent.TimeUnit;
import java.util.function.UnaryOperator;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.awaitility.core.ConditionFactory;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/**
 * Somebody follows the README, then the pages of docs/, then runs the examples, all with one
 * broker: what the pages show is what comes, and nothing that was left behind gets in the way.
 */
@Tag("slow")
final class DocumentationSystemTest {
  private static final Path ROOT = Path.of("..", "..").toAbsolutePath().normalize();
  private static final Path EXAMPLES =
      ROOT.resolve("examples/src/test/resources/io/blipmq/examples");

  /** What these show is a broker in the program. */
  private static final Set<String> EMBEDDED =
      Set.of("BackPressure", "EmbeddedWithJournal", "ExactlyOnce");

  /** A key whose file the broker reads when it loads its configuration. */
  private static final Pattern NAMED_FILE =
      Pattern.compile(
          "(?m)^((?:password_file|acl_file|tls_ca|tls_certificate|tls_key) *= *)\".*?\"");

  @TempDir private Path folder;

  private static List<Path> pages() throws IOException {
    return pages(ROOT);
  }

  /** Lists the pages below a folder, in the order in which they are read. */
  static List<Path> pages(Path root) throws IOException {
    Set<Path> pages = new LinkedHashSet<>();
    pages.add(root.resolve("README.md"));
    pages.add(root.resolve("docs/getting-started.md"));
    try (Stream<Path> docs = Files.walk(root.resolve("docs"))) {
      docs.filter(page -> page.toString().endsWith(".md"))
          .filter(page -> !page.endsWith("benchmarks.md")) // takes hours, and machines of its own
          .sorted()
          .forEach(pages::add);
    }
    return List.copyOf(pages);
  }

  @Test
  @Timeout(value = 15, unit = TimeUnit.MINUTES) // each command has a limit of its own
  void everythingWorksOneAfterTheOther() throws Exception {
    Path home = home(folder);
    try (Daemon daemon = Daemon.in(Files.createDirectory(folder.resolve("daemon"))).start()) {
      DocumentationReader reader = new DocumentationReader(home, daemon.port());
      assertAll(pages().stream().map(page -> () -> reader.follow(DocumentedPage.read(page))));
      for (String example : examples()) {
        assertThat(run(example, daemon.port()))
            .as(example)
            .isEqualTo(Files.readString(EXAMPLES.resolve(example + ".txt")));
      }
      assertThat(daemon.errors()).isEmpty();
      assertThat(daemon.output()).doesNotContain("not_a_wildcard");
    }
  }

  /** Nobody would notice when one in another block becomes wrong. */
  @Test
  void allCommandsAreInBlocksThatAreRun() throws IOException {
    for (Path page : pages()) {
      assertThat(DocumentedPage.read(page).others()).as("commands on %s", page).isEmpty();
    }
  }

  @Test
  void configurationsAreValid() throws IOException {
    for (Path page : pages()) {
      for (String toml : DocumentedPage.snippets(page, "toml")) {
        assertThatCode(() -> load(toml, folder))
            .as("%s:%n%s", page, toml)
            .doesNotThrowAnyException();
      }
    }
  }

  /** Loads a page's configuration, with an empty file for each one that it names. */
  static void load(String toml, Path folder) throws IOException, ConfigException {
    Path empty = Files.writeString(folder.resolve("empty"), "");
    Path file = folder.resolve("blipmq.toml");
    String filled = toml.replace("PASTE-", "a-text-that-the-reader-has-generated-");
    Files.writeString(file, NAMED_FILE.matcher(filled).replaceAll("$1'" + empty + "'"));
    ServerConfig.load(Optional.of(file), Map.of(), Map.of());
  }

  /** For those that no command runs, such as the scripts of web pages. */
  @ParameterizedTest
  @CsvSource({"javascript, node, --check, script.mjs", "python, python3, -mpy_compile, script.py"})
  void scriptsHaveNoSyntaxErrors(String language, String program, String option, String name)
      throws Exception {
    assumeTrue(Programs.exists(program, "--version"), program + " is not installed");
    for (Path page : pages()) {
      for (String script : DocumentedPage.snippets(page, language)) {
        Files.writeString(folder.resolve(name), script);
        try (Terminal terminal = Terminal.open(folder, Map.of())) {
          Terminal.Answer answer = terminal.run(String.join(" ", program, option, name));
          assertThat(answer.exitCode()).as("%s: %s", page, answer.text()).isZero();
        }
      }
    }
  }

  @Test
  void theEmbeddedBrokerReceivesOnItsPort() throws Exception {
    int port = Ports.reserve();
    UnaryOperator<String> adapt =
        source ->
            source
                .replace("7878", String.valueOf(port))
                .replace("\"data\"", "\"" + folder.resolve("data") + "\"");
    assertThat(DocumentedJava.compile(ROOT.resolve("docs/bus.md"), folder, adapt)).isEmpty();
    FutureTask<Boolean> program =
        new FutureTask<>(() -> {
          DocumentedJava.run(folder, 3);
          return true;
        });
    Thread thread = Thread.ofPlatform().daemon().start(program);
    ConditionFactory patiently = await().atMost(Duration.ofMinutes(1)).ignoreExceptions();
    try (BlipMQ client =
        patiently.until(() -> BlipMQ.connect("127.0.0.1:" + port), connected -> true)) {
      client.topic("sensors/cellar").publish("21.5");
      patiently.until(
          () -> client.topics().describe("sensors/cellar").subscriptions().getFirst().lag() == 0);
    } finally {
      thread.interrupt();
      thread.join();
    }
    assertThatThrownBy(program::get).hasRootCauseInstanceOf(InterruptedException.class);
  }

  /** Creates the reader's home in a folder. Skips the test if the pages need a missing program. */
  static Path home(Path folder) throws Exception {
    for (String program :
        List.of("bash", "curl", "jq", "mosquitto_sub", "node", "openssl", "python3", "redis-cli")) {
      assumeTrue(Programs.exists(program, "--version"), program + " is not installed");
    }
    Path home = Files.createDirectory(folder.resolve("home"));
    moveIn(home);
    installNodePackage(home);
    return home;
  }

  /** What the reader has: the command, and the files that the pages speak of. */
  private static void moveIn(Path home) throws Exception {
    Files.createDirectories(home);
    Path command = home.resolve("blipmq");
    // With -v, which prints what a terminal would show. After the command's name it costs less.
    String java =
        "'"
            + java()
            + "' -XX:+UseSerialGC '"
            + String.join("' '", QuickStart.COMMAND.flags())
            + "'";
    String nodes = " '-Dblipmq.daemon=-XX:+UseSerialGC -XX:TieredStopAtLevel=1'"; // of the demo
    String start = "exec " + java + nodes + " -jar '" + Daemon.jar() + "'";
    Files.writeString(command, "#!/bin/sh\nname=$1\nshift\n" + start + " \"$name\" -v \"$@\"\n");
    assertThat(command.toFile().setExecutable(true)).isTrue();
    Files.write(home.resolve("photo.jpg"), new byte[] {(byte) 0xff, (byte) 0xd8, 0, '\n'});
    Files.writeString(home.resolve("app.log"), "started\nready\n");
    damagedJournal(home.resolve("blipmq.wal"));
  }

  private static void installNodePackage(Path home) throws IOException {
    Path source = ROOT.resolve("clients/node");
    assumeTrue(Files.exists(source.resolve("node_modules")), "run npm ci in clients/node");
    Path installed = Files.createDirectories(home.resolve("node_modules/blipmq"));
    Files.copy(source.resolve("package.json"), installed.resolve("package.json"));
    try (Terminal terminal = Terminal.open(installed, Map.of())) {
      Terminal.Answer answer =
          terminal.run(
              "'%1$s/node_modules/.bin/tsc' -p '%1$s' --noCheck --outDir dist".formatted(source));
      assertThat(answer.exitCode()).as(answer.text()).isZero();
    }
  }

  /** Three messages; a group has settled the first, and the second cannot be read. */
  private static void damagedJournal(Path journal) throws Exception {
    try (BlipMQ broker = BlipMQ.open(EmbeddedOptions.journaled(journal))) {
      for (String text : List.of("first", "second", "third")) {
        broker.topic("orders").publish(text);
      }
      try (Consumer billing = broker.topic("orders").subscribe("billing")) {
        billing.settle(new Settlement.Accept(List.of(billing.receive()))).join();
      }
    }
    Path segment = journal.resolve("00000000000000000001.wal");
    byte[] bytes = Files.readAllBytes(segment);
    bytes[new String(bytes, StandardCharsets.ISO_8859_1).indexOf("second")] ^= 1;
    Files.write(segment, bytes);
  }

  private static List<String> examples() throws IOException {
    try (Stream<Path> files = Files.list(EXAMPLES)) {
      return files
          .map(file -> String.valueOf(file.getFileName()).replace(".txt", ""))
          .filter(name -> !EMBEDDED.contains(name))
          .sorted()
          .toList();
    }
  }

  private String run(String example, int port) throws IOException {
    List<String> command = new ArrayList<>(List.of(java(), "-XX:+UseSerialGC"));
    command.addAll(List.of("--enable-native-access=ALL-UNNAMED", "-XX:TieredStopAtLevel=1"));
    command.addAll(List.of("-cp", System.getProperty("java.class.path")));
    command.addAll(List.of(example, "blip://127.0.0.1:" + port));
    try (Terminal terminal = Terminal.open(folder, Map.of())) {
      return terminal.run("'" + String.join("' '", command) + "' 2>/dev/null").text();
    }
  }

  private static String java() {
    return Path.of(System.getProperty("java.home"), "bin", "java").toString();
  }
}
