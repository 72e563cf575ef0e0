package io.blipmq.journal;

import io.blipmq.api.BlipException;
import io.blipmq.api.Durability;
import io.blipmq.api.FsyncPolicy;
import io.blipmq.api.internal.Supervisor;
import io.blipmq.api.spi.Logger;
import io.blipmq.core.port.Heartbeat;
import io.blipmq.core.port.MessageLog;
import io.blipmq.journal.disk.Disk;
import io.blipmq.journal.disk.DiskFailures;
import io.blipmq.journal.disk.DiskFullException;
import io.blipmq.journal.format.RecordDescriptor;
import io.blipmq.journal.recovery.JournalHealth;
import io.blipmq.journal.segment.LogSegments;
import java.io.IOException;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.locks.LockSupport;
import java.util.concurrent.locks.ReentrantLock;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * Group commit: takes all waiting records, writes them, syncs as the policy requires, and notifies
 * the listeners in order. The next records accumulate meanwhile, so groups grow under load, and a
 * single append to an idle journal does not wait.
 *
 * <p>A group that nobody awaits is only written. The next sync covers it, at the latest that of the
 * {@link IntervalSync}.
 *
 * <p>The journal's thread does this. An event loop does it too, with {@link #writeHere}, for small
 * batches. Only one of them writes at a time.
 *
 * <p>A failure fails the whole group, rolls back its written part, and fails all later appends
 * until the log has recovered. Recovery happens only while the queue is empty, so that no append
 * from before the failure was reported is stored after the failed ones.
 *
 * <p>Writing on the event loop saves a lone publish two wake-ups, which take longer than the write.
 * But a write that stalls there stops all of the loop's connections. So an event loop never writes
 * during a sync, and only while writes follow each other so closely that the wake-ups matter.
 * Threads of a program that embeds the broker never write: an interrupt would close the segment's
 * channel, and other publishers' callbacks would run under the program's locks.
 */
final class JournalWriter implements Runnable {
  private static final Logger LOG = Logger.of(JournalWriter.class);

  /** The minimum time between two checks that the active segment's file still exists. */
  private static final long CHECK_NANOS = 1_000_000_000;

  /** A write that takes longer holds up the other connections of an event loop. */
  private static final long SLOW_NANOS = 1_000_000;

  /** An event loop may lose 1% of its time to slow writes, and 10 ms in a burst. */
  private static final long SLOW_SHARE = 100;

  private static final long MAX_SLOW_NANOS = 1_000_000_000;

  /** The journal is busy after this many writes that each ended soon after the previous one. */
  static final int BUSY_WRITES = 64;

  /** Each pause of this length takes back {@link #BUSY_WRITES} of those writes. */
  private static final long BUSY_GAP_NANOS = 10_000_000;

  /** So a journal that has been busy for a while stays busy through a collector's pause. */
  private static final int MAX_CLOSE_WRITES = 16 * BUSY_WRITES;

  /** Held by the thread that writes. Guards the fields below, unless they are thread-safe. */
  private final ReentrantLock writing = new ReentrantLock();

  final Heartbeat heartbeat = new Heartbeat();

  private final JournalConfig config;
  private final Disk disk;
  private final AppendQueue queue;
  private final SegmentWriter segments;
  private final ListenerFailures listeners;
  private final Runnable ending = this::end;
  private final Syncer syncer;
  private final Optional<IntervalSync> intervalSync;
  private final JournalHealth health;
  private final JournalCounters counters;
  private final Reserve reserve;
  private final LogSegments log;

  /** A group takes more records until it has this many; 0 if confirmations wait for no sync. */
  private final int syncRecords;

  /** Used only by the journal's thread. */
  private final GroupDelay delay;

  /** Whether the last group was synced, so that the next probably will be. */
  private boolean lastSynced = true;

  /** Whether the last group had more than retained values at QoS 0. */
  private volatile boolean lastPromised = true;

  /** Empty batches for the queue to fill. */
  private final Deque<AppendBatch> spares = new ArrayDeque<>();

  /** The batches that are being written, in order. */
  private final List<AppendBatch> group = new ArrayList<>();

  /** The failure of an event loop's write, which the journal's thread must handle. */
  private @Nullable Throwable leftFailure;

  /** Each slow write moves this time ahead; event loops stop writing while it is too far ahead. */
  private long slowUntilNanos;

  /** When the last write ended, and how many have followed each other closely until then. */
  private long wroteAtNanos;

  private int closeWrites;

  private long retryAtNanos;
  private long checkedAtNanos;

  /** The payload of the group's confirmed records, which the queue no longer counts. */
  private long confirmedBytes;

  private boolean spaceFound;

  JournalWriter(
      JournalConfig config,
      JournalContext context,
      SegmentWriter segments,
      ListenerFailures listeners) {
    this.listeners = listeners;
    this.config = config;
    checkedAtNanos = config.nanos().getAsLong();
    slowUntilNanos = checkedAtNanos;
    wroteAtNanos = checkedAtNanos;
    disk = context.disk();
    queue = context.queue();
    this.segments = segments;
    syncer = context.syncer();
    intervalSync = context.intervalSync();
    health = context.health();
    counters = context.counters();
    reserve = context.reserve();
    log = context.log();
    syncRecords = config.policy() instanceof FsyncPolicy.EveryN every ? every.count() : 0;
    delay = new GroupDelay(queue::awaited, System::nanoTime, LockSupport::parkNanos);
  }

  @Override
  public void run() {
    try {
      while (queue.await(!lastPromised)) {
        delay.await();
        step();
      }
    } finally {
      // Even after an unexpected failure, no listener may be left waiting, and the folder is
      // unlocked.
      Supervisor.outlastShortage(ending);
    }
  }

  private void end() {
    queue.close();
    writing.lock();
    try {
      if (leftFailure != null) {
        storeGroup();
      }
      take(queue.poll(spare()));
      refuseGroup(new BlipException.ShuttingDown("the journal is closed; connect again later"));
      finish();
    } finally {
      writing.unlock();
    }
  }

  /** Writes the waiting records as one group; returns false if there were none. */
  boolean step() {
    writing.lock();
    try {
      if (group.isEmpty() && !take(queue.poll(spare()))) {
        return false;
      }
      storeGroup();
      return true;
    } finally {
      writing.unlock();
    }
  }

  /**
   * Like {@link #step}, for an event loop that holds no other lock. It writes only a small batch
   * that fits into the active segment, while the journal is busy and no other write or sync is
   * running. Otherwise it wakes the journal's thread.
   */
  void writeHere() {
    if (queue.isFilled() && !(writing.tryLock() && wroteHere())) {
      queue.wakeThread();
    }
  }

  /** Skips the writes that would make a stepped journal busy. */
  void assumeBusy() {
    closeWrites = BUSY_WRITES;
    wroteAtNanos = config.nanos().getAsLong();
  }

  private boolean wroteHere() {
    try {
      long start = config.nanos().getAsLong();
      if (!group.isEmpty()
          || health.failure().isPresent()
          || syncer.isSyncing()
          || closeWrites < BUSY_WRITES
          || start - wroteAtNanos > BUSY_GAP_NANOS
          || slowUntilNanos - start >= MAX_SLOW_NANOS
          || reserve.isDue(log.usedBytes())
          || !take(queue.pollQuick(spare(), segments.room()))) {
        return false;
      }
      heartbeat.working();
      writeAndSync();
      releaseGroup();
      long end = config.nanos().getAsLong();
      if (end - start >= SLOW_NANOS) {
        slowUntilNanos = Math.max(slowUntilNanos, start) + SLOW_SHARE * (end - start);
      }
      return true;
    } catch (IOException | RuntimeException | Error e) {
      leftFailure = e;
      return false;
    } finally {
      writing.unlock();
    }
  }

  /** Runs a short action while no write is running and all written records are confirmed. */
  <T> T betweenWrites(Supplier<T> action) {
    writing.lock();
    try {
      return action.get();
    } finally {
      writing.unlock();
    }
  }

  /** Returns whether the calling thread is writing, which means that it is inside a listener. */
  boolean isWriting() {
    return writing.isHeldByCurrentThread();
  }

  private boolean take(AppendBatch batch) {
    (batch.size() == 0 ? spares : group).add(batch);
    return batch.size() > 0;
  }

  private void storeGroup() {
    heartbeat.working();
    try {
      Optional<BlipException> failure = health.failure();
      if (leftFailure != null) {
        failed(leftFailure);
      } else if (failure.isPresent()) {
        refuseGroup(failure.get());
        probeFullDisk();
      } else {
        writeAndSync();
      }
    } catch (IOException | RuntimeException | Error e) {
      failed(e);
    } finally {
      leftFailure = null;
      releaseGroup();
    }
  }

  private void releaseGroup() {
    long refusedBytes = -confirmedBytes;
    confirmedBytes = 0;
    for (AppendBatch batch : group) {
      refusedBytes += batch.bytes();
      batch.clear();
      spares.push(batch);
    }
    if (refusedBytes != 0) {
      queue.release(refusedBytes);
    }
    group.clear();
    heartbeat.idle();
  }

  private void writeAndSync() throws IOException {
    AppendBatch first = group.getFirst();
    boolean sync = needsSync(first);
    segments.preallocate(syncRecords > 0 && (sync || lastSynced));
    segments.addSyncMark();
    write(first, !sync);
    int unsynced = first.size();
    while (sync && unsynced < syncRecords) {
      AppendBatch more = queue.poll(spare());
      if (!take(more)) {
        break;
      }
      write(more, false);
      unsynced += more.size();
    }
    flush();
    // A client that settles begins to wait only after its record is appended.
    sync = sync || needsSync(first);
    lastSynced = sync;
    lastPromised = sync || first.isPromised();
    if (sync) {
      sync();
    } else if (intervalSync.isPresent()) {
      intervalSync.get().wrote(first.isPromised());
    } else {
      syncer.closeSealed();
    }
    long now = config.nanos().getAsLong();
    long gaps = (now - wroteAtNanos) / BUSY_GAP_NANOS;
    closeWrites = Math.clamp(closeWrites + 1 - gaps * BUSY_WRITES, 0, MAX_CLOSE_WRITES);
    wroteAtNanos = now;
    checkExists(now);
    segments.mark();
    for (AppendBatch batch : group) {
      confirm(batch, batch.size(), sync ? Durability.SYNCED : Durability.LOG);
    }
  }

  private boolean needsSync(AppendBatch batch) {
    return batch.syncWanted() || (syncRecords > 0 && batch.isAwaited());
  }

  private void sync() throws IOException {
    long start = System.nanoTime();
    syncer.sync();
    intervalSync.ifPresent(IntervalSync::synced);
    if (syncRecords > 0) {
      int awaited = 0;
      for (AppendBatch batch : group) {
        awaited += batch.awaited();
      }
      delay.synced(System.nanoTime() - start, awaited);
    }
  }

  private void checkExists(long now) throws IOException {
    if (now - checkedAtNanos >= CHECK_NANOS) {
      checkedAtNanos = now;
      segments.checkExists();
    }
  }

  private void write(AppendBatch batch, boolean confirmOnWrite) throws IOException {
    for (int i = 0; i < batch.size(); i++) {
      int payload = batch.payloadBytes(i);
      if (segments.mustFlushBefore(batch.record(i), payload)) {
        flush();
        if (confirmOnWrite) {
          segments.mark();
          confirm(batch, i, Durability.LOG);
        }
      }
      segments.add(batch.record(i), payload);
    }
  }

  private void flush() throws IOException {
    reserve.before(log.usedBytes());
    segments.flush();
  }

  private void confirm(AppendBatch batch, int upTo, Durability durability) {
    long bytes = 0;
    int first = batch.told();
    for (int i = first; i < upTo; i++) {
      bytes += batch.payloadBytes(i);
    }
    counters.appended(upTo - first, bytes + (long) (upTo - first) * RecordDescriptor.HEADER_BYTES);
    // Otherwise a publisher's next record would find these counted both as stored and as waiting.
    queue.release(bytes);
    confirmedBytes += bytes;
    while (batch.told() < upTo) {
      MessageLog.AppendListener listener = batch.nextListener();
      try {
        listener.appended(durability);
      } catch (RuntimeException | Error e) {
        listeners.failed(e);
      }
    }
  }

  private void refuseGroup(BlipException reason) {
    for (AppendBatch batch : group) {
      while (batch.told() < batch.size()) {
        MessageLog.AppendListener listener = batch.nextListener();
        try {
          listener.failed(reason);
        } catch (RuntimeException | Error e) {
          listeners.failed(e);
        }
      }
    }
  }

  private void failed(Throwable cause) {
    while (true) {
      try {
        refuseAfter(cause);
        return;
      } catch (OutOfMemoryError e) {
        Supervisor.awaitMemory();
      } catch (RuntimeException | Error e) {
        refuseGroup(DiskFailures.failed(disk, cause));
        throw e;
      }
    }
  }

  private void refuseAfter(Throwable cause) {
    boolean cutBack = rollBack(cause);
    boolean mayPass = cause instanceof DiskFullException && cutBack && !syncer.hasFailed();
    if (mayPass) {
      LOG.error("event=journal_full folder={} reason=\"{}\"", disk.place(), cause.getMessage());
      long wait = reserve.spend() ? 0 : config.retryInterval().toNanos();
      retryAtNanos = config.nanos().getAsLong() + wait;
    } else {
      LOG.error("event=journal_failed folder={}", disk.place(), cause);
    }
    health.fail(mayPass ? DiskFailures.full(disk, cause) : DiskFailures.failed(disk, cause));
    refuseGroup(health.failure().orElseThrow());
  }

  private boolean rollBack(Throwable cause) {
    try {
      segments.rollBack();
      return true;
    } catch (IOException | RuntimeException e) {
      if (!e.equals(cause)) {
        cause.addSuppressed(e);
      }
      return false;
    }
  }

  /** Checks, once per retry interval, whether a full disk has space again. */
  private void probeFullDisk() {
    if (!(health.failure().orElse(null) instanceof BlipException.StorageFull)) {
      return;
    }
    if (!spaceFound && config.nanos().getAsLong() - retryAtNanos >= 0) {
      try {
        segments.probe();
        spaceFound = true;
      } catch (IOException e) {
        failed(e);
      }
    }
    if (spaceFound && queue.ifEmpty(health::recover)) {
      spaceFound = false;
      reserve.afterFullDisk();
      LOG.warn("event=journal_has_space_again folder={}", disk.place());
    }
  }

  private AppendBatch spare() {
    AppendBatch spare = spares.poll();
    return spare == null ? new AppendBatch() : spare;
  }

  private void finish() {
    try {
      intervalSync.ifPresent(IntervalSync::stop);
      if (health.failure().isEmpty()) {
        segments.close();
      }
    } catch (IOException | RuntimeException e) {
      health.fail(DiskFailures.failed(disk, e));
      LOG.error("event=journal_close_failed folder={}", disk.place(), e);
    } finally {
      release();
    }
  }

  private void release() {
    try {
      syncer.closeAll();
    } catch (IOException | RuntimeException e) {
      LOG.error("event=journal_close_failed folder={}", disk.place(), e);
    }
    try {
      disk.close();
    } catch (IOException | RuntimeException e) {
      LOG.error("event=journal_unlock_failed folder={}", disk.place(), e);
    }
  }
}
