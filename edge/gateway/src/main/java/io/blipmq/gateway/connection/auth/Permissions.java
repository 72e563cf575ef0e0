package io.blipmq.gateway.connection.auth;

import io.blipmq.api.TopicName;
import java.util.List;

/**
 * What somebody may do, as patterns of topics. Immutable, any thread. What somebody may do does not
 * change while they are connected: whose API key is revoked is disconnected.
 */
public final class Permissions {
  /** Everything; asking costs a look at this reference. */
  public static final Permissions ALL =
      new Permissions(List.of("#"), List.of("#", "$SYS/#", "$dlq/#"), true);

  /** Nothing. */
  public static final Permissions NONE = new Permissions(List.of(), List.of(), false);

  private final List<String> publish;
  private final List<String> subscribe;
  private final boolean manage;
  private final boolean watch;
  private final List<String> denied;
  private final boolean filtered;

  private Permissions(List<String> publish, List<String> subscribe, boolean manage) {
    this(publish, subscribe, manage, false, List.of(), false);
  }

  private Permissions(
      List<String> publish,
      List<String> subscribe,
      boolean manage,
      boolean watch,
      List<String> denied,
      boolean filtered) {
    this.publish = List.copyOf(publish);
    this.subscribe = List.copyOf(subscribe);
    this.manage = manage;
    this.watch = watch;
    this.denied = List.copyOf(denied);
    this.filtered = filtered;
  }

  /**
   * What the patterns allow, and nothing else.
   *
   * @param publish to topics that one of them matches
   * @param subscribe to topics that one of them matches
   * @param manage whether topics and subscriptions may be made, changed and deleted, and statistics
   *     seen
   * @throws io.blipmq.api.BlipException.InvalidRequest if one of them is no pattern
   */
  public static Permissions of(List<String> publish, List<String> subscribe, boolean manage) {
    publish.forEach(TopicName::checkPattern);
    subscribe.forEach(TopicName::checkPattern);
    return new Permissions(publish, subscribe, manage);
  }

  /** The same, with or without the permission to see all figures. */
  public Permissions withWatch(boolean permitted) {
    return new Permissions(publish, subscribe, manage, permitted, denied, filtered);
  }

  /**
   * The same as the rules of an access control list: topics that a denied pattern matches are
   * neither read nor written, and {@link #maySubscribeFiltered} accepts every pattern.
   */
  public Permissions asAccessList(List<String> deniedPatterns) {
    deniedPatterns.forEach(TopicName::checkPattern);
    return new Permissions(publish, subscribe, manage, watch, deniedPatterns, true);
  }

  /** Whether messages may be published to a topic. */
  public boolean mayPublish(String topic) {
    return this == ALL || (matches(publish, topic) && !matches(denied, topic));
  }

  /** Whether messages of a topic may be read. */
  public boolean mayRead(String topic) {
    return this == ALL || (matches(subscribe, topic) && !matches(denied, topic));
  }

  /** Whether every topic that a valid pattern can match may be read, because of one permission. */
  public boolean maySubscribe(String pattern) {
    return this == ALL || (covers(subscribe, pattern) && !touchesDenied(pattern));
  }

  /** The same for a subscription whose messages are each checked by {@link #mayRead}. */
  public boolean maySubscribeFiltered(String pattern) {
    return filtered || maySubscribe(pattern);
  }

  /** Whether all figures may be seen. That includes no payload and no change. */
  public boolean mayWatch() {
    return watch || manage;
  }

  private boolean touchesDenied(String pattern) {
    return denied.stream().anyMatch(each -> overlap(each, pattern));
  }

  /** Whether some name matches both patterns. */
  static boolean overlap(String one, String other) {
    if (one.startsWith("$") != other.startsWith("$")) {
      return false;
    }
    String[] a = one.split("/", -1);
    String[] b = other.split("/", -1);
    for (int i = 0; i < Math.max(a.length, b.length); i++) {
      if ((i < a.length && a[i].equals("#")) || (i < b.length && b[i].equals("#"))) {
        return true;
      }
      if (i == a.length || i == b.length) {
        return false;
      }
      if (!a[i].equals("+") && !b[i].equals("+") && !a[i].equals(b[i])) {
        return false;
      }
    }
    return true;
  }

  /**
   * Whether a subscription may make publishers wait or fail: for who manages, or may publish to
   * every topic that the pattern can match.
   */
  public boolean mayHoldPublishersBack(String pattern) {
    return manage || (covers(publish, pattern) && !touchesDenied(pattern));
  }

  /**
   * Whether everything that another one allows is allowed here too: nobody gives what he has not.
   */
  public boolean covers(Permissions other) {
    return this == ALL
        || (other.publish.stream().allMatch(each -> covers(publish, each))
            && other.subscribe.stream().allMatch(each -> covers(subscribe, each))
            && (manage || !other.manage)
            && (mayWatch() || !other.watch)
            && denied.isEmpty());
  }

  /** The patterns of what may be published to. */
  public List<String> publish() {
    return publish;
  }

  /** The patterns of what may be read. */
  public List<String> subscribe() {
    return subscribe;
  }

  private static boolean covers(List<String> permitted, String pattern) {
    return permitted.stream().anyMatch(wider -> covers(wider, pattern));
  }

  /** Whether topics and subscriptions may be made, changed, deleted and looked at. */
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

  /** No name is empty: where a pattern could match the empty text, it needs a level more. */
  private static String full(String pattern) {
    return switch (pattern) {
      case "#" -> "+/#";
      case "/#" -> "/+/#";
      default -> pattern;
    };
  }

  /** Whether every name that the one pattern matches is matched by the wider one, too. */
  static boolean covers(String wider, String pattern) {
    if (wider.startsWith("$") != pattern.startsWith("$")) {
      return false;
    }
    String[] wide = wider.split("/", -1);
    String[] narrow = full(pattern).split("/", -1);
    for (int i = 0; i < wide.length; i++) {
      if (wide[i].equals("#")) {
        return true;
      }
      if (i == narrow.length || narrow[i].equals("#")) {
        return false;
      }
      if (!wide[i].equals("+") && !wide[i].equals(narrow[i])) {
        return false;
      }
    }
    return wide.length == narrow.length;
  }

  /** What is permitted, for logs and tests. */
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
            + (denied.isEmpty() ? "" : ", deny " + denied);
  }
}
