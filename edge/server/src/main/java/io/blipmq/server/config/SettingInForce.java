package io.blipmq.server.config;

import java.util.Optional;

/**
 * What one key of the configuration is set to, for those who look after the broker. Never shows a
 * secret.
 *
 * @param key its path: {@code server.port}
 * @param value as TOML writes it; of secrets only how many there are
 * @param defaultValue likewise
 * @param source what has set it
 * @param origin where that is: {@code blipmq.toml:3}, {@code environment PORT}; empty for a default
 * @param description what it does, in Markdown
 */
public record SettingInForce(
    String key,
    String value,
    String defaultValue,
    Source source,
    String origin,
    String description) {
  /** What can set a key, each over those before it. */
  public enum Source {
    DEFAULT("default"),
    FILE("file"),
    ENVIRONMENT("environment"),
    COMMAND_LINE("command line");

    private final String text;

    Source(String text) {
      this.text = text;
    }

    public String text() {
      return text;
    }

    /** The one that a setting's origin begins with; whatever else it is, is a file. */
    static Source of(String origin) {
      if (origin.startsWith(ENVIRONMENT.text + " ")) {
        return ENVIRONMENT;
      }
      return origin.equals(COMMAND_LINE.text) || origin.equals(EmbeddedConfig.PROGRAM)
          ? COMMAND_LINE
          : FILE;
    }
  }

  static <T> SettingInForce of(ConfigKey<T> key, Optional<Setting<T>> setting) {
    return new SettingInForce(
        key.path(),
        setting.map(one -> key.type().show().apply(one.value())).orElse(key.defaultText()),
        key.defaultText(),
        setting.map(one -> Source.of(one.origin())).orElse(Source.DEFAULT),
        setting.map(Setting::origin).orElse(""),
        key.doc());
  }
}
