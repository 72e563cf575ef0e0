package io.blipmq.api;

import java.nio.charset.StandardCharsets;

/**
 * Validates and matches topic names and patterns.
 *
 * <p>A name is 1 to {@value #MAX_BYTES} bytes of UTF-8, with levels separated by {@code /}. It must
 * not contain {@code +}, {@code #} or NUL. Names that start with {@code $} are reserved for the
 * broker.
 *
 * <p>In a pattern, any level may be {@code +}, which matches exactly one level, and the last level
 * may be {@code #}, which matches zero or more levels. A name that starts with {@code $} is matched
 * only by patterns that also start with {@code $}.
 */
public final class TopicName {
  /** The maximum length of a name, in bytes of UTF-8. */
  public static final int MAX_BYTES = 1_024;

  private TopicName() {}

  /**
   * Checks that a topic name is valid and returns it.
   *
   * @throws BlipException.InvalidRequest if the name is invalid
   */
  public static String check(String name) {
    checkText(name);
    if (name.indexOf('#') >= 0 || name.indexOf('+') >= 0) {
      throw new BlipException.InvalidRequest(
          "topic " + name + " contains + or #; wildcards are allowed only in subscriptions");
    }
    return name;
  }

  /**
   * Checks that a pattern is valid and returns it. Every name is also a pattern that matches
   * itself.
   *
   * @throws BlipException.InvalidRequest if the pattern is invalid
   */
  public static String checkPattern(String pattern) {
    checkText(pattern);
    String[] levels = pattern.split("/", -1);
    for (int i = 0; i < levels.length; i++) {
      String level = levels[i];
      boolean wildcard = level.equals("+") || (level.equals("#") && i == levels.length - 1);
      if (!wildcard && (level.indexOf('+') >= 0 || level.indexOf('#') >= 0)) {
        throw new BlipException.InvalidRequest(
            "pattern " + pattern + ": + must be a whole level, # the whole last level");
      }
    }
    return pattern;
  }

  /** Returns whether a valid pattern contains wildcards. */
  public static boolean isPattern(String pattern) {
    return pattern.endsWith("#") || pattern.indexOf('+') >= 0;
  }

  /** Returns whether a valid pattern matches a valid name. */
  public static boolean matches(String pattern, String name) {
    if (name.startsWith("$") != pattern.startsWith("$")) {
      return false;
    }
    int p = 0;
    int n = 0;
    while (true) {
      int pEnd = levelEnd(pattern, p);
      if (pEnd - p == 1 && pattern.charAt(p) == '#') {
        return true;
      }
      if (n > name.length()) {
        return false;
      }
      int nEnd = levelEnd(name, n);
      boolean one = pEnd - p == 1 && pattern.charAt(p) == '+';
      if (!one && (pEnd - p != nEnd - n || !pattern.regionMatches(p, name, n, nEnd - n))) {
        return false;
      }
      if (pEnd == pattern.length()) {
        return nEnd == name.length();
      }
      p = pEnd + 1;
      n = nEnd + 1;
    }
  }

  private static int levelEnd(String text, int from) {
    int slash = text.indexOf('/', from);
    return slash < 0 ? text.length() : slash;
  }

  private static void checkText(String name) {
    if (name.isEmpty()) {
      throw new BlipException.InvalidRequest("empty topic; a name has 1 to 1,024 bytes");
    }
    int bytes = name.length() * 3 <= MAX_BYTES ? 0 : name.getBytes(StandardCharsets.UTF_8).length;
    if (bytes > MAX_BYTES) {
      throw new BlipException.InvalidRequest(
          "topic of " + bytes + " bytes; a name has at most " + MAX_BYTES);
    }
    if (name.indexOf('\0') >= 0) {
      throw new BlipException.InvalidRequest("topic contains a NUL character; remove it");
    }
  }
}
