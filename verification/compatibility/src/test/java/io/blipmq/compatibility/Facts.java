package io.blipmq.compatibility;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.TreeSet;

/**
 * What holds for one subject, such as a type, a command or a request. In a file, the subject has a
 * line of its own and its facts are indented below it.
 */
record Facts(String subject, Set<String> lines) {
  private static final String INDENT = "  ";

  Facts {
    lines = new TreeSet<>(lines);
  }

  /** Reads a file, without its empty lines and comments. */
  static List<Facts> read(Path file) throws IOException {
    List<Facts> all = new ArrayList<>();
    for (String line : Files.readAllLines(file)) {
      if (line.startsWith(INDENT)) {
        all.getLast().lines().add(line.strip());
      } else if (!line.isEmpty() && !line.startsWith("#")) {
        all.add(new Facts(line, Set.of()));
      }
    }
    return all;
  }

  static void write(Path file, List<Facts> all) throws IOException {
    List<String> text = new ArrayList<>(List.of("# Recorded by add-release.sh. Do not edit."));
    for (Facts facts : all) {
      text.add(facts.subject());
      facts.lines().forEach(line -> text.add(INDENT + line));
    }
    Files.write(file, text);
  }

  /** Lists what the released subjects have lost, where each subject occurs once. */
  static List<String> lost(List<Facts> released, List<Facts> today) {
    List<String> lost = new ArrayList<>();
    for (Facts old : released) {
      today.stream()
          .filter(now -> now.subject().equals(old.subject()))
          .findFirst()
          .ifPresentOrElse(
              now -> lost.addAll(old.lostIn(now.lines())),
              () -> lost.add(old.subject() + " is gone"));
    }
    return lost;
  }

  List<String> lostIn(Set<String> today) {
    return lines.stream()
        .filter(line -> !today.contains(line))
        .map(line -> subject + " has lost: " + line)
        .toList();
  }
}
