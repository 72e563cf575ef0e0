package io.blipmq.api.internal;

import java.util.ArrayList;
import java.util.List;

/** Compares valid topic patterns. Stateless. */
public final class Patterns {
  private Patterns() {}

  /** Returns whether a text has a wildcard, which no name may have. */
  public static boolean hasWildcard(String text) {
    return text.indexOf('#') >= 0 || text.indexOf('+') >= 0;
  }

  /** Returns whether some topic matches both patterns. */
  public static boolean overlap(String one, String other) {
    if (one.startsWith("$") != other.startsWith("$") || endDifferently(one, other)) {
      return false;
    }
    String[] a = one.split("/", -1);
    String[] b = other.split("/", -1);
    for (int i = 0; i < Math.max(a.length, b.length); i++) {
      if ((i < a.length && a[i].equals("#")) || (i < b.length && b[i].equals("#"))) {
        return true;
      }
      if (i == a.length || i == b.length) {
        return false;
      }
      if (!a[i].equals("+") && !b[i].equals("+") && !a[i].equals(b[i])) {
        return false;
      }
    }
    return true;
  }

  /** Also tells apart the shared dead-letter topics, whose group may follow a {@code #}. */
  private static boolean endDifferently(String one, String other) {
    String left = one.substring(one.lastIndexOf('/') + 1);
    String right = other.substring(other.lastIndexOf('/') + 1);
    return !left.equals(right) && !hasWildcard(left) && !hasWildcard(right);
  }

  /** Returns whether the wider pattern matches every name that the other one matches. */
  public static boolean covers(String wider, String pattern) {
    if (wider.startsWith("$") != pattern.startsWith("$")) {
      return false;
    }
    String[] wide = wider.split("/", -1);
    String[] narrow = full(pattern).split("/", -1);
    for (int i = 0; i < wide.length; i++) {
      if (wide[i].equals("#")) {
        return true;
      }
      if (i == narrow.length || narrow[i].equals("#")) {
        return false;
      }
      if (!wide[i].equals("+") && !wide[i].equals(narrow[i])) {
        return false;
      }
    }
    return wide.length == narrow.length;
  }

  /** Returns the pattern of the names that two {@linkplain #overlap overlapping} patterns share. */
  public static String intersection(String one, String other) {
    String[] first = one.split("/", -1);
    String[] second = other.split("/", -1);
    List<String> levels = new ArrayList<>();
    for (int i = 0; i < first.length && i < second.length; i++) {
      if (first[i].equals("#") || second[i].equals("#")) {
        String[] rest = first[i].equals("#") ? second : first;
        levels.addAll(List.of(rest).subList(i, rest.length));
        break;
      }
      levels.add(first[i].equals("+") ? second[i] : first[i]);
    }
    return String.join("/", levels);
  }

  /** Rewrites a pattern so that it cannot match the empty text, which is not a topic name. */
  private static String full(String pattern) {
    return switch (pattern) {
      case "#" -> "+/#";
      case "/#" -> "/+/#";
      default -> pattern;
    };
  }
}
