package io.blipmq.fuzz;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.blipmq.api.BlipException;
import io.blipmq.api.Message;
import io.blipmq.api.TopicName;
import io.blipmq.core.delivery.MessageFilter;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;

/**
 * Message filters and topic patterns. Their parsers throw only {@link
 * BlipException.InvalidRequest}. A filter's description is the same filter, any text can be quoted,
 * and a pattern matches as a comparison of levels does.
 */
final class FilterTarget implements Target {
  private static final String DESCRIBED = "the filter ";

  @Override
  public List<byte[]> seeds(Seeds repository) throws IOException {
    List<byte[]> seeds =
        new ArrayList<>(
            repository.literals(
                "engine/core/src/test/java/io/blipmq/core/delivery/GroupFilterTest.java",
                "engine/core/src/test/java/io/blipmq/core/PublishAndSubscribeTest.java",
                "daemon/gateway/src/test/java/io/blipmq/gateway/mqtt/EngineFiltersTest.java"));
    seeds.add("key != 'it''s' && header.kind ^= 'order.'".getBytes(UTF_8));
    return seeds;
  }

  @Override
  public boolean check(byte[] input) {
    String text = new String(input, UTF_8);
    checkQuoted(text);
    int half = text.length() / 2;
    checkPattern(text.substring(0, half), text.substring(half));
    checkPattern(text, text.replaceAll("[+#]", "x"));
    Optional<MessageFilter> parsed = parse(text);
    parsed.ifPresent(filter -> {
      String description = filter.describe();
      if (description.startsWith(DESCRIBED) && !description.endsWith("…")) {
        Checks.that(
            MessageFilter.parse(description.substring(DESCRIBED.length())).isSameAs(filter),
            "a filter's description is the same filter");
        Checks.that(
            MessageFilter.parse(text + " && " + text).isSameAs(filter),
            "a filter joined with itself is the same filter");
      }
    });
    return parsed.isPresent();
  }

  private static Optional<MessageFilter> parse(String text) {
    try {
      return Optional.of(MessageFilter.parse(text));
    } catch (BlipException.InvalidRequest e) {
      return Optional.empty();
    }
  }

  private static void checkQuoted(String text) {
    String quoted = "'" + text.replace("'", "''") + "'";
    Message equal = Message.builder(new byte[0]).header("h", text).build();
    Message longer = Message.builder(new byte[0]).header("h", text + "'").build();
    for (String operator : List.of("==", "!=", "^=")) {
      MessageFilter filter = MessageFilter.parse("header.h " + operator + quoted);
      Checks.that(filter.test(equal) != operator.equals("!="), "a quoted text stays text");
      Checks.that(filter.test(longer) != operator.equals("=="), "a longer text is not equal");
    }
  }

  private static void checkPattern(String pattern, String name) {
    try {
      TopicName.checkPattern(pattern);
      TopicName.check(name);
    } catch (BlipException.InvalidRequest e) {
      return;
    }
    boolean expected =
        pattern.startsWith("$") == name.startsWith("$")
            && levelsMatch(pattern.split("/", -1), name.split("/", -1));
    Checks.that(TopicName.matches(pattern, name) == expected, "a pattern matches level by level");
  }

  private static boolean levelsMatch(String[] pattern, String[] name) {
    for (int i = 0; i < pattern.length; i++) {
      if (pattern[i].equals("#")) {
        return true;
      }
      if (i == name.length || !(pattern[i].equals("+") || pattern[i].equals(name[i]))) {
        return false;
      }
    }
    return pattern.length == name.length;
  }
}
