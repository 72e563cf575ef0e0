package io.blipmq.server.config;

import io.blipmq.api.BlipException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * mosquitto's access control list. A {@code topic} line belongs to the {@code user} line above it,
 * or to anonymous clients if there is none; a {@code pattern} line belongs to everybody.
 */
final class AclFile {
  private final boolean hasPasswords;
  private final boolean hasCertificates;
  private final List<AccessRule> anonymous = new ArrayList<>();
  private final List<AccessRule> patterns = new ArrayList<>();
  private final Map<String, List<AccessRule>> users = new HashMap<>();
  private List<AccessRule> section = anonymous;

  private AclFile(boolean hasPasswords, boolean hasCertificates) {
    this.hasCertificates = hasCertificates;
    this.hasPasswords = hasPasswords;
  }

  /** Reads a file, and adds a problem for each line that cannot be honoured. */
  static AclFile read(
      Path file, boolean hasPasswords, boolean hasCertificates, List<String> problems) {
    AclFile acl = new AclFile(hasPasswords, hasCertificates);
    TextFile.forEachLine(file, problems, acl::line);
    return acl;
  }

  User.Rules of(String user) {
    return with(users.getOrDefault(user, List.of()));
  }

  CertificateUsers ofCertificates() {
    return new CertificateUsers(
        users.keySet().stream().collect(Collectors.toUnmodifiableMap(name -> name, this::of)),
        with(List.of()));
  }

  User.Rules ofAnonymous() {
    return with(anonymous);
  }

  private User.Rules with(List<AccessRule> own) {
    return new User.Rules(Stream.concat(own.stream(), patterns.stream()).toList(), true);
  }

  private void line(String line) {
    // A no-break space would join the topic, and a deny rule would silently match nothing.
    if (line.indexOf('\u00a0') >= 0) {
      throw invalid("the line contains a no-break space; replace it with a plain space");
    }
    String[] words = line.split("[ \t]+", 2);
    String rest = words.length > 1 ? words[1] : "";
    switch (words[0]) {
      case "user" -> user(rest);
      case "topic" -> section.addAll(rules(rest, false));
      case "pattern" -> patterns.addAll(rules(rest, true));
      default -> throw invalid("expected a line that begins with user, topic or pattern");
    }
  }

  private void user(String name) {
    section = users.computeIfAbsent(name, ignored -> new ArrayList<>());
    if (hasCertificates && !name.isEmpty()) {
      // The name in a certificate may be long, and contain colons.
      return;
    }
    PasswordHash.checkUserName(name);
    if (!hasPasswords) {
      throw invalid("a user name without a password is not trusted; set auth.password_file");
    }
  }

  private List<AccessRule> rules(String text, boolean template) {
    if (text.isEmpty()) {
      throw invalid("expected a topic");
    }
    String[] words = text.split("[ \t]+", 2);
    String pattern = words[words.length - 1];
    List<AccessRule.Kind> kinds =
        switch (words.length == 1 ? "readwrite" : words[0]) {
          case "read" -> List.of(AccessRule.Kind.READ);
          case "write" -> List.of(AccessRule.Kind.WRITE);
          case "readwrite" -> List.of(AccessRule.Kind.READ, AccessRule.Kind.WRITE);
          case "deny" -> List.of(AccessRule.Kind.DENY);
          default -> throw invalid("expected read, write, readwrite or deny before the topic");
        };
    if (template && !hasPasswords && !hasCertificates && pattern.contains("%u")) {
      throw invalid("%u needs users with passwords; set auth.password_file");
    }
    if (pattern.startsWith("$share/")) {
      throw invalid(
          "permissions do not apply to shared subscription names; give the topics"
              + " without $share/GROUP/");
    }
    return kinds.stream().map(kind -> new AccessRule(kind, pattern, template, true)).toList();
  }

  private static BlipException invalid(String problem) {
    return new BlipException.InvalidRequest(problem);
  }
}
