package io.blipmq.system.requests;

import java.io.IOException;
import java.io.InputStream;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.Objects;
import java.util.Set;
import java.util.stream.Stream;

/**
 * A line of a protocol's table.
 *
 * <pre>
 *   [list stream]
 *   consumes shows | LPOP ${topic}
 * </pre>
 *
 * <p>A heading names the {@link Target}s of the rows below it. A row begins with the {@link
 * Effect}s that it must have on the first target with full access, or {@code -}; they prove that
 * the request is valid. {@code waits} marks a request that gets no answer until a message arrives.
 * Requests that are separated by {@code ;} wait for each other's answers, and those joined by
 * {@code &} are sent together. {@link Fixture#variable} lists the variables.
 */
record Row(List<Target> targets, Set<Effect> effects, boolean waits, String text) {
  private static final String WAITS = "waits";

  static List<Row> read(String table) throws IOException {
    List<Row> rows = new ArrayList<>();
    List<Target> targets = List.of();
    try (InputStream in = Objects.requireNonNull(Row.class.getResourceAsStream(table), table)) {
      for (String line : new String(in.readAllBytes(), StandardCharsets.UTF_8).lines().toList()) {
        if (line.startsWith("[")) {
          targets = constants(Target.class, line.substring(1, line.length() - 1));
        } else if (!line.isEmpty() && !line.startsWith("#")) {
          String[] parts = line.split("\\|", 2);
          var effects = Set.copyOf(constants(Effect.class, parts[0]));
          rows.add(new Row(targets, effects, parts[0].contains(WAITS), parts[1].strip()));
        }
      }
    }
    return rows;
  }

  private static <E extends Enum<E>> List<E> constants(Class<E> type, String words) {
    return Stream.of(words.strip().split(" +"))
        .filter(word -> !word.equals("-") && !word.equals(WAITS))
        .map(word -> Enum.valueOf(type, word.toUpperCase(Locale.ROOT).replace('-', '_')))
        .toList();
  }

  /** Returns the steps, each with the requests that are sent together. */
  List<List<String>> steps() {
    return Stream.of(text.split(" ; ")).map(step -> List.of(step.split(" & "))).toList();
  }

  /** Returns whether the row is meant to leave its target as it is. */
  boolean onlyReads() {
    return !waits && Set.of(Effect.SHOWS, Effect.NAMES).containsAll(effects);
  }

  /** Returns whether the broker sends messages to the client of this row, now or later. */
  boolean receives() {
    return !waits
        && (effects.contains(Effect.SHOWS) || text.toLowerCase(Locale.ROOT).contains("subscribe"));
  }

  @Override
  public String toString() {
    return text;
  }
}
