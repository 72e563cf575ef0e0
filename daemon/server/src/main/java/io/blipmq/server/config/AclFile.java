package io.blipmq.server.config;

import io.blipmq.api.BlipException;
import io.blipmq.gateway.SubjectNames;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * mosquitto's access control list. A {@code topic} line belongs to the {@code user} line above it,
 * or to anonymous clients if there is none; a {@code pattern} line belongs to everybody.
 */
final class AclFile {
  /** A comment after a name. A number sign before a digit is part of a name: "Sensor #12". */
  private static final Pattern COMMENT = Pattern.compile("[ \t]#(?![0-9])");

  private static final Set<String> ACCESS = Set.of("read", "write", "readwrite", "deny");

  private final Path file;
  private final Logins logins;
  private final List<AccessRule> anonymous = new ArrayList<>();
  private final List<AccessRule> patterns = new ArrayList<>();
  private final Map<String, List<AccessRule>> users = new HashMap<>();

  /** The first line of each kind that may not do what its author expects. */
  private final Map<String, String> warnings = new LinkedHashMap<>();

  /** The name in the last {@code user} line; empty before the first. */
  private String user = "";

  /**
   * The logins that the file's names can refer to.
   *
   * @param passwords the names in the password file; empty if there is no such file
   * @param tables the names of the users in the configuration, which have rules of their own
   */
  record Logins(Optional<Set<String>> passwords, Set<String> tables, boolean certificates) {
    boolean hasPassword(String name) {
      return passwords.filter(names -> names.contains(name)).isPresent();
    }
  }

  private AclFile(Path file, Logins logins) {
    this.file = file;
    this.logins = logins;
  }

  /** Reads a file, and adds a problem for each line that cannot mean what it says. */
  static AclFile read(Path file, Logins logins, List<String> problems) {
    AclFile acl = new AclFile(file, logins);
    TextFile.forEachLine(file, problems, acl::line);
    return acl;
  }

  List<String> warnings() {
    return List.copyOf(warnings.values());
  }

  User.Rules of(String user) {
    return with(users.getOrDefault(user, List.of()));
  }

  CertificateUsers ofCertificates() {
    Map<String, List<AccessRule>> named = new HashMap<>();
    users.forEach((name, rules) ->
        named
            .computeIfAbsent(SubjectNames.comparable(name), any -> new ArrayList<>())
            .addAll(rules));
    return new CertificateUsers(
        named.entrySet().stream()
            .collect(Collectors.toUnmodifiableMap(Map.Entry::getKey, one -> with(one.getValue()))),
        with(List.of()));
  }

  User.Rules ofAnonymous() {
    return with(anonymous);
  }

  private User.Rules with(List<AccessRule> own) {
    return new User.Rules(Stream.concat(own.stream(), patterns.stream()).toList(), true);
  }

  private void line(String line, int number) {
    // A no-break space would join the topic, and a deny rule would silently match nothing.
    if (line.indexOf('\u00a0') >= 0) {
      throw invalid("the line contains a no-break space; replace it with a plain space");
    }
    String[] words = line.split("[ \t]+", 2);
    String rest = words.length > 1 ? words[1] : "";
    switch (words[0]) {
      case "user" -> user(rest);
      case "topic" -> topic(rules(rest, false), number);
      case "pattern" -> pattern(rules(rest, true), number);
      default -> throw invalid("expected a line that begins with user, topic or pattern");
    }
  }

  private void user(String name) {
    user = name;
    users.putIfAbsent(name, new ArrayList<>());
    if (COMMENT.matcher(name).find() && !logins.hasPassword(name)) {
      throw invalid("the comment would be part of the user's name; move it to a line of its own");
    }
    if (logins.certificates() && !name.isEmpty()) {
      // The name in a certificate may be long, and contain colons.
      return;
    }
    PasswordHash.checkUserName(name);
    if (logins.passwords().isEmpty()) {
      throw invalid("a user name without a password is not trusted; set auth.password_file");
    }
    if (logins.tables().contains(name)) {
      throw invalid(
          "this user has an [[auth.user]] table, so these lines would not apply; move the user to"
              + " the password file, or remove the lines");
    }
  }

  private void topic(List<AccessRule> rules, int number) {
    AccessRule rule = rules.getFirst();
    if (rule.kind() == AccessRule.Kind.DENY && isPersonal(rule)) {
      throw invalid("a topic line does not fill in %u or %c; write pattern instead of topic");
    }
    // Only a warning, because removing a user from the password file must take effect.
    if (rule.kind() == AccessRule.Kind.DENY
        && !user.isEmpty()
        && !logins.certificates()
        && !logins.hasPassword(user)) {
      warn(number, "this line denies nothing, because its user is not in the password file");
    }
    users.getOrDefault(user, anonymous).addAll(rules);
  }

  private void pattern(List<AccessRule> rules, int number) {
    AccessRule rule = rules.getFirst();
    if (!user.isEmpty() && rule.kind() != AccessRule.Kind.DENY) {
      String grant = "a pattern line grants to every client, also below a user line; ";
      if (!isPersonal(rule)) {
        throw invalid(
            grant + "write topic instead of pattern, or move the line above the first user line");
      }
      warn(number, grant + "move it above the first user line");
    }
    patterns.addAll(rules);
  }

  private static boolean isPersonal(AccessRule rule) {
    return rule.pattern().contains("%u") || rule.pattern().contains("%c");
  }

  private void warn(int number, String what) {
    warnings.putIfAbsent(what, file + ":" + number + ": " + what);
  }

  private List<AccessRule> rules(String text, boolean template) {
    if (text.isEmpty() || ACCESS.contains(text)) {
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
    if (template
        && logins.passwords().isEmpty()
        && !logins.certificates()
        && pattern.contains("%u")) {
      throw invalid("%u needs users with passwords; set auth.password_file");
    }
    if (kinds.contains(AccessRule.Kind.DENY) && pattern.matches("\".*\"|'.*'")) {
      throw invalid("the quotes would be part of the topic, so nothing is denied; remove them");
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
