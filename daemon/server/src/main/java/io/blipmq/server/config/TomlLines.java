package io.blipmq.server.config;

import java.util.HashMap;
import java.util.Map;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * Finds the line of each key in a TOML text, which Jackson's parser does not report. Syntax errors
 * are left to the parser.
 *
 * <p>tomlj reports lines, but it is ten times as large, slows every start, and does not read YAML.
 * Remove this class when Jackson reports positions.
 */
final class TomlLines {
  private static final Pattern STRING_OR_COMMENT =
      Pattern.compile(
          "\"\"\"(?s:.*?)\"\"\"|'''(?s:.*?)'''|\"(?:[^\"\\\\\n]|\\\\.)*+\"|'[^'\n]*'|#.*");

  /** A table's name in brackets, or a key and what separates it from its value. */
  private static final Pattern NAME = Pattern.compile("\\s*(\\[*+)([\\w.\\h-]++)[\\]=]");

  /** A known key has a table and a name; anything deeper is reported at that key's line. */
  private static final int DEPTH = 3;

  private final Map<String, Integer> lines = new HashMap<>();

  TomlLines(String text) {
    // Reduce strings to their word characters: quoted keys survive, but no value looks like a key.
    String plain =
        STRING_OR_COMMENT
            .matcher(text)
            .replaceAll(match -> match.group().replaceAll("[^\\w\n-]", ""));
    Map<String, Integer> counts = new HashMap<>();
    String table = "";
    int line = 0;
    for (String each : plain.split("\n", -1)) {
      line++;
      Matcher name = NAME.matcher(each);
      if (!name.lookingAt()) {
        continue;
      }
      String path = name.group(2).replaceAll("\\h", "");
      if (name.group(1).isEmpty()) {
        add(table.isEmpty() ? path : table + "." + path, line);
      } else {
        add(path, line);
        boolean list = name.group(1).length() > 1;
        table = list ? path + "[" + (counts.merge(path, 1, Integer::sum) - 1) + "]" : path;
        add(table, line);
      }
    }
  }

  private void add(String path, int line) {
    String prefix = "";
    for (String part : path.split("\\.", DEPTH)) {
      prefix += prefix.isEmpty() ? part : "." + part;
      lines.putIfAbsent(prefix, line);
    }
  }

  /** Returns the line of a key, or else of its enclosing table or key, or else 1. */
  int lineOf(String path) {
    String name = path;
    while (!lines.containsKey(name) && name.indexOf('.') >= 0) {
      name = name.substring(0, name.lastIndexOf('.'));
    }
    return lines.getOrDefault(name, 1);
  }
}
