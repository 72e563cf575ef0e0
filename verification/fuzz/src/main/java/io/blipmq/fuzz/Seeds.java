package io.blipmq.fuzz;

import static java.nio.charset.StandardCharsets.UTF_8;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HexFormat;
import java.util.List;
import java.util.regex.Pattern;
import java.util.stream.Stream;

/** Reads seed inputs from the repository's tests, fixtures and recordings. */
record Seeds(Path root) {
  private static final Pattern LITERAL = Pattern.compile("\"((?:[^\"\\\\\\n]|\\\\.)*+)\"");

  /** Returns the lines of a file, without comments and blank lines. */
  List<String> lines(String file) throws IOException {
    return Files.readAllLines(root.resolve(file)).stream()
        .map(String::strip)
        .filter(line -> !line.isEmpty() && !line.startsWith("#"))
        .toList();
  }

  /** Returns the bytes of each line of a file in hex. */
  List<byte[]> hexLines(String file) throws IOException {
    return lines(file).stream()
        .map(line -> HexFormat.of().parseHex(line.replace(" ", "")))
        .toList();
  }

  /** Returns the string literals of Java source files, in UTF-8. */
  List<byte[]> literals(String... files) throws IOException {
    List<byte[]> literals = new ArrayList<>();
    for (String file : files) {
      LITERAL
          .matcher(Files.readString(root.resolve(file)))
          .results()
          .map(literal -> literal.group(1))
          .distinct()
          .forEach(literal -> literals.add(literal.getBytes(UTF_8)));
    }
    return literals;
  }

  /** Returns the files below a folder whose names have the suffix. */
  List<Path> files(String folder, String suffix) throws IOException {
    try (Stream<Path> all = Files.walk(root.resolve(folder))) {
      return all.filter(file -> file.toString().endsWith(suffix)).sorted().toList();
    }
  }
}
