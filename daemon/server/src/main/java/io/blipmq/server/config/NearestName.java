package io.blipmq.server.config;

import java.util.Arrays;
import java.util.Collection;
import java.util.Comparator;
import java.util.List;
import java.util.Locale;
import java.util.Optional;

/**
 * Suggests the known name for a misspelled one. Names are compared word by word, so that {@code
 * wal_dir} finds {@code wal.directory} and {@code api_keys} finds {@code allowed_api_keys}.
 */
final class NearestName {
  private static final int MAX_LENGTH = 100;

  /** The minimum length at which a word counts as a prefix of another. */
  private static final int PREFIX = 3;

  /** The cost of a word that is a prefix of the other word, or the reverse. */
  private static final double BEGINS_ALIKE = 0.1;

  /** The cost of each word of the known name that was omitted. */
  private static final double LEFT_OUT = 0.3;

  /** The maximum average cost per word for a suggestion. */
  private static final double MAX_AVERAGE_COST = 0.6;

  private NearestName() {}

  /** Returns the nearest name (the first, in a tie), or empty if none is near enough. */
  static Optional<String> of(String wrong, Collection<String> names) {
    List<String> words = words(wrong);
    return names.stream()
        .min(Comparator.comparingDouble(name -> cost(words, words(name))))
        .filter(name -> cost(words, words(name)) <= MAX_AVERAGE_COST * words.size());
  }

  private static List<String> words(String name) {
    String shortened = name.length() <= MAX_LENGTH ? name : name.substring(0, MAX_LENGTH);
    return Arrays.asList(shortened.toLowerCase(Locale.ROOT).split("[^\\p{Alnum}]+"));
  }

  private static double cost(List<String> wrong, List<String> known) {
    double cost = LEFT_OUT * Math.max(0, known.size() - wrong.size());
    for (String word : wrong) {
      cost += known.stream().mapToDouble(each -> cost(word, each)).min().orElse(1);
    }
    return cost;
  }

  private static double cost(String a, String b) {
    boolean beginsAlike = a.startsWith(b) || b.startsWith(a);
    if (beginsAlike && !a.equals(b) && Math.min(a.length(), b.length()) >= PREFIX) {
      return BEGINS_ALIKE;
    }
    return (double) distance(a, b) / Math.max(1, Math.max(a.length(), b.length()));
  }

  /**
   * Returns the restricted Damerau-Levenshtein distance: the number of insertions, deletions,
   * substitutions and swaps of neighbouring letters between two texts.
   */
  static int distance(String a, String b) {
    int[][] d = new int[a.length() + 1][b.length() + 1];
    for (int i = 0; i <= a.length(); i++) {
      d[i][0] = i;
    }
    for (int j = 0; j <= b.length(); j++) {
      d[0][j] = j;
    }
    for (int i = 1; i <= a.length(); i++) {
      for (int j = 1; j <= b.length(); j++) {
        int change = a.charAt(i - 1) == b.charAt(j - 1) ? 0 : 1;
        d[i][j] = Math.min(Math.min(d[i - 1][j], d[i][j - 1]) + 1, d[i - 1][j - 1] + change);
        boolean swapped =
            i > 1
                && j > 1
                && a.charAt(i - 1) == b.charAt(j - 2)
                && a.charAt(i - 2) == b.charAt(j - 1);
        if (swapped) {
          d[i][j] = Math.min(d[i][j], d[i - 2][j - 2] + 1);
        }
      }
    }
    return d[a.length()][b.length()];
  }
}
