package io.blipmq.core.delivery;

import io.blipmq.api.BlipException;
import io.blipmq.api.Message;
import io.blipmq.api.internal.Printable;
import io.blipmq.core.topic.RequiredPrefix;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Set;
import java.util.function.Predicate;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/**
 * A server-side filter: conditions joined by {@code &&}, each {@code key} or {@code header.<name>},
 * one of {@code ==}, {@code !=}, {@code ^=}, and a text in single quotes (a quote in it is written
 * twice). A message without the key or header matches only {@code !=}. Immutable.
 */
public final class MessageFilter implements Predicate<Message> {
  /** Each part is optional and nested in the previous one, so a match ends at the syntax error. */
  private static final Pattern CONDITION =
      Pattern.compile(
          "\\s*+(?:(key|header\\.[^\\s=!^]+)\\s*+"
              + "(?:(==|!=|\\^=)\\s*+(?:'((?:[^']++|'')*+)'\\s*+(&&|$)?)?)?)?");

  /** Marks a message of the broker that concerns every reader of its system topic. */
  public static final String UNFILTERED = "blip-unfiltered";

  private static final int MAX_QUOTED = 500;

  private final List<Condition> conditions;
  private final boolean system;
  private final @Nullable RequiredPrefix requiredPrefix;

  private MessageFilter(List<Condition> conditions, boolean system) {
    this.conditions = conditions;
    this.system = system;
    this.requiredPrefix =
        conditions.stream()
            .filter(condition -> !system && !condition.operator.equals("!="))
            .max(Comparator.comparingInt(condition -> condition.value.length()))
            .map(condition -> new RequiredPrefix(condition.header, condition.value))
            .orElse(null);
  }

  /**
   * Parses a filter; an empty text matches every message.
   *
   * @throws BlipException.InvalidRequest if the syntax is wrong, with the position
   */
  public static MessageFilter parse(String text) {
    List<Condition> conditions = new ArrayList<>();
    Matcher matcher = CONDITION.matcher(text);
    int at = 0;
    boolean more = !text.isBlank();
    while (more) {
      if (!matcher.region(at, text.length()).lookingAt() || matcher.group(4) == null) {
        throw new BlipException.InvalidRequest(
            "filter \""
                + Printable.abridge(text, MAX_QUOTED)
                + "\" is invalid at character "
                + (matcher.end() + 1)
                + "; write for example key == 'a' && header.kind ^= 'order.'");
      }
      String what = matcher.group(1);
      String value = matcher.group(3).replace("''", "'");
      conditions.add(
          new Condition(
              what.equals("key") ? null : what.substring("header.".length()),
              matcher.group(2),
              value));
      at = matcher.end();
      more = matcher.group(4).equals("&&");
    }
    return new MessageFilter(List.copyOf(conditions), false);
  }

  /** Returns the filter for a pattern. Under {@code $SYS/}, {@link #UNFILTERED} passes it. */
  MessageFilter on(String pattern) {
    return pattern.startsWith("$SYS/") ? new MessageFilter(conditions, true) : this;
  }

  @Override
  public boolean test(Message message) {
    for (Condition condition : conditions) {
      if (!condition.test(message)) {
        return system && message.headers().getOrNull(UNFILTERED) != null;
      }
    }
    return true;
  }

  /** Returns the longest prefix that every matching message has; null if there is none. */
  @Nullable RequiredPrefix requiredPrefix() {
    return requiredPrefix;
  }

  public boolean isEmpty() {
    return conditions.isEmpty();
  }

  /** Returns whether both filters have the same conditions, in any order. */
  public boolean isSameAs(MessageFilter other) {
    return conditions.equals(other.conditions)
        || Set.copyOf(conditions).equals(Set.copyOf(other.conditions));
  }

  /** Returns a short phrase that names this filter in a sentence. */
  public String describe() {
    if (isEmpty()) {
      return "no filter";
    }
    String text = String.join(" && ", conditions.stream().map(Condition::text).toList());
    return "the filter "
        + (text.length() > MAX_QUOTED ? text.substring(0, MAX_QUOTED) + "…" : text);
  }

  private record Condition(@Nullable String header, String operator, String value) {
    String text() {
      String subject = header == null ? "key" : "header." + header;
      return subject + " " + operator + " '" + value.replace("'", "''") + "'";
    }

    boolean test(Message message) {
      String actual = header == null ? message.keyOrNull() : message.headers().getOrNull(header);
      return switch (operator) {
        case "==" -> value.equals(actual);
        case "!=" -> !value.equals(actual);
        default -> actual != null && actual.startsWith(value);
      };
    }
  }
}
