package io.blipmq.gateway.connection.auth;

import io.blipmq.api.BlipException;
import io.blipmq.api.SubscribeOptions;

/**
 * A group's name, or the beginning of names followed by {@code *}. Immutable.
 *
 * <p>A pattern that has a client's name filled in must not reach the groups of a longer name:
 * {@code acme-*} must not match {@code acme-eu-billing}, which belongs to {@code acme-eu}. So the
 * {@code *} of such a pattern does not match the character that follows the filled-in name.
 */
public final class GroupPattern {
  /** Matches every group. */
  public static final GroupPattern ANY = new GroupPattern("", true, "");

  private final String prefix;
  private final boolean open;

  /** The character that the {@code *} does not match; empty for none. */
  private final String separator;

  private GroupPattern(String prefix, boolean open, String separator) {
    this.prefix = prefix;
    this.open = open;
    this.separator = separator;
  }

  /**
   * Parses a pattern.
   *
   * @throws BlipException.InvalidRequest if it is invalid
   */
  public static GroupPattern of(String text) {
    return filled("", text);
  }

  /**
   * Returns a pattern whose placeholders have been filled in.
   *
   * @param head the text up to the end of the last filled-in value, in which nothing is a wildcard
   * @param tail the rest of the pattern
   * @throws BlipException.InvalidRequest if the result is invalid
   */
  public static GroupPattern filled(String head, String tail) {
    boolean open = tail.endsWith("*");
    String literal = open ? tail.substring(0, tail.length() - 1) : tail;
    String prefix = head + literal;
    if (prefix.contains("*")) {
      throw new BlipException.InvalidRequest(
          "a pattern of groups can have * only at its end, as in \"billing-*\"");
    }
    if (!open || !prefix.isEmpty()) {
      var ignored = SubscribeOptions.group(prefix);
    }
    if (!open || head.isEmpty()) {
      return new GroupPattern(prefix, open, "");
    }
    if (literal.isEmpty()) {
      throw new BlipException.InvalidRequest(
          "a * directly after a placeholder would match the groups of longer names; put a"
              + " character such as - between them");
    }
    return new GroupPattern(prefix, true, Character.toString(literal.codePointAt(0)));
  }

  boolean matches(String group) {
    if (!open) {
      return group.equals(prefix);
    }
    return group.startsWith(prefix)
        && (separator.isEmpty() || group.indexOf(separator, prefix.length()) < 0);
  }

  /** Whether this pattern matches every group that the other one matches. */
  boolean covers(GroupPattern other) {
    return matches(other.prefix)
        && (!other.open || (open && (separator.isEmpty() || separator.equals(other.separator))));
  }

  /** Returns the pattern as it is written. */
  public String text() {
    return open ? prefix + "*" : prefix;
  }

  @Override
  public String toString() {
    return separator.isEmpty() ? text() : text() + " (without a further " + separator + ")";
  }
}
