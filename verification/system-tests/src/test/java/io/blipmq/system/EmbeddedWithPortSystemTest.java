package io.blipmq.system;

import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import io.blipmq.api.BlipMQ;
import io.blipmq.api.Consumer;
import io.blipmq.api.EmbeddedOptions;
import java.io.File;
import java.io.IOException;
import java.io.InputStream;
import java.net.URI;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Objects;
import java.util.concurrent.TimeUnit;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** The example EmbeddedWithPort with a real device client, a real browser and the command line. */
@Tag("slow")
@Timeout(value = 4, unit = TimeUnit.MINUTES)
final class EmbeddedWithPortSystemTest {
  @TempDir private Path folder;

  @Test
  void takesMqttShowsItInTheConsoleAndIsBackedUp() throws Exception {
    assumeTrue(Programs.exists("mosquitto_pub", "--version"), "mosquitto_pub is not installed");
    Path backup = folder.resolve("backup");
    try (Browser browser = Browser.open(folder);
        Running program = example("blipmq-cli", "logback", "slf4j")) {
      String console = program.line("/console/");
      int port = URI.create(console).getPort();
      Running.of(
              folder,
              ("mosquitto_pub -h 127.0.0.1 -q 1 -t sensors/kitchen -m 21.5C -p " + port).split(" "))
          .output();
      program.says("sensors/kitchen: 21.5C");
      ConsoleWindow.open(browser, port)
          .go("topics/sensors%2Fkitchen")
          .press("Messages")
          .see("21.5C");
      command("backup", backup.toString(), "--addr", "127.0.0.1:" + port);
      assertThat(program.line("")).as("the library prints nothing first").isEqualTo(console);
    }
    try (BlipMQ restored = BlipMQ.open(EmbeddedOptions.journaled(restore(backup)));
        Consumer audit = restored.topic("sensors/kitchen").subscribe("audit")) {
      assertThat(audit.receive().text()).isEqualTo("21.5C");
    }
  }

  @Test
  void withoutTheServerTheErrorNamesIt() throws IOException {
    try (Running program = example("blipmq-cli", "blipmq-server")) {
      program.says("add io.blipmq:blipmq-server");
    }
  }

  private Path restore(Path backup) throws Exception {
    Path journal = folder.resolve("restored");
    command("restore", backup.toString(), "--wal", journal.toString());
    return journal;
  }

  private void command(String... arguments) throws Exception {
    try (Daemon command = Daemon.in(folder).running(arguments).launch()) {
      assertThat(command.exitCode()).as(command.errors()).isZero();
    }
  }

  /** Starts the example without those libraries, whether they are jars or folders of modules. */
  private Running example(String... missing) throws IOException {
    // The examples' jar names all libraries in its manifest, so the class is copied out of it.
    Path classes = folder.resolve("classes");
    String file = "EmbeddedWithPort.class";
    Files.createDirectories(classes);
    try (InputStream in = Objects.requireNonNull(ClassLoader.getSystemResourceAsStream(file))) {
      Files.copy(in, classes.resolve(file));
    }
    String classPath =
        Stream.of(System.getProperty("java.class.path").split(File.pathSeparator))
            .filter(entry -> !isOf(entry, "blipmq-examples"))
            .filter(entry -> Stream.of(missing).noneMatch(name -> isOf(entry, name)))
            .collect(Collectors.joining(File.pathSeparator));
    return Running.of(
        folder,
        Path.of(System.getProperty("java.home"), "bin", "java").toString(),
        "-XX:TieredStopAtLevel=1",
        "--enable-native-access=ALL-UNNAMED",
        "-cp",
        classes + File.pathSeparator + classPath,
        "EmbeddedWithPort",
        "0",
        folder.resolve("journal").toString());
  }

  private static boolean isOf(String entry, String library) {
    return Path.of(entry).getFileName().toString().startsWith(library)
        || entry.contains("/" + library.replace("blipmq-", "") + "/target/");
  }
}
