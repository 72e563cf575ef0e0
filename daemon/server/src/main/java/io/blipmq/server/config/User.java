package io.blipmq.server.config;

import io.blipmq.api.BlipException;
import io.blipmq.api.spi.Logger;
import io.blipmq.gateway.connection.auth.LoginPolicy;
import io.blipmq.gateway.connection.auth.Permissions;
import io.blipmq.gateway.connection.auth.Principal;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.atomic.AtomicBoolean;

/** A user with a password. Immutable; equal to another one with the same hash and rules. */
public record User(String name, PasswordHash hash, Rules rules) {
  static final String EXPECTED =
      "[[auth.user]] tables with name, password_hash, publish and subscribe (lists of patterns like"
          + " \"home/%u/#\"), or a list of strings like"
          + " \"name=anna;password_hash=HASH;publish=home/%u/#\" (in the environment, separated by"
          + " commas)";

  /** The permissions of a user or of anonymous clients, before their names are filled in. */
  public static final class Rules {
    private static final Logger LOG = Logger.of(User.class);

    private final AtomicBoolean warned = new AtomicBoolean();
    private final List<AccessRule> rules;
    private final boolean accessList;
    private final List<GroupRule> groups;
    private final LoginPolicy policy;

    /**
     * Subscriptions follow mosquitto's rules if {@code accessList}, and otherwise those of API
     * keys.
     */
    Rules(List<AccessRule> rules, boolean accessList) {
      this(rules, accessList, List.of(GroupRule.ANY), LoginPolicy.NONE);
    }

    private Rules(
        List<AccessRule> rules, boolean accessList, List<GroupRule> groups, LoginPolicy policy) {
      this.policy = policy;
      this.rules = List.copyOf(rules);
      this.groups = List.copyOf(groups);
      this.accessList = accessList;
    }

    /** Returns the rules of a table in the configuration. */
    static Rules of(List<String> publish, List<String> subscribe) {
      List<AccessRule> rules = new ArrayList<>();
      publish.forEach(each -> rules.add(new AccessRule(AccessRule.Kind.WRITE, each, true)));
      subscribe.forEach(each -> rules.add(new AccessRule(AccessRule.Kind.READ, each, true)));
      return new Rules(rules, false);
    }

    /** Returns a copy that permits only these groups. */
    Rules withGroups(List<GroupRule> permitted) {
      return new Rules(rules, accessList, permitted, policy);
    }

    /** Returns a copy with these limits. */
    Rules withPolicy(LoginPolicy other) {
      return new Rules(rules, accessList, groups, other);
    }

    /** The permissions of one client; an empty name matches nothing. */
    public Permissions resolve(String user, String clientId) {
      if (rules.stream().anyMatch(rule -> rule.isVoidFor(user, clientId))
          && !warned.getAndSet(true)) {
        LOG.warn(
            "event=acl_grants_ignored user=\"{}\" client=\"{}\" reason=\"pattern lines grant"
                + " nothing if the user name or client ID contains + or #\"",
            user,
            clientId);
      }
      Permissions granted =
          Permissions.of(
                  patterns(AccessRule.Kind.WRITE, user, clientId),
                  patterns(AccessRule.Kind.READ, user, clientId),
                  false)
              .withPolicy(policy)
              .withGroups(
                  groups.stream().flatMap(one -> one.resolve(user, clientId).stream()).toList());
      return accessList
          ? granted.asAccessList(patterns(AccessRule.Kind.DENY, user, clientId))
          : granted;
    }

    private List<String> patterns(AccessRule.Kind kind, String user, String clientId) {
      return rules.stream()
          .filter(rule -> rule.kind() == kind)
          .flatMap(rule -> rule.resolve(user, clientId).stream())
          .toList();
    }

    @Override
    public boolean equals(Object other) {
      return other instanceof Rules that
          && rules.equals(that.rules)
          && groups.equals(that.groups)
          && policy.equals(that.policy)
          && accessList == that.accessList;
    }

    @Override
    public int hashCode() {
      return rules.hashCode();
    }

    @Override
    public String toString() {
      return rules + (groups.contains(GroupRule.ANY) ? "" : " " + groups) + policy.suffix();
    }
  }

  /** Reads an entry of the configuration. */
  static User of(EntryFields fields) {
    String name = fields.requiredText("name");
    PasswordHash.checkUserName(name);
    if (fields.repeats("name", name)) {
      fields.problem("an earlier entry has the same name; names must be unique");
    }
    if (fields.get("password").isPresent()) {
      throw new BlipException.InvalidRequest(
          "expected password_hash instead of password; make a hash with: blipmq passwd USER");
    }
    Rules rules =
        Rules.of(fields.patterns("publish"), fields.patterns("subscribe"))
            .withGroups(fields.groups(GroupRule::new))
            .withPolicy(fields.policy());
    // Also accept the whole line that blipmq passwd prints.
    String hash = fields.requiredText("password_hash");
    String own = hash.startsWith(name + ":") ? hash.substring(name.length() + 1) : hash;
    return new User(name, PasswordHash.parse(own), rules);
  }

  /** Returns the user's principal for a connection with this client ID. */
  public Principal principal(String clientId) {
    return new Principal(Principal.USER_PREFIX + name, rules.resolve(name, clientId));
  }

  @Override
  public String toString() {
    return name;
  }
}
