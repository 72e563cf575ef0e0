package io.blipmq.gateway.http.api;

import io.blipmq.api.BlipException;
import io.blipmq.api.TopicName;
import io.blipmq.api.internal.Patterns;
import io.blipmq.gateway.http.Query;
import java.util.Locale;
import java.util.function.Predicate;

/** Reads the parameter {@code search}: a pattern, or any part of a name in any case. Stateless. */
final class TopicSearch {
  private TopicSearch() {}

  static Predicate<String> of(Query query) {
    String text = query.text("search").orElse("");
    if (isValidPattern(text)) {
      return name ->
          TopicName.isPattern(name) ? Patterns.overlap(text, name) : TopicName.matches(text, name);
    }
    String part = text.toLowerCase(Locale.ROOT);
    return name ->
        name.toLowerCase(Locale.ROOT).contains(part)
            || (TopicName.isPattern(name) && TopicName.matches(name, text));
  }

  private static boolean isValidPattern(String text) {
    try {
      return !text.isEmpty() && TopicName.isPattern(TopicName.checkPattern(text));
    } catch (BlipException.InvalidRequest halfTyped) {
      return false;
    }
  }
}
