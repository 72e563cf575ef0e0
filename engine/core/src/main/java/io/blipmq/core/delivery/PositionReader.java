package io.blipmq.core.delivery;

import io.blipmq.api.BlipException;
import io.blipmq.api.Message;
import io.blipmq.core.port.LogPage;
import io.blipmq.core.runtime.Timeout;
import io.blipmq.core.topic.Chunk;
import io.blipmq.core.topic.EngineServices;
import io.blipmq.core.topic.LogReads;
import io.blipmq.core.topic.PageRequest;
import io.blipmq.core.topic.Partition;

/**
 * Reads a cursor's waiting messages again, one batch at a time, from memory if the partition still
 * has them there. Guarded by the subscription's lock. Its timer retries after a failed read.
 *
 * <p>The reader keeps no page and no list of requests. It asks {@link DeferredMessages} what to
 * read, and offers it everything that arrives. So a purge or a settlement during a read needs no
 * care.
 */
final class PositionReader extends Timeout {
  /** Returned instead of an offset if nothing is to be read. */
  static final long NONE = Long.MAX_VALUE;

  private static final int MAX_BATCH = 256;

  /** Reading this many unwanted messages is taken to cost less than another request. */
  private static final int MAX_GAP = 64;

  private static final int PAGE_BYTES = 256 << 10;
  private static final long RETRY_NANOS = 1_000_000_000;

  private final Cursor cursor;
  private final Partition partition;
  private final EngineServices services;

  private final DeferredMessages demand;
  private boolean busy;
  private boolean failing;
  private boolean closed;

  PositionReader(Cursor cursor, DeferredMessages demand) {
    this.cursor = cursor;
    this.partition = cursor.partition();
    this.services = cursor.subscription.services();
    this.demand = demand;
  }

  /** Returns whether a batch is being read; {@link DeferredMessages#finished} then follows. */
  boolean isBusy() {
    return busy;
  }

  /** Reads the next batch once the current operation has ended, unless one is being read. */
  void start() {
    if (!busy) {
      busy = true;
      run(this::read);
    }
  }

  /** Stops reading for good. */
  void close() {
    closed = true;
    services.timers().cancel(this);
  }

  private void run(Runnable task) {
    cursor.subscription.lock.leave(() -> {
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
    if (offerFromMemory(from, to)) {
      finish();
      return;
    }
    LogReads reads = services.reads();
    reads.whenDone(
        reads.read(new PageRequest(partition, from, to, 0, PAGE_BYTES, false)),
        page -> run(() -> arrived(page, from, to)),
        reason -> run(() -> retryLater(from, reason)));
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
    boolean found = false;
    for (Chunk chunk = partition.chunks(page); chunk != null; chunk = chunk.next()) {
      found |= offer(chunk, from, to);
    }
    if (!found) {
      demand.missing(from);
    }
    finish();
  }

  /** Asks the partition for each chunk, because this reader announces none. */
  private boolean offerFromMemory(long from, long to) {
    boolean found = false;
    for (long at = from; at < to; ) {
      Chunk chunk = partition.resume(at).chunk();
      if (chunk == null || chunk.end() <= at) {
        break;
      }
      found |= offer(chunk, from, to);
      at = chunk.end();
    }
    return found;
  }

  /** Offers a chunk's messages of a range; returns whether the range's first one was among them. */
  private boolean offer(Chunk chunk, long from, long to) {
    boolean found = false;
    for (long at = Math.max(from, chunk.base()); at < Math.min(to, chunk.end()); at++) {
      Message message = chunk.message(at);
      if (message != null) {
        found |= at == from;
        demand.offer(at, message, chunk.deadline(at), at == from);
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
      cursor.subscription.dispatcher.rereads(cursor, false);
      cursor.counters().logUnreadable(offset, reason);
    }
    services.timers().schedule(this, services.nanos() + RETRY_NANOS);
  }

  @Override
  protected void fire() {
    run(this::read);
  }
}
