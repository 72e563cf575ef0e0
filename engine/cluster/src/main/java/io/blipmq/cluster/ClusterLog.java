package io.blipmq.cluster;

import io.blipmq.api.BlipException;
import io.blipmq.api.Durability;
import io.blipmq.api.spi.Logger;
import io.blipmq.core.port.LogNeeds;
import io.blipmq.core.port.LogPage;
import io.blipmq.core.port.LogRecord;
import io.blipmq.core.port.LogSnapshot;
import io.blipmq.core.port.LogStats;
import io.blipmq.core.port.MessageLog;
import io.blipmq.core.port.ReadRequest;
import io.blipmq.journal.Journal;
import io.blipmq.journal.format.MalformedRecordException;
import io.blipmq.journal.format.NewerRecordException;
import java.nio.ByteBuffer;
import java.util.ArrayDeque;
import java.util.List;
import java.util.Optional;

/**
 * The log of one engine of a node: shows it what is committed until the node leads, and then has
 * the cluster agree on what it appends.
 *
 * <pre>
 *   FOLLOWING ──▶ LEADING ──▶ ENDED ──▶ closed, and the next engine gets another one
 *       └──────────────────────▲
 * </pre>
 *
 * <p>The thread that opens the engine is in {@link #replay} while the node follows. {@link #apply}
 * is called by the one that applies, the rest of {@link MessageLog} by any.
 */
final class ClusterLog implements MessageLog {
  private static final Logger LOG = Logger.of(ClusterLog.class);

  /** What the engine of a follower may be behind its journal. */
  private static final long MOST_BYTES = 32L << 20;

  /** How often the engine of a follower gives back what it does not need. */
  private static final long PAUSE_NANOS = 1_000_000_000;

  private static final long PATIENCE_NANOS = 3_000_000_000L;

  /** Who has the log. */
  interface Owner {
    /** The journal has been read, and takes entries. On the engine's thread. */
    void replayed(ClusterLog log, LogPosition stored);

    /**
     * The engine leads from now on. On its thread, before it knows.
     *
     * @return by whom it proposes
     */
    Replicator leads(long term);
  }

  private enum State {
    FOLLOWING,
    LEADING,
    ENDED
  }

  /** An entry for the engine of a follower. */
  private record Shown(List<LogRecord> records, long bytes) {}

  private final NodeThreads threads;
  private final NodeCounters counters;
  private final LocalStore store;
  private final Proposals proposals;
  private final Monitor monitor;
  private final ClusterFormat format;
  private final Owner owner;

  /** Why no messages are taken now; empty if they are. */
  private volatile String shortage = "";

  // All guarded by the monitor.

  private final ArrayDeque<Shown> shown = new ArrayDeque<>();
  private long shownBytes;
  private State state = State.FOLLOWING;

  /** In which the node leads; behind the last entry of the others. 0 if it does not. */
  private long term;

  /** Whether the node ends. */
  private boolean stopping;

  ClusterLog(
      Journal journal,
      NodeThreads threads,
      NodeCounters counters,
      ClusterFormat format,
      Owner owner) {
    this.format = format;
    this.threads = threads;
    this.counters = counters;
    monitor = threads.monitor();
    store = new LocalStore(journal, threads);
    proposals = new Proposals(threads);
    this.owner = owner;
  }

  // --- the engine -------------------------------------------------------------------------------

  /** {@inheritDoc} Returns when the node leads. */
  @Override
  public void replay(Reader reader) {
    owner.replayed(this, store.replay(reader, this::replayed));
    long pauseAt = threads.nanos();
    Optional<Optional<Shown>> next = Optional.of(Optional.empty());
    do {
      if (next.isPresent() && next.get().isPresent()) {
        next.get()
            .get()
            .records()
            .forEach(record -> {
              format.read(record);
              reader.read(record, 0);
            });
        counters.replayed.incrementAndGet();
      }
      long now = threads.nanos();
      if (now - pauseAt >= 0) {
        pauseAt = now + PAUSE_NANOS;
        store.journal().reclaim(reader.pause());
      }
      next = monitor.await(this::next, pauseAt - now);
    } while (next.isEmpty() || next.get().isPresent());
    long leads = monitor.locked(() -> state == State.LEADING ? term : 0);
    if (leads == 0) {
      throw new BlipException.ShuttingDown("this node stopped before it became the leader");
    }
    proposals.begin(leads, owner.leads(leads), this::end);
  }

  private void replayed(LogRecord record) {
    format.read(record);
    counters.replayed.incrementAndGet();
  }

  /** Nothing yet, or nothing more. */
  private Optional<Optional<Shown>> next() {
    if (state == State.ENDED || stopping) {
      return Optional.of(Optional.empty());
    }
    Shown next = shown.poll();
    if (next != null) {
      shownBytes -= next.bytes();
      monitor.wake();
      return Optional.of(Optional.of(next));
    }
    if (term == 0) {
      return Optional.empty();
    }
    state = State.LEADING;
    return Optional.of(Optional.empty());
  }

  /** {@inheritDoc} Always on a majority of the nodes, whatever is asked. */
  @Override
  public void append(LogRecord record, Durability atLeast, AppendListener listener) {
    Optional<BlipException> full =
        shortage.isEmpty() || !Proposals.carriesMessages(record)
            ? store.journal().refusal(record)
            : Optional.of(new BlipException.StorageFull(shortage));
    if (full.isPresent()) {
      listener.failed(full.get());
    } else {
      proposals.append(format.writable(record), listener);
    }
  }

  /**
   * {@inheritDoc} A single broker passes over what is damaged, and its groups are done with it.
   * Here other nodes have it, so this engine ends, and the journal is copied from one of them.
   */
  @Override
  public void read(ReadRequest request, PageListener listener) {
    store
        .journal()
        .read(
            request,
            new PageListener() {
              @Override
              public void read(LogPage page) {
                if (page.lost().isEmpty() || !store.isDamaged()) {
                  listener.read(page);
                } else {
                  end();
                  listener.failed(
                      new BlipException.StorageFailed(
                          "this node's journal is damaged; another node will take over as leader"));
                }
              }

              @Override
              public void failed(BlipException reason) {
                listener.failed(reason);
              }
            });
  }

  /** Whether the journal has to be replaced. */
  boolean isDamaged() {
    return store.isDamaged();
  }

  @Override
  public void reclaim(LogNeeds needs) {
    store.journal().reclaim(needs);
  }

  @Override
  public LogSnapshot snapshot() {
    return store.journal().snapshot();
  }

  @Override
  public Durability durability() {
    return Durability.REPLICATED;
  }

  @Override
  public Health health() {
    return shortage.isEmpty() ? store.journal().health() : new Health(false, shortage);
  }

  /**
   * {@inheritDoc} When the node ends, there is nothing that a last checkpoint would be worth: the
   * others would have to agree on it, and may be ending too.
   */
  @Override
  public LogStats stats() {
    LogStats now = store.journal().stats();
    if (monitor.locked(() -> stopping)) {
      return now.withSinceCheckpointBytes(0);
    }
    return format.needsCheckpoint() ? withCheckpointDue(now) : now;
  }

  private static LogStats withCheckpointDue(LogStats stats) {
    return new LogStats(
        stats.appends(),
        stats.bytes(),
        stats.writes(),
        stats.syncMaxNanos(),
        stats.storedBytes(),
        stats.maxBytes(),
        stats.historyBytes(),
        stats.unneededBytes(),
        stats.sinceCheckpointBytes(),
        true);
  }

  /**
   * {@inheritDoc} If the node has lost the lead, only the engine is left to wait for what it has
   * appended: it is told that this failed, though the cluster may have it.
   */
  @Override
  public void close() {
    if (monitor.locked(() -> state) == State.LEADING) {
      proposals.drain(PATIENCE_NANOS);
    }
    end();
    store.close();
    proposals.close();
  }

  // --- the node ---------------------------------------------------------------------------------

  /**
   * Stores a committed entry, and shows it to the engine, or answers the engine.
   *
   * @return false if this log has ended, and the entry is the next one's
   * @throws MalformedRecordException if it is none of ours
   * @throws NewerRecordException if only a newer BlipMQ knows what is in it
   */
  boolean apply(LogPosition at, ByteBuffer entry)
      throws MalformedRecordException, NewerRecordException {
    return switch (monitor.locked(() -> state)) {
      case FOLLOWING -> applyTheirs(at, entry);
      case LEADING -> applyOwn(at, entry);
      case ENDED -> false;
    };
  }

  private boolean applyTheirs(LogPosition at, ByteBuffer entry)
      throws MalformedRecordException, NewerRecordException {
    Batch batch = BatchCodec.decode(entry);
    if (batch.term() != at.term()) {
      // An engine proposed it that had ended by then.
      return true;
    }
    List<LogRecord> records = batch.records();
    Optional<Integer> missing = store(at, entry, records, () -> {});
    if (missing.isEmpty()) {
      return false;
    }
    int from = records.size() - missing.get();
    var next = new Shown(records.subList(from, records.size()), entry.remaining());
    return monitor.await(() -> show(next));
  }

  private boolean applyOwn(LogPosition at, ByteBuffer entry) {
    Optional<Proposals.Proposed> own = proposals.first();
    if (own.isEmpty()) {
      return false;
    }
    Batch batch = own.get().batch();
    if (!BatchCodec.isOf(entry, batch.term(), batch.number())) {
      LOG.error(
          "event=cluster_entry_unexpected index={} term={} restarting this node's engine",
          at.index(),
          at.term());
      end();
      return false;
    }
    if (store(at, entry, batch.records(), own.get()::answer).isEmpty()) {
      return false;
    }
    proposals.done(own.get());
    counters.committed(batch.records().size(), threads.nanos() - own.get().nanos());
    return true;
  }

  private Optional<Integer> store(
      LogPosition at, ByteBuffer entry, List<LogRecord> records, Runnable listener) {
    int bytes = entry.remaining() - BatchCodec.HEADER_BYTES;
    Optional<Integer> missing = store.store(at, records, bytes, listener);
    if (missing.isEmpty()) {
      // It is closed, or has to be.
      end();
    }
    return missing;
  }

  private Optional<Boolean> show(Shown next) {
    if (state == State.ENDED) {
      return Optional.of(true);
    }
    if (shownBytes > 0 && shownBytes + next.bytes() > MOST_BYTES) {
      return Optional.empty();
    }
    shownBytes += next.bytes();
    shown.add(next);
    monitor.wake();
    return Optional.of(true);
  }

  /** The node leads, as soon as the engine has seen everything so far. */
  void lead(long newTerm) {
    boolean ledBefore =
        monitor.locked(() -> {
          if (state != State.LEADING) {
            term = newTerm;
            monitor.wake();
          }
          return state == State.LEADING;
        });
    if (ledBefore) {
      end();
    }
  }

  /** The node does not lead: an engine that does has ended, one that follows goes on. */
  void depose() {
    boolean led =
        monitor.locked(() -> {
          term = 0;
          return state == State.LEADING;
        });
    if (led) {
      end();
    }
  }

  /** Refuses messages for that reason, or takes them again if it is empty. */
  void refuseMessages(String reason) {
    shortage = reason;
  }

  boolean isEmpty() {
    return store.isEmpty();
  }

  /** Returns whether the engine is still reading records, and so does not lead yet. */
  boolean isFollowing() {
    return monitor.locked(() -> state == State.FOLLOWING);
  }

  /** Returns whether a proposal waits for its commit. */
  boolean isProposing() {
    return proposals.first().isPresent();
  }

  /** Up to where the journal is synced. */
  LogPosition synced() {
    return store.synced();
  }

  /** Shows nothing more, proposes nothing more, answers nobody. Any thread. */
  void end() {
    proposals.end();
    monitor.change(() -> state = State.ENDED);
  }

  /** The node ends: so does an engine that follows; one that leads is to be closed. */
  void stop() {
    monitor.change(() -> stopping = true);
  }

  /** Waits until this engine has ended, or is to be closed; whether it has ended. */
  boolean awaitEnd() {
    return monitor.await(() ->
        state == State.ENDED || stopping ? Optional.of(state == State.ENDED) : Optional.empty());
  }
}
