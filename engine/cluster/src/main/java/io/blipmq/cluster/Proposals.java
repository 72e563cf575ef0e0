package io.blipmq.cluster;

import io.blipmq.api.BlipException;
import io.blipmq.api.Durability;
import io.blipmq.core.port.LogRecord;
import io.blipmq.core.port.MessageLog.AppendListener;
import io.blipmq.journal.format.RecordCodec;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;

/**
 * What the engine of the leader appends, until it is committed and in this node's journal: records
 * wait, are proposed in batches, and are answered in their order.
 *
 * <p>Any thread appends. A thread of its own, {@code blipmq-proposals}, proposes; the one that
 * applies takes the batches back, and the journal's answers. While some batches are under way, the
 * next one gathers: alone, a record goes at once, and under load batches grow by themselves.
 *
 * <p>Once the lead is lost, nobody is answered before {@link #close}: the next leader may have a
 * record or not, and an engine that lives must not hear either.
 */
final class Proposals {
  /** Each entry costs all nodes time, whatever its size: with few under way, they are larger. */
  private static final int MOST_UNDER_WAY = 2;

  private static final int BATCH_BYTES = 1 << 20;
  private static final long MOST_BYTES = 128L << 20;
  private static final int LARGEST_RECORD = Replicator.MAX_ENTRY_BYTES - BatchCodec.HEADER_BYTES;

  private final NodeThreads threads;
  private final Monitor monitor;
  private final BatchCodec codec = new BatchCodec();

  // All guarded by the monitor.

  private final ArrayDeque<Waiting> waiting = new ArrayDeque<>();
  private final ArrayDeque<Proposed> underWay = new ArrayDeque<>();
  private long bytes;
  private long lastNumber;
  private boolean ended;
  private boolean closed;

  /** A record that is not proposed yet. */
  private record Waiting(LogRecord record, int bytes, AppendListener listener) {}

  /** A batch that is not in the journal yet, or not answered. */
  static final class Proposed {
    private final Batch batch;
    private final int bytes;
    private final List<AppendListener> listeners;
    private final long nanos;

    /** How many are answered. By the journal's thread, then whoever closes. */
    private int answered;

    Proposed(Batch batch, int bytes, List<AppendListener> listeners, long nanos) {
      this.batch = batch;
      this.bytes = bytes;
      this.listeners = listeners;
      this.nanos = nanos;
    }

    Batch batch() {
      return batch;
    }

    /** When it was proposed. */
    long nanos() {
      return nanos;
    }

    /** The journal has the next record. */
    void answer() {
      listeners.get(answered++).appended(Durability.REPLICATED);
    }

    private void refuseRest(BlipException reason) {
      while (answered < listeners.size()) {
        listeners.get(answered++).failed(reason);
      }
    }
  }

  Proposals(NodeThreads threads) {
    this.threads = threads;
    monitor = threads.monitor();
  }

  void append(LogRecord record, AppendListener listener) {
    long size = RecordCodec.bytes(record);
    Optional<BlipException> refusal =
        size > LARGEST_RECORD
            ? Optional.of(
                new BlipException.TooLarge(
                    "a record of %d bytes exceeds the cluster's limit of %d; publish less at once"
                        .formatted(size, LARGEST_RECORD)))
            : monitor.locked(() -> offer(new Waiting(record, (int) size, listener)));
    refusal.ifPresent(listener::failed);
  }

  private Optional<BlipException> offer(Waiting next) {
    if (closed) {
      return Optional.of(notLeading());
    }
    if (carriesMessages(next.record) && bytes > 0 && bytes + next.bytes > MOST_BYTES) {
      return Optional.of(
          new BlipException.QueueFull(
              "%d bytes are waiting to be replicated, and the limit is %d; slow down"
                  .formatted(bytes, MOST_BYTES)));
    }
    bytes += next.bytes;
    waiting.add(next);
    if (waiting.size() == 1 && underWay.size() < MOST_UNDER_WAY) {
      monitor.wake();
    }
    return Optional.empty();
  }

  /** Whether a record has messages that the cluster does not have yet. */
  static boolean carriesMessages(LogRecord record) {
    return record instanceof LogRecord.Publish
        || (record instanceof LogRecord.Delay delay && !delay.isAgain());
  }

  private static BlipException notLeading() {
    return new BlipException.ShuttingDown("this node is no longer the leader; connect again");
  }

  /**
   * Proposes from now on.
   *
   * @param lost run when that has ended, for whatever reason; by another thread
   */
  void begin(long term, Replicator replicator, Runnable lost) {
    threads.start("blipmq-proposals", () -> propose(term, replicator, lost));
  }

  private void propose(long term, Replicator replicator, Runnable lost) {
    try {
      Optional<Proposed> next = monitor.await(() -> next(term));
      while (next.isPresent() && propose(next.get(), replicator)) {
        next = monitor.await(() -> next(term));
      }
    } finally {
      lost.run();
    }
  }

  private boolean propose(Proposed next, Replicator replicator) {
    return replicator.propose(next.batch.term(), codec.encode(next.batch, next.bytes));
  }

  /** Nothing yet, or no batch because it is over. */
  private Optional<Optional<Proposed>> next(long term) {
    if (ended) {
      return Optional.of(Optional.empty());
    }
    if (waiting.isEmpty() || underWay.size() >= MOST_UNDER_WAY) {
      return Optional.empty();
    }
    List<LogRecord> records = new ArrayList<>();
    List<AppendListener> listeners = new ArrayList<>();
    int size = 0;
    while (!waiting.isEmpty() && (size == 0 || size + waiting.peek().bytes <= BATCH_BYTES)) {
      Waiting one = waiting.remove();
      records.add(one.record);
      listeners.add(one.listener);
      size += one.bytes;
    }
    lastNumber++;
    var proposed =
        new Proposed(new Batch(term, lastNumber, records), size, listeners, threads.nanos());
    underWay.add(proposed);
    return Optional.of(Optional.of(proposed));
  }

  /** The batch that is committed next, if this engine has one under way and may still answer. */
  Optional<Proposed> first() {
    return monitor.locked(() -> ended ? Optional.empty() : Optional.ofNullable(underWay.peek()));
  }

  /** That batch is in the journal, and answered. */
  void done(Proposed batch) {
    monitor.change(() -> bytes -= underWay.remove(batch) ? batch.bytes : 0);
  }

  /** The lead is lost: proposes nothing more, answers nobody. Any thread. */
  void end() {
    monitor.change(() -> ended = true);
  }

  /** Takes nothing more, and waits a while until all is answered, or the lead is lost. */
  void drain(long nanos) {
    monitor.change(() -> closed = true);
    monitor.until(() -> ended || bytes == 0, nanos);
  }

  /** Tells all that still wait that it has ended. The journal is closed, and answers no more. */
  void close() {
    List<Proposed> proposed = new ArrayList<>();
    List<Waiting> rest = new ArrayList<>();
    monitor.change(() -> {
      closed = true;
      ended = true;
      proposed.addAll(underWay);
      rest.addAll(waiting);
      underWay.clear();
      waiting.clear();
      bytes = 0;
    });
    proposed.forEach(one -> one.refuseRest(notLeading()));
    rest.forEach(one -> one.listener.failed(notLeading()));
  }
}
