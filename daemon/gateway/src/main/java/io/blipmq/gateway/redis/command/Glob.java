package io.blipmq.gateway.redis.command;

/**
 * Redis's patterns: {@code *}, {@code ?}, {@code [a-c]}, {@code [^a]} and {@code \}. Both texts
 * have one character for each byte. Takes at most the product of their lengths in steps.
 */
public final class Glob {
  /** The longest pattern or channel, which bounds the time of a match. */
  public static final int MAX_BYTES = 4_096;

  private Glob() {}

  public static boolean matches(String pattern, String text) {
    int at = 0;
    int afterStar = -1;
    int starEnd = 0;
    for (int i = 0; i < text.length(); ) {
      if (at < pattern.length() && pattern.charAt(at) == '*') {
        afterStar = ++at;
        if (at == pattern.length()) {
          return true;
        }
        starEnd = i;
        continue;
      }
      at = at < pattern.length() ? step(pattern, at, text.charAt(i)) : -1;
      if (at >= 0) {
        i++;
      } else if (afterStar < 0) {
        return false;
      } else {
        at = afterStar;
        i = ++starEnd;
      }
    }
    while (at < pattern.length() && pattern.charAt(at) == '*') {
      at++;
    }
    return at == pattern.length();
  }

  /** Returns the index after the next pattern element if it matches the character, or else -1. */
  private static int step(String pattern, int at, char c) {
    char first = pattern.charAt(at);
    if (first == '[') {
      return set(pattern, at + 1, c);
    }
    if (first == '\\' && at + 1 < pattern.length()) {
      return pattern.charAt(at + 1) == c ? at + 2 : -1;
    }
    return first == '?' || first == c ? at + 1 : -1;
  }

  private static int set(String pattern, int start, char c) {
    boolean negated = pattern.startsWith("^", start);
    boolean found = false;
    int at = negated ? start + 1 : start;
    while (at < pattern.length() && pattern.charAt(at) != ']') {
      char from = pattern.charAt(at);
      char to = from;
      if (from == '\\' && at + 1 < pattern.length()) {
        from = pattern.charAt(++at);
        to = from;
      } else if (at + 2 < pattern.length() && pattern.charAt(at + 1) == '-') {
        at += 2;
        to = pattern.charAt(at);
      }
      found |= c >= Math.min(from, to) && c <= Math.max(from, to);
      at++;
    }
    return found == negated ? -1 : Math.min(at + 1, pattern.length());
  }
}
