package io.blipmq.journal;

import io.blipmq.api.BlipException;
import io.blipmq.api.spi.Logger;
import io.blipmq.core.port.LogRecord;
import io.blipmq.core.port.MessageLog;
import io.blipmq.journal.format.RecordEncoder;
import java.util.List;
import java.util.Optional;
import java.util.function.LongSupplier;
import org.jspecify.annotations.Nullable;

/**
 * Holds appended records until the writer takes them. One batch fills while the writer has the
 * other, so taking all waiting records is one swap, and the lock is held for only a few stores.
 *
 * <p>Three rules bound its memory while the disk is slow:
 *
 * <ul>
 *   <li>Records with messages are refused beyond a limit, which counts every record that was
 *       offered and not yet {@link #release released}. The broker's memory limit counts them too.
 *   <li>Retained values that later ones replace are dropped; see {@link SupersededValues}.
 *   <li>The records of the broker's own state are accepted, because publishers do not control their
 *       number. But if too many of them wait for seconds, the queue is <em>stalled</em>: it refuses
 *       every record, as a full disk does, until the writer has taken the waiting ones.
 * </ul>
 *
 * <p>Any thread may call {@link #offer}; only the writer calls the other methods, unless noted.
 *
 * <p>A queue with an entry object for each record would create garbage, and its atomic operation
 * would cost as much as the short lock.
 */
@SuppressWarnings("NonAtomicVolatileUpdate") // the outstanding bytes change only under the lock
final class AppendQueue {
  private static final Logger LOG = Logger.of(AppendQueue.class);

  /** A burst of state, such as a checkpoint's, may exceed its limit for this long. */
  private static final long PATIENCE_NANOS = 2_000_000_000;

  /** The pause after a write of nothing but retained values at QoS 0, unless others arrive. */
  private static final long GATHER_MILLIS = 2;

  private final long limitBytes;
  private final long uncountedLimitBytes;
  private final LongSupplier nanos;
  private final SpaceLimit space;
  private final long spinNanos;
  private AppendBatch filling = new AppendBatch();

  /** Written under the lock. */
  private volatile long outstandingBytes;

  /** The size of the retained values in {@code filling} since superseded ones were last dropped. */
  private long retainedBytes;

  /** Whether {@code filling} has too much state, and since when. */
  private boolean crowded;

  private long crowdedNanos;

  /** Why every record is refused; null unless stalled. Written under the lock. */
  private volatile @Nullable BlipException stall;

  /**
   * The number of listeners that are being told of the stall. It lasts until they know, so that no
   * record is stored that depends on a refused one.
   */
  private int telling;

  /** Whether the journal's thread has been asked to write the waiting records. */
  private boolean wakeRequested;

  /** Whether the journal's thread is in that pause. */
  private boolean gathering;

  private boolean closed;

  /**
   * Written under the lock and read without it: tells a spinning writer that records are waiting.
   */
  private volatile boolean filled;

  /**
   * Creates an empty queue.
   *
   * @param space the limit on disk space
   * @param spinNanos how long the writer spins before it parks; if every append waits for the disk,
   *     waking a thread costs as much as a tenth of the sync
   */
  AppendQueue(JournalConfig config, SpaceLimit space, long spinNanos) {
    this.space = space;
    this.limitBytes = config.outstandingBytes();
    this.uncountedLimitBytes = Math.min(limitBytes, SupersededValues.MAX_UNCOUNTED_BYTES);
    this.nanos = config.nanos();
    this.spinNanos = spinNanos;
  }

  /**
   * Queues a record, or tells its listener why not.
   *
   * @param here whether the caller will call {@link JournalWriter#writeHere}, so that a small batch
   *     need not wake the journal's thread
   */
  void offer(
      LogRecord record,
      int payload,
      boolean synced,
      MessageLog.AppendListener listener,
      boolean here) {
    Optional<BlipException> refusal;
    boolean stalled;
    boolean wasStalled;
    synchronized (this) {
      wasStalled = stall != null;
      stalled = !closed && checkStall();
      refusal = stalled ? stall() : refusal(record, payload, listener);
      if (refusal.isEmpty()) {
        add(record, payload, synced, listener);
        if (!here || !filling.isQuick()) {
          wakeThread();
        }
        return;
      }
      telling += stalled ? 1 : 0;
    }
    try {
      listener.failed(refusal.get());
    } finally {
      if (stalled) {
        toldOfStall();
      }
    }
    if (stalled && !wasStalled) {
      LOG.error("event=journal_stalled reason=\"{}\"", refusal.get().getMessage());
    }
  }

  private Optional<BlipException> refusal(
      LogRecord record, int payload, MessageLog.AppendListener listener) {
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
    return space.refuse(record, outstandingBytes, payload, listener.margin());
  }

  private void add(
      LogRecord record, int payload, boolean synced, MessageLog.AppendListener listener) {
    filling.add(record, payload, synced, listener);
    outstandingBytes += payload;
    if (filling.size() == 1) {
      filled = true;
    }
    if (SupersededValues.isRetained(record)) {
      retainedBytes += SupersededValues.RECORD_BYTES + payload;
      // At half the limit, so that superseded values alone never crowd the queue.
      if (retainedBytes > uncountedLimitBytes / 2) {
        retainedBytes = 0;
        outstandingBytes -= filling.dropSuperseded();
      }
    }
  }

  /** Returns whether the queue is stalled. Reads the clock only while it is crowded. */
  private boolean checkStall() {
    if (stall != null) {
      return true;
    }
    boolean wasCrowded = crowded;
    crowded = filling.stateBytes() > uncountedLimitBytes;
    if (crowded && !wasCrowded) {
      crowdedNanos = nanos.getAsLong();
    } else if (crowded && nanos.getAsLong() - crowdedNanos >= PATIENCE_NANOS) {
      stall =
          new BlipException.StorageFull(
              ("the journal's disk has stalled: %d records wait for it, and they may use at most %d"
                      + " bytes of memory; check the disk; publishing resumes automatically")
                  .formatted(filling.size(), uncountedLimitBytes));
    }
    return stall != null;
  }

  private synchronized void toldOfStall() {
    telling--;
    endStall();
  }

  private void endStall() {
    if (stall != null && !crowded && telling == 0) {
      stall = null;
    }
  }

  /** Returns why every record is refused, if the queue is stalled. Any thread; takes no lock. */
  Optional<BlipException> stall() {
    return Optional.ofNullable(stall);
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

  /**
   * Waits for work for the journal's thread; returns false once the queue is closed and empty.
   *
   * @param gathers whether the last write had only retained values at QoS 0. Nobody waits for such
   *     records, so a stream of them could take a whole processor with tiny writes.
   */
  boolean await(boolean gathers) {
    if (gathers) {
      gather();
    } else {
      spin();
    }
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

  @SuppressWarnings("WaitNotInLoop") // an early end only shortens the pause
  private synchronized void gather() {
    gathering = !isUrgent() && !closed;
    try {
      if (gathering) {
        wait(GATHER_MILLIS);
      }
    } catch (InterruptedException e) {
      // Only close() ends this thread, after the queued records are written.
    }
    gathering = false;
  }

  private boolean isUrgent() {
    return filling.isPromised() || filling.syncWanted();
  }

  /** Wakes the journal's thread to write the waiting records. Any thread. */
  synchronized void wakeThread() {
    if (gathering ? isUrgent() : !wakeRequested) {
      gathering = false;
      notifyAll();
    }
    wakeRequested = true;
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

  /** Returns the size of the records that are not stored yet. Any thread; takes no lock. */
  long outstandingBytes() {
    return outstandingBytes;
  }

  /** Returns whether records are waiting. Takes no lock. */
  boolean isFilled() {
    return filled;
  }

  /** Returns the number of waiting records that somebody awaits. */
  synchronized int awaited() {
    return filling.awaited();
  }

  private AppendBatch swap(AppendBatch empty) {
    AppendBatch taken = filling;
    filling = empty;
    filled = false;
    wakeRequested = false;
    retainedBytes = 0;
    crowded = false;
    endStall();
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
