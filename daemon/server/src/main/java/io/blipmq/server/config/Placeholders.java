package io.blipmq.server.config;

import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.regex.Pattern;
import java.util.stream.Stream;

/**
 * Finds values that stand for another one, such as {@code ${BROKER_KEY}}. The broker expands
 * nothing, so it would take such a text for a key that anybody can guess, or for a folder's name.
 * Messages never show the value, which may be a secret.
 */
final class Placeholders {
  /** A variable of a shell, Kubernetes or a template, anywhere in a text. */
  private static final Pattern VARIABLE =
      Pattern.compile("\\$\\{[A-Za-z_][^}]*}|\\$\\([A-Za-z_][^)]*\\)|\\{\\{ *[.A-Za-z_][^}]*}}");

  /** A variable without braces, which is the whole value or the first folder of a path. */
  private static final Pattern BARE_VARIABLE =
      Pattern.compile("(\\$[A-Z][A-Z0-9_]*|%[A-Z][A-Z0-9_]*%)([/\\\\].*)?");

  private static final Pattern HOME = Pattern.compile("~([/\\\\].*)?");

  /** How the manual marks a secret to fill in, and what tools write for a missing value. */
  private static final Pattern NO_SECRET =
      Pattern.compile("PASTE-.*|<[^<>]+>|\"\"|''|\\[]|(?i:null|none|undefined)");

  /** The fields with topics or groups, which may begin with a dollar sign. */
  private static final Set<String> TOPICS =
      Set.of("publish", "subscribe", "groups", "in", "out", "topic", "filter");

  /** The fields of a table that hold a secret. */
  private static final Set<String> SECRETS = Set.of("key", "api_key", "secret");

  private Placeholders() {}

  /** Returns what is wrong with a value, and what to do; empty if it has no placeholder. */
  static Optional<String> problem(ConfigKey<?> key, RawValue value) {
    String name = key.path().substring(key.path().lastIndexOf('.') + 1);
    return texts(key.type().secret() ? "secret" : name, value)
        .flatMap(text -> problem(key, text.getKey(), text.getValue()).stream())
        .findFirst();
  }

  private static Optional<String> problem(ConfigKey<?> key, String field, String text) {
    boolean topic = TOPICS.contains(field);
    if (topic && key.path().equals("auth.jwt") && VARIABLE.matcher(text).find()) {
      return Optional.of(
          "it contains a variable, which the broker does not expand; write a claim in single"
              + " braces and without $, like {tenant}");
    }
    if (VARIABLE.matcher(text).find() || (!topic && BARE_VARIABLE.matcher(text).matches())) {
      return Optional.of(
          "it contains a variable, which the broker does not expand; write the value itself, or"
              + " set the environment variable "
              + key.environmentName()
              + " to it");
    }
    if (SECRETS.contains(field)) {
      return Optional.of(
              "it is a placeholder, not a secret; generate one with: openssl rand -hex 24, and"
                  + " write it here or set the environment variable "
                  + key.environmentName())
          .filter(any -> NO_SECRET.matcher(text).matches());
    }
    return Optional.of(
            "it begins with ~, which the broker does not expand; write the full path, or ./~ for"
                + " a folder of that name")
        .filter(any -> !topic && HOME.matcher(text).matches());
  }

  /** Returns every text in a value, each with the name of its field. */
  private static Stream<Map.Entry<String, String>> texts(String field, RawValue value) {
    return switch (value) {
      // A variable can contain a separator, as ${KEY:?} does.
      case RawValue.Text(var text) when VARIABLE.matcher(text).find() ->
          Stream.of(Map.entry(field, text));
      case RawValue.Text(var text) ->
          Stream.of(text.split("[,;?&]", -1)).map(one -> named(field, one));
      case RawValue.Items(var items) -> items.stream().flatMap(item -> texts(field, item));
      case RawValue.Table table ->
          table.members().entrySet().stream().flatMap(one -> texts(one.getKey(), one.getValue()));
      default -> Stream.empty();
    };
  }

  /**
   * Reads a part of a list or table that is written as one text: a value, or {@code name=value}.
   */
  private static Map.Entry<String, String> named(String field, String part) {
    String[] pair = ApiKeys.stripped(part).split("=", 2);
    return pair.length == 2 && pair[0].strip().matches("[a-z_]+")
        ? Map.entry(pair[0].strip(), pair[1].strip())
        : Map.entry(field, ApiKeys.stripped(part));
  }
}
