package io.blipmq.system;

import java.io.IOException;
import java.nio.file.FileSystem;
import java.nio.file.FileSystems;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.EnumSet;
import java.util.List;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.Arguments;
import org.junit.jupiter.params.provider.MethodSource;

/**
 * Runs the package tests of the newest release, and in a campaign those of every release: with
 * today's packages, and with the released ones.
 */
final class ReleasedPackagesSystemTest extends PackageSuites {
  private static final Path RELEASES = Path.of("..", "compatibility", "releases");
  private static final String RECORDING = "packages.zip";

  /** The version of the packages that a release's tests run with. */
  enum Version {
    RELEASED,
    CURRENT
  }

  @ParameterizedTest
  @MethodSource("releasedSuites")
  @Tag("slow")
  void releasedPythonTestsPass(Path release, Version version, Suite suite) throws Exception {
    unpack(release, "python", version);
    if (suite == Suite.DJANGO || suite == Suite.SERVERS) {
      try (FileSystem zip = FileSystems.newFileSystem(release.resolve("django.zip"))) {
        copy(zip.getPath("/"), folder);
      }
      // On a busy machine, a new broker's first answers can take longer than the manual's timeout.
      Path manual = folder.resolve("docs/django.md");
      String patient = Files.readString(manual).replace("\"TIMEOUT\": 1.5", "\"TIMEOUT\": 60");
      Files.writeString(manual, patient);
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

  static List<Arguments> releases() throws IOException {
    return testedRecordings().stream()
        .flatMap(release -> Stream.of(Version.values()).map(it -> Arguments.of(release, it)))
        .filter(ReleasedPackagesSystemTest::isSelected)
        .toList();
  }

  static List<Arguments> releasedSuites() throws IOException {
    List<Arguments> all = new ArrayList<>();
    for (Path release : testedRecordings()) {
      try (FileSystem zip = FileSystems.newFileSystem(release.resolve(RECORDING))) {
        // Restarts of PostgreSQL are slow, so only today's tests have them.
        for (Suite suite : EnumSet.complementOf(EnumSet.of(Suite.DATABASE))) {
          if (!suite.modulesIn(zip.getPath("/")).isEmpty()) {
            Stream.of(Version.values()).forEach(it -> all.add(Arguments.of(release, it, suite)));
          }
        }
      }
    }
    return all.stream().filter(ReleasedPackagesSystemTest::isSelected).toList();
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
}
