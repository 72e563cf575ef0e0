package io.blipmq.server.config;

import io.blipmq.api.BlipException;
import io.blipmq.api.TopicName;
import io.blipmq.gateway.connection.auth.GroupPattern;
import java.util.Arrays;
import java.util.Optional;
import java.util.function.BiFunction;
import java.util.function.Function;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/** A pattern of topics or groups in which {@code {name}} stands for a claim of a token. */
public record ClaimTemplate(String text) {
  private static final Pattern CLAIM = Pattern.compile("\\{([^{}]+)}");

  /** A value that can neither widen a pattern nor reach the broker's own topics. */
  private static final Pattern HARMLESS = Pattern.compile("[^$+#/*][^+#/*]*");

  /**
   * Parses a template of topics.
   *
   * @throws BlipException.InvalidRequest if no claims can make it a valid pattern
   */
  static ClaimTemplate ofTopics(String text) {
    ClaimTemplate template = checked(text);
    var ignored = template.fill(name -> Optional.of("x"), ClaimTemplate::topics);
    return template;
  }

  /** Like {@link #ofTopics}, for groups. */
  static ClaimTemplate ofGroups(String text) {
    ClaimTemplate template = checked(text);
    var ignored = template.fill(name -> Optional.of("x"), GroupPattern::filled);
    return template;
  }

  private static ClaimTemplate checked(String text) {
    String rest = CLAIM.matcher(text).replaceAll("");
    if (rest.contains("{") || rest.contains("}")) {
      throw new BlipException.InvalidRequest("write a claim's name between { and }");
    }
    return new ClaimTemplate(text);
  }

  /** Returns the pattern of topics; empty if a claim is missing or cannot be part of a name. */
  public Optional<String> topics(Function<String, Optional<String>> claims) {
    return fillIfValid(claims, ClaimTemplate::topics);
  }

  private static String topics(String head, String tail) {
    return TopicName.checkPattern(head + tail);
  }

  /** Like {@link #topics(Function)}, for groups. */
  public Optional<GroupPattern> groups(Function<String, Optional<String>> claims) {
    return fillIfValid(claims, GroupPattern::filled);
  }

  /** Returns the names of its claims that are missing or could widen a pattern. */
  public Stream<String> unusable(Function<String, Optional<String>> claims) {
    return CLAIM
        .matcher(text)
        .results()
        .map(claim -> claim.group(1))
        .filter(name -> claims.apply(name).filter(HARMLESS.asMatchPredicate()).isEmpty());
  }

  /** Returns a pattern that matches the topics of all possible claims. */
  public String anyTopics() {
    return Arrays.stream(CLAIM.matcher(text).replaceAll("{").split("/", -1))
        .map(level -> level.contains("{") ? "+" : level)
        .collect(Collectors.joining("/"));
  }

  private <T> Optional<T> fillIfValid(
      Function<String, Optional<String>> claims, BiFunction<String, String, T> parse) {
    try {
      return fill(claims, parse);
    } catch (BlipException.InvalidRequest e) {
      return Optional.empty();
    }
  }

  /** Passes the text up to the end of the last claim, and the rest, to a parser. */
  private <T> Optional<T> fill(
      Function<String, Optional<String>> claims, BiFunction<String, String, T> parse) {
    StringBuilder head = new StringBuilder();
    Matcher claim = CLAIM.matcher(text);
    int end = 0;
    while (claim.find()) {
      Optional<String> value = claims.apply(claim.group(1)).filter(HARMLESS.asMatchPredicate());
      if (value.isEmpty()) {
        return Optional.empty();
      }
      head.append(text, end, claim.start()).append(value.get());
      end = claim.end();
    }
    return Optional.of(parse.apply(head.toString(), text.substring(end)));
  }
}
