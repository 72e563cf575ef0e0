package io.blipmq.core.admin;

import io.blipmq.api.BlipException;
import io.blipmq.api.Message;
import io.blipmq.core.registry.RecordedFuture;
import io.blipmq.core.registry.Registry;
import io.blipmq.core.topic.table.Table;
import java.util.Comparator;
import java.util.Optional;

/**
 * A table of short texts about jobs, which keeps only its latest entries. An entry is optional
 * knowledge: a broker without room for it goes on without it. Any thread.
 */
record RecentEntries(Registry registry, String name) {
  private static final int MIN_ENTRIES = 1_000;

  /** Every checkpoint repeats the entries. */
  private static final int MAX_ENTRIES = 100_000;

  /** An entry takes about 400 bytes, so a full table takes a fortieth of the memory limit. */
  private static final long LIMIT_BYTES_PER_ENTRY = 16 << 10;

  int capacity() {
    long limitBytes = registry.services().budget().limitBytes();
    return Math.clamp(limitBytes / LIMIT_BYTES_PER_ENTRY, MIN_ENTRIES, MAX_ENTRIES);
  }

  Optional<String> get(String key) {
    return Optional.ofNullable(table().get(key)).map(Message::text);
  }

  /** Adds or replaces an entry, and returns the future of its record. */
  RecordedFuture put(String key, String text) {
    Table table = table();
    int excess = table.entries().size() - capacity();
    if (excess >= capacity() / 100) {
      // Remove many at once, because finding the oldest reads all entries.
      table.entries().entrySet().stream()
          .sorted(Comparator.comparingLong(entry -> entry.getValue().createdMillis()))
          .limit(excess)
          .forEach(oldest -> table.remove(oldest.getKey(), Table.NOBODY));
    }
    var recorded = new RecordedFuture();
    try {
      table.put(
          key, Message.builder(text).createdMillis(registry.services().millis()).build(), recorded);
    } catch (BlipException.QueueFull e) {
      recorded.failed(e);
    }
    return recorded;
  }

  void remove(String key) {
    table().remove(key, Table.NOBODY);
  }

  private Table table() {
    return registry.tables().table(name);
  }
}
