package io.blipmq.core.topic;

import io.blipmq.api.BlipException;
import io.blipmq.api.internal.GuardedBy;
import io.blipmq.core.port.LogPage;
import io.blipmq.core.port.MessageLog.PageListener;
import io.blipmq.core.runtime.Timeout;
import io.blipmq.core.runtime.TimerWheel;
import java.util.ArrayDeque;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.LongSupplier;
import org.jspecify.annotations.Nullable;

/**
 * Paces the reads from the log that no client waits for. Any thread.
 *
 * <p>The broker's maintenance starts the queued tasks. They read in small batches, and each batch
 * is followed by a pause as long as it took, within limits. So a consumer's page waits for one
 * batch at most. No timer runs while no task is queued.
 *
 * <p>Urgent tasks and the others take turns. A start can queue a task for every cursor, and those
 * must not hold up the few that keep the log from filling.
 */
public final class PacedReads extends Timeout {
  private static final int MAX_BATCH_TASKS = 16;
  private static final int MAX_BATCH_BYTES = 1 << 20;
  private static final long MIN_PAUSE_NANOS = 10_000_000;

  /** A batch can take hours if the machine is suspended meanwhile. */
  private static final long MAX_PAUSE_NANOS = 2_000_000_000;

  /** A batch may take this fraction of the memory for pages. */
  private static final int BUDGET_DIVISOR = 4;

  /** One read. It must not keep the page. */
  public interface Task {
    /** Returns what to read now, in at most this many bytes; null if that is no longer needed. */
    SharedPages.@Nullable Request request(int maxBytes);

    /** Receives the page that begins at an offset. */
    void read(long from, LogPage page);

    /** Called instead of {@link #read} if the log could not be read. */
    void failed();
  }

  private final PageBudget pages;
  private final TimerWheel timers;
  private final LongSupplier nanos;

  @GuardedBy("this")
  private ArrayDeque<Task> urgent = new ArrayDeque<>(0);

  @GuardedBy("this")
  private ArrayDeque<Task> others = new ArrayDeque<>(0);

  @GuardedBy("this")
  private boolean urgentsTurn;

  /** Whether a batch is under way or scheduled. */
  @GuardedBy("this")
  private boolean running;

  /** The unanswered reads of the batch, plus one while it is being requested. */
  @GuardedBy("this")
  private int unanswered;

  @GuardedBy("this")
  private long batchBeganNanos;

  PacedReads(PageBudget pages, TimerWheel timers, LongSupplier nanos) {
    this.pages = pages;
    this.timers = timers;
    this.nanos = nanos;
  }

  /** Queues a task, which must not be queued already. */
  public synchronized void add(Task task, boolean isUrgent) {
    (isUrgent ? urgent : others).addLast(task);
  }

  /** Starts the queued tasks, unless they are running. Call it on the timer's thread. */
  public void round() {
    if (start()) {
      fire();
    }
  }

  private synchronized boolean start() {
    if (running || (urgent.isEmpty() && others.isEmpty())) {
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
        SharedPages.Request request = task.request(max);
        if (request != null) {
          bytes += request.maxBytes();
          new Read(task, request).begin();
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
    urgentsTurn = others.isEmpty() || (!urgentsTurn && !urgent.isEmpty());
    return (urgentsTurn ? urgent : others).pollFirst();
  }

  private synchronized void asked() {
    unanswered++;
  }

  private synchronized void answered() {
    if (--unanswered > 0) {
      return;
    }
    running = false;
    if (urgent.isEmpty() && others.isEmpty()) {
      // A deque never shrinks its array.
      urgent = new ArrayDeque<>(0);
      others = new ArrayDeque<>(0);
    } else {
      long now = nanos.getAsLong();
      timers.schedule(
          this, now + Math.clamp(now - batchBeganNanos, MIN_PAUSE_NANOS, MAX_PAUSE_NANOS));
      running = true;
    }
  }

  private final class Read implements PageListener {
    private final Task task;
    private final SharedPages.Request request;
    private final AtomicBoolean ended = new AtomicBoolean();

    Read(Task task, SharedPages.Request request) {
      this.task = task;
      this.request = request;
    }

    void begin() {
      asked();
      pages.take(request.maxBytes());
      try {
        LogPage shared = pages.shared().find(request);
        if (shared == null) {
          pages.shared().read(request, this);
        } else {
          read(shared);
        }
      } catch (RuntimeException | Error e) {
        // The next batch waits for every answer.
        end(task::failed);
        throw e;
      }
    }

    @Override
    public void read(LogPage page) {
      end(() -> task.read(request.from(), page));
    }

    @Override
    public void failed(BlipException reason) {
      end(task::failed);
    }

    private void end(Runnable answer) {
      if (ended.getAndSet(true)) {
        return;
      }
      try {
        answer.run();
      } finally {
        pages.take(-request.maxBytes());
        answered();
      }
    }
  }
}
