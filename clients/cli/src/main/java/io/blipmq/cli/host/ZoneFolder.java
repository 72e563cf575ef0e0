package io.blipmq.cli.host;

import java.io.BufferedReader;
import java.io.FileReader;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.stream.Stream;

/**
 * A system's folder of compiled time zones. It is separate from {@link SystemZoneRules} because the
 * first use of that class makes Java choose its provider.
 */
record ZoneFolder(Path path) {
  /** The source of the compiled files. Its first line is {@code # version 2026b}. */
  private static final String SOURCE = "tzdata.zi";

  private static final String VERSION_PREFIX = "# version ";

  /** Finds the folder as the C library does. */
  static ZoneFolder ofSystem() {
    String chosen = System.getenv("TZDIR");
    return new ZoneFolder(
        Path.of(chosen == null || chosen.isEmpty() ? "/usr/share/zoneinfo" : chosen));
  }

  /** Returns whether the folder has rules, and they are newer than those of a Java runtime. */
  boolean isNewerThan(Path javaHome) {
    try {
      return version().compareTo(JavaZones.version(javaHome)) > 0;
    } catch (IOException e) {
      return false;
    }
  }

  String version() throws IOException {
    try (var in =
        new BufferedReader(
            new FileReader(path.resolve(SOURCE).toFile(), StandardCharsets.ISO_8859_1))) {
      String line = in.readLine();
      // A build from a source tree without a version calls itself "unknown".
      if (line == null || !line.startsWith(VERSION_PREFIX + "2")) {
        throw new IOException(SOURCE + " has no version");
      }
      return line.substring(VERSION_PREFIX.length()).strip();
    }
  }

  /** Returns the TZif file of a zone. */
  byte[] read(String name) throws IOException {
    return Files.readAllBytes(path.resolve(Files.exists(path.resolve(name)) ? name : target(name)));
  }

  /** Debian installs no files for old names such as Canada/Pacific, but lists them as links. */
  private String target(String name) throws IOException {
    try (Stream<String> lines = Files.lines(path.resolve(SOURCE), StandardCharsets.ISO_8859_1)) {
      return lines
          .filter(line -> line.startsWith("L ") && line.endsWith(" " + name))
          .map(line -> line.substring(2, line.indexOf(' ', 2)))
          .findFirst()
          .orElse(name);
    }
  }
}
