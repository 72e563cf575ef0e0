package io.blipmq.compatibility;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Collections;
import java.util.Comparator;
import java.util.List;
import java.util.stream.Stream;

/** The recording of one release, in {@code releases/NAME}. */
record Release(String name) {
  static final Path EXCEPTIONS = Path.of("exceptions.txt");
  private static final Path ALL = Path.of("releases");

  /** Lists the releases to test. The quick run takes only the newest. */
  static List<Release> all() throws IOException {
    return sample(recorded());
  }

  /** The API and the configuration only grow, so the newest release has the longest lists. */
  private static List<Release> sample(List<Release> releases) {
    Comparator<Release> byAge =
        Comparator.comparingLong((Release it) -> it.file("api.txt").toFile().length())
            .thenComparingLong(it -> it.file("configuration.txt").toFile().length());
    return Boolean.getBoolean("blipmq.quick")
        ? List.of(Collections.max(releases, byAge))
        : releases;
  }

  private static List<Release> recorded() throws IOException {
    try (Stream<Path> folders = Files.list(ALL)) {
      return folders.sorted().map(it -> new Release(String.valueOf(it.getFileName()))).toList();
    }
  }

  /** Lists the releases whose recording has this file; earlier ones lacked the feature. */
  static List<Release> with(String file) throws IOException {
    return sample(recorded().stream().filter(release -> Files.exists(release.file(file))).toList());
  }

  Path file(String file) {
    return ALL.resolve(name).resolve(file);
  }

  List<Facts> facts(String file) throws IOException {
    List<Facts> facts = Facts.read(file(file));
    assertThat(facts).as("%s", file(file)).isNotEmpty();
    return facts;
  }

  /** Fails unless the breaks are exactly those that exceptions.txt lists for that file. */
  void assertKept(String file, List<String> breaks) throws IOException {
    String prefix = name + "/" + file + ": ";
    List<String> excepted =
        Facts.read(EXCEPTIONS).stream()
            .flatMap(exception -> exception.lines().stream())
            .filter(line -> line.startsWith(prefix))
            .map(line -> line.substring(prefix.length()))
            .toList();
    List<String> unexpected =
        breaks.stream().filter(one -> excepted.stream().noneMatch(one::startsWith)).toList();
    if (!unexpected.isEmpty()) {
      throw new AssertionError(
          "This breaks programs written for release %s (%s); see verification/compatibility/README.md:%n  %s"
              .formatted(name, file(file), String.join("\n  ", unexpected)));
    }
    assertThat(excepted)
        .as("exceptions that are no longer needed")
        .filteredOn(exception -> breaks.stream().noneMatch(one -> one.startsWith(exception)))
        .isEmpty();
  }

  @Override
  public String toString() {
    return name;
  }
}
