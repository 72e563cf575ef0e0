package io.blipmq.cli.messages;

import io.blipmq.api.BlipException;
import io.blipmq.api.BlipMQ;
import io.blipmq.api.Consumer;
import io.blipmq.api.Position;
import io.blipmq.api.StartPosition;
import io.blipmq.api.SubscribeOptions;
import io.blipmq.api.TopicName;
import io.blipmq.api.internal.Patterns;
import io.blipmq.api.internal.Plural;
import io.blipmq.cli.command.GroupOptions;
import java.util.List;

/**
 * Explains where a subscription starts, for a person who sees no message yet.
 *
 * @param group a description of the group that ends in a comma; empty without a group
 * @param isNew whether subscribing creates the group
 */
record StartNotice(String pattern, SubscribeOptions options, String group, boolean isNew) {
  private static final StartPosition LATEST = new StartPosition.Latest();
  private static final String NEW_TOPIC = "new topic and group, ";
  private static final String ONLY_NEW =
      "waiting for new messages; --from earliest shows older ones";

  /** Returns the notice for a subscription that is about to be opened. */
  static String of(BlipMQ broker, String pattern, SubscribeOptions options) {
    if (options.hasRetained()) {
      return "current values first, then new messages";
    }
    StartNotice notice = before(broker, pattern, options);
    // Use a prefetch of 0, because QoS 0 messages count as read as soon as they are sent.
    try (Consumer looking = broker.subscribe(pattern, options.withPrefetch(0))) {
      return notice.text(looking);
    }
  }

  /** Checks whether the group exists, before subscribing creates it. */
  private static StartNotice before(BlipMQ broker, String pattern, SubscribeOptions options) {
    if (options.group().isEmpty()) {
      return new StartNotice(pattern, options, "", false);
    }
    String name = options.group().get();
    try {
      if (!hasSettings(broker, pattern, name) && !GroupOptions.exists(broker, pattern, name)) {
        return new StartNotice(pattern, options, "new group, ", true);
      }
    } catch (BlipException.TopicNotFound e) {
      return new StartNotice(pattern, options, NEW_TOPIC, true);
    } catch (BlipException.NotPermitted e) {
      // This key may read but not list groups, so it is unknown whether the group is new.
    }
    return new StartNotice(pattern, options, "group " + name + ", ", false);
  }

  /** Unlike a list of groups, this request needs only the permission to subscribe. */
  private static boolean hasSettings(BlipMQ broker, String pattern, String name) {
    try {
      broker.admin().groupSettings(pattern, name);
      return true;
    } catch (BlipException.SubscriptionNotFound missing) {
      return false;
    }
  }

  private String text(Consumer consumer) {
    boolean live = options.start().orElse(LATEST) instanceof StartPosition.Latest;
    if (options.group().isEmpty() && TopicName.isPattern(pattern)) {
      // Counting would make the broker list every topic of the pattern.
      return live ? ONLY_NEW : "reading the stored messages first";
    }
    List<Position> positions = consumer.positions();
    if (positions.isEmpty() && !TopicName.isPattern(pattern)) {
      return "topic " + pattern + " does not exist yet; waiting for its first message";
    }
    if (options.group().isEmpty() && live) {
      return ONLY_NEW;
    }
    long lag = positions.stream().mapToLong(Position::lag).sum();
    // The positions in a pattern topic count other names too.
    boolean amongOthers = positions.stream().anyMatch(at -> !Patterns.covers(pattern, at.topic()));
    String who = amongOthers && group.equals(NEW_TOPIC) ? "new group, " : group;
    if (lag == 0) {
      return who + "waiting for new messages";
    }
    String messages = (amongOthers ? "at most " : "") + Plural.of(lag, "message");
    return isNew && options.start().isEmpty()
        ? who + "starting at the earliest of " + messages
        : who + messages + " to read";
  }
}
