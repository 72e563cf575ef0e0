package io.blipmq.journal;

import io.blipmq.api.BlipException;
import io.blipmq.core.port.LogRecord;
import io.blipmq.core.port.MessageLog;
import io.blipmq.journal.format.RecordEncoder;
import java.util.List;
import java.util.Optional;

/**
 * Where appended records wait for the writer: two batches, one that fills while the writer has the
 * other, so that taking all that wait is one swap, and the time under the lock is a few stores.
 *
 * <p>The memory bound covers everything offered and not yet {@link #release released}. It applies
 * to what carries messages; the small records that keep the broker's own state are always taken, as
 * their number follows the engine's and not the publishers'.
 *
 * <p>{@link #offer} may be called by any thread, the rest by the writer alone.
 *
 * <p>A queue with an entry object for each record would make garbage, and its atomic operation
 * would cost as much as the short lock.
 */
final class AppendQueue {
  private final long limitBytes;
  private final SpaceLimit space;
  private final long spinNanos;
  private AppendBatch filling = new AppendBatch();
  private long outstandingBytes;

  /** Whether the journal's thread has to see to what waits. */
  private boolean threadCalled;

  private boolean closed;

  /** Written under the lock, read without: the spinning writer's hint that taking may succeed. */
  private volatile boolean filled;

  /**
   * A queue for at most so many bytes of payload.
   *
   * @param space what it may take on disk
   * @param spinNanos how long the writer looks for more before it parks: where every append waits
   *     for a disk, waking a thread costs as much as a tenth of the sync
   */
  AppendQueue(long limitBytes, SpaceLimit space, long spinNanos) {
    this.space = space;
    this.limitBytes = limitBytes;
    this.spinNanos = spinNanos;
  }

  /**
   * Takes a record, or says why not.
   *
   * @param here whether the caller comes back for {@link JournalWriter#writeHere}, so that the
   *     journal's thread need not wake up for what is stored quickly
   */
  Optional<BlipException> offer(
      LogRecord record,
      int payload,
      boolean synced,
      MessageLog.AppendListener listener,
      boolean here) {
    synchronized (this) {
      if (closed) {
        return Optional.of(
            new BlipException.ShuttingDown("the journal is closed; connect again later"));
      }
      if (outstandingBytes > 0
          && outstandingBytes + payload > limitBytes
          && SpaceLimit.carriesMessages(record)) {
        return Optional.of(
            new BlipException.QueueFull(
                "the journal has %d bytes waiting for the disk and takes at most %d; slow down, or"
                        .formatted(outstandingBytes, limitBytes)
                    + " use a faster disk or another fsync policy"));
      }
      Optional<BlipException> full = space.refuse(record, outstandingBytes, payload);
      if (full.isPresent()) {
        return full;
      }
      filling.add(record, payload, synced, listener);
      outstandingBytes += payload;
      if (filling.size() == 1) {
        filled = true;
      }
      if (!here || !filling.isQuick()) {
        callThread();
      }
    }
    return Optional.empty();
  }

  /** Takes records as a unit, whatever the limits say; false if the queue is closed. */
  synchronized boolean offerAgreed(List<LogRecord> records, MessageLog.AppendListener listener) {
    if (closed) {
      return false;
    }
    for (LogRecord record : records) {
      int payload = (int) RecordEncoder.bytes(record);
      filling.add(record, payload, false, listener);
      outstandingBytes += payload;
    }
    filled = true;
    callThread();
    return true;
  }

  /** Waits until there is work for the journal's thread; false if none will come any more. */
  boolean await() {
    spin();
    synchronized (this) {
      while (!threadCalled && !closed) {
        try {
          wait();
        } catch (InterruptedException e) {
          // Nobody ends the thread that way: the queue's close does, after what it has taken.
        }
      }
      boolean work = threadCalled || filling.size() > 0;
      threadCalled = false;
      return work;
    }
  }

  /** Has the journal's thread see to what waits. Any thread. */
  synchronized void callThread() {
    if (!threadCalled) {
      threadCalled = true;
      notifyAll();
    }
  }

  /** Swaps an empty batch for all that wait, which may be none. */
  AppendBatch poll(AppendBatch empty) {
    if (!filled) {
      return empty;
    }
    synchronized (this) {
      return swap(empty);
    }
  }

  /** The same if what waits is stored quickly and fits into so many bytes. */
  AppendBatch pollQuick(AppendBatch empty, long bytes) {
    synchronized (this) {
      return filling.isQuick() && filling.storedBytes() <= bytes ? swap(empty) : empty;
    }
  }

  /** Whether something waits. Takes no lock. */
  boolean isFilled() {
    return filled;
  }

  private AppendBatch swap(AppendBatch empty) {
    AppendBatch taken = filling;
    filling = empty;
    filled = false;
    threadCalled = false;
    return taken;
  }

  private void spin() {
    if (spinNanos > 0 && !filled) {
      long start = System.nanoTime();
      while (!filled && System.nanoTime() - start < spinNanos) {
        Thread.onSpinWait();
      }
    }
  }

  /** So many bytes are stored or refused, and no longer in memory on the journal's account. */
  synchronized void release(long bytes) {
    outstandingBytes -= bytes;
  }

  /** Runs a change that must not lie between an offer and the ones before it. */
  synchronized boolean ifEmpty(Runnable change) {
    if (filling.size() > 0) {
      return false;
    }
    change.run();
    return true;
  }

  /** Takes nothing more; what was taken is still handed out. Any thread. */
  synchronized void close() {
    closed = true;
    filled = true;
    notifyAll();
  }
}
