package io.blipmq.core.admin;

import io.blipmq.api.BlipException;
import io.blipmq.api.JobId;
import io.blipmq.api.Message;
import io.blipmq.core.registry.RecordedFuture;
import io.blipmq.core.registry.Registry;
import io.blipmq.core.table.Table;
import java.util.Comparator;

/**
 * Remembers the last jobs that were canceled while they were delayed. They have no offset, so no
 * group can record their outcome. For threads that may wait for the log.
 */
record CanceledDelays(Registry registry) {
  private static final int MIN_ENTRIES = 1_000;

  /** Every checkpoint repeats the entries. */
  private static final int MAX_ENTRIES = 100_000;

  /** An entry takes about 400 bytes, so they all take a fortieth of the memory limit. */
  private static final long LIMIT_BYTES_PER_ENTRY = 16 << 10;

  boolean contains(String topic, JobId id) {
    return table().get(topic + "/" + id.text()) != null;
  }

  void add(String topic, JobId id) {
    Table table = table();
    long limitBytes = registry.services().budget().limitBytes();
    int max = Math.clamp(limitBytes / LIMIT_BYTES_PER_ENTRY, MIN_ENTRIES, MAX_ENTRIES);
    int excess = table.entries().size() - max;
    if (excess >= max / 100) {
      // Remove many at once, because finding the oldest reads all entries.
      table.entries().entrySet().stream()
          .sorted(Comparator.comparingLong(entry -> entry.getValue().createdMillis()))
          .limit(excess)
          .forEach(oldest -> table.remove(oldest.getKey(), Table.NOBODY));
    }
    try {
      var recorded = new RecordedFuture();
      table.put(
          topic + "/" + id.text(),
          Message.builder("").createdMillis(registry.services().millis()).build(),
          recorded);
      recorded.await();
    } catch (BlipException.QueueFull | BlipException.StorageFull e) {
      // The cancellation is stored already. The job's status is then unknown.
    }
  }

  private Table table() {
    return registry.tables().table("delayed/canceled");
  }
}
