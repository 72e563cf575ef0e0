package io.blipmq.core.admin;

import io.blipmq.api.BlipException;
import io.blipmq.api.Confirmation;
import io.blipmq.api.JobId;
import io.blipmq.api.KeptResults;
import io.blipmq.api.Message;
import io.blipmq.core.delay.DelayedMessages;
import io.blipmq.core.registry.RecordedFuture;
import io.blipmq.core.registry.Registry;
import java.util.ArrayList;
import java.util.List;
import java.util.function.BooleanSupplier;

/**
 * Remembers the last jobs that were canceled while they were delayed. They have no offset, so no
 * group can record their outcome. For threads that may wait for the log.
 *
 * <p>A job's entry is written after its cancellation is stored, but the callers that wait for the
 * job are woken before that. So the job is marked in memory from before its cancellation until it
 * has its entry.
 */
record CanceledDelays(Registry registry) {
  /** Returns whether a job that is neither delayed nor in its topic was canceled. */
  boolean contains(String topic, JobId id) {
    String name = name(topic, id);
    return registry.services().observers().isCanceling(name) || entries().get(name).isPresent();
  }

  /**
   * Runs a job's cancellation, which must wait for the log, and remembers the job if it succeeds.
   */
  boolean cancel(String topic, JobId id, BooleanSupplier cancellation) {
    String name = name(topic, id);
    registry.services().observers().countCanceling(name, 1);
    try {
      boolean canceled = cancellation.getAsBoolean();
      if (canceled && entries().get(name).isEmpty()) {
        await(entries().put(name, ""));
      }
      return canceled;
    } finally {
      registry.services().observers().countCanceling(name, -1);
    }
  }

  /** Cancels a topic's delayed messages with a key, and returns how many there were. */
  long cancelAll(String topic, String key) {
    List<String> marked = new ArrayList<>();
    List<String> canceled = new ArrayList<>();
    List<RecordedFuture> records = new ArrayList<>();
    try {
      registry
          .delayed()
          .list(topic, key, -1, -1, Integer.MAX_VALUE)
          .forEach(waiting -> {
            boolean remembers = hasId(waiting.message()) && marked.size() < entries().capacity();
            if (remembers) {
              marked.add(name(topic, id(waiting)));
              registry.services().observers().countCanceling(marked.getLast(), 1);
            }
            var recorded = new RecordedFuture();
            if (registry.delayed().cancel(waiting, recorded)) {
              records.add(recorded);
              canceled.addAll(remembers ? List.of(marked.getLast()) : List.of());
            }
          });
      records.forEach(recorded -> recorded.await());
      canceled.stream().map(name -> entries().put(name, "")).toList().forEach(this::await);
      return records.size();
    } finally {
      marked.forEach(name -> registry.services().observers().countCanceling(name, -1));
    }
  }

  /** Spares programs that cancel plain timers at a high rate a second record for each. */
  private static boolean hasId(Message message) {
    return KeptResults.isWanted(message)
        || message.headers().get(JobId.NONCE).isPresent()
        || message.headers().get(Message.DEDUP_ID).isPresent();
  }

  static JobId id(DelayedMessages.Waiting job) {
    return JobId.of(job.message(), 0, Confirmation.UNKNOWN_OFFSET);
  }

  private void await(RecordedFuture entry) {
    try {
      entry.await();
    } catch (BlipException.QueueFull | BlipException.StorageFull e) {
      // The cancellation is stored already. The job's status may then be unknown.
    }
  }

  private static String name(String topic, JobId id) {
    return topic + "/" + id.text();
  }

  private RecentEntries entries() {
    return new RecentEntries(registry, "delayed/canceled");
  }
}
