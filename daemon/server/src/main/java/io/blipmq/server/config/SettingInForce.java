package io.blipmq.server.config;

import java.util.Optional;

/**
 * The effective value of one configuration key, for operators. It never shows a secret.
 *
 * @param key its path, such as {@code server.port}
 * @param value the value in TOML; for secrets, only their number
 * @param defaultValue the default, in the same form
 * @param source the kind of source that set it
 * @param origin such as {@code blipmq.toml:3} or {@code environment PORT}; empty for a default
 * @param description its description in Markdown
 */
public record SettingInForce(
    String key,
    String value,
    String defaultValue,
    Source source,
    String origin,
    String description) {
  /** The sources of settings; each overrides those before it. */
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

    /** Derives the source from a setting's origin. An origin that is not recognized is a file. */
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
