package io.blipmq.core.admin;

import io.blipmq.api.BlipException;
import io.blipmq.api.Confirmation;
import io.blipmq.api.JobId;
import io.blipmq.api.KeptResults;
import io.blipmq.api.Message;
import io.blipmq.core.registry.RecordedFuture;
import io.blipmq.core.registry.Registry;
import io.blipmq.core.topic.delay.DelayedMessages;
import java.util.ArrayList;
import java.util.List;

/**
 * Cancels delayed jobs, and remembers the last ones. They have no offset, so no group can record
 * their outcome. An instance serves one request, on a thread that may wait for the log.
 *
 * <p>A job's entry is written after its cancellation is stored, but the callers that wait for the
 * job are woken before that. So the job is marked in memory from before its cancellation until it
 * has its entry.
 */
final class CanceledDelays implements AutoCloseable {
  private final Registry registry;
  private final List<String> marked = new ArrayList<>();
  private final List<String> canceled = new ArrayList<>();

  CanceledDelays(Registry registry) {
    this.registry = registry;
  }

  /** Returns whether a job that is neither delayed nor in its topic was canceled. */
  boolean contains(String topic, JobId id) {
    String name = name(topic, id);
    return registry.services().observers().isCanceling(name) || entries().get(name).isPresent();
  }

  /**
   * Cancels a job; returns false if it is gone or just becoming due. Every cancellation of a
   * delayed message comes here.
   *
   * @param ids the ids under which {@link #remember} keeps the job
   */
  boolean cancel(DelayedMessages.Waiting job, List<JobId> ids, RecordedFuture recorded) {
    List<String> names = ids.stream().map(id -> name(job.topic(), id)).distinct().toList();
    names.forEach(name -> registry.services().observers().countCanceling(name, 1));
    marked.addAll(names);
    boolean done = registry.delayed().cancel(job, recorded);
    canceled.addAll(done ? names : List.of());
    return done;
  }

  /**
   * Writes the entries of the canceled jobs. Call it once their cancellations are stored.
   *
   * @param renew whether to write an entry again that exists
   */
  void remember(boolean renew) {
    canceled.stream()
        .filter(name -> renew || entries().get(name).isEmpty())
        .map(name -> entries().put(name, ""))
        .toList()
        .forEach(this::await);
  }

  @Override
  public void close() {
    marked.forEach(name -> registry.services().observers().countCanceling(name, -1));
  }

  /** Cancels a topic's delayed messages with a key, and returns how many there were. */
  long cancelAll(String topic, String key) {
    List<RecordedFuture> records = new ArrayList<>();
    registry
        .delayed()
        .list(topic, key, -1, -1, Integer.MAX_VALUE)
        .forEach(job -> {
          boolean remembers = hasId(job.message()) && marked.size() < entries().capacity();
          var recorded = new RecordedFuture();
          if (cancel(job, remembers ? List.of(id(job)) : List.of(), recorded)) {
            records.add(recorded);
          }
        });
    records.forEach(recorded -> recorded.await());
    remember(true);
    return records.size();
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
