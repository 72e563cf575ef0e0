package io.blipmq.core.topic.table;

import io.blipmq.api.Message;
import io.blipmq.core.runtime.ScheduledDeletion;
import io.blipmq.core.topic.BrokerTopic;
import java.util.Optional;
import java.util.function.Function;

/**
 * The expiry of a Redis key, stored as three words under the name of its topic.
 *
 * @param dueMillis in milliseconds since 1970
 * @param byManager whether the client that set it may manage
 */
public record ExpiryRow(long topicSerial, long dueMillis, boolean byManager) {
  public static final String TABLE = "redis/expirations";

  public static ExpiryRow decode(Message row) {
    String[] words = row.text().split(" ", -1);
    return new ExpiryRow(
        Long.parseLong(words[0]), Long.parseLong(words[1]), Boolean.parseBoolean(words[2]));
  }

  public Message encode() {
    return Message.of(topicSerial + " " + dueMillis + " " + byManager);
  }

  /** Guards the topics of all rows at startup, as publishes can precede the Redis listener. */
  public static void guardAll(Table table, Function<String, Optional<BrokerTopic>> topics) {
    for (var entry : table.entries().entrySet()) {
      ExpiryRow row = decode(entry.getValue());
      Optional<BrokerTopic> topic = topics.apply(entry.getKey());
      topic.filter(one -> one.serial() == row.topicSerial).ifPresent(one -> row.guard(table, one));
    }
  }

  /** Makes the first publish after the due time remove this row, so no restart acts on it. */
  public void guard(Table table, BrokerTopic topic) {
    Runnable forget = () -> table.removeIf(topic.name(), row -> equals(decode(row)));
    topic.expectDeletion(new ScheduledDeletion(dueMillis, forget));
  }
}
