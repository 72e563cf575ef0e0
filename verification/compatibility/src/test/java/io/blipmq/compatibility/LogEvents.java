package io.blipmq.compatibility;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.Set;
import java.util.TreeSet;
import java.util.regex.Pattern;
import java.util.stream.Stream;

/**
 * Finds the names of log events in a source tree. Most events report failures that no scenario can
 * cause, so the names come from the log statements.
 */
final class LogEvents {
  private static final Pattern WRITTEN = Pattern.compile("\"event=([a-z_]+)[ \"]");

  /** A file that completes an event's name at run time, from its constants. */
  private static final Pattern COMPUTED = Pattern.compile("\"event=\" \\+|\"event=\\{}");

  private static final Pattern CONSTANT = Pattern.compile("(?m)\"([a-z_]+)\"|^ +([A-Z_]+)[,;(]");
  private static final Pattern DOCUMENTED = Pattern.compile("`event=([a-z_]+)[ `]");
  private static final Pattern BRIDGE_WARNING =
      Pattern.compile("warnings\\.\\w+\\(\\s*\"([a-z0-9-]+)\"");

  private LogEvents() {}

  /** Lists the names that a release spells out in a log statement or in its manual. */
  static List<Facts> released(Path tree) throws IOException {
    Set<String> names = new TreeSet<>();
    for (String source : sources(tree)) {
      addSpelledOut(source, names);
    }
    for (String page : read(tree.resolve("docs"), ".*\\.md")) {
      DOCUMENTED.matcher(page).results().forEach(match -> names.add(match.group(1)));
    }
    names.retainAll(available(tree).getFirst().lines());
    return List.of(new Facts("event", names));
  }

  /** Lists the names that the code can log. */
  static List<Facts> available(Path tree) throws IOException {
    Set<String> names = new TreeSet<>();
    for (String source : sources(tree)) {
      addSpelledOut(source, names);
      if (COMPUTED.matcher(source).find()) {
        CONSTANT
            .matcher(source)
            .results()
            .map(match -> match.group(1) != null ? match.group(1) : match.group(2))
            .forEach(name -> names.add(name.toLowerCase(Locale.ROOT)));
      }
    }
    return List.of(new Facts("event", names));
  }

  private static void addSpelledOut(String source, Set<String> names) {
    WRITTEN.matcher(source).results().forEach(match -> names.add(match.group(1)));
    BRIDGE_WARNING
        .matcher(source)
        .results()
        .forEach(match -> names.add("bridge_" + match.group(1).replace('-', '_')));
  }

  private static List<String> sources(Path tree) throws IOException {
    List<String> all = new ArrayList<>();
    // Releases up to 1.5.0 keep the daemon in the folder "edge".
    String daemon = Files.isDirectory(tree.resolve("daemon")) ? "daemon" : "edge";
    for (String folder : List.of("engine", daemon, "clients")) {
      all.addAll(read(tree.resolve(folder), "[^/]+/src/main/java/.*\\.java"));
    }
    return all;
  }

  private static List<String> read(Path folder, String regex) throws IOException {
    Pattern wanted = Pattern.compile(regex);
    List<String> texts = new ArrayList<>();
    try (Stream<Path> files = Files.walk(folder)) {
      for (Path file : files.toList()) {
        if (wanted.matcher(folder.relativize(file).toString()).matches()) {
          texts.add(Files.readString(file));
        }
      }
    }
    return texts;
  }
}
