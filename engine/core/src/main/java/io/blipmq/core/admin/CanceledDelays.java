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
  private static final int MAX_ENTRIES = 1_000;

  boolean contains(String topic, JobId id) {
    return table().get(topic + "/" + id.text()) != null;
  }

  void add(String topic, JobId id) {
    Table table = table();
    while (table.entries().size() >= MAX_ENTRIES) {
      table.entries().entrySet().stream()
          .min(Comparator.comparingLong(entry -> entry.getValue().createdMillis()))
          .ifPresent(oldest -> table.remove(oldest.getKey(), Table.NOBODY));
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
