package io.blipmq.gateway.connection.auth;

/**
 * Who a connection acts for.
 *
 * @param name for logs; never the key itself
 * @param permissions what it may do
 * @param changes whether it may change anything at all
 * @param payloads whether it sees the payloads of messages that others have published
 */
public record Principal(String name, Permissions permissions, boolean changes, boolean payloads) {
  /** Everybody, on a server that demands no key, and permits everything to those without one. */
  public static final Principal ANYONE = new Principal("anyone", Permissions.ALL);

  /** Who has still to show a key. */
  public static final Principal NOBODY = new Principal("nobody", Permissions.NONE);

  public Principal(String name, Permissions permissions) {
    this(name, permissions, true, true);
  }

  /** Begins the name of a user with a password. The names of API keys have no colon. */
  public static final String USER_PREFIX = "user:";

  /** Whether it has logged in with a password. */
  public boolean isUser() {
    return name.startsWith(USER_PREFIX);
  }

  /** The first of the keys that have no name of their own and may do everything. */
  private static final String FIRST_KEY = "key-1";

  /**
   * Whose the things are that it leaves in the broker: its name, or that of the first key for all
   * that have none of their own. Empty without a key: they are anybody's.
   */
  public String owner() {
    if (name.equals(ANYONE.name)) {
      return "";
    }
    return permissions == Permissions.ALL ? FIRST_KEY : name;
  }
}
