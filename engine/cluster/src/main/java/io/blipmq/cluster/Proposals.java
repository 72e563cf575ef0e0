package io.blipmq.cluster;

import io.blipmq.api.BlipException;
import io.blipmq.api.Durability;
import io.blipmq.core.port.LogRecord;
import io.blipmq.core.port.MessageLog.AppendListener;
import io.blipmq.core.port.MessageLog.Margin;
import io.blipmq.journal.SupersededValues;
import io.blipmq.journal.format.RecordCodec;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;

/**
 * Holds the leader's appends until they are committed and in this node's journal. Records are
 * proposed in batches and confirmed in order.
 *
 * <p>Any thread appends. The thread {@code blipmq-proposals} proposes, and the applying thread
 * completes the batches. The next batch grows while earlier ones are in flight, so a lone record
 * goes at once and batches get larger under load. A batch without messages, such as a lease or an
 * acknowledgement, may wait for the next publish; see {@link PublishPace}.
 *
 * <p>Once leadership is lost, no append is answered before {@link #close}. The next leader may or
 * may not have a record, so a running engine must hear neither success nor failure.
 */
final class Proposals {
  /** Each entry has a fixed cost on every node, so fewer and larger ones are faster. */
  private static final int MAX_IN_FLIGHT = 2;

  /** This many records are worth an entry of their own. */
  private static final int MAX_LINGERING_RECORDS = 32;

  private static final int BATCH_BYTES = 1 << 20;
  private static final long MAX_BYTES = 128L << 20;
  private static final int LARGEST_RECORD = Replicator.MAX_ENTRY_BYTES - BatchCodec.HEADER_BYTES;

  private final NodeThreads threads;
  private final Monitor monitor;
  private final BatchCodec codec = new BatchCodec();

  // All guarded by the monitor.

  private final ArrayDeque<Waiting> waiting = new ArrayDeque<>();
  private final ArrayDeque<Proposed> inFlight = new ArrayDeque<>();
  private final PublishPace pace = new PublishPace();

  /** Whether the waiting records must not wait for a publish. */
  private boolean urgent;

  /** The size of the retained values that were added since superseded ones were last dropped. */
  private long retainedBytes;

  private long bytes;
  private long lastNumber;
  private boolean ended;
  private boolean closed;

  /** A record that is not proposed yet. */
  private record Waiting(LogRecord record, int bytes, AppendListener listener) {}

  /** A proposed batch whose records have not all been confirmed. */
  static final class Proposed {
    private final Batch batch;
    private final int bytes;
    private final List<AppendListener> listeners;
    private final long nanos;

    /** The number of records answered. Used by the journal's thread, then by the closing thread. */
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

    /** Returns when the batch was proposed. */
    long nanos() {
      return nanos;
    }

    /** Confirms the next record, which the journal has stored. */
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
    if (carriesMessages(next.record) && bytes > 0 && bytes + next.bytes > MAX_BYTES) {
      return Optional.of(
          new BlipException.QueueFull(
              "%d bytes are waiting to be replicated, and the limit is %d; slow down"
                  .formatted(bytes, MAX_BYTES)));
    }
    bytes += next.bytes;
    waiting.add(next);
    if (SupersededValues.isRetained(next.record)) {
      retainedBytes += SupersededValues.RECORD_BYTES + next.bytes;
      if (retainedBytes > SupersededValues.MAX_UNCOUNTED_BYTES) {
        dropSuperseded();
      }
    }
    boolean wasUrgent = urgent;
    urgent |= carriesMessages(next.record) || waiting.size() >= MAX_LINGERING_RECORDS;
    if (!wasUrgent && carriesMessages(next.record) && next.listener.margin() == Margin.NONE) {
      pace.published(threads.nanos());
    }
    if ((waiting.size() == 1 || urgent != wasUrgent) && inFlight.size() < MAX_IN_FLIGHT) {
      monitor.wake();
    }
    return Optional.empty();
  }

  private void dropSuperseded() {
    retainedBytes = 0;
    var superseded = new SupersededValues();
    List<Waiting> newestFirst = List.copyOf(waiting).reversed();
    waiting.clear();
    for (Waiting one : newestFirst) {
      if (superseded.isSuperseded(one.record, one.listener)) {
        bytes -= one.bytes;
      } else {
        waiting.addFirst(one);
      }
    }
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
   * Starts the proposing thread.
   *
   * @param lost run by that thread when it ends, for whatever reason
   */
  void begin(long term, Replicator replicator, Runnable lost) {
    threads.start("blipmq-proposals", () -> propose(term, replicator, lost));
  }

  private void propose(long term, Replicator replicator, Runnable lost) {
    try {
      Optional<Proposed> next = awaitNext(term);
      while (next.isPresent() && propose(next.get(), replicator)) {
        next = awaitNext(term);
      }
    } finally {
      lost.run();
    }
  }

  private boolean propose(Proposed next, Replicator replicator) {
    return replicator.propose(next.batch.term(), codec.encode(next.batch, next.bytes));
  }

  /** Waits for the next batch; empty if leadership is lost. */
  private Optional<Proposed> awaitNext(long term) {
    long lingerNanos =
        monitor.await(() ->
            ended || (!waiting.isEmpty() && inFlight.size() < MAX_IN_FLIGHT)
                ? Optional.of(mustGo() ? 0 : pace.lingerNanos(threads.nanos()))
                : Optional.empty());
    if (lingerNanos > 0) {
      monitor.until(this::mustGo, lingerNanos);
    }
    return monitor.locked(() -> ended ? Optional.empty() : Optional.of(takeBatch(term)));
  }

  private boolean mustGo() {
    return urgent || closed || ended;
  }

  private Proposed takeBatch(long term) {
    List<LogRecord> records = new ArrayList<>();
    List<AppendListener> listeners = new ArrayList<>();
    int size = 0;
    while (!waiting.isEmpty() && (size == 0 || size + waiting.peek().bytes <= BATCH_BYTES)) {
      Waiting one = waiting.remove();
      records.add(one.record);
      listeners.add(one.listener);
      size += one.bytes;
    }
    urgent = !waiting.isEmpty();
    retainedBytes = urgent ? retainedBytes : 0;
    lastNumber++;
    var proposed =
        new Proposed(new Batch(term, lastNumber, records), size, listeners, threads.nanos());
    inFlight.add(proposed);
    return proposed;
  }

  /** Returns the oldest batch in flight; empty if there is none, or leadership is lost. */
  Optional<Proposed> first() {
    return monitor.locked(() -> ended ? Optional.empty() : Optional.ofNullable(inFlight.peek()));
  }

  /** Removes a batch that has been stored and confirmed. */
  void done(Proposed batch) {
    monitor.change(() -> {
      bytes -= inFlight.remove(batch) ? batch.bytes : 0;
      pace.committed(threads.nanos() - batch.nanos);
    });
  }

  /** Stops proposing and confirming, because leadership is lost. Any thread. */
  void end() {
    monitor.change(() -> ended = true);
  }

  /** Refuses new appends, and waits until all are answered, leadership is lost, or time is up. */
  void drain(long nanos) {
    monitor.change(() -> closed = true);
    monitor.until(() -> ended || bytes == 0, nanos);
  }

  /** Fails all unanswered appends. The journal must be closed, so that it confirms no more. */
  void close() {
    List<Proposed> proposed = new ArrayList<>();
    List<Waiting> rest = new ArrayList<>();
    monitor.change(() -> {
      closed = true;
      ended = true;
      proposed.addAll(inFlight);
      rest.addAll(waiting);
      inFlight.clear();
      waiting.clear();
      bytes = 0;
    });
    proposed.forEach(one -> one.refuseRest(notLeading()));
    rest.forEach(one -> one.listener.failed(notLeading()));
  }
}
