package io.blipmq.server.config;

import io.blipmq.api.BlipException;
import io.blipmq.gateway.connection.auth.LoginPolicy;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Stream;

/**
 * The users of the configuration and of mosquitto's files. Immutable.
 *
 * @param anonymous what clients without a login may do; empty without an ACL file
 * @param certificates what certificates permit; empty if no listener takes them as logins
 * @param doubts the lines of the ACL file that may not do what their author expects
 */
public record UserList(
    Sources sources,
    Map<String, User> users,
    Optional<User.Rules> anonymous,
    Optional<CertificateUsers> certificates,
    List<String> doubts) {
  /** The rules without an ACL file, as in mosquitto: every topic, and the broker's statistics. */
  private static final User.Rules UNRESTRICTED =
      new User.Rules(
          List.of(
              new AccessRule(AccessRule.Kind.WRITE, "#", false),
              new AccessRule(AccessRule.Kind.READ, "#", false),
              new AccessRule(AccessRule.Kind.READ, "$SYS/broker/#", false)),
          true);

  /** Roughly how many iterations of a password hash one processor computes in a minute. */
  private static final long ITERATIONS_PER_MINUTE = 31_500_000;

  public List<String> warnings() {
    return Stream.concat(doubts.stream(), slowLogins().stream()).toList();
  }

  /**
   * Returns this list without the passwords that the password file no longer has, if that file is
   * valid. A mistake in the ACL file then keeps no removed user in.
   */
  public UserList withoutEndedPasswords() {
    List<String> problems = new ArrayList<>();
    Map<String, PasswordHash> now = sources.passwords(problems);
    Map<String, User> left = new HashMap<>(users);
    if (problems.isEmpty()) {
      left.keySet().retainAll(now.keySet());
      left.replaceAll(
          (name, user) -> new User(name, now.getOrDefault(name, user.hash()), user.rules()));
      sources.entries().forEach(user -> left.put(user.name(), user));
    }
    return new UserList(sources, Map.copyOf(left), anonymous, certificates, doubts);
  }

  /** Returns a warning if it takes minutes to check the password of every user once. */
  private Optional<String> slowLogins() {
    long iterations = users.values().stream().mapToLong(user -> user.hash().iterations()).sum();
    long minutes = iterations / ITERATIONS_PER_MINUTE;
    return minutes < 2
        ? Optional.empty()
        : Optional.of(
            ("checking the passwords of %d users takes about %d processor minutes after each"
                    + " start; give devices API keys instead, with: blipmq keys add NAME")
                .formatted(users.size(), minutes));
  }

  /**
   * Where users come from.
   *
   * @param certificateLogins whether a listener takes certificates as logins
   * @param certificateRules the table {@code [auth.certificate]}, if it has permissions
   * @param certificatePolicy its limits, which also apply with an ACL file
   */
  public record Sources(
      List<User> entries,
      Optional<Path> passwordFile,
      Optional<Path> aclFile,
      boolean certificateLogins,
      Optional<User.Rules> certificateRules,
      LoginPolicy certificatePolicy) {
    /** Creates the sources of a broker without certificate logins. */
    public Sources(List<User> entries, Optional<Path> passwordFile, Optional<Path> aclFile) {
      this(entries, passwordFile, aclFile, false, Optional.empty(), LoginPolicy.NONE);
    }

    /**
     * Whether there are passwords, so that clients must log in. An empty password file does not
     * open the broker.
     */
    boolean demandLogin() {
      return !entries.isEmpty() || passwordFile.isPresent();
    }

    /**
     * Reads the files as they are now.
     *
     * @throws ConfigException with every line that is wrong
     */
    public UserList read() throws ConfigException {
      List<String> problems = new ArrayList<>();
      UserList list = read(problems);
      if (!problems.isEmpty()) {
        throw new ConfigException(problems);
      }
      return list;
    }

    UserList read(List<String> problems) {
      Map<String, PasswordHash> hashes = passwords(problems);
      Map<String, User> users = new HashMap<>();
      entries.forEach(user -> users.put(user.name(), user));
      var logins =
          new AclFile.Logins(
              passwordFile.map(any -> hashes.keySet()),
              Set.copyOf(users.keySet()),
              certificateLogins);
      Optional<AclFile> acl = aclFile.map(file -> AclFile.read(file, logins, problems));
      hashes.forEach((name, hash) ->
          users.put(
              name, new User(name, hash, acl.map(file -> file.of(name)).orElse(UNRESTRICTED))));
      Optional<CertificateUsers> certificates =
          certificateLogins
              ? acl.map(AclFile::ofCertificates)
                  .or(() ->
                      Optional.of(
                          new CertificateUsers(Map.of(), certificateRules.orElse(UNRESTRICTED))))
              : Optional.empty();
      return new UserList(
          this,
          Map.copyOf(users),
          acl.map(AclFile::ofAnonymous),
          certificates.map(all -> all.withPolicy(certificatePolicy)),
          acl.map(AclFile::warnings).orElse(List.of()));
    }

    private Map<String, PasswordHash> passwords(List<String> problems) {
      Map<String, PasswordHash> hashes = new HashMap<>();
      passwordFile.ifPresent(
          file -> TextFile.forEachLine(file, problems, (line, number) -> add(line, hashes)));
      return hashes;
    }

    private void add(String line, Map<String, PasswordHash> hashes) {
      int colon = line.indexOf(':');
      if (colon < 0) {
        throw new BlipException.InvalidRequest(
            "expected a user name, a colon and a hash, as printed by: blipmq passwd USER");
      }
      String name = line.substring(0, colon).strip();
      PasswordHash.checkUserName(name);
      PasswordHash hash = PasswordHash.parse(line.substring(colon + 1).strip());
      if (entries.stream().anyMatch(user -> user.name().equals(name))
          || hashes.putIfAbsent(name, hash) != null) {
        throw new BlipException.InvalidRequest("the user " + name + " is defined twice; keep one");
      }
    }
  }

  @Override
  public String toString() {
    return users.size() + " users of " + sources;
  }
}
