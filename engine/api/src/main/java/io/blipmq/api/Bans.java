package io.blipmq.api;

import java.time.Duration;
import java.util.List;

/**
 * Shuts logins out of a running broker. A {@link Ban} closes the login's connections and refuses
 * new ones, on every protocol and node. Its sessions and groups keep their messages. A broker
 * without a journal loses its bans when it stops.
 *
 * <p>Changes require the permission to manage, and are audited. Every method waits for the broker
 * and throws a {@link BlipException} if the request is refused. Instances are thread-safe.
 */
public interface Bans {
  /**
   * Bans a login until the ban is removed. Replaces an earlier ban of that login.
   *
   * @param login see {@link Ban#login}
   * @param reason a note of up to 256 characters; may be empty
   * @throws BlipException.InvalidRequest if the broker knows no such key, user or issuer
   * @throws BlipException.Conflict if the ban would cover the caller or the last API key that may
   *     manage, or while a node of the cluster runs a release without bans
   */
  AddedBan add(String login, String reason);

  /** Like {@link #add(String, String)}, for a time from 1 millisecond to 100 years. */
  AddedBan add(String login, Duration duration, String reason);

  /**
   * Lifts a ban.
   *
   * @return false if the login has no ban
   */
  boolean remove(String login);

  /**
   * Returns a page of the bans that hold, sorted by login. Only an empty page marks the end.
   *
   * @param after the last login on the previous page, or an empty string for the first page
   * @param max the maximum number of bans to return, at least 1
   */
  List<Ban> list(String after, int max);
}
