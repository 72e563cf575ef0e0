package io.blipmq.server.config;

import static org.assertj.core.api.Assertions.assertThat;

import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Test;

/**
 * That docs/configuration.md says what the table of keys says. With {@code -Dblipmq.docs=write} it
 * writes that part of the page anew instead.
 */
final class ConfigPageTest {
  private static final Path PAGE = Path.of("../../docs/configuration.md");
  private static final String BEGIN = "<!-- keys: written by ConfigPageTest -->\n";
  private static final String END = "<!-- end of keys -->\n";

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
      text.append("\n## [").append(table).append("]\n\n");
      text.append("| key | default | meaning | takes |\n|---|---|---|---|\n");
      ConfigKeys.all().stream()
          .filter(key -> key.table().equals(table))
          .forEach(key -> add(text, key));
    }
    return text.append('\n').toString();
  }

  private static void add(StringBuilder text, ConfigKey<?> key) {
    List<String> others = new ArrayList<>();
    key.otherPaths().stream()
        .filter(path -> path.startsWith(key.table() + "."))
        .forEach(path -> others.add(path.substring(key.table().length() + 1)));
    if (!key.flatName().isEmpty()) {
      others.add(key.flatName());
    }
    others.remove(key.name());
    String names = others.isEmpty() ? "" : " Short name: `" + String.join("`, `", others) + "`.";
    String takes =
        key.type()
            .expected()
            .replace("\" or \"", "\", \"")
            .replaceFirst("^an integer from (\\d+ to)", "$1")
            .replace(" (in the environment, separated by commas)", "");
    text.append(
        "| `%s` | `%s` | %s%s | %s |\n"
            .formatted(key.name(), key.defaultText(), key.doc(), names, takes));
  }
}
