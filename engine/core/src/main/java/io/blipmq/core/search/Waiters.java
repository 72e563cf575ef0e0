package io.blipmq.core.search;

import io.blipmq.api.BlipException;
import io.blipmq.api.JobStatus;
import io.blipmq.core.runtime.Timeout;
import io.blipmq.core.topic.EngineServices;
import io.blipmq.core.topic.memory.MemoryBudget;
import io.blipmq.core.topic.memory.Share;
import java.util.HashMap;
import java.util.Map;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/**
 * A broker's watches, and the memory that they take. Any thread.
 *
 * <p>An owner may use at most seven times the memory that is still free. So it leaves an eighth for
 * the others even when it is alone, and busy owners converge on equal parts as their waiters end.
 *
 * <p>This object's monitor guards the whole package. A subscription may hold its lock when it
 * enters the monitor. Inside, only the locks of a partition and of the timers are taken.
 */
public final class Waiters {
  private static final int MAX_OWNED_PER_FREE_BYTE = 7;
  private static final long MIN_RECHECK_MILLIS = 1_000;

  /** Limits the periodic checks of all waiters together to 250 a second. */
  private static final long RECHECK_MILLIS_PER_WAITER = 4;

  /** Allows for the time that a due job needs to get its offset. */
  private static final long RELEASE_MILLIS = 5;

  private final EngineServices services;
  private final Map<String, TopicWaiters> topics = new HashMap<>();
  private final Map<Name, Watch> named = new HashMap<>();
  private final Map<String, Long> bytesByOwner = new HashMap<>();
  private long bytes;
  private int count;

  record Name(String owner, String name) {}

  public Waiters(EngineServices services) {
    this.services = services;
  }

  /** Opens a watch that ends when it is released. */
  public synchronized Watch open(String owner) {
    charge(owner, Watch.BYTES);
    return new Watch(this, owner, null).retain();
  }

  /** Opens or creates a watch that outlives its release by a minute. */
  public synchronized Watch open(String owner, String name) {
    return named
        .computeIfAbsent(
            new Name(owner, name),
            absent -> {
              charge(owner, 2 * Watch.BYTES);
              return new Watch(this, owner, absent);
            })
        .retain();
  }

  /** Returns the number of pending lookups. */
  public synchronized int count() {
    return count;
  }

  public synchronized long bytes() {
    return bytes;
  }

  void closed(String owner, @Nullable Name name) {
    named.remove(name);
    charge(owner, name == null ? -Watch.BYTES : -2 * Watch.BYTES);
  }

  /** Like consumers, waiters may use the margin above the limit. A negative number releases. */
  void charge(String owner, long more) {
    MemoryBudget budget = services.budget();
    long share = budget.bytes(Share.JOB_WAITERS);
    long owned = bytesByOwner.getOrDefault(owner, 0L);
    long free = share - bytes - more;
    if (more > 0 && (owned + more > MAX_OWNED_PER_FREE_BYTE * free || !budget.fitsMargin(more))) {
      throw new BlipException.QueueFull(
          "no memory for more lookups: %d are waiting, and use %d of at most %d bytes; this client has %d of those, and must leave some for others; ask for fewer at once, or raise memory_limit_bytes"
              .formatted(count, bytes, share, owned));
    }
    bytesByOwner.put(owner, owned + more);
    bytesByOwner.remove(owner, 0L);
    bytes += more;
    budget.take(more);
  }

  void add(Waiter waiter) {
    count++;
    topic(waiter).add(waiter);
  }

  void remove(Waiter waiter) {
    count--;
    cancel(waiter);
    if (topic(waiter).remove(waiter)) {
      topics.remove(waiter.topic);
      services.observers().remove(waiter.topic);
    }
  }

  /** Lets a waiter observe another topic. */
  void transfer(Waiter waiter, String topic) {
    remove(waiter);
    waiter.topic = topic;
    waiter.position = null;
    add(waiter);
  }

  TopicWaiters topic(Waiter waiter) {
    return topics.computeIfAbsent(
        waiter.topic,
        name -> {
          TopicWaiters created = new TopicWaiters(this);
          services.observers().put(name, created);
          return created;
        });
  }

  /** Schedules a check for the ends that settle nothing, such as an expiry or a deleted group. */
  void recheck(Waiter waiter, JobStatus status) {
    long millis = Math.max(MIN_RECHECK_MILLIS, count * RECHECK_MILLIS_PER_WAITER);
    if (status.state() == JobStatus.State.SCHEDULED && status.due().isPresent()) {
      // For an overdue job, the pause doubles with each check.
      long distance = Math.abs(status.due().get().toEpochMilli() - services.millis());
      millis = Math.min(millis, distance + RELEASE_MILLIS);
    }
    schedule(waiter, millis);
  }

  void schedule(Timeout timeout, long millis) {
    services.timers().schedule(timeout, services.nanos() + TimeUnit.MILLISECONDS.toNanos(millis));
  }

  void cancel(Timeout timeout) {
    services.timers().cancel(timeout);
  }
}
