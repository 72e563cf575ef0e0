package io.blipmq.core.waiting;

import io.blipmq.api.BlipException;
import io.blipmq.api.Message;
import io.blipmq.core.port.LogPage;
import io.blipmq.core.port.MessageLog;
import io.blipmq.core.timer.Timeout;
import io.blipmq.core.topic.Chunk;
import io.blipmq.core.topic.EngineServices;
import io.blipmq.core.topic.Partition;
import java.util.concurrent.Executor;
import org.jspecify.annotations.Nullable;

/**
 * Reads a cursor's waiting messages again, one batch at a time, from memory if the partition still
 * has them there. Guarded by the subscription's lock. Its timer retries after a failed read.
 *
 * <p>The reader keeps no page and no list of requests. It asks its {@link Demand} what to read, and
 * offers it everything that arrives. So a purge or a settlement during a read needs no care.
 */
public final class PositionReader extends Timeout {
  /** Returned instead of an offset if nothing is to be read. */
  public static final long NONE = Long.MAX_VALUE;

  private static final int MAX_BATCH = 256;

  /** Reading this many unwanted messages is taken to cost less than another request. */
  private static final int MAX_GAP = 64;

  private static final int PAGE_BYTES = 256 << 10;
  private static final long RETRY_NANOS = 1_000_000_000;

  /** Decides which messages are read, and receives them. Called under the subscription's lock. */
  public interface Demand {
    /** Returns the offset to read now, or {@link #NONE}. */
    long first();

    /** Returns the first wanted offset of a range, or {@link #NONE}. The end is exclusive. */
    long next(long from, long to);

    /**
     * Offers a message, which may not be wanted.
     *
     * @param deadlineNanos when its TTL ends; 0 for never
     * @param first whether the read was for this message, so that it must not be left for later
     */
    void offer(long offset, Message message, long deadlineNanos, boolean first);

    /** Reports that the journal no longer has a message. */
    void missing(long offset);

    /** Reports the first of a series of failed reads. */
    void unreadable(long offset, BlipException reason);

    /** Reports that the reader has finished a batch, or has found nothing to read. */
    void finished();
  }

  private final Partition partition;
  private final EngineServices services;
  private final Executor locked;
  private final Demand demand;
  private boolean busy;
  private boolean failing;
  private boolean closed;

  /** Creates a reader. {@code locked} runs a task under the lock, but never within another one. */
  public PositionReader(
      Partition partition, EngineServices services, Executor locked, Demand demand) {
    this.partition = partition;
    this.services = services;
    this.locked = locked;
    this.demand = demand;
  }

  /** Returns whether a batch is being read; {@link Demand#finished} then follows. */
  public boolean isBusy() {
    return busy;
  }

  /** Reads the next batch once the current operation has ended, unless one is being read. */
  public void start() {
    if (!busy) {
      busy = true;
      run(this::read);
    }
  }

  /** Stops reading for good. */
  public void close() {
    closed = true;
    services.timers().cancel(this);
  }

  private void run(Runnable task) {
    locked.execute(() -> {
      if (!closed) {
        task.run();
      }
    });
  }

  private void read() {
    long from = demand.first();
    if (from == NONE) {
      finish();
      return;
    }
    long to = endOfBatch(from);
    if (offer(partition.resume(from).chunk(), from, to)) {
      finish();
      return;
    }
    partition.read(
        from,
        to,
        0,
        PAGE_BYTES,
        new MessageLog.PageListener() {
          @Override
          public void read(LogPage page) {
            run(() -> arrived(page, from, to));
          }

          @Override
          public void failed(BlipException reason) {
            run(() -> retryLater(from, reason));
          }
        });
  }

  private long endOfBatch(long from) {
    long end = from + 1;
    for (int i = 1; i < MAX_BATCH; i++) {
      long next = demand.next(end, end + MAX_GAP);
      if (next == NONE) {
        break;
      }
      end = next + 1;
    }
    return end;
  }

  private void arrived(LogPage page, long from, long to) {
    if (!offer(partition.chunks(page), from, to)) {
      demand.missing(from);
    }
    finish();
  }

  /** Offers the messages of a range; returns whether its first one was among them. */
  private boolean offer(@Nullable Chunk first, long from, long to) {
    boolean found = false;
    for (Chunk chunk = first; chunk != null && chunk.base() < to; chunk = chunk.next()) {
      for (long at = Math.max(from, chunk.base()); at < Math.min(to, chunk.end()); at++) {
        Message message = chunk.message(at);
        if (message != null) {
          found |= at == from;
          demand.offer(at, message, chunk.deadline(at), at == from);
        }
      }
    }
    return found;
  }

  private void finish() {
    busy = false;
    failing = false;
    demand.finished();
  }

  private void retryLater(long offset, BlipException reason) {
    if (!failing) {
      failing = true;
      demand.unreadable(offset, reason);
    }
    services.timers().schedule(this, services.nanos() + RETRY_NANOS);
  }

  @Override
  protected void fire() {
    run(this::read);
  }
}
