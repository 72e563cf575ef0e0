package io.blipmq.core.table;

import io.blipmq.api.BlipException;
import io.blipmq.api.Durability;
import io.blipmq.api.Message;
import io.blipmq.core.port.LogRecord;
import io.blipmq.core.port.MessageLog;
import io.blipmq.core.topic.EngineServices;
import io.blipmq.core.topic.MemoryBudget;
import java.util.Collections;
import java.util.Map;
import java.util.NavigableMap;
import java.util.concurrent.ConcurrentSkipListMap;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * Entries by key, in the order of the keys. Reads take no lock and see what was put last, whether
 * the log has it yet or not. Changes are appended to the log in the order in which they are made;
 * who has to know that one is stored hands over a listener, which must not block or call back.
 */
public final class Table {
  /** For callers that do not wait for the log. */
  public static final MessageLog.AppendListener NOBODY =
      new MessageLog.AppendListener() {
        @Override
        public void appended(Durability durability) {}

        @Override
        public void failed(BlipException reason) {}
      };

  /** What an entry takes beside its key and value, in bytes. */
  private static final int ENTRY_BYTES = 128;

  private static final int SLICE = 256;

  private final String name;
  private final EngineServices services;
  private final NavigableMap<String, Message> entries = new ConcurrentSkipListMap<>();

  Table(String name, EngineServices services) {
    this.name = name;
    this.services = services;
  }

  /** What is under a key, or null. */
  public @Nullable Message get(String key) {
    return entries.get(key);
  }

  /** All entries, as they are when they are come to. */
  public NavigableMap<String, Message> entries() {
    return Collections.unmodifiableNavigableMap(entries);
  }

  /**
   * Puts a value in the place of what the key had. One that is hardly larger is always taken: who
   * has a session can go on with it.
   *
   * @throws BlipException.QueueFull if the memory limit leaves no room for it; nothing has changed
   */
  public synchronized void put(String key, Message value, MessageLog.AppendListener stored) {
    Message before = entries.get(key);
    long more = cost(key, value) - (before == null ? 0 : cost(key, before));
    if (more > ENTRY_BYTES && isRetained()) {
      services.budget().checkContent(more, "an entry of " + name);
    } else if (more > ENTRY_BYTES) {
      services.budget().checkState(more, "an entry of " + name);
    }
    take(more);
    entries.put(key, value);
    append(new LogRecord.TablePut(name, key, value), stored);
  }

  /** Puts back a value that the key had before. There is always room for it. */
  public synchronized void putBack(String key, Message value, MessageLog.AppendListener stored) {
    recover(key, value);
    append(new LogRecord.TablePut(name, key, value), stored);
  }

  /** Puts a small value for which there is always room, and has the log sync it at once. */
  public synchronized void putSynced(String key, Message value) {
    recover(key, value);
    var record = new LogRecord.TablePut(name, key, value);
    services.log().ifPresent(log -> log.append(record, Durability.SYNCED, NOBODY));
  }

  /** Removes an entry, if there is one. */
  public synchronized void remove(String key, MessageLog.AppendListener stored) {
    Message before = entries.remove(key);
    if (before == null) {
      stored.appended(Durability.MEMORY);
      return;
    }
    take(-cost(key, before));
    append(new LogRecord.TableRemoved(name, key), stored);
  }

  private boolean isRetained() {
    return name.equals(Tables.RETAINED);
  }

  private void take(long bytes) {
    if (isRetained()) {
      services.budget().takeRetained(bytes);
    } else {
      services.budget().takeState(bytes);
    }
  }

  private void append(LogRecord record, MessageLog.AppendListener stored) {
    if (services.log().isPresent()) {
      services.log().get().append(record, Durability.MEMORY, stored);
    } else {
      stored.appended(Durability.MEMORY);
    }
  }

  /** Takes over what the log says. */
  synchronized void recover(String key, @Nullable Message value) {
    Message before = value == null ? entries.remove(key) : entries.put(key, value);
    take((value == null ? 0 : cost(key, value)) - (before == null ? 0 : cost(key, before)));
  }

  /**
   * Appends a slice of the entries, from behind a key on; returns its last key, null at the end.
   */
  synchronized @Nullable String checkpoint(@Nullable String after, Consumer<LogRecord> log) {
    NavigableMap<String, Message> rest = after == null ? entries : entries.tailMap(after, false);
    int count = 0;
    for (Map.Entry<String, Message> entry : rest.entrySet()) {
      log.accept(new LogRecord.TablePut(name, entry.getKey(), entry.getValue()));
      if (++count == SLICE) {
        return entry.getKey();
      }
    }
    return null;
  }

  private static long cost(String key, Message value) {
    return ENTRY_BYTES + MemoryBudget.textBytes(key) + value.memoryBytes();
  }
}
