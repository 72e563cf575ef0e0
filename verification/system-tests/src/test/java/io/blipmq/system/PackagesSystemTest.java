package io.blipmq.system;

import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import io.blipmq.api.BlipMQ;
import io.blipmq.api.Consumer;
import io.blipmq.api.Delivery;
import io.blipmq.api.Job;
import io.blipmq.api.Message;
import java.io.IOException;
import java.nio.file.FileSystem;
import java.nio.file.FileSystems;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.TimeUnit;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.Arguments;
import org.junit.jupiter.params.provider.MethodSource;

/**
 * Runs the tests of the Python and Node.js packages, which start brokers of their own. The tests of
 * each release run too: with today's packages, and with the released ones. The broker is today's.
 */
@Timeout(value = 5, unit = TimeUnit.MINUTES)
final class PackagesSystemTest {
  private static final Path CLIENTS = Path.of("..", "..", "clients").toAbsolutePath().normalize();
  private static final Path RELEASES = Path.of("..", "compatibility", "releases");
  private static final String RECORDING = "packages.zip";
  private static final Duration LONG = Duration.ofSeconds(60);

  @TempDir private Path folder;
  private Path clients = CLIENTS;

  /** The version of the packages that a release's tests run with. */
  enum Version {
    RELEASED,
    CURRENT
  }

  @Test
  void python() throws Exception {
    runPythonTests();
  }

  @Test
  @Tag("slow")
  void celery() throws Exception {
    runCeleryTests();
  }

  @Test
  @Tag("slow")
  void celeryOptions() throws Exception {
    expectSuccess(
        start("python/tests", "", pythonWith("celery"), "-m", "unittest", "test_celery_options"));
  }

  @Test
  @Tag("slow")
  void django() throws Exception {
    expectSuccess(
        start("python/tests", "", pythonWith("django.tasks"), "-m", "unittest", "test_django"));
  }

  @Test
  @Tag("slow")
  void pythonInApplications() throws Exception {
    expectSuccess(
        start(
            "python/tests",
            "",
            pythonWith("sys"),
            "-m",
            "unittest",
            "test_applications",
            "test_http",
            "test_keeper",
            "test_settlements"));
  }

  @Test
  @Tag("slow")
  void everyWorkerKeepsTheContract() throws Exception {
    runContract("--deadline=4");
  }

  @Test
  @Tag("campaign")
  void everyWorkerKeepsTheContractInAClusterWithTls() throws Exception {
    runContract("--cluster", "--deadline=10");
  }

  @Test
  void node() throws Exception {
    runNodeTests();
  }

  @Test
  void javaAndPythonTakeEachOthersJobs() throws Exception {
    String program =
        """
        from blipmq import Queue
        with Queue("doubled").work(lambda job: job.data * 2):
            assert Queue("greeted").enqueue({"name": "Zoë"}, keep_result=True).result(60) == "hello"
        """;
    try (Daemon daemon = Daemon.in(folder).start();
        BlipMQ blip = daemon.client();
        Consumer greeter = blip.topic("greeted").subscribe("workers")) {
      Path script = Files.writeString(folder.resolve("both.py"), program);
      Process python =
          start("python", "127.0.0.1:" + daemon.port(), pythonWith("sys"), script.toString());
      try {
        Job doubled = blip.enqueue("doubled", Message.builder("21").keepResult().build());
        assertThat(doubled.await(LONG).result().map(Message::text)).hasValue("42");
        Delivery job = greeter.receive(LONG).orElseThrow();
        assertThat(job.text()).isEqualTo("{\"name\":\"Zoë\"}");
        blip.reply(job, Message.of("hello")).join();
        greeter.ack(job);
        expectSuccess(python);
      } finally {
        python.destroyForcibly();
      }
    }
  }

  @ParameterizedTest
  @MethodSource("releases")
  @Tag("slow")
  void releasedPythonTestsPass(Path release, Version version) throws Exception {
    unpack(release, "python", version);
    runPythonTests();
  }

  @ParameterizedTest
  @MethodSource("releases")
  @Tag("slow")
  void releasedCeleryTestsPass(Path release, Version version) throws Exception {
    unpack(release, "python", version);
    runCeleryTests();
  }

  @ParameterizedTest
  @MethodSource("releases")
  @Tag("slow")
  void releasedNodeTestsPass(Path release, Version version) throws Exception {
    unpack(release, "node", version);
    Files.createSymbolicLink(
        clients.resolve("node/node_modules"), CLIENTS.resolve("node/node_modules"));
    runNodeTests();
  }

  @ParameterizedTest
  @MethodSource("recordings")
  @Tag("slow")
  void releasedNamesAndArgumentsRemain(Path release) throws Exception {
    assumeNode();
    compareApi(release, "python", pythonWith("celery"), "python_api.py");
    compareApi(release, "node", "node", "node-api.mjs");
  }

  private void compareApi(Path release, String language, String interpreter, String script)
      throws IOException, InterruptedException {
    unpack(release, language, Version.RELEASED);
    Path source = Path.of(language, "src");
    expectSuccess(
        start(
            language,
            "",
            interpreter,
            RELEASES.resolveSibling(script).toAbsolutePath().toString(),
            clients.resolve(source).toString(),
            CLIENTS.resolve(source).toString()));
  }

  private void runPythonTests() throws IOException, InterruptedException {
    expectSuccess(start("python/tests", "", pythonWith("sys"), "-m", "unittest", "test_jobs"));
  }

  private void runCeleryTests() throws IOException, InterruptedException {
    expectSuccess(start("python/tests", "", pythonWith("celery"), "-m", "unittest", "test_celery"));
  }

  private void runContract(String... options) throws IOException, InterruptedException {
    assumeNode();
    expectSuccess(start("node", "", "node_modules/.bin/tsc", "--noCheck"));
    Stream<String> command =
        Stream.concat(Stream.of(pythonWith("celery"), "contract.py"), Stream.of(options));
    expectSuccess(start("../verification/workers", "", command.toArray(String[]::new)));
  }

  private void runNodeTests() throws IOException, InterruptedException {
    assumeNode();
    expectSuccess(start("node", "", "npm", "test"));
  }

  private static void assumeNode() {
    assumeTrue(
        Programs.runs("npm", "--version") && Files.exists(CLIENTS.resolve("node/node_modules")),
        "run npm ci in clients/node");
  }

  static List<Arguments> releases() throws IOException {
    return recordings().stream()
        .flatMap(release -> Stream.of(Version.values()).map(it -> Arguments.of(release, it)))
        .toList();
  }

  static List<Path> recordings() throws IOException {
    try (Stream<Path> releases = Files.list(RELEASES)) {
      return releases.filter(release -> Files.exists(release.resolve(RECORDING))).sorted().toList();
    }
  }

  /** Points {@link #clients} at a copy of a release's package, with the sources of that version. */
  private void unpack(Path release, String language, Version version) throws IOException {
    clients = folder.resolve("clients");
    Path target = clients.resolve(language);
    try (FileSystem zip = FileSystems.newFileSystem(release.resolve(RECORDING))) {
      copy(zip.getPath("/", language), target);
    }
    if (version == Version.CURRENT) {
      Files.move(target.resolve("src"), folder.resolve("released-src"));
      copy(CLIENTS.resolve(language).resolve("src"), target.resolve("src"));
    }
  }

  private static void copy(Path from, Path to) throws IOException {
    try (Stream<Path> files = Files.walk(from)) {
      for (Path file : files.filter(Files::isRegularFile).toList()) {
        Path target = to.resolve(from.relativize(file).toString());
        Files.createDirectories(target.getParent());
        Files.copy(file, target);
      }
    }
  }

  /** Returns a Python 3.10 or newer that has a module, or skips the test. */
  private static String pythonWith(String module) {
    String check = "import sys, " + module + "; assert sys.version_info >= (3, 10)";
    String python =
        Stream.of("celery-python", "web-python", "python3")
            .filter(name -> Programs.runs(name, "-c", check))
            .findFirst()
            .orElse("");
    assumeTrue(!python.isEmpty(), "no Python 3.10 with the module " + module);
    return python;
  }

  private Process start(String in, String address, String... command) throws IOException {
    String java = Path.of(System.getProperty("java.home"), "bin", "java").toString();
    Path launcher =
        Files.writeString(
            folder.resolve("launcher"),
            "#!/bin/sh\nexec '%s' -Xmx256m -XX:+UseSerialGC -XX:TieredStopAtLevel=1 -jar '%s' \"$@\"\n"
                .formatted(java, Daemon.jar()));
    assertThat(launcher.toFile().setExecutable(true)).isTrue();
    ProcessBuilder builder =
        new ProcessBuilder(command)
            .directory(clients.resolve(in).toFile())
            .redirectErrorStream(true)
            .redirectOutput(folder.resolve("output").toFile());
    builder.environment().keySet().removeIf(name -> name.startsWith("BLIPMQ_"));
    builder.environment().put("BLIPMQ_LAUNCHER", launcher.toString());
    builder.environment().put("JAVA_HOME", System.getProperty("java.home"));
    builder.environment().put("PYTHONPATH", clients.resolve("python/src").toString());
    builder.environment().put("PYTHONDONTWRITEBYTECODE", "1");
    if (!address.isEmpty()) {
      builder.environment().put("BLIPMQ_ADDR", address);
    }
    return builder.start();
  }

  private void expectSuccess(Process process) throws IOException, InterruptedException {
    try {
      int exitCode = process.waitFor();
      assertThat(exitCode).as(Files.readString(folder.resolve("output"))).isZero();
    } finally {
      process.descendants().forEach(ProcessHandle::destroyForcibly);
      process.destroyForcibly();
    }
  }
}
