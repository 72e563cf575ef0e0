package io.blipmq.cli.top;

import io.blipmq.api.internal.Printable;
import io.blipmq.cli.command.TextTable;
import io.blipmq.cli.top.StyledLine.Style;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import tools.jackson.databind.JsonNode;

/**
 * A table that fits the screen's width. Names get the space that the numbers leave, and long ones
 * are shortened in the middle. Immutable.
 */
record TopTable(String title, List<String> heads, List<Row> rows) {
  private static final int NUMBER = 10;
  private static final int MIN_NAME = 12;

  record Row(Style style, String name, List<String> numbers) {}

  static TopTable topics(JsonNode topics, String order) {
    List<Row> rows = new ArrayList<>();
    for (JsonNode topic : topics) {
      long dropped = topic.path("dropped").asLong(0);
      rows.add(
          new Row(
              dropped > 0 ? Style.WARNING : Style.PLAIN,
              topic.path("topic").asString(""),
              List.of(
                  number(topic, "published_per_second"),
                  number(topic, "delivered_per_second"),
                  number(topic, "depth"),
                  TextTable.bytes(topic.path("bytes").asLong(0)),
                  number(topic, "subscriptions"))));
    }
    return new TopTable(
        "TOPICS " + order, List.of("IN/S", "OUT/S", "MESSAGES", "BYTES", "SUBSCRIPTIONS"), rows);
  }

  static TopTable groups(JsonNode groups, String order) {
    List<Row> rows = new ArrayList<>();
    for (JsonNode group : groups) {
      boolean left = group.path("consumers").asLong(0) == 0 && group.path("lag").asLong(0) > 0;
      Duration oldest = Duration.ofMillis(group.path("oldest_unsettled_ms").asLong(0));
      rows.add(
          new Row(
              left ? Style.WARNING : Style.PLAIN,
              group.path("group").asString("") + " of " + group.path("topic").asString(""),
              List.of(
                  number(group, "lag"),
                  number(group, "in_flight"),
                  oldest.isZero() ? "-" : TextTable.age(oldest),
                  group.path("paused").asBoolean(false) ? "paused" : number(group, "consumers"))));
    }
    return new TopTable(
        "GROUPS " + order, List.of("LAG", "IN FLIGHT", "OLDEST", "CONSUMERS"), rows);
  }

  List<StyledLine> lines(int width) {
    int name = Math.max(MIN_NAME, width - heads.stream().mapToInt(TopTable::width).sum());
    List<StyledLine> lines = new ArrayList<>();
    lines.add(new StyledLine(Style.BAR, line(title, heads, name)));
    for (Row row : rows) {
      lines.add(new StyledLine(row.style(), line(Printable.of(row.name()), row.numbers(), name)));
    }
    if (rows.isEmpty()) {
      lines.add(StyledLine.plain("None."));
    }
    return lines;
  }

  private String line(String name, List<String> numbers, int width) {
    StringBuilder line = new StringBuilder(shortened(name, width));
    line.repeat(' ', width - line.length());
    for (int i = 0; i < numbers.size(); i++) {
      String number = numbers.get(i);
      line.repeat(' ', Math.max(1, width(heads.get(i)) - number.length())).append(number);
    }
    return line.toString();
  }

  private static int width(String head) {
    return Math.max(NUMBER, head.length() + 1);
  }

  /** Removes the middle of a long name, because names usually differ at their ends. */
  private static String shortened(String name, int width) {
    if (name.length() <= width) {
      return name;
    }
    int half = (width - 1) / 2;
    return name.substring(0, width - 1 - half) + "…" + name.substring(name.length() - half);
  }

  /** Returns a usage bar. A limit of 0 means unlimited. */
  static String meter(long used, long limit, int width) {
    if (limit <= 0) {
      return TextTable.bytes(used);
    }
    String text = TextTable.bytes(used) + "/" + TextTable.bytes(limit);
    int inside = Math.max(text.length() + 1, width - 2);
    int full = (int) Math.min(inside, Math.ceilDiv(used * inside, limit));
    StringBuilder bar = new StringBuilder("[").repeat('|', full).repeat(' ', inside - full);
    int from = bar.length() - text.length();
    return bar.replace(from, bar.length(), text).append(']').toString();
  }

  private static String number(JsonNode node, String name) {
    return String.format(Locale.ROOT, "%,d", node.path(name).asLong(0));
  }
}
