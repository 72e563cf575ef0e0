package io.blipmq.api.internal;

import java.util.NavigableMap;
import java.util.function.BiConsumer;

/**
 * Implemented by a broker in this process, so that connectors can use its tables. Thread-safe.
 *
 * @param <M> the API's message, which this package must not import
 */
public interface BrokerTables<M> {
  /** The table of MQTT's retained messages, by topic. Only the broker writes to it. */
  String RETAINED = "mqtt/retained";

  /** The table in which bridges keep their state across restarts. */
  String BRIDGES = "connectors/bridges";

  /** The table of the API keys that were added at run time, by name. */
  String API_KEYS = "api-keys";

  /** The header that asks the broker to retain a message. It becomes {@link #WAS_RETAINED}. */
  String RETAIN = "blip-retain";

  /** The header of a message that was published with MQTT's retain flag. */
  String WAS_RETAINED = "mqtt-retain";

  /** Returns a live, read-only view of a table. */
  NavigableMap<String, M> entries(String table);

  /** Sets an entry, without waiting for the journal. */
  void put(String table, String key, M value);

  /** Removes an entry, if there is one, without waiting for the journal. */
  void remove(String table, String key);

  /**
   * Shows each expired retained value to a watcher before the broker removes it. The watcher runs
   * on the timer thread, and must not block. Returns an action that ends the watch.
   */
  Runnable watchExpiry(BiConsumer<String, M> watcher);
}
