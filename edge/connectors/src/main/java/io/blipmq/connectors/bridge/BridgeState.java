package io.blipmq.connectors.bridge;

import io.blipmq.api.BlipException;
import io.blipmq.api.BlipMQ;
import io.blipmq.api.Message;
import io.blipmq.api.TopicName;
import io.blipmq.api.internal.BrokerTables;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import org.jspecify.annotations.Nullable;

/**
 * What a bridge keeps in the local broker beside its groups, and that broker's retained messages.
 * If the local broker is in another process, notes last as long as the bridge, and there are no
 * retained messages. Any thread.
 */
final class BridgeState {
  private final @Nullable BrokerTables<Message> tables;
  private final String prefix;
  private final Map<String, String> notes = new ConcurrentHashMap<>();

  /** Notes about one remote broker do not apply to another. */
  @SuppressWarnings("unchecked") // a broker's tables hold messages
  BridgeState(BlipMQ local, BridgeOptions options) {
    this.tables = local instanceof BrokerTables<?> own ? (BrokerTables<Message>) own : null;
    this.prefix = options.name() + " " + options.remote() + " ";
  }

  /** Returns whether notes are kept in the local broker, and so outlast the bridge. */
  boolean isKept() {
    return tables != null;
  }

  /** Returns a note; empty if there is none. */
  String get(String name) {
    Message kept = tables == null ? null : tables.entries(BrokerTables.BRIDGES).get(prefix + name);
    return notes.getOrDefault(name, kept == null ? "" : kept.text());
  }

  void put(String name, String text) {
    notes.put(name, text);
    try {
      if (tables != null) {
        tables.put(BrokerTables.BRIDGES, prefix + name, Message.of(text));
      }
    } catch (BlipException.QueueFull e) {
      // The bridge may be what frees memory, so it goes on with the note that it has itself.
    }
  }

  /** Returns up to {@code max} retained messages that match, by topic, from behind one on. */
  List<Map.Entry<String, Message>> retained(String pattern, String after, int max) {
    return tables == null
        ? List.of()
        : tables.entries(BrokerTables.RETAINED).tailMap(after, false).entrySet().stream()
            .filter(entry -> TopicName.matches(pattern, entry.getKey()))
            .limit(max)
            .toList();
  }
}
