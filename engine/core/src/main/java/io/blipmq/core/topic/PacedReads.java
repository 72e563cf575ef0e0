package io.blipmq.core.topic;

import io.blipmq.api.internal.GuardedBy;
import io.blipmq.core.port.LogPage;
import io.blipmq.core.runtime.Timeout;
import io.blipmq.core.runtime.TimerWheel;
import io.blipmq.core.topic.memory.PageBudget;
import java.util.ArrayDeque;
import java.util.LinkedHashMap;
import java.util.Queue;
import java.util.SequencedMap;
import java.util.function.LongSupplier;
import org.jspecify.annotations.Nullable;

/**
 * Paces the reads from the log that no client waits for. Any thread.
 *
 * <p>The broker's maintenance starts the queued tasks. They read in small batches, and each batch
 * is followed by a pause as long as it took, within limits. So a consumer's page waits for one
 * batch at most. No timer runs while no task is queued.
 *
 * <p>The kinds of tasks take turns. A start can queue a task for every cursor, and those must not
 * hold up the few that keep the log from filling.
 */
public final class PacedReads extends Timeout {
  private static final int MAX_BATCH_TASKS = 16;
  private static final int MAX_BATCH_BYTES = 1 << 20;
  private static final long MIN_PAUSE_NANOS = 10_000_000;

  /** A batch can take hours if the machine is suspended meanwhile. */
  private static final long MAX_PAUSE_NANOS = 2_000_000_000;

  /** A batch may take this fraction of the memory for pages. */
  private static final int BUDGET_DIVISOR = 4;

  /** The tasks of one kind wait in their own queue. */
  public enum Kind {
    /** The first messages of a backlog that is long, or whose deadline has passed. */
    URGENT_BACKLOG,
    RETENTION,
    OTHER_BACKLOG
  }

  /** One read. It must not keep the page. */
  public interface Task {
    /** Returns what to read now, in at most this many bytes; null if that is no longer needed. */
    @Nullable PageRequest request(int maxBytes);

    /** Receives the page that begins at an offset. */
    void read(long from, LogPage page);

    /** Called instead of {@link #read} if the log could not be read. */
    void failed();
  }

  private final LogReads reads;
  private final PageBudget pages;
  private final TimerWheel timers;
  private final LongSupplier nanos;

  /** The queues that have tasks. The first has the next turn. */
  @GuardedBy("this")
  private final SequencedMap<Kind, Queue<Task>> queues = new LinkedHashMap<>();

  /** Whether a batch is under way or scheduled. */
  @GuardedBy("this")
  private boolean running;

  /** The unanswered reads of the batch, plus one while it is being requested. */
  @GuardedBy("this")
  private int unanswered;

  @GuardedBy("this")
  private long batchBeganNanos;

  PacedReads(LogReads reads, PageBudget pages, TimerWheel timers, LongSupplier nanos) {
    this.reads = reads;
    this.pages = pages;
    this.timers = timers;
    this.nanos = nanos;
  }

  /** Queues a task, which must not be queued already. */
  public synchronized void add(Task task, Kind kind) {
    queues.computeIfAbsent(kind, absent -> new ArrayDeque<>()).add(task);
  }

  synchronized int queued(Kind kind) {
    Queue<Task> queue = queues.get(kind);
    return queue == null ? 0 : queue.size();
  }

  /** Starts the queued tasks, unless they are running. Call it on the timer's thread. */
  public void round() {
    if (start()) {
      fire();
    }
  }

  private synchronized boolean start() {
    if (running || queues.isEmpty()) {
      return false;
    }
    running = true;
    return true;
  }

  @Override
  protected void fire() {
    beginBatch();
    try {
      int max = Math.clamp(pages.limitBytes() / BUDGET_DIVISOR, 1, MAX_BATCH_BYTES);
      int bytes = 0;
      for (int i = 0; i < MAX_BATCH_TASKS && bytes < max && !pages.isExhausted(); i++) {
        Task task = next();
        if (task == null) {
          break;
        }
        PageRequest request = task.request(max);
        if (request != null) {
          bytes += request.maxBytes();
          begin(task, request);
        }
      }
    } finally {
      answered();
    }
  }

  private synchronized void beginBatch() {
    batchBeganNanos = nanos.getAsLong();
    unanswered = 1;
  }

  private synchronized @Nullable Task next() {
    if (queues.isEmpty()) {
      return null;
    }
    Kind kind = queues.firstEntry().getKey();
    Queue<Task> queue = queues.firstEntry().getValue();
    Task task = queue.poll();
    if (queue.isEmpty()) {
      queues.remove(kind);
    } else {
      queues.putLast(kind, queue);
    }
    return task;
  }

  private synchronized void asked() {
    unanswered++;
  }

  private synchronized void answered() {
    if (--unanswered > 0) {
      return;
    }
    running = false;
    if (!queues.isEmpty()) {
      long now = nanos.getAsLong();
      timers.schedule(
          this, now + Math.clamp(now - batchBeganNanos, MIN_PAUSE_NANOS, MAX_PAUSE_NANOS));
      running = true;
    }
  }

  private void begin(Task task, PageRequest request) {
    asked();
    pages.take(request.maxBytes());
    try {
      reads.whenDone(
          reads.read(request),
          page -> end(request, () -> task.read(request.from(), page)),
          reason -> end(request, task::failed));
    } catch (RuntimeException | Error e) {
      // The next batch waits for every answer.
      end(request, task::failed);
      throw e;
    }
  }

  private void end(PageRequest request, Runnable answer) {
    try {
      answer.run();
    } finally {
      pages.take(-request.maxBytes());
      answered();
    }
  }
}
