package io.blipmq.core.admin;

import io.blipmq.api.BlipException;
import org.jspecify.annotations.Nullable;

/**
 * The user or program that requests an operation, with its permissions and its audit trail. Any
 * thread.
 */
// style: one question for each permission, and the audit trail
public interface Caller {
  /** Returns the name of the caller's API key or user; empty within the broker's process. */
  default String name() {
    return "";
  }

  /** Throws {@link BlipException.NotPermitted} unless the caller may manage topics and groups. */
  void checkManage();

  /** Returns whether a {@linkplain io.blipmq.api.Ban#login ban of this login} covers the caller. */
  default boolean isKnownAs(String login) {
    return name().equals(login);
  }

  /** Throws unless the caller may see the broker's figures. */
  void checkWatch();

  /** Throws unless the caller may read all topics that a pattern matches. */
  void checkSubscribe(String pattern);

  /** Like {@link #checkSubscribe}, for a subscription whose messages are checked one by one. */
  default void checkSubscribeFiltered(String pattern) {
    checkSubscribe(pattern);
  }

  /** Returns whether {@link #checkSubscribe} would pass. */
  default boolean maySubscribe(String pattern) {
    try {
      checkSubscribe(pattern);
      return true;
    } catch (BlipException.NotPermitted e) {
      return false;
    }
  }

  /** Throws unless the caller may publish to a topic. */
  void checkPublish(String topic);

  /** Returns whether {@link #checkPublish} would pass. */
  default boolean mayPublish(String topic) {
    try {
      checkPublish(topic);
      return true;
    } catch (BlipException.NotPermitted e) {
      return false;
    }
  }

  /** Throws unless the caller may use groups of this name, on the topics that it may read. */
  default void checkGroup(String name) {}

  /** Throws unless the caller may read a topic or pattern, and use its group of this name. */
  default void checkGroup(String pattern, String name) {
    checkSubscribe(pattern);
    checkGroup(name);
  }

  /** Returns whether {@link #checkGroup(String)} would pass. */
  default boolean mayUseGroup(String name) {
    return true;
  }

  /** Returns whether the caller may create this group. An empty pattern is a session's. */
  default boolean mayCreateGroup(String pattern, String name) {
    return mayManage();
  }

  /**
   * Returns whether the caller may create this group, and only groups with certain names. A caller
   * that may use every group owns none.
   */
  default boolean ownsGroup(String pattern, String name) {
    return false;
  }

  boolean mayManage();

  boolean mayWatch();

  boolean mayRead(String topic);

  /**
   * Whether a pattern is the shared inbox, of which the caller may read only the replies to its own
   * requests. {@link #checkSubscribe} then refuses it.
   */
  default boolean readsOwnReplies(String pattern) {
    return false;
  }

  /** Whether the caller's consumers lose messages rather than make a publisher wait or fail. */
  default boolean isPassive() {
    return false;
  }

  /** Tells the caller that the broker has ended its consumer to free memory. Must not block. */
  default void evicted(BlipException reason) {}

  /** Returns false for a caller who sees no payloads, even of topics that it may read. */
  boolean seesPayloads();

  /**
   * Audits a change, once the log has stored or refused it.
   *
   * @param failure why the log refused the change; null if it was stored
   */
  void audit(AuditEvent event, @Nullable BlipException failure);
}
