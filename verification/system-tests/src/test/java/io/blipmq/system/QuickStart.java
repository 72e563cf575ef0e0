package io.blipmq.system;

import static org.assertj.core.api.Assertions.assertThat;

import io.blipmq.api.BlipMQ;
import io.blipmq.api.Consumer;
import io.blipmq.api.Settlement;
import io.blipmq.testkit.Sizes;
import java.io.IOException;
import java.io.InputStream;
import java.net.URI;
import java.nio.channels.FileChannel;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.util.List;
import java.util.Locale;
import java.util.stream.Stream;

/**
 * JVM flags that cut the processor time of a short-lived process to a third: no optimizing
 * compiler, and a start-up cache for its role. All test JVMs share the caches. A cache is made at
 * its first use, and again after a jar has changed. Any thread.
 */
enum QuickStart {
  DAEMON,
  NODE,
  COMMAND;

  private static final Path FOLDER = Path.of("target", "quick-start").toAbsolutePath();

  /** These hold both while a cache is made and while it is used. See also launcher.sh. */
  private static final List<String> FLAGS =
      List.of(
          "-XX:TieredStopAtLevel=1",
          "-XX:+UnlockDiagnosticVMOptions",
          "-XX:-AOTAdapterCaching",
          "-XX:-AOTRecordTraining",
          "-XX:-AOTReplayTraining",
          "-XX:ArchiveRelocationMode=0",
          // A JVM whose other flags do not fit the cache starts without it.
          "-Xlog:cds*=off:stderr",
          "-Xlog:aot*=off:stderr");

  /** Returns the flags for a JVM that runs today's blipmq.jar. */
  List<String> flags() {
    try {
      // The quick run starts too few nodes and commands to repay caches of their own.
      return withFlag("-XX:AOTCache=" + (Sizes.QUICK ? DAEMON : this).cache());
    } catch (IOException | InterruptedException e) {
      throw new AssertionError("could not make the start-up cache for " + this, e);
    }
  }

  private static List<String> withFlag(String flag) {
    return Stream.concat(FLAGS.stream(), Stream.of(flag)).toList();
  }

  private synchronized Path cache() throws IOException, InterruptedException {
    Path folder = Files.createDirectories(FOLDER.resolve(name().toLowerCase(Locale.ROOT)));
    Path cache = folder.resolve("cache.aot");
    Path madeFrom = folder.resolve("made-from.txt");
    try (var lock =
        FileChannel.open(
            folder.resolve("lock"), StandardOpenOption.CREATE, StandardOpenOption.WRITE)) {
      lock.lock();
      String inputs = describeInputs();
      if (!Files.exists(madeFrom) || !Files.readString(madeFrom).equals(inputs)) {
        Files.deleteIfExists(madeFrom);
        Files.deleteIfExists(cache);
        train(
            Files.createTempDirectory(folder, "training"), withFlag("-XX:AOTCacheOutput=" + cache));
        assertThat(cache).isNotEmptyFile();
        Files.writeString(madeFrom, inputs);
      }
    }
    return cache;
  }

  /** Java 25.0.3 can use a cache although its jars have changed (JDK-8377932). */
  private static String describeInputs() throws IOException {
    var text = new StringBuilder(Runtime.version() + " " + FLAGS + "\n");
    try (Stream<Path> files = Files.walk(Daemon.jar().resolveSibling(""))) {
      for (Path jar : files.filter(file -> file.toString().endsWith(".jar")).sorted().toList()) {
        text.append("%s %d %s\n".formatted(jar, Files.size(jar), Files.getLastModifiedTime(jar)));
      }
    }
    return text.toString();
  }

  private void train(Path folder, List<String> recording) throws IOException, InterruptedException {
    switch (this) {
      case DAEMON -> {
        try (Daemon daemon = Daemon.in(folder).withStartFlags(() -> recording).start()) {
          useEachProtocol(daemon);
          daemon.process().destroy();
          awaitCache(daemon);
        }
      }
      case NODE -> {
        try (var cluster = new RunningCluster(folder, 2).withSteadyLeader()) {
          Daemon node = cluster.node("n1").withStartFlags(() -> recording);
          cluster.node("n2").withStartFlags(DAEMON::flags);
          cluster.start();
          for (String leader : List.of("n2", "n1")) {
            cluster.moveLeaderTo(leader);
            cluster.send("n1", "POST", "/api/v1/topics/other/messages", "one");
          }
          useEachProtocol(node);
          node.process().destroy();
          awaitCache(node);
        }
      }
      case COMMAND -> {
        try (Daemon daemon = Daemon.in(Files.createDirectory(folder.resolve("daemon"))).start();
            Daemon command =
                Daemon.in(folder)
                    .running("--addr", "127.0.0.1:" + daemon.port())
                    .withStartFlags(() -> recording)
                    .withJvmFlag("-Dblipmq.training=true")
                    .launch()) {
          try (var input = command.process().outputWriter()) {
            input.write("one\n");
          }
          awaitCache(command);
        }
      }
    }
  }

  /** The JVM writes its cache as it exits, which takes long on a busy machine. */
  private static void awaitCache(Daemon recording) throws InterruptedException {
    assertThat(recording.process().waitFor()).as(recording.errors()).isZero();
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
}
