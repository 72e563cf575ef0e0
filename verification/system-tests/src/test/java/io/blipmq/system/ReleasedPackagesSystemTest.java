package io.blipmq.system;

import io.blipmq.testkit.LastRelease;
import java.io.IOException;
import java.nio.file.FileSystem;
import java.nio.file.FileSystems;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.EnumSet;
import java.util.List;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.function.Executable;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.Arguments;
import org.junit.jupiter.params.provider.MethodSource;

/**
 * Runs the last release's package tests, with the released packages and with today's. The second
 * run leaves out the tests that are still today's, which {@link PackagesSystemTest} runs.
 */
final class ReleasedPackagesSystemTest extends PackageSuites {
  private static final Path RECORDING = LastRelease.RECORDING.resolve("packages.zip");

  /** The line with which unittest or Node's TAP reporter names a test that has failed. */
  private static final Pattern FAILED =
      Pattern.compile("(?m)^(?:FAIL: |ERROR: | *not ok \\d+ - )(.*)");

  private static final Pattern TEST_FILE = Pattern.compile("test_.*\\.py|.*\\.test\\.js");

  /** The version of the packages that a release's tests run with. */
  enum Version {
    RELEASED,
    CURRENT
  }

  @ParameterizedTest(allowZeroInvocations = true)
  @MethodSource("releasedSuites")
  @Tag("slow")
  void releasedPythonTestsPass(Version version, Suite suite) throws Throwable {
    unpack("python", version);
    if (suite == Suite.DJANGO || suite == Suite.SERVERS) {
      try (FileSystem zip =
          FileSystems.newFileSystem(LastRelease.RECORDING.resolve("manual.zip"))) {
        copy(zip.getPath("/"), folder);
      }
      // On a busy machine, a new broker's first answers can take longer than the manual's timeout.
      Path manual = folder.resolve("docs/django.md");
      String patient = Files.readString(manual).replace("\"TIMEOUT\": 1.5", "\"TIMEOUT\": 60");
      Files.writeString(manual, patient);
    } else if (version == Version.CURRENT) {
      leaveOutUnchangedTests("python/tests");
    }
    boolean remains = version == Version.RELEASED || !suite.modulesIn(clients).isEmpty();
    assertOnlyListedTestsFail(version + " " + suite, remains ? () -> run(suite) : () -> {});
  }

  @ParameterizedTest(allowZeroInvocations = true)
  @MethodSource("nodeVersions")
  @Tag("slow")
  void releasedNodeTestsPass(Version version) throws Throwable {
    unpack("node", version);
    // Today's compiler refuses the build options of a release, so it gets today's.
    for (String name : List.of("node_modules", "package.json", "tsconfig.json")) {
      Path file = clients.resolve("node").resolve(name);
      Files.deleteIfExists(file);
      Files.createSymbolicLink(file, CLIENTS.resolve("node").resolve(name));
    }
    if (version == Version.CURRENT) {
      leaveOutUnchangedTests("node/test");
    }
    assertOnlyListedTestsFail(version + " NODE", this::runNodeTests);
  }

  /** Leaves out the copied tests that equal today's, unless a file that supports them differs. */
  private void leaveOutUnchangedTests(String tests) throws IOException {
    List<Path> testFiles = new ArrayList<>();
    try (Stream<Path> files = Files.list(clients.resolve(tests))) {
      for (Path file : files.toList()) {
        if (TEST_FILE.matcher(file.getFileName().toString()).matches()) {
          testFiles.add(file);
        } else if (!Files.readString(file).equals(todaysText(file))) {
          return;
        }
      }
    }
    for (Path file : testFiles) {
      String released = Files.readString(file);
      String today = todaysText(file);
      if (released.equals(today)) {
        Files.delete(file);
      } else {
        Files.writeString(file, RepeatedTests.switchOff(released, today));
      }
    }
  }

  private String todaysText(Path copy) throws IOException {
    Path today = CLIENTS.resolve(clients.relativize(copy));
    return Files.exists(today) ? Files.readString(today) : "";
  }

  private void assertOnlyListedTestsFail(String name, Executable tests) throws Throwable {
    List<String> failed = List.of();
    try {
      tests.execute();
    } catch (AssertionError failure) {
      String output = Files.readString(folder.resolve("output"));
      failed = FAILED.matcher(output).results().map(line -> line.group(1)).toList();
      if (failed.isEmpty()) {
        throw failure;
      }
      System.out.println(output);
    }
    LastRelease.assertBreaksAreListed("packages.zip/" + name, failed);
  }

  @Test
  @Tag("slow")
  void releasedNamesAndArgumentsRemain() throws Exception {
    assumeNode();
    unpack("python", Version.RELEASED);
    unpack("node", Version.RELEASED);
    String script = "python_api.py";
    String celery = pythonWith("celery");
    List<String> breaks = new ArrayList<>();
    breaks.addAll(
        compareApi("python", celery, script, "blipmq", "blipmq.celery", "blipmq.testing"));
    breaks.addAll(compareApi("python", pythonWith("django.tasks"), script, "blipmq.django"));
    breaks.addAll(compareApi("node", "node", "node-api.mjs"));
    LastRelease.assertBreaksAreListed("packages.zip/names", breaks);
  }

  /** Returns each line that a failed comparison prints. */
  private List<String> compareApi(
      String language, String interpreter, String script, String... modules)
      throws IOException, InterruptedException {
    Path source = Path.of(language, "src");
    Stream<String> command =
        Stream.of(
            interpreter,
            LastRelease.BREAKS.resolveSibling(script).toAbsolutePath().toString(),
            clients.resolve(source).toString(),
            CLIENTS.resolve(source).toString());
    Process comparison =
        start(language, "", Stream.concat(command, Stream.of(modules)).toArray(String[]::new));
    if (comparison.waitFor() == 0) {
      return List.of();
    }
    List<String> lines = Files.readAllLines(folder.resolve("output"));
    return lines.isEmpty() ? List.of(script + " has failed without a word") : lines;
  }

  static List<Arguments> releasedSuites() {
    // Restarts of PostgreSQL are slow, so only today's tests have them.
    return EnumSet.complementOf(EnumSet.of(Suite.DATABASE)).stream()
        .flatMap(suite -> versionsOf(suite.name()).stream().map(it -> Arguments.of(it, suite)))
        .toList();
  }

  static List<Version> nodeVersions() {
    return versionsOf("NODE");
  }

  /** The property selects suites by a regular expression, as in {@code CURRENT.*DJANGO}. */
  private static List<Version> versionsOf(String suite) {
    Pattern selected = Pattern.compile(System.getProperty("blipmq.released", ""));
    return Stream.of(Version.values())
        .filter(version -> selected.matcher(version + " " + suite).find())
        .toList();
  }

  /**
   * Points {@link #clients} at a copy of the released package, with the sources of that version.
   */
  private void unpack(String language, Version version) throws IOException {
    clients = folder.resolve("clients");
    Path target = clients.resolve(language);
    try (FileSystem zip = FileSystems.newFileSystem(RECORDING)) {
      copy(zip.getPath("/", language), target);
    }
    if (version == Version.CURRENT) {
      Files.move(target.resolve("src"), folder.resolve("released-src"));
      copy(CLIENTS.resolve(language).resolve("src"), target.resolve("src"));
      takeUpgradeSteps(target.resolve(language.equals("node") ? "test" : "tests"));
    }
  }

  private void takeUpgradeSteps(Path tests) throws IOException {
    try (Stream<Path> files = Files.list(tests)) {
      for (Path file : files.filter(Files::isRegularFile).toList()) {
        String check = "packages.zip/" + clients.relativize(file);
        Files.writeString(file, LastRelease.upgrade(check, Files.readString(file)));
      }
    }
  }

  static void copy(Path from, Path to) throws IOException {
    try (Stream<Path> files = Files.walk(from)) {
      for (Path file : files.filter(Files::isRegularFile).toList()) {
        Path target = to.resolve(from.relativize(file).toString());
        Files.createDirectories(target.getParent());
        Files.copy(file, target);
      }
    }
  }
}
