package io.blipmq.cli.messages;

import io.blipmq.api.BlipException;
import io.blipmq.api.BlipMQ;
import io.blipmq.api.Consumer;
import io.blipmq.api.Position;
import io.blipmq.api.StartPosition;
import io.blipmq.api.SubscribeOptions;
import io.blipmq.api.TopicName;
import io.blipmq.api.internal.Plural;
import io.blipmq.cli.command.GroupOptions;
import java.util.List;

/**
 * Tells a person who sees no message yet where a subscription starts.
 *
 * @param group what there is to say of the group, with a comma; empty without one
 * @param isNew whether subscribing makes the group
 */
record StartNotice(String pattern, SubscribeOptions options, String group, boolean isNew) {
  private static final StartPosition LATEST = new StartPosition.Latest();

  /** What to say of a subscription that is about to be made. */
  static String of(BlipMQ broker, String pattern, SubscribeOptions options) {
    StartNotice notice = before(broker, pattern, options);
    // Without credit, because messages of QoS 0 count as read once they are on their way.
    try (Consumer looking = broker.subscribe(pattern, options.withPrefetch(0))) {
      return notice.text(looking);
    }
  }

  /** Looks for the group before subscribing makes it. */
  private static StartNotice before(BlipMQ broker, String pattern, SubscribeOptions options) {
    if (options.group().isEmpty()) {
      return new StartNotice(pattern, options, "", false);
    }
    String name = options.group().get();
    try {
      if (!GroupOptions.exists(broker, pattern, name)) {
        return new StartNotice(pattern, options, "new group, ", true);
      }
    } catch (BlipException.TopicNotFound e) {
      return new StartNotice(pattern, options, "new topic and group, ", true);
    } catch (BlipException.NotPermitted e) {
      // This key may read and not look around, so it is not known whether the group is new.
    }
    return new StartNotice(pattern, options, "group " + name + ", ", false);
  }

  private String text(Consumer consumer) {
    List<Position> positions = consumer.positions();
    if (positions.isEmpty() && !TopicName.isPattern(pattern)) {
      return "topic " + pattern + " does not exist yet; waiting for its first message";
    }
    if (options.group().isEmpty()
        && options.start().orElse(LATEST) instanceof StartPosition.Latest) {
      return "waiting for new messages; --from earliest shows older ones";
    }
    long lag = positions.stream().mapToLong(Position::lag).sum();
    if (lag == 0) {
      return group + "waiting for new messages";
    }
    String messages = Plural.of(lag, "message");
    return isNew && options.start().isEmpty()
        ? group + "starting at the earliest of " + messages
        : group + messages + " to read";
  }
}
