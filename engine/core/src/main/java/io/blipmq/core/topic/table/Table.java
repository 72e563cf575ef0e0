package io.blipmq.core.topic.table;

import io.blipmq.api.BlipException;
import io.blipmq.api.Durability;
import io.blipmq.api.Message;
import io.blipmq.api.QoS;
import io.blipmq.core.port.LogRecord;
import io.blipmq.core.port.MessageLog;
import io.blipmq.core.topic.EngineServices;
import io.blipmq.core.topic.PatternScan;
import io.blipmq.core.topic.RetainedQuota;
import io.blipmq.core.topic.memory.MemoryBudget;
import java.util.Collections;
import java.util.Map;
import java.util.NavigableMap;
import java.util.concurrent.ConcurrentSkipListMap;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/**
 * A durable map, ordered by key. Reads take no lock and see the latest put, whether or not the log
 * has it yet. Changes are appended to the log in the order in which they are made. A listener
 * learns when a change is stored; it must not block or call the table.
 *
 * <p>A change that a full disk refuses stays in effect, and the log stores it before any later
 * record. So the confirmation of a later record always covers it. A caller that reports the refusal
 * as a failure must undo the change.
 */
public final class Table {
  /** A listener that does nothing, for callers that do not wait for the log. */
  public static final MessageLog.AppendListener NOBODY =
      new MessageLog.AppendListener() {
        @Override
        public void appended(Durability durability) {}

        @Override
        public void failed(BlipException reason) {}

        @Override
        public boolean isAwaited() {
          return false;
        }

        @Override
        public boolean isHeard() {
          return false;
        }
      };

  /** The overhead of an entry, in bytes. */
  private static final int ENTRY_BYTES = 128;

  private static final int SLICE = 256;

  private final String name;
  private final EngineServices services;
  private final NavigableMap<String, Message> entries = new ConcurrentSkipListMap<>();
  private volatile Consumer<String> whenRemoved = key -> {};

  /** Returns the quota toward which a key's value counts; null for none. */
  private Function<String, @Nullable RetainedQuota> quotas = key -> null;

  Table(String name, EngineServices services) {
    this.name = name;
    this.services = services;
  }

  /** Sets the one listener that gets each removed key. It must not block or call the table. */
  public void whenRemoved(Consumer<String> listener) {
    whenRemoved = listener;
  }

  /** Counts each value toward the quota of its key, from the next change on. */
  public synchronized void countIn(Function<String, @Nullable RetainedQuota> lookup) {
    quotas = lookup;
  }

  /** Runs an action that gives a new quota to the keys of a pattern, and counts their values. */
  public synchronized void beginQuota(String pattern, Runnable action) {
    action.run();
    PatternScan.matching(entries, pattern, "")
        .forEach(entry -> count(entry.getKey(), null, entry.getValue()));
  }

  private void count(String key, @Nullable Message before, @Nullable Message after) {
    RetainedQuota quota = quotas.apply(key);
    if (quota != null) {
      quota.add(
          (after == null ? 0 : 1) - (before == null ? 0 : 1),
          (after == null ? 0 : after.memoryBytes()) - (before == null ? 0L : before.memoryBytes()));
    }
  }

  public @Nullable Message get(String key) {
    return entries.get(key);
  }

  /** Returns a live, read-only view of the entries. */
  public NavigableMap<String, Message> entries() {
    return Collections.unmodifiableNavigableMap(entries);
  }

  /**
   * Adds or replaces a value. A replacement that is hardly larger is always accepted, so that an
   * existing session can continue when memory is full.
   *
   * @throws BlipException.QueueFull if the memory limit leaves no room for it; nothing has changed
   */
  public synchronized void put(String key, Message value, MessageLog.AppendListener stored) {
    boolean wasAbsent = set(key, value) == null;
    append(new LogRecord.TablePut(name, key, value), wasAbsent, stored);
  }

  /**
   * Like {@link #put}, but returns the value before. A crash may lose a value with QoS 0. If the
   * log refuses it, it waits for the next checkpoint, and does not take the room of the records
   * that could empty the log.
   */
  synchronized @Nullable Message replace(String key, Message value) {
    Message before = set(key, value);
    var record = new LogRecord.TablePut(name, key, value);
    if (value.qos() == QoS.AT_MOST_ONCE) {
      services.log().ifPresent(log -> log.append(record, Durability.MEMORY, NOBODY));
    } else {
      append(record, before == null, NOBODY);
    }
    return before;
  }

  /** Returns the value before. */
  private @Nullable Message set(String key, Message value) {
    Message before = entries.get(key);
    long more = cost(key, value) - (before == null ? 0 : cost(key, before));
    RetainedQuota quota = more > 0 ? quotas.apply(key) : null;
    if (quota != null) {
      quota.check(before == null ? 1 : 0, before == null ? value.memoryBytes() : more);
    }
    if (more > ENTRY_BYTES && isRetained()) {
      services.budget().state().checkContent(more, "an entry of " + name);
    } else if (more > ENTRY_BYTES) {
      services.budget().state().check(more, "an entry of " + name);
    }
    count(key, before, value);
    take(more);
    entries.put(key, value);
    return before;
  }

  /** Puts a value without checking the memory limit, for example to restore the previous value. */
  public synchronized void putBack(String key, Message value, MessageLog.AppendListener stored) {
    boolean wasAbsent = !entries.containsKey(key);
    recover(key, value);
    append(new LogRecord.TablePut(name, key, value), wasAbsent, stored);
  }

  /** Puts a small value without checking the memory limit, and syncs the log at once. */
  public synchronized void putSynced(String key, Message value) {
    recover(key, value);
    var record = new LogRecord.TablePut(name, key, value);
    services.log().ifPresent(log -> log.appendChange(record, false, Durability.SYNCED, NOBODY));
  }

  /** Removes an entry, if there is one. */
  public synchronized void remove(String key, MessageLog.AppendListener stored) {
    Message before = entries.remove(key);
    if (before == null) {
      stored.appended(Durability.MEMORY);
      return;
    }
    count(key, before, null);
    take(-cost(key, before));
    whenRemoved.accept(key);
    append(new LogRecord.TableRemoved(name, key), false, stored);
  }

  /**
   * Removes an entry, and logs that even if there is none, because an earlier removal may not be
   * stored.
   */
  public synchronized void ensureRemoved(String key, MessageLog.AppendListener stored) {
    boolean wasAbsent = !entries.containsKey(key);
    recover(key, null);
    append(new LogRecord.TableRemoved(name, key), wasAbsent, stored);
  }

  /** Removes an entry if its value matches. */
  synchronized void removeIf(String key, Predicate<Message> matches) {
    Message value = entries.get(key);
    if (value != null && matches.test(value)) {
      remove(key, NOBODY);
    }
  }

  private boolean isRetained() {
    return name.equals(Tables.RETAINED);
  }

  void take(long bytes) {
    if (isRetained()) {
      services.budget().state().takeRetained(bytes);
    } else {
      services.budget().state().take(bytes);
    }
  }

  private void append(LogRecord record, boolean wasAbsent, MessageLog.AppendListener stored) {
    if (services.log().isPresent()) {
      services.log().get().appendChange(record, wasAbsent, Durability.MEMORY, stored);
    } else {
      stored.appended(Durability.MEMORY);
    }
  }

  /** Replays a put, or a removal if the value is null. */
  synchronized void recover(String key, @Nullable Message value) {
    Message before = value == null ? entries.remove(key) : entries.put(key, value);
    count(key, before, value);
    take((value == null ? 0 : cost(key, value)) - (before == null ? 0 : cost(key, before)));
    if (value == null && before != null) {
      whenRemoved.accept(key);
    }
  }

  /** Appends the next slice of entries after a key; returns its last key, or null at the end. */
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
