package io.blipmq.journal.recovery;

import io.blipmq.core.port.LogRecord;
import java.util.HashMap;
import java.util.Map;

/** Maps topic numbers to names, for log and error messages. Thread-safe. */
public final class TopicNames {
  private final Map<Integer, String> names = new HashMap<>();

  /** Updates the names if the record creates or deletes a topic. */
  public void see(LogRecord record) {
    if (record instanceof LogRecord.TopicCreated created) {
      put(created);
    } else if (record instanceof LogRecord.TopicDeleted deleted) {
      remove(deleted);
    }
  }

  private synchronized void put(LogRecord.TopicCreated created) {
    names.put(created.topic(), created.name());
  }

  private synchronized void remove(LogRecord.TopicDeleted deleted) {
    names.remove(deleted.topic());
  }

  /** Returns a topic's name, or a text with its number if the name is unknown. */
  public synchronized String of(int topic) {
    String name = names.get(topic);
    return name == null ? "topic number " + topic : name;
  }
}
