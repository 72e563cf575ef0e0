package io.blipmq.journal;

import io.blipmq.api.BlipException;
import io.blipmq.core.port.LogRecord;
import io.blipmq.core.port.MessageLog;
import io.blipmq.journal.format.RecordEncoder;
import java.util.List;
import java.util.Optional;

/**
 * Holds appended records until the writer takes them. One batch fills while the writer has the
 * other, so taking all waiting records is one swap, and the lock is held for only a few stores.
 *
 * <p>The memory limit counts every record that was offered and not yet {@link #release released},
 * but refuses only records with messages. The small records of the broker's own state are always
 * accepted, because publishers do not control their number.
 *
 * <p>Any thread may call {@link #offer}; only the writer calls the other methods, unless noted.
 *
 * <p>A queue with an entry object for each record would create garbage, and its atomic operation
 * would cost as much as the short lock.
 */
final class AppendQueue {
  private final long limitBytes;
  private final SpaceLimit space;
  private final long spinNanos;
  private AppendBatch filling = new AppendBatch();
  private long outstandingBytes;

  /** Whether the journal's thread has been asked to write the waiting records. */
  private boolean wakeRequested;

  private boolean closed;

  /**
   * Written under the lock and read without it: tells a spinning writer that records are waiting.
   */
  private volatile boolean filled;

  /**
   * Creates a queue for at most {@code limitBytes} of payload.
   *
   * @param space the limit on disk space
   * @param spinNanos how long the writer spins before it parks; if every append waits for the disk,
   *     waking a thread costs as much as a tenth of the sync
   */
  AppendQueue(long limitBytes, SpaceLimit space, long spinNanos) {
    this.space = space;
    this.limitBytes = limitBytes;
    this.spinNanos = spinNanos;
  }

  /**
   * Queues a record, or returns the reason for refusing it.
   *
   * @param here whether the caller will call {@link JournalWriter#writeHere}, so that a small batch
   *     need not wake the journal's thread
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
      Optional<BlipException> full =
          space.refuse(record, outstandingBytes, payload, listener.margin());
      if (full.isPresent()) {
        return full;
      }
      filling.add(record, payload, synced, listener);
      outstandingBytes += payload;
      if (filling.size() == 1) {
        filled = true;
      }
      if (!here || !filling.isQuick()) {
        wakeThread();
      }
    }
    return Optional.empty();
  }

  /** Queues records as a unit, ignoring the limits; returns false if the queue is closed. */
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
    wakeThread();
    return true;
  }

  /** Waits for work for the journal's thread; returns false once the queue is closed and empty. */
  boolean await() {
    spin();
    synchronized (this) {
      while (!wakeRequested && !closed) {
        try {
          wait();
        } catch (InterruptedException e) {
          // Only close() ends this thread, after the queued records are written.
        }
      }
      boolean work = wakeRequested || filling.size() > 0;
      wakeRequested = false;
      return work;
    }
  }

  /** Wakes the journal's thread to write the waiting records. Any thread. */
  synchronized void wakeThread() {
    if (!wakeRequested) {
      wakeRequested = true;
      notifyAll();
    }
  }

  /** Swaps an empty batch for the waiting one, which may be empty too. */
  AppendBatch poll(AppendBatch empty) {
    if (!filled) {
      return empty;
    }
    synchronized (this) {
      return swap(empty);
    }
  }

  /** Like {@link #poll}, but only if the batch is quick to write and fits into {@code bytes}. */
  AppendBatch pollQuick(AppendBatch empty, long bytes) {
    synchronized (this) {
      return filling.isQuick() && filling.storedBytes() <= bytes ? swap(empty) : empty;
    }
  }

  /** Returns whether records are waiting. Takes no lock. */
  boolean isFilled() {
    return filled;
  }

  private AppendBatch swap(AppendBatch empty) {
    AppendBatch taken = filling;
    filling = empty;
    filled = false;
    wakeRequested = false;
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

  /** Frees the memory of records that have been stored or refused. */
  synchronized void release(long bytes) {
    outstandingBytes -= bytes;
  }

  /** Runs a change atomically if no record is waiting; returns whether it ran. */
  synchronized boolean ifEmpty(Runnable change) {
    if (filling.size() > 0) {
      return false;
    }
    change.run();
    return true;
  }

  /** Refuses further records. Queued ones are still handed to the writer. Any thread. */
  synchronized void close() {
    closed = true;
    filled = true;
    notifyAll();
  }
}
