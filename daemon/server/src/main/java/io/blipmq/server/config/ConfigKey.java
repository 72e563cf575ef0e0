package io.blipmq.server.config;

import java.util.List;
import java.util.Locale;
import java.util.stream.Stream;

/**
 * One key of the configuration.
 *
 * @param path its table and name, such as {@code server.port}
 * @param otherPaths its aliases. An alias without a table is the key's name in a flat file and, in
 *     capitals, in the environment.
 * @param type the values that it accepts
 * @param defaultValue its value unless set
 * @param doc its description in the manual
 */
record ConfigKey<T>(
    String path, List<String> otherPaths, KeyType<T> type, T defaultValue, String doc) {
  /** The prefix of BlipMQ's environment variables. */
  static final String ENVIRONMENT_PREFIX = "BLIPMQ_";

  String table() {
    return path.substring(0, path.indexOf('.'));
  }

  /** Returns the key's name without its table. */
  String name() {
    return path.substring(path.indexOf('.') + 1);
  }

  /** Returns every name that files and options may use, starting with {@link #path}. */
  List<String> paths() {
    return Stream.concat(Stream.of(path), otherPaths.stream()).toList();
  }

  /**
   * Returns the key's prefixed environment variables, such as {@code BLIPMQ_SERVER_PORT} and {@code
   * BLIPMQ_PORT}; the first is {@link #environmentName}.
   */
  List<String> environmentNames() {
    return paths().stream()
        .map(each -> ENVIRONMENT_PREFIX + each.replace('.', '_').toUpperCase(Locale.ROOT))
        .distinct()
        .toList();
  }

  /** Returns the main environment variable, such as {@code BLIPMQ_SERVER_PORT}. */
  String environmentName() {
    return environmentNames().getFirst();
  }

  /** Returns the key's name in a file without tables, or empty if it has none. */
  String flatName() {
    return otherPaths.stream().filter(each -> each.indexOf('.') < 0).findFirst().orElse("");
  }

  /** Returns the variable without a prefix, such as {@code PORT}, or empty if there is none. */
  String shortEnvironmentName() {
    return flatName().toUpperCase(Locale.ROOT);
  }

  /** The default as TOML writes it. */
  String defaultText() {
    return type.show().apply(defaultValue);
  }

  @Override
  public String toString() {
    return path;
  }
}
