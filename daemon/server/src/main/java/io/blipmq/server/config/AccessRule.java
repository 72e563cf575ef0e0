package io.blipmq.server.config;

import io.blipmq.api.BlipException;
import io.blipmq.api.TopicName;
import java.util.Optional;

/**
 * One permission of a user.
 *
 * @param template whether {@code %u} and {@code %c} stand for the user name and the client ID
 * @param accessList whether the rule comes from an ACL file
 */
record AccessRule(Kind kind, String pattern, boolean template, boolean accessList) {
  /** What a rule says about the topics that it matches. */
  enum Kind {
    READ,
    WRITE,
    DENY
  }

  AccessRule {
    TopicName.checkPattern(pattern);
  }

  AccessRule(Kind kind, String pattern, boolean template) {
    this(kind, pattern, template, false);
  }

  /**
   * Returns the pattern for one client, or empty if it matches nothing.
   *
   * <p>A client must not widen its permissions by its choice of names. So a grant does not apply to
   * a name with a further level or a leading {@code $}, whereas a denial does. A wildcard in either
   * name voids the grants of an ACL file's {@code pattern} lines, but not their denials.
   */
  Optional<String> resolve(String user, String clientId) {
    if (!template) {
      return Optional.of(pattern);
    }
    if (isVoidFor(user, clientId)) {
      return Optional.empty();
    }
    StringBuilder resolved = new StringBuilder();
    int at = 0;
    while (at < pattern.length()) {
      if (pattern.startsWith("%u", at) || pattern.startsWith("%c", at)) {
        String value = pattern.charAt(at + 1) == 'u' ? user : clientId;
        boolean widens = value.contains("/") || (at == 0 && value.startsWith("$"));
        if (value.isEmpty() || hasWildcard(value) || (widens && kind != Kind.DENY)) {
          return Optional.empty();
        }
        resolved.append(value);
        at += 2;
      } else {
        resolved.append(pattern.charAt(at++));
      }
    }
    String text = resolved.toString();
    // If only the final "/#" makes the pattern too long, it still denies the topic in front of it.
    return kind == Kind.DENY
        ? valid(text).or(() -> valid(text.replaceFirst("/#$", "")))
        : valid(text);
  }

  /** Whether this is a grant of an ACL file that a wildcard in one of the names voids. */
  boolean isVoidFor(String user, String clientId) {
    return template
        && accessList
        && kind != Kind.DENY
        && (hasWildcard(user) || hasWildcard(clientId));
  }

  private static boolean hasWildcard(String name) {
    return name.contains("+") || name.contains("#");
  }

  /** Returns the pattern, or empty if it is not valid. */
  static Optional<String> valid(String pattern) {
    try {
      return Optional.of(TopicName.checkPattern(pattern));
    } catch (BlipException.InvalidRequest noTopicHasSuchAName) {
      return Optional.empty();
    }
  }
}
