package io.blipmq.system;

import static org.assertj.core.api.Assertions.assertThat;

import io.blipmq.api.BlipMQ;
import io.blipmq.api.Consumer;
import io.blipmq.api.Settlement;
import java.io.IOException;
import java.io.InputStream;
import java.net.URI;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;

/**
 * JVM flags that cut the processor time of a short-lived daemon or command to a third: no
 * optimizing compiler, and an archive of loaded classes. Each test JVM makes its own archives at
 * first use, so they always match the jars. Any thread.
 */
final class QuickStart {
  static final String DAEMON = "daemon.jsa";
  static final String COMMAND = "command.jsa";

  private static final Path ARCHIVES = train();

  private QuickStart() {}

  static List<String> daemonFlags() {
    return flags(DAEMON);
  }

  static List<String> commandFlags() {
    return flags(COMMAND);
  }

  private static List<String> flags(String archive) {
    return List.of(
        "-XX:TieredStopAtLevel=1",
        "-XX:SharedArchiveFile=" + ARCHIVES.resolve(archive),
        // A JVM whose other flags do not fit the archive starts without it.
        "-Xlog:cds*=off:stderr",
        "-Xlog:aot*=off:stderr");
  }

  private static Path train() {
    try {
      Path archives = Files.createTempDirectory(Path.of("target").toAbsolutePath(), "quick-start");
      try (Daemon daemon = recording(archives, DAEMON).start();
          Daemon command =
              recording(archives, COMMAND)
                  .with("BLIPMQ_ADDR", "127.0.0.1:" + daemon.port())
                  .running("pub", "training", "one")
                  .launch()) {
        assertThat(command.exitCode()).as(command.errors()).isZero();
        useEachProtocol(daemon);
        assertThat(daemon.stop()).as(daemon.errors()).isZero();
      }
      return archives;
    } catch (IOException | InterruptedException e) {
      throw new AssertionError("could not make the archives of classes", e);
    }
  }

  /** Makes the daemon load the classes that most tests need. */
  private static void useEachProtocol(Daemon daemon) throws IOException, InterruptedException {
    try (MqttSocket mqtt = new MqttSocket(daemon.socket());
        ValkeySocket redis = new ValkeySocket(daemon.port());
        BlipMQ client = daemon.client();
        Consumer group = client.topic("training").subscribe("training")) {
      assertThat(mqtt.connect("training")).isTrue();
      assertThat(mqtt.subscribe(List.of("other/#"))).isTrue();
      mqtt.publishRetained("training", "two");
      group.settle(new Settlement.Accept(List.of(group.receive()))).join();
      redis.call("LPUSH", "list", "one");
      redis.call("RPOP", "list");
    }
    for (String path : List.of("/api/v1/topics/training/messages?from=earliest", "/metrics")) {
      int port = path.equals("/metrics") ? daemon.httpPort() : daemon.port();
      try (InputStream page = URI.create("http://127.0.0.1:" + port + path).toURL().openStream()) {
        assertThat(page.readAllBytes()).isNotEmpty();
      }
    }
  }

  private static Daemon recording(Path archives, String name) throws IOException {
    Path archive = archives.resolve(name);
    archive.toFile().deleteOnExit();
    return Daemon.cold(Files.createTempDirectory(archives, "training"))
        .withJvmFlag("-XX:TieredStopAtLevel=1")
        .withJvmFlag("-XX:ArchiveClassesAtExit=" + archive);
  }
}
