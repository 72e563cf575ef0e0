package io.blipmq.server.config;

import static org.assertj.core.api.Assertions.assertThat;

import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;

/**
 * Checks that docs/configuration.md matches the table of keys. With {@code -Dblipmq.docs=write}, it
 * rewrites that part of the page instead.
 */
final class ConfigPageTest {
  private static final Path PAGE = Path.of("../../docs/configuration.md");
  private static final String BEGIN = "<!-- keys: written by ConfigPageTest -->\n";
  private static final String END = "<!-- end of keys -->\n";
  private static final Map<Long, String> DURATIONS =
      Map.of(1_000L, "s", 60_000L, "min", 3_600_000L, "h", 86_400_000L, "d");
  private static final Map<Long, String> SIZES =
      Map.of(1L << 10, "KiB", 1L << 20, "MiB", 1L << 30, "GiB");

  @Test
  void showsEveryKeyAsItIs() throws Exception {
    String page = Files.readString(PAGE);
    int from = page.indexOf(BEGIN) + BEGIN.length();
    int to = page.indexOf(END);
    String expected = tables();
    if ("write".equals(System.getProperty("blipmq.docs"))) {
      Files.writeString(PAGE, page.substring(0, from) + expected + page.substring(to));
    } else {
      assertThat(page.substring(from, to))
          .as("docs/configuration.md; run this test with -Dblipmq.docs=write")
          .isEqualTo(expected);
    }
  }

  private static String tables() {
    StringBuilder text = new StringBuilder();
    for (String table : ConfigKeys.tables()) {
      text.append("\n## [").append(table).append("]\n");
      ConfigKeys.all().stream()
          .filter(key -> key.table().equals(table))
          .forEach(key -> add(text, key));
    }
    return text.append('\n').toString();
  }

  private static void add(StringBuilder text, ConfigKey<?> key) {
    text.append("\n### ").append(key.name()).append("\n\n").append(key.doc()).append("\n\n");
    // The page says once how lists and booleans are written, and has a section for these tables.
    String expected =
        key.type()
            .expected()
            .replace(" (in the environment, separated by commas)", "")
            .replaceFirst("(\\[\\[(listener|auth\\.key)]] tables) with .*, or ", "$1, or ");
    // The description of a path already says whether it names a file or a folder.
    if (!expected.equals("true or false") && !expected.startsWith("the path of")) {
      text.append("- takes: ").append(expected.replace("\" or \"", "\", \"")).append('\n');
    }
    text.append("- default: `").append(key.defaultText()).append('`');
    text.append(defaultWithUnit(key)).append('\n');
    key.otherPaths().stream()
        .filter(path -> path.startsWith(key.table() + "."))
        .map(path -> path.substring(key.table().length() + 1))
        .forEach(name -> text.append("- also called: `").append(name).append("`\n"));
    // The page says once how the main variable is named.
    List<String> variables = new ArrayList<>(key.environmentNames());
    variables.remove(key.environmentName());
    if (!key.flatName().isEmpty()) {
      variables.add(key.shortEnvironmentName());
    }
    if (!variables.isEmpty()) {
      text.append("- environment: also `").append(String.join("`, `", variables)).append("`\n");
    }
    if (!key.flatName().isEmpty()) {
      text.append("- in a file without tables: `").append(key.flatName()).append("`\n");
    }
  }

  /** Returns a duration or size in the largest unit that divides it, as in " (7d)", or nothing. */
  private static String defaultWithUnit(ConfigKey<?> key) {
    Map<Long, String> units =
        key.name().endsWith("_ms") ? DURATIONS : key.name().contains("_bytes") ? SIZES : Map.of();
    long value = units.isEmpty() ? 0 : Long.parseLong(key.defaultText());
    return units.keySet().stream()
        .filter(unit -> value > 0 && value % unit == 0)
        .max(Long::compare)
        .map(unit -> " (" + value / unit + units.get(unit) + ")")
        .orElse("");
  }
}
