package io.blipmq.connectors.bridge;

import io.blipmq.api.BlipException;
import io.blipmq.api.BlipMQ;
import io.blipmq.api.Message;
import io.blipmq.api.internal.BridgeHost;
import io.blipmq.api.internal.BrokerTables;
import io.blipmq.api.internal.MessageAges;
import io.blipmq.api.internal.RetainedSource;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.Optional;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.BiConsumer;
import org.jspecify.annotations.Nullable;

/**
 * A bridge's access to the local broker's internals: its notes, which record progress across
 * restarts, and the retained messages. If the local broker is in another process, notes are kept
 * only in memory, and there are no retained messages. Any thread.
 */
final class BridgeState {
  /** A smaller difference is only the time between two readings of the clock, not a jump. */
  private static final long JUMP_MILLIS = 1_000;

  private final @Nullable BrokerTables<Message> tables;
  private final @Nullable MessageAges ages;
  private final @Nullable RetainedSource<Message> source;
  private final @Nullable BridgeHost<Message> host;
  private final String group;
  private final String prefix;
  private final Map<String, String> notes = new ConcurrentHashMap<>();

  /** Keys the notes by remote broker, because they do not apply to another one. */
  @SuppressWarnings("unchecked") // a broker's tables hold messages
  BridgeState(BlipMQ local, BridgeOptions options) {
    this.tables = local instanceof BrokerTables<?> own ? (BrokerTables<Message>) own : null;
    this.ages = tables != null && local.admin() instanceof MessageAges own ? own : null;
    this.source =
        tables != null && local.admin() instanceof RetainedSource<?> own
            ? (RetainedSource<Message>) own
            : null;
    this.host =
        tables != null && local.admin() instanceof BridgeHost<?> own
            ? (BridgeHost<Message>) own
            : null;
    this.group = options.group();
    this.prefix = options.name() + " " + options.remote() + " ";
  }

  /** Returns whether notes are kept in the local broker, and so outlast the bridge. */
  boolean isKept() {
    return tables != null;
  }

  /** Returns the local broker, if it is in this process. */
  Optional<BridgeHost<Message>> host() {
    return Optional.ofNullable(host);
  }

  /** Returns a local message's own TTL, or else its topic's; 0 for none. */
  long ttlMillis(String topic, Message message) {
    return host == null ? message.ttlMillis() : host.ttlMillis(topic, message);
  }

  /** Returns a note; empty if there is none. */
  String get(String name) {
    String own = notes.get(name);
    if (own != null || tables == null) {
      return own == null ? "" : own;
    }
    Message kept = tables.entries(BrokerTables.BRIDGES).get(prefix + name);
    return kept == null ? "" : kept.text();
  }

  /** Returns the rest of each kept note's name that has the given beginning. */
  List<String> names(String beginning) {
    String start = prefix + beginning;
    return tables == null
        ? List.of()
        : tables.entries(BrokerTables.BRIDGES).tailMap(start, true).keySet().stream()
            .takeWhile(key -> key.startsWith(start))
            .map(key -> key.substring(start.length()))
            .toList();
  }

  void put(String name, String text) {
    notes.put(name, text);
    try {
      if (tables != null) {
        tables.put(BrokerTables.BRIDGES, prefix + name, Message.of(text));
        notes.remove(name);
      }
    } catch (BlipException.QueueFull e) {
      // The bridge may be needed to free memory, so it continues with the note in its own map.
    }
  }

  void remove(String name) {
    notes.remove(name);
    if (tables != null) {
      tables.remove(BrokerTables.BRIDGES, prefix + name);
    }
  }

  /** Returns a local message whose time of receipt yields its true age by the system clock. */
  Message withTrueAge(Message message) {
    if (ages == null) {
      return message;
    }
    long received = corrected(message.receivedMillis());
    return Math.abs(received - message.receivedMillis()) < JUMP_MILLIS
        ? message
        : message.toBuilder().brokerTimes(received, 0).build();
  }

  /**
   * Returns whether the TTL of a value, which has its {@linkplain #withTrueAge true age}, has
   * ended.
   */
  boolean hasExpired(Message value) {
    return value.ttlMillis() > 0
        && System.currentTimeMillis() - value.receivedMillis() >= value.ttlMillis();
  }

  /** Returns an earlier reading of the system clock as the clock would give it after its jumps. */
  long corrected(long millis) {
    return ages == null ? millis : System.currentTimeMillis() - ages.ageMillis(millis);
  }

  /** Returns a live view of the retained messages, by topic. */
  NavigableMap<String, Message> retained() {
    return tables == null ? Collections.emptyNavigableMap() : tables.entries(BrokerTables.RETAINED);
  }

  /** See {@link BrokerTables#watchExpiry}. */
  Runnable watchExpiry(BiConsumer<String, Message> watcher) {
    return tables == null ? () -> {} : tables.watchExpiry(watcher);
  }

  /** Returns a page of {@link RetainedSource#retainedBefore} for the bridge's group. */
  List<Map.Entry<String, Message>> retained(String pattern, String after, int max) {
    return source == null
        ? List.of()
        : source.retainedBefore(group, pattern, after, max).stream()
            .map(entry -> Map.entry(entry.getKey(), withTrueAge(entry.getValue())))
            .toList();
  }
}
