package io.blipmq.server.config;

import java.nio.file.Path;
import java.util.List;
import java.util.Locale;
import java.util.regex.Pattern;
import tools.jackson.core.JacksonException;
import tools.jackson.core.JsonParser;
import tools.jackson.core.ObjectReadContext;
import tools.jackson.dataformat.toml.TomlFactory;
import tools.jackson.dataformat.yaml.YAMLFactory;

/**
 * Reads a configuration file: YAML if its name ends in {@code .yaml} or {@code .yml}, TOML
 * otherwise.
 */
final class ConfigFile {
  private static final int MAX_BYTES = 1 << 20;

  /** No-break spaces and curly quotes, as copied from a web page or a word processor. */
  private static final Pattern TYPOGRAPHY = Pattern.compile("[\\u00a0\\u2018-\\u201e]");

  private ConfigFile() {}

  /**
   * The entries in the order of the file.
   *
   * @throws ConfigException if it cannot be read, or has a syntax error
   */
  static List<RawEntry> read(Path file) throws ConfigException {
    String text = TextFile.read(file, MAX_BYTES, "a TOML or YAML file");
    boolean yaml = isYaml(file);
    TomlLines lines = new TomlLines(yaml ? "" : text);
    RawEntries entries =
        new RawEntries((path, token) -> yaml ? Math.max(1, token.getLineNr()) : lines.lineOf(path));
    try (JsonParser parser =
        yaml
            ? new YAMLFactory().createParser(ObjectReadContext.empty(), text)
            : new TomlFactory().createParser(ObjectReadContext.empty(), text)) {
      return entries.read(parser);
    } catch (JacksonException e) {
      int line = e.getLocation() == null ? 1 : Math.max(1, e.getLocation().getLineNr());
      throw problem(file, line, syntax(yaml, e, text, line));
    } catch (RawEntries.NotATable e) {
      throw problem(file, e.line(), "expected keys with values, got something else");
    }
  }

  static boolean isYaml(Path file) {
    String name = file.toString().toLowerCase(Locale.ROOT);
    return name.endsWith(".yaml") || name.endsWith(".yml");
  }

  /** Returns the parser's message without text quoted from the file, which may be an API key. */
  private static String syntax(boolean yaml, JacksonException e, String text, int line) {
    String what =
        String.valueOf(e.getOriginalMessage())
            .lines()
            .filter(each -> !each.startsWith(" "))
            .reduce((first, second) -> first + ", " + second)
            .orElse("");
    List<String> near = text.lines().skip(Math.max(0, line - 2)).limit(3).toList();
    String safe = Printable.of(withoutWordsOf(near, what));
    if (near.stream().anyMatch(each -> TYPOGRAPHY.matcher(each).find())) {
      safe += "; there is a no-break space or curly quote nearby, replace it with a plain one";
    }
    return yaml
        ? "not YAML: " + safe
        : "not TOML: " + safe + " (a name that ends in .yaml or .yml is read as YAML)";
  }

  private static String withoutWordsOf(List<String> lines, String message) {
    StringBuilder safe = new StringBuilder();
    for (String word : message.split(" ", -1)) {
      String bare = word.replaceAll("^\\W+|\\W+$", "");
      Pattern there = Pattern.compile("(?<!\\w)" + Pattern.quote(bare) + "(?!\\w)");
      boolean quoted =
          bare.length() > 1 && lines.stream().anyMatch(line -> there.matcher(line).find());
      safe.append(safe.isEmpty() ? "" : " ").append(quoted ? word.replace(bare, "…") : word);
    }
    return safe.toString();
  }

  private static ConfigException problem(Path file, int line, String what) {
    return new ConfigException(List.of(file + ":" + line + ": " + what));
  }
}
