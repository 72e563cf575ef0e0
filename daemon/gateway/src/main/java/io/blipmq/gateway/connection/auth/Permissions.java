package io.blipmq.gateway.connection.auth;

import io.blipmq.api.TopicName;
import io.blipmq.api.internal.Patterns;
import io.blipmq.core.topic.BrokerTopic;
import io.blipmq.core.topic.PrivateReplies;
import java.util.List;

/**
 * A principal's permissions, as topic patterns. Immutable. A connection never loses one: it is
 * closed instead.
 *
 * <p>A permission that names the shared inbox {@code replies} covers only the replies to the
 * principal's own requests. Every check for the whole topic fails, unless a wildcard covers it too.
 *
 * <p>A group's dead letters may be read only by a principal that may use the group.
 */
public final class Permissions {
  /** Permits everything. Checks recognize this instance by identity, and skip matching. */
  public static final Permissions ALL =
      new Permissions(List.of("#"), List.of("#", "$SYS/#", "$dlq/#"), true);

  /** Permits publishing and reading, but no administration and no audit trail. */
  public static final Permissions MESSAGES =
      of(List.of("#"), List.of("#", "$SYS/broker/#", "$dlq/#"), false).asAccessList(List.of());

  public static final Permissions NONE = new Permissions(List.of(), List.of(), false);

  private final List<String> publish;
  private final List<String> subscribe;
  private final boolean manage;
  private final boolean watch;
  private final List<String> denied;
  private final boolean filtered;
  private final List<GroupPattern> groups;
  private final LoginPolicy policy;

  /** The patterns of the topics that may be read whole. */
  private final List<String> whole;

  private final boolean namesInbox;

  private Permissions(List<String> publish, List<String> subscribe, boolean manage) {
    this(
        publish,
        subscribe,
        manage,
        false,
        List.of(),
        false,
        List.of(GroupPattern.ANY),
        LoginPolicy.NONE);
  }

  private Permissions(List<String> whole) {
    this.publish = List.of();
    this.subscribe = List.copyOf(whole);
    this.manage = false;
    this.watch = false;
    this.denied = List.of();
    this.filtered = false;
    this.groups = List.of(GroupPattern.ANY);
    this.policy = LoginPolicy.NONE;
    this.namesInbox = false;
    this.whole = this.subscribe;
  }

  // style: one parameter for each field
  private Permissions(
      List<String> publish,
      List<String> subscribe,
      boolean manage,
      boolean watch,
      List<String> denied,
      boolean filtered,
      List<GroupPattern> groups,
      LoginPolicy policy) {
    this.publish = List.copyOf(publish);
    this.subscribe = List.copyOf(subscribe);
    this.manage = manage;
    this.watch = watch;
    this.denied = List.copyOf(denied);
    this.filtered = filtered;
    this.groups = List.copyOf(groups);
    this.policy = policy;
    this.namesInbox = subscribe.contains(PrivateReplies.INBOX);
    this.whole =
        namesInbox
            ? subscribe.stream().filter(each -> !each.equals(PrivateReplies.INBOX)).toList()
            : this.subscribe;
  }

  /**
   * Returns permissions that allow only these patterns.
   *
   * @param publish the patterns of topics that may be published to
   * @param subscribe the patterns of topics that may be read
   * @param manage whether topics and groups may be created, changed and deleted, and statistics
   *     seen
   * @throws io.blipmq.api.BlipException.InvalidRequest if a pattern is invalid
   */
  public static Permissions of(List<String> publish, List<String> subscribe, boolean manage) {
    publish.forEach(TopicName::checkPattern);
    subscribe.forEach(TopicName::checkPattern);
    return new Permissions(publish, subscribe, manage);
  }

  /** Returns the permissions of a browser token, whose issuer may read these patterns whole. */
  public static Permissions reading(List<String> patterns) {
    patterns.forEach(TopicName::checkPattern);
    return new Permissions(patterns);
  }

  /** Returns a copy with or without the permission to see all statistics. */
  public Permissions withWatch(boolean permitted) {
    return new Permissions(publish, subscribe, manage, permitted, denied, filtered, groups, policy);
  }

  /** Returns a copy that may use only the matching groups, instead of all. */
  public Permissions withGroups(List<GroupPattern> permitted) {
    return new Permissions(publish, subscribe, manage, watch, denied, filtered, permitted, policy);
  }

  /** Returns a copy with these limits. They play no part in comparisons of permissions. */
  public Permissions withPolicy(LoginPolicy other) {
    return new Permissions(publish, subscribe, manage, watch, denied, filtered, groups, other);
  }

  public LoginPolicy policy() {
    return policy;
  }

  /**
   * Returns a copy that behaves like an access control list: topics that match a denied pattern can
   * be neither read nor written, and {@link #maySubscribeFiltered} accepts every pattern.
   */
  public Permissions asAccessList(List<String> deniedPatterns) {
    deniedPatterns.forEach(TopicName::checkPattern);
    return new Permissions(publish, subscribe, manage, watch, deniedPatterns, true, groups, policy);
  }

  /** Whether messages may be published to a topic. */
  public boolean mayPublish(String topic) {
    return this == ALL || (matches(publish, topic) && !matches(denied, topic));
  }

  /** Whether messages of a topic may be read. */
  public boolean mayRead(String topic) {
    return this == ALL
        || (matches(whole, topic) && !matches(denied, topic) && !hasOthersDeadLetters(topic));
  }

  /** Whether a single permission covers every topic that a valid pattern can match. */
  public boolean maySubscribe(String pattern) {
    return this == ALL
        || (covers(whole, pattern) && !touchesDenied(pattern) && !hasOthersDeadLetters(pattern));
  }

  /** Whether a group of this name may be used, on the topics that may be read. */
  public boolean mayUseGroup(String group) {
    for (GroupPattern pattern : groups) {
      if (pattern.matches(group)) {
        return true;
      }
    }
    return false;
  }

  /** Whether some groups may not be used. */
  public boolean limitsGroups() {
    return !coversGroups(List.of(GroupPattern.ANY));
  }

  private boolean coversGroups(List<GroupPattern> others) {
    return others.stream().allMatch(other -> groups.stream().anyMatch(own -> own.covers(other)));
  }

  /** Whether a topic or pattern can have the dead letters of a group that may not be used. */
  public boolean hasOthersDeadLetters(String pattern) {
    if (!pattern.startsWith(BrokerTopic.DEAD_LETTERS) || !limitsGroups()) {
      return false;
    }
    String group = pattern.substring(pattern.lastIndexOf('/') + 1);
    return group.equals("+") || group.equals("#") || !mayUseGroup(group);
  }

  /**
   * Like {@link #maySubscribe}, for a subscription that checks each message with {@link #mayRead}.
   */
  public boolean maySubscribeFiltered(String pattern) {
    return filtered || maySubscribe(pattern) || readsOwnReplies(pattern);
  }

  /** Whether a pattern is the shared inbox, and only the principal's own replies may be read. */
  public boolean readsOwnReplies(String pattern) {
    return namesInbox
        && pattern.equals(PrivateReplies.INBOX)
        && !matches(whole, pattern)
        && !matches(denied, pattern);
  }

  /** Whether a permission names the shared inbox, so that requests must say whose they are. */
  public boolean namesInbox() {
    return namesInbox;
  }

  /** Whether all statistics may be seen. That does not include payloads or changes. */
  public boolean mayWatch() {
    return watch || manage;
  }

  private boolean touchesDenied(String pattern) {
    return denied.stream().anyMatch(each -> Patterns.overlap(each, pattern));
  }

  /**
   * Whether a subscription may block or fail publishers. That requires the permission to manage, or
   * to publish to every topic that the pattern can match.
   */
  public boolean mayHoldPublishersBack(String pattern) {
    return manage || (covers(publish, pattern) && !touchesDenied(pattern));
  }

  /** Whether these permissions include all of the others, and so may grant them. */
  public boolean covers(Permissions other) {
    return this == ALL
        || (other.publish.stream().allMatch(each -> covers(publish, each))
            && other.subscribe.stream().allMatch(each -> covers(subscribe, each))
            && (manage || !other.manage)
            && (mayWatch() || !other.watch)
            && coversGroups(other.groups)
            && denied.isEmpty());
  }

  /** Whether a client that had the earlier permissions loses nothing by getting these. */
  public boolean keeps(Permissions earlier) {
    return this == earlier
        || (keeps(publish, earlier.publish, earlier.denied)
            && keeps(subscribe, earlier.subscribe, earlier.denied)
            && (manage || !earlier.manage)
            && (mayWatch() || !earlier.watch)
            && coversGroups(earlier.groups));
  }

  private boolean keeps(List<String> granted, List<String> had, List<String> wasDenied) {
    List<String> newlyDenied = denied.stream().filter(each -> !covers(wasDenied, each)).toList();
    return had.stream()
        .filter(each -> !covers(wasDenied, each))
        .allMatch(each ->
            covers(granted, each)
                && newlyDenied.stream().noneMatch(denial -> Patterns.overlap(denial, each)));
  }

  /** Returns the patterns of topics that may be published to. */
  public List<String> publish() {
    return publish;
  }

  /** Returns the patterns of topics that may be read. */
  public List<String> subscribe() {
    return subscribe;
  }

  /** Returns the patterns of groups that may be used. */
  public List<GroupPattern> groups() {
    return groups;
  }

  private static boolean covers(List<String> permitted, String pattern) {
    return permitted.stream().anyMatch(wider -> Patterns.covers(wider, pattern));
  }

  /** Whether topics and groups may be created, changed, deleted and inspected. */
  public boolean mayManage() {
    return manage;
  }

  private static boolean matches(List<String> patterns, String topic) {
    for (String pattern : patterns) {
      if (TopicName.matches(pattern, topic)) {
        return true;
      }
    }
    return false;
  }

  @Override
  public String toString() {
    return this == ALL
        ? "everything"
        : "publish "
            + publish
            + ", subscribe "
            + subscribe
            + ", manage "
            + manage
            + (watch ? ", watch" : "")
            + (limitsGroups() ? ", groups " + groups : "")
            + (denied.isEmpty() ? "" : ", deny " + denied)
            + policy.suffix();
  }
}
