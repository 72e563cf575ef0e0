package io.blipmq.server.config;

import io.blipmq.api.BlipException;
import io.blipmq.gateway.connection.auth.GroupPattern;
import io.blipmq.gateway.connection.auth.Permissions;
import io.blipmq.gateway.connection.auth.Principal;
import java.util.regex.Pattern;

/**
 * An API key with its permissions. {@link #toString} does not show the key.
 *
 * @param key empty in the entry for anonymous clients
 */
record KeyEntry(String key, Principal principal) {
  static final String EXPECTED =
      "[[auth.key]] tables with name, key, publish and subscribe (lists of patterns like"
          + " \"sensors/7/#\"), watch, manage and anonymous (true or false), or a list of strings"
          + " like \"name=sensor-7;key=KEY;publish=sensors/7/#;subscribe=commands/7/#\" (in the"
          + " environment, separated by commas)";

  private static final String PLAIN_KEY =
      "expected \"name=sensor-7;key=KEY;publish=sensors/7/#\", got a string without"
          + " field names; a key that permits everything belongs in auth.allowed_api_keys";

  /** The names that the broker generates for keys without an entry, and for anonymous clients. */
  private static final Pattern TAKEN = Pattern.compile("key-[0-9]+|" + Principal.ANYONE.name());

  static KeyEntry of(EntryFields fields) {
    if (fields.isPlainText()) {
      throw new BlipException.InvalidRequest(PLAIN_KEY);
    }
    boolean anonymous = fields.truth("anonymous");
    String name =
        anonymous && fields.get("name").isEmpty() ? Principal.ANYONE.name() : name(fields);
    String key = anonymous ? noKey(fields) : key(fields);
    Permissions permissions =
        Permissions.of(
                fields.patterns("publish"), fields.patterns("subscribe"), fields.truth("manage"))
            .withGroups(fields.groups(GroupPattern::of))
            .withWatch(fields.truth("watch"))
            .withPolicy(fields.policy());
    return new KeyEntry(key, new Principal(name, permissions));
  }

  /** Returns whether a name is well-formed and not reserved. */
  static boolean isFree(String name) {
    return EntryFields.isName(name)
        && !TAKEN.matcher(name).matches()
        && !name.equals(Principal.NOBODY.name());
  }

  private static String name(EntryFields fields) {
    String name = fields.name();
    if (TAKEN.matcher(name).matches()) {
      fields.problem("this name is reserved; choose another name");
    }
    return name;
  }

  private static String key(EntryFields fields) {
    if (!(fields.get("key").orElse(null) instanceof RawValue.Text(var key))
        || !ApiKeys.isUsable(key)) {
      fields.problem(
          "expected key, a string of 1 to 1024 bytes (or anonymous = true, for clients without a"
              + " key)");
      return "";
    }
    if (fields.repeats("key", ApiKeys.stripped(key))) {
      fields.problem("an earlier entry has the same key; keys must be unique");
    }
    return ApiKeys.stripped(key);
  }

  private static String noKey(EntryFields fields) {
    if (fields.get("key").isPresent()) {
      fields.problem("anonymous applies to clients without a key; remove either key or anonymous");
    } else if (fields.repeats("key", "")) {
      fields.problem("an earlier entry already applies to anonymous clients; remove one of them");
    }
    return "";
  }

  /** Returns whether this entry applies to clients without a key. */
  boolean anonymous() {
    return key.isEmpty();
  }

  @Override
  public String toString() {
    return principal.name();
  }
}
