package io.blipmq.server.config;

import io.blipmq.api.BlipException;
import io.blipmq.api.TopicName;
import java.util.Optional;

/**
 * One permission of a user.
 *
 * @param template whether {@code %u} and {@code %c} stand for the user name and the client ID
 */
record AccessRule(Kind kind, String pattern, boolean template) {
  /** What a rule says about the topics that it matches. */
  enum Kind {
    READ,
    WRITE,
    DENY
  }

  AccessRule {
    TopicName.checkPattern(pattern);
  }

  /**
   * The pattern for one client; empty if it matches nothing. A client must not widen its
   * permissions by its choice of names: not by a wildcard or a further level, and not by a leading
   * {@code $}, which would reach the broker's own topics.
   */
  Optional<String> resolve(String user, String clientId) {
    if (!template) {
      return Optional.of(pattern);
    }
    StringBuilder resolved = new StringBuilder();
    int at = 0;
    while (at < pattern.length()) {
      if (pattern.startsWith("%u", at) || pattern.startsWith("%c", at)) {
        String value = pattern.charAt(at + 1) == 'u' ? user : clientId;
        if (value.isEmpty()
            || value.chars().anyMatch(c -> c == '+' || c == '#' || c == '/')
            || (at == 0 && value.startsWith("$"))) {
          return Optional.empty();
        }
        resolved.append(value);
        at += 2;
      } else {
        resolved.append(pattern.charAt(at++));
      }
    }
    try {
      return Optional.of(TopicName.checkPattern(resolved.toString()));
    } catch (BlipException.InvalidRequest noTopicHasSuchAName) {
      return Optional.empty();
    }
  }
}
