package io.blipmq.server.config;

import io.blipmq.api.BlipException;
import io.blipmq.gateway.connection.auth.GroupPattern;
import java.util.Optional;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * A pattern of the groups that a user may use, in which {@code %u} and {@code %c} stand for the
 * user name and the client ID.
 */
record GroupRule(String template) {
  private static final Pattern PLACEHOLDER = Pattern.compile("%[uc]");

  static final GroupRule ANY = new GroupRule("*");

  /** Returns the template, or empty if it is not valid. */
  static Optional<String> valid(String template) {
    try {
      return Optional.of(new GroupRule(template).template());
    } catch (BlipException.InvalidRequest e) {
      return Optional.empty();
    }
  }

  GroupRule {
    var ignored = fill(template, "u", "c");
  }

  /** Returns the pattern for one client, or empty if a name cannot be part of a group's name. */
  Optional<GroupPattern> resolve(String user, String clientId) {
    try {
      return Optional.of(fill(template, user, clientId));
    } catch (BlipException.InvalidRequest noGroupHasSuchAName) {
      return Optional.empty();
    }
  }

  private static GroupPattern fill(String template, String user, String clientId) {
    StringBuilder head = new StringBuilder();
    int end = 0;
    for (Matcher next = PLACEHOLDER.matcher(template); next.find(); end = next.end()) {
      String value = next.group().equals("%u") ? user : clientId;
      if (value.isEmpty()) {
        throw new BlipException.InvalidRequest(next.group() + " is empty");
      }
      head.append(template, end, next.start()).append(value);
    }
    return GroupPattern.filled(head.toString(), template.substring(end));
  }
}
