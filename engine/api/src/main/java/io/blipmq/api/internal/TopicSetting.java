package io.blipmq.api.internal;

import java.util.List;
import java.util.Optional;

/**
 * The one description of a topic setting. The native protocol and the journal carry a setting as
 * text under its name; HTTP has a member and the command line a flag for each entry of {@link
 * #ALL}.
 *
 * <p>To add a setting, describe it here, give {@code TopicSettings} its two methods, use it in the
 * engine, and document it in {@code openapi.json}.
 *
 * @param name in snake case; a number whose name ends in {@code _ms} or {@code _bytes} is a
 *     duration or a size on the command line
 * @param choices the valid words, the default first; empty for a number, whose default is 0
 * @param max the largest number
 * @param help what it does, for the command line
 */
public record TopicSetting(String name, List<String> choices, long max, String help) {
  /** Who sets the creation times of messages. */
  public static final TopicSetting TIMESTAMPS =
      new TopicSetting(
          "timestamps",
          List.of("publisher", "broker"),
          0,
          "Who sets the creation time of messages: publisher (default), or broker, whose times"
              + " never go back. broker cannot be undone.");

  /** All settings, in the order in which they are shown. */
  public static final List<TopicSetting> ALL = List.of(TIMESTAMPS);

  /** Returns the setting of that name, if this version knows it. */
  public static Optional<TopicSetting> named(String name) {
    return ALL.stream().filter(setting -> setting.name.equals(name)).findFirst();
  }

  /** Returns whether its values are numbers. */
  public boolean isNumber() {
    return choices.isEmpty();
  }

  /** Returns the value of a topic that does not set it. */
  public String defaultValue() {
    return isNumber() ? "0" : choices.getFirst();
  }

  /** Returns whether the text is one of its values. */
  public boolean takes(String text) {
    return isNumber()
        ? text.matches("0|[1-9]\\d{0,17}") && Long.parseLong(text) <= max
        : choices.contains(text);
  }

  /** Returns its values in words. */
  public String range() {
    return isNumber() ? "0 to " + max : String.join(" or ", choices);
  }
}
