package io.blipmq.cluster;

import io.blipmq.api.BlipException;
import io.blipmq.api.FsyncPolicy;
import io.blipmq.api.internal.Supervisor;
import io.blipmq.api.spi.Logger;
import io.blipmq.cluster.Standing.Role;
import io.blipmq.core.port.LogRecord;
import io.blipmq.core.port.MessageLog;
import io.blipmq.journal.Journal;
import io.blipmq.journal.JournalConfig;
import io.blipmq.journal.recovery.RecoveryPolicy;
import java.nio.channels.SocketChannel;
import java.time.Duration;
import java.util.Map;
import java.util.Optional;
import java.util.ServiceLoader;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.function.LongSupplier;
import org.jspecify.annotations.Nullable;

// style: one life cycle, splitting it would hide the order in which journal, engine and replicator
// start
/**
 * A cluster node: its journal, its replicator, and a succession of engines.
 *
 * <pre>
 *   blipmq-node: opens the journal ─▶ Lives.begin ─▶ … follows … ─▶ leads ─▶ Life.abandon ─┐
 *                     ▲                                                                    │
 *                     └────────────────────────────────────────────────────────────────────┘
 * </pre>
 *
 * <p>An engine that has led never follows again, because its memory holds uncommitted appends.
 * Instead, the node closes the journal and recovers a new engine from it.
 *
 * <p>A proposal has no timeout: either it is applied, or its engine ends. So no client is told "not
 * stored" about a record that the next leader may have. Two engines of one node never lead in the
 * same term; the node restarts its replicator instead.
 *
 * <p>A member whose journal is unusable runs its replicator without an engine until it has a copy.
 * The majority may need its vote and its Raft log, so damage to the journal touches neither.
 */
public final class ClusterNode implements AutoCloseable {
  private static final Logger LOG = Logger.of(ClusterNode.class);

  /** How often the journal syncs. The Raft log provides durability; this keeps each sync small. */
  private static final Duration SYNC_INTERVAL = Duration.ofSeconds(5);

  private static final long ROUND_NANOS = 1_000_000_000;
  private static final long SOON_NANOS = 60_000_000_000L;
  private static final int MAX_FAILURES = 5;

  private static final long HANDOVER_NANOS = 3_000_000_000L;

  /** Below this heap, the entries that a leader sends at once may not fit. */
  private static final long MIN_HEAP_BYTES = 240L << 20;

  private final ClusterConfig config;
  private final Lives lives;
  private final Parts parts;
  private final JournalConfig journalConfig;
  private final NodeThreads threads;
  private final Monitor monitor;
  private final Supervision supervision;
  private final Exchange exchange;
  private final StoredRaft raft;
  private final Admission admission;
  private final OwnJournal own;
  private final Copier copier;
  private final NodeCounters counters = new NodeCounters();

  /** The running replicator and its applier; null until the journal has been read. */
  private volatile @Nullable Participation participation;

  // Guarded by the monitor.

  private @Nullable ClusterLog log;
  private boolean closing;
  private boolean ended;

  /** The last term in which an engine of this node has led. Used only by the node's thread. */
  private long led;

  /** The last entry that the Raft log may have deleted. Used only by the node's thread. */
  private long purged;

  private volatile String problem = "";

  /** Whether an engine of this node leads and accepts clients. */
  private volatile boolean serves;

  /** How many times in quick succession the replicator has stopped by itself. */
  private int failures;

  private long startedNanos;

  /** Creates the node's brokers. */
  public interface Lives {
    /**
     * Opens an engine on a log ({@code Broker.open}), and then admits clients. The log's replay,
     * and with it this method, returns only when this node leads. Runs on the node's thread, which
     * must not wait for its own appends.
     *
     * @param log the replicated log for the engine
     * @param local this node's journal, for statistics and health only
     * @throws BlipException if the engine fails to open, or ends before it leads
     */
    Life begin(MessageLog log, Journal local);

    /** Shows each record that the engine of {@link #begin} reads, on the node's thread. */
    default void read(LogRecord record) {}

    /** Reports that {@link #read} has had the whole local journal. New records follow. */
    default void journalRead() {}

    /** Accepts a relayed connection, as {@link Replicator#onRelay} describes. Any thread. */
    default boolean relayed(SocketChannel socket) {
      return false;
    }

    /**
     * Reports which other members have answered since the previous health check. Called once a
     * second by one thread, which must not be blocked.
     */
    default void nodesChecked(Set<String> answering, Set<String> silent) {}
  }

  /** An engine and the connections of its clients. */
  public interface Life {
    /**
     * Abandons the engine and drops all connections, because this node no longer leads. Any thread;
     * returns quickly.
     */
    void abandon();

    /** Shuts down gracefully, as a single broker does. */
    void close();
  }

  /**
   * The dependencies of a node, which a simulation replaces.
   *
   * @param freeBytes the free space on the journal's disk
   */
  record Parts(
      ReplicatorProvider replicators,
      Function<JournalConfig, Journal> journals,
      JournalReceiver receiver,
      LongSupplier freeBytes,
      NodeThreads threads) {}

  /** A replicator that has been started. */
  private record Participation(Replicator replicator, Applying applying) {}

  ClusterNode(ClusterConfig config, JournalConfig journal, Lives lives, Parts parts) {
    this.config = config;
    this.lives = lives;
    this.parts = parts;
    // The Raft log provides durability, and a copy of another node's journal repairs damage.
    journalConfig =
        journal
            .withPolicy(new FsyncPolicy.Interval(SYNC_INTERVAL))
            .withRecovery(RecoveryPolicy.STRICT);
    threads = parts.threads();
    monitor = threads.monitor();
    startedNanos = threads.nanos() - SOON_NANOS;
    supervision = new Supervision(config, threads, counters, parts.freeBytes());
    raft = parts.replicators().stored(config);
    admission = new Admission(raft);
    var sources = new CopySources();
    own = new OwnJournal(sources, threads, supervision::answers);
    copier = new Copier(config.node(), threads, own, sources, parts.receiver(), counters);
    exchange = new Exchange(threads, this::introduction, own);
  }

  /**
   * Starts a node and returns at once. Its engines begin and end on the node's own thread.
   *
   * @param journal the node's journal; its sync policy is ignored
   * @throws BlipException.InvalidRequest if the libraries are missing, or a host name is unusable
   */
  public static ClusterNode start(ClusterConfig config, JournalConfig journal, Lives lives) {
    config.members().forEach(config::checkHost);
    ReplicatorProvider replicators =
        ServiceLoader.load(ReplicatorProvider.class)
            .findFirst()
            .orElseThrow(() ->
                new BlipException.InvalidRequest(
                    "the cluster libraries are missing: add blipmq-ratis to the class path"));
    long heapBytes = Runtime.getRuntime().maxMemory();
    if (heapBytes < MIN_HEAP_BYTES) {
      LOG.warn(
          "event=cluster_heap_small heap_bytes={} a node can run out of memory while it catches"
              + " up; set BLIPMQ_HEAP to 256M or more",
          heapBytes);
    }
    var parts =
        new Parts(
            replicators,
            wanted -> JournalCopy.open(wanted, config.folder()),
            new JournalCopy(journal.folder()),
            journal.folder().toFile()::getUsableSpace,
            new SystemThreads());
    var node = new ClusterNode(config, journal, lives, parts);
    node.start();
    return node;
  }

  void start() {
    threads.startEssential("blipmq-node", this::run);
    threads.startDuty("blipmq-cluster", this::supervise);
  }

  // --- one engine after the other ---------------------------------------------------------------

  private void run() {
    while (!monitor.locked(() -> closing)) {
      try {
        live();
      } catch (RuntimeException | Error e) {
        if (!monitor.locked(() -> closing)) {
          failed(String.valueOf(e.getMessage()), e);
        }
      }
    }
    try {
      handOver();
      leave();
    } catch (RuntimeException e) {
      // This must not turn a clean stop into a crash.
      Supervisor.taskFailed("cluster-leave", e);
    } finally {
      monitor.change(() -> ended = true);
    }
  }

  /** Reports a failed engine, transfers leadership, and pauses before the next attempt. */
  private void failed(String reason, Throwable failure) {
    if (!reason.equals(problem)) {
      if (failure instanceof BlipException.Disconnected) {
        LOG.warn(
            "event=cluster_node_failed node={} reason=\"{}\" retrying every second",
            config.node(),
            reason);
      } else {
        LOG.warn("event=cluster_node_failed node={} retrying every second", config.node(), failure);
      }
    }
    problem = reason;
    try {
      handOver();
    } catch (RuntimeException e) {
      LOG.debug("the replicator does not answer", e);
    }
    monitor.until(() -> closing, ROUND_NANOS);
  }

  /** Transfers leadership, so that the other nodes need not wait for an election timeout. */
  private void handOver() {
    handOver("");
  }

  /** Transfers leadership to a node; an empty name means the most advanced one. */
  private void handOver(String to) {
    Participation now = participation;
    if (now == null || now.replicator().standing().role() != Role.LEADER) {
      return;
    }
    monitor.untilDone(now.replicator().change(new Change.MoveLeader(to)), HANDOVER_NANOS);
  }

  private void live() {
    if (own.isUnusable()) {
      replicateWithoutJournal();
    }
    Participation part = participation;
    if (part != null) {
      if (own.isUnusable() || copier.isRepairDue()) {
        own.successor().ifPresent(this::handOver);
      }
      copier.copyIfDue(part.replicator(), purged);
    }
    if (own.isUnusable()) {
      monitor.until(() -> closing, ROUND_NANOS);
    } else {
      runEngine();
    }
  }

  private void replicateWithoutJournal() {
    Participation now = participation;
    if (now != null && !now.applying().hasFailed()) {
      now.applying().skip();
    } else {
      leaveToRejoin();
      join(raft.base().orElse(LogPosition.NONE), Applying::skip);
    }
    problem = "";
  }

  private void runEngine() {
    Journal journal = parts.journals().apply(journalConfig);
    var next = new ClusterLog(journal, threads, counters, supervision.format(), new Engine());
    try {
      monitor.change(() -> {
        log = next;
        if (closing) {
          next.stop();
        }
      });
      Life life = lives.begin(next, journal);
      serves = true;
      if (next.awaitEnd()) {
        life.abandon();
      } else {
        life.close();
      }
    } catch (BlipException.ShuttingDown e) {
      LOG.debug("this engine stopped before it became the leader", e);
    } finally {
      serves = false;
      next.close();
      purged = Math.max(purged, next.synced().index());
      if (journal.refusesDamage() && isReplaceable()) {
        own.unusable("is too damaged to be opened");
      }
    }
  }

  /** A node that has never joined may have the only copy of its data. */
  private boolean isReplaceable() {
    return config.members().size() > 1 && raft.hasJoined();
  }

  /** Receives the events of an engine's log, on the node's thread. */
  private final class Engine implements ClusterLog.Owner {
    @Override
    public void read(LogRecord record) {
      lives.read(record);
    }

    @Override
    public void replayed(ClusterLog next, LogPosition stored) {
      lives.journalRead();
      LocalStore store = next.local();
      if (copier.isUnread()) {
        admission.admit(store);
      } else if (admission.ranAlone(store.position())) {
        stayOut();
      }
      own.opened(store);
      Participation now = participation;
      if (now == null || !now.applying().passTo(next, stored, led)) {
        leaveToRejoin();
        if (isReplaceable() && admission.lacksRecords(store.position())) {
          own.unusable("lacks records that it once had");
          throw new BlipException.StorageFailed(own.problem().orElseThrow());
        }
        admission.admit(store);
        join(stored, applying -> applying.passTo(next, stored, 0));
      }
      // An ordered copy takes the place of the entries that it has.
      purged = copier.isOrdered() ? Math.max(purged, stored.index()) : purged;
      copier.read(stored);
      if (copier.isOrdered()) {
        // A journal copy was requested while this journal was being opened.
        next.end();
      }
      problem = "";
    }

    @Override
    public Replicator leads(long term) {
      led = term;
      LOG.info("event=cluster_leads node={} term={}", config.node(), term);
      return Optional.ofNullable(participation).orElseThrow().replicator();
    }

    @Override
    public boolean isLossFinal() {
      return own.isLossFinal(
          standing().members().stream()
              .map(Member::node)
              .filter(node -> !node.equals(config.node()))
              .toList());
    }
  }

  /** Keeps a node that has run alone out of the cluster, until it is stopped. */
  private void stayOut() {
    admission.keepOut();
    problem = Admission.RAN_ALONE;
    LOG.error("event=cluster_journal_diverged node={} reason=\"{}\"", config.node(), problem);
    monitor.until(() -> closing);
    throw new BlipException.ShuttingDown("this node is shutting down");
  }

  private void leaveToRejoin() {
    Participation now = participation;
    leave();
    if (now != null && now.applying().hasFailed()) {
      awaitRejoin();
    }
  }

  private void join(LogPosition stored, Consumer<Applying> prepare) {
    purged = raft.base().orElse(stored).index();
    Replicator replicator = parts.replicators().open(config);
    replicator.onRelay(lives::relayed);
    var applying = new Applying(monitor, exchange, copier);
    prepare.accept(applying);
    participation = new Participation(replicator, applying);
    startedNanos = threads.nanos();
    try {
      replicator.start(stored, applying);
    } catch (RuntimeException | Error e) {
      leave();
      throw e;
    }
  }

  /**
   * Waits for disk space before rejoining, since a full disk is the likely cause of the failure.
   * After too many failures, waits until the node is stopped.
   */
  private void awaitRejoin() {
    boolean soon = threads.nanos() - startedNanos < SOON_NANOS;
    failures = soon ? failures + 1 : 0;
    problem = supervision.ownShortage();
    if (failures > MAX_FAILURES) {
      problem =
          "this node's replication has stopped %d times; check its log, fix the cause, and restart it"
              .formatted(failures);
      LOG.error("event=cluster_node_stopped node={} reason=\"{}\"", config.node(), problem);
    }
    while (failures > MAX_FAILURES || !supervision.ownShortage().isEmpty()) {
      if (monitor.until(() -> closing, ROUND_NANOS)) {
        throw new BlipException.ShuttingDown("this node is shutting down");
      }
    }
  }

  /** Stops the replicator. */
  private void leave() {
    Participation now = participation;
    if (now != null) {
      participation = null;
      now.applying().end();
      copier.cancel();
      now.replicator().close();
    }
  }

  // --- the others -------------------------------------------------------------------------------

  private void supervise() {
    while (!monitor.until(() -> closing, ROUND_NANOS)) {
      try {
        checkHealth();
      } catch (RuntimeException e) {
        // The replicator may be closed at any time.
        if (participation != null) {
          LOG.warn(
              "event=cluster_look_failed node={} the health check failed and will be repeated",
              config.node(),
              e);
        }
      }
    }
  }

  private void checkHealth() {
    supervision.reportAnswers(lives);
    Participation now = participation;
    ClusterLog current = monitor.locked(() -> log);
    if (now != null
        && current != null
        && supervision.check(now.replicator(), current, serves, exchange.isCopied())) {
      now.applying().fail();
    }
    if (current != null && !own.isUnusable() && copier.isRepairDue()) {
      current.end();
    }
  }

  private Introduction introduction() {
    return supervision.introduce(standing(), serves, threads.wall().millis(), own.condition());
  }

  /**
   * Sets the fingerprint of this node's API keys, so that it reports nodes with other keys. Any
   * thread.
   */
  public void compareKeys(String fingerprint) {
    supervision.keys(fingerprint);
  }

  /** Returns this node's view of the cluster. Any thread; does not block. */
  public Standing standing() {
    Participation now = participation;
    return now == null ? Standing.outside(config.members()) : now.replicator().standing();
  }

  /** Returns where clients reach the leader; empty if there is none, or its address is unknown. */
  public Optional<String> leaderAddress() {
    Standing now = standing();
    return supervision.isAlone(now) ? Optional.empty() : now.leader().flatMap(supervision::address);
  }

  /** Returns where clients reach each node, by its name, as far as this node knows. */
  public Map<String, String> clientAddresses() {
    return supervision.addresses();
  }

  /** Returns the figures for metrics and health checks. Any thread; does not block. */
  public NodeStats stats() {
    Standing now = standing();
    return new NodeStats(
        counters.elections.get(),
        counters.batches.get(),
        counters.records.get(),
        counters.commits.snapshot(),
        supervision.logBytes(),
        counters.copiedBytes.get(),
        supervision.others(),
        !own.isUnusable() && supervision.isCaughtUp(now, serves),
        problem(now));
  }

  private Optional<String> problem(Standing now) {
    Participation part = participation;
    if (!problem.isEmpty()) {
      return Optional.of(problem);
    }
    if (part != null && !part.applying().problem().isEmpty()) {
      return Optional.of(part.applying().problem());
    }
    return own.problem().or(() -> supervision.problem(now));
  }

  /** Adds a node, removes one, or transfers leadership. Any node accepts the request. */
  public CompletableFuture<Void> change(Change wanted) {
    Participation now = participation;
    return now == null
        ? CompletableFuture.failedFuture(
            new BlipException.ShuttingDown("this node is not in the cluster yet; try again later"))
        : now.replicator().change(wanted);
  }

  /**
   * Shuts the engine down gracefully, transfers leadership, and stops the replicator. Idempotent.
   */
  @Override
  public void close() {
    stop();
    monitor.until(() -> ended);
  }

  /** Begins the shutdown without waiting for it. */
  void stop() {
    monitor.change(() -> {
      closing = true;
      if (log != null) {
        log.stop();
      }
    });
    copier.stop();
  }

  /** Returns whether the shutdown is complete. */
  boolean hasEnded() {
    return monitor.locked(() -> ended);
  }
}
