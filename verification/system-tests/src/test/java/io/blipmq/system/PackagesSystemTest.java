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
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.concurrent.TimeUnit;
import java.util.regex.Pattern;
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
 * the newest release run too, and in a campaign those of every release: with today's packages, and
 * with the released ones. The broker is today's.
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

  /** Test modules of the Python package, and the module that their interpreter needs. */
  enum Suite {
    JOBS("sys", "test_jobs"),
    CELERY("celery", "test_celery"),
    CELERY_OPTIONS("celery", "test_celery_options"),
    DJANGO("django.tasks", "test_django"),
    APPLICATIONS(
        "sys",
        "test_applications test_http test_keeper test_pickles test_processes test_queues"
            + " test_queue_permissions test_settlements test_follow test_pubsub");

    private final String requirement;
    private final String modules;

    Suite(String requirement, String modules) {
      this.requirement = requirement;
      this.modules = modules;
    }

    /** Returns those of its modules that a folder of packages has. */
    List<String> modulesIn(Path clients) {
      return Stream.of(modules.split(" "))
          .filter(name -> Files.exists(clients.resolve("python/tests/" + name + ".py")))
          .toList();
    }
  }

  @Test
  void python() throws Exception {
    run(Suite.JOBS);
  }

  @Test
  @Tag("slow")
  void celery() throws Exception {
    run(Suite.CELERY);
  }

  @Test
  @Tag("slow")
  void celeryOptions() throws Exception {
    run(Suite.CELERY_OPTIONS);
  }

  @Test
  @Tag("slow")
  void django() throws Exception {
    run(Suite.DJANGO);
  }

  @Test
  @Tag("slow")
  void djangoOutlastsARestartOfPostgres() throws Exception {
    expectSuccess(
        start("python/tests", "", pythonWith("psycopg"), "-m", "unittest", "test_django_database"));
  }

  @Test
  @Tag("slow")
  void pythonInApplications() throws Exception {
    run(Suite.APPLICATIONS);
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
  @Tag("slow")
  void everySubscriberResumesAfterCutsAKillAndAFailover() throws Exception {
    runSubscribers("--cuts=5", "--kills=1", "--failovers=1");
  }

  @Test
  @Tag("campaign")
  void everySubscriberResumesAfterManyFaults() throws Exception {
    runSubscribers();
  }

  @ParameterizedTest
  @MethodSource("io.blipmq.system.EarlierRelease#all")
  @Tag("campaign")
  void everySubscriberReplaysAnEarlierJournal(EarlierRelease release) throws Exception {
    runSubscribers("--journal-of=" + release.checkout(folder), "--cuts=10", "--failovers=0");
  }

  @Test
  @Tag("campaign")
  void everySubscriberOfThePreviousReleaseResumes() throws Exception {
    Path previous = EarlierRelease.all().getLast().checkout(folder);
    runSubscribers("--clients-of=" + previous, "--journal-of=" + previous);
  }

  @Test
  void node() throws Exception {
    runNodeTests();
  }

  @Test
  @Tag("slow")
  void everyClientReadsAndAnswersEveryOther() throws Exception {
    assumeNode();
    expectSuccess(start("node", "", "node_modules/.bin/tsc", "--noCheck"));
    try (Daemon daemon = Daemon.in(folder).start();
        ClientTable table = new ClientTable(daemon, folder)) {
      table.check(CLIENTS, pythonWith("sys"));
    }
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
  @MethodSource("releasedSuites")
  @Tag("slow")
  void releasedPythonTestsPass(Path release, Version version, Suite suite) throws Exception {
    unpack(release, "python", version);
    if (suite == Suite.DJANGO) {
      try (FileSystem zip = FileSystems.newFileSystem(release.resolve("django.zip"))) {
        copy(zip.getPath("/"), folder);
      }
    }
    run(suite);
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
    unpack(release, "python", Version.RELEASED);
    unpack(release, "node", Version.RELEASED);
    String script = "python_api.py";
    compareApi("python", pythonWith("celery"), script, "blipmq", "blipmq.celery", "blipmq.testing");
    compareApi("python", pythonWith("django.tasks"), script, "blipmq.django");
    compareApi("node", "node", "node-api.mjs");
  }

  private void compareApi(String language, String interpreter, String script, String... modules)
      throws IOException, InterruptedException {
    Path source = Path.of(language, "src");
    Stream<String> command =
        Stream.of(
            interpreter,
            RELEASES.resolveSibling(script).toAbsolutePath().toString(),
            clients.resolve(source).toString(),
            CLIENTS.resolve(source).toString());
    expectSuccess(
        start(language, "", Stream.concat(command, Stream.of(modules)).toArray(String[]::new)));
  }

  private void run(Suite suite) throws IOException, InterruptedException {
    List<String> command =
        new ArrayList<>(List.of(pythonWith(suite.requirement), "-m", "unittest"));
    List<String> modules = suite.modulesIn(clients);
    assertThat(modules).isNotEmpty();
    command.addAll(modules);
    expectSuccess(start("python/tests", "", command.toArray(String[]::new)));
  }

  private void runContract(String... options) throws IOException, InterruptedException {
    assumeNode();
    expectSuccess(start("node", "", "node_modules/.bin/tsc", "--noCheck"));
    Stream<String> command =
        Stream.concat(Stream.of(pythonWith("celery"), "contract.py"), Stream.of(options));
    expectSuccess(start("../verification/campaigns/workers", "", command.toArray(String[]::new)));
  }

  private void runSubscribers(String... options) throws IOException, InterruptedException {
    assumeNode();
    assumeTrue(
        Programs.find("chromium", "chromium-browser", "google-chrome").isPresent(),
        "no chromium: apt install chromium");
    expectSuccess(start("node", "", "node_modules/.bin/tsc", "--noCheck"));
    Stream<String> command =
        Stream.concat(Stream.of(pythonWith("sys"), "subscribers.py"), Stream.of(options));
    expectSuccess(
        start("../verification/campaigns/subscribers", "", command.toArray(String[]::new)));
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
    return testedRecordings().stream()
        .flatMap(release -> Stream.of(Version.values()).map(it -> Arguments.of(release, it)))
        .filter(PackagesSystemTest::isSelected)
        .toList();
  }

  static List<Arguments> releasedSuites() throws IOException {
    List<Arguments> all = new ArrayList<>();
    for (Path release : testedRecordings()) {
      try (FileSystem zip = FileSystems.newFileSystem(release.resolve(RECORDING))) {
        for (Suite suite : Suite.values()) {
          if (!suite.modulesIn(zip.getPath("/")).isEmpty()) {
            Stream.of(Version.values()).forEach(it -> all.add(Arguments.of(release, it, suite)));
          }
        }
      }
    }
    return all.stream().filter(PackagesSystemTest::isSelected).toList();
  }

  /** The property selects runs by a regular expression, as in {@code ca2fbca7.*CURRENT.*DJANGO}. */
  private static boolean isSelected(Arguments run) {
    return Pattern.compile(System.getProperty("blipmq.released", ""))
        .matcher(Arrays.toString(run.get()))
        .find();
  }

  private static List<Path> testedRecordings() throws IOException {
    return Boolean.getBoolean("blipmq.campaign")
        ? recordings()
        : List.of(RELEASES.resolve(EarlierRelease.newestCommit()));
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
            "#!/bin/sh\nexec '%s' -Xmx256m -XX:+UseSerialGC '%s' -jar '%s' \"$@\"\n"
                .formatted(java, String.join("' '", QuickStart.daemonFlags()), Daemon.jar()));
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
