package io.blipmq.gateway.jsonlines;

import java.util.Optional;

/** A parsed line. */
sealed interface Command {
  /**
   * Subscribes to a topic.
   *
   * @param lastSeen only cached messages with a higher index are sent; −1 for all
   * @param cache whether cached messages are wanted at all
   */
  record Subscribe(String topic, long lastSeen, boolean cache) implements Command {}

  record Unsubscribe(String topic) implements Command {}

  /**
   * Publishes a message.
   *
   * @param one whether it goes to one subscriber instead of all
   * @param cache whether to cache it, if the sender has said so
   */
  record Send(String topic, String message, boolean one, Optional<Boolean> cache)
      implements Command {}
}
