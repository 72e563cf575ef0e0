package io.blipmq.cluster;

import io.blipmq.api.BlipException;
import io.blipmq.api.spi.Logger;
import io.blipmq.core.port.LogSnapshot;
import java.nio.ByteBuffer;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Copies another node's journal, for one of two reasons. The replicator <i>orders</i> a copy if
 * this node is new or far behind; the order is complete when the next engine has read the copy. A
 * <i>repair</i> replaces a damaged journal, and leaves the Raft log and the vote as they are.
 *
 * <p>The node's thread copies while no engine runs. Any thread may call the other methods.
 */
final class Copier {
  private static final Logger LOG = Logger.of(Copier.class);
  private static final long ANSWER_NANOS = 60_000_000_000L;
  private static final long INTRODUCTION_NANOS = 3_000_000_000L;
  private static final long CATCH_UP_NANOS = 10_000_000_000L;
  private static final long POLL_NANOS = 20_000_000;

  /** The pause after a failed copy. */
  private static final long PAUSE_NANOS = 1_000_000_000;

  /** Each repair restarts the engine, so the pause between failed ones doubles up to this. */
  private static final long MAX_PAUSE_NANOS = 60_000_000_000L;

  private final String self;
  private final NodeThreads threads;
  private final Monitor monitor;
  private final OwnJournal journal;
  private final CopySources sources;
  private final JournalReceiver receiver;
  private final NodeCounters counters;

  // Guarded by the monitor.
  private @Nullable Order order;
  private boolean stopped;

  /** The earliest time for the next repair. */
  private volatile long repairAtNanos;

  // Used by the node's thread.
  private long repairPauseNanos = PAUSE_NANOS;
  private String lastFailure = "";

  /** The order whose copy has arrived but has not been read yet. */
  private @Nullable Order copied;

  /** Whether the journal is a copy that no engine has read yet. */
  private boolean unread;

  /** A request for a journal copy, which the replicator waits for. */
  private record Order(String leader, CompletableFuture<LogPosition> done) {}

  Copier(
      String self,
      NodeThreads threads,
      OwnJournal journal,
      CopySources sources,
      JournalReceiver receiver,
      NodeCounters counters) {
    this.self = self;
    this.threads = threads;
    this.journal = journal;
    this.sources = sources;
    this.receiver = receiver;
    this.counters = counters;
    monitor = threads.monitor();
    repairAtNanos = threads.nanos();
  }

  /** Requests a copy, preferably of the leader's journal. */
  CompletableFuture<LogPosition> order(String leader) {
    var next = new Order(leader, new CompletableFuture<>());
    monitor.change(() -> order = next);
    return next.done();
  }

  /** Returns whether the replicator is waiting for a copy. */
  boolean isOrdered() {
    return monitor.locked(() -> order != null);
  }

  /** Returns whether the journal should be closed now, and replaced for its damage. */
  boolean isRepairDue() {
    return threads.nanos() - repairAtNanos >= 0 && (journal.isUnusable() || journal.isRepairable());
  }

  /** Returns whether the journal is a copy that no engine has read yet. The node's thread. */
  boolean isUnread() {
    return unread;
  }

  /**
   * Makes a copy, if one is ordered or a repair is due. The local journal must be closed.
   *
   * @param purged the last entry that this node's Raft log may have deleted
   */
  void copyIfDue(Replicator replicator, long purged) {
    Order now = monitor.locked(() -> order);
    if (now == null && !isRepairDue()) {
      return;
    }
    copied = null;
    var attempt = new Attempt(replicator, now);
    try {
      attempt.run(now == null ? purged : replicator.standing().committed().index());
      copied = now;
      unread = true;
      lastFailure = "";
    } catch (BlipException e) {
      String failure = attempt.from + e.getMessage();
      if (!failure.equals(lastFailure)) {
        lastFailure = failure;
        LOG.warn("event=cluster_copy_failed from={} reason=\"{}\"", attempt.from, e.getMessage());
      }
      if (now != null) {
        // Pause, because the replicator requests another copy at once.
        monitor.until(attempt::isCancelled, PAUSE_NANOS);
        forget(now);
        now.done().completeExceptionally(e);
      }
    }
  }

  /** One attempt to find a source and to copy its journal. */
  private final class Attempt {
    private final Replicator replicator;
    private final @Nullable Order ordered;
    private String from = "none";

    Attempt(Replicator replicator, @Nullable Order ordered) {
      this.replicator = replicator;
      this.ordered = ordered;
    }

    /** Copies a journal that has at least the entries up to an index. */
    void run(long needed) {
      String leader = ordered == null ? "" : ordered.leader();
      // A node that has been away may not know the leader as a member.
      List<String> others =
          Stream.concat(replicator.memberNames().stream(), Stream.of(leader))
              .filter(node -> !node.isEmpty() && !node.equals(self))
              .distinct()
              .toList();
      Map<String, Introduction> answers = introductions(others);
      boolean acceptsDamage =
          (ordered != null || journal.isUnusable()) && sources.allDamaged(others, answers);
      answers.values().removeIf(answer -> answer.applied() < needed);
      List<String> best =
          acceptsDamage ? sources.usable(answers, leader) : sources.healthy(answers, leader);
      if (best.isEmpty()) {
        throw new BlipException.Disconnected(
            "no node that answers has a healthy and current journal; start the other nodes");
      }
      from = best.getFirst();
      try {
        copy(acceptsDamage);
        sources.succeeded();
      } catch (BlipException e) {
        sources.failed(from);
        throw e;
      } finally {
        repairAtNanos = threads.nanos() + repairPauseNanos;
        repairPauseNanos = Math.min(2 * repairPauseNanos, MAX_PAUSE_NANOS);
      }
    }

    private void copy(boolean acceptsDamage) {
      boolean damaged = !journal.condition().isHealthy();
      if (damaged) {
        LOG.error(
            "event=cluster_journal_damaged node={} setting the journal aside and copying"
                + " another node's",
            self);
      }
      LOG.info("event=cluster_copy_begins from={}", from);
      var terms =
          new JournalReceiver.Terms(acceptsDamage, (damaged || acceptsDamage) && !isUnread());
      try (LogSnapshot source = RemoteSnapshot.take(this::ask)) {
        if (ordered == null) {
          awaitRaftLog();
        }
        if (!receiver.receive(source, terms, counters.copiedBytes::addAndGet)) {
          throw new BlipException.StorageFailed("its journal has a damaged record");
        }
        journal.replaced();
        LOG.info("event=cluster_copied from={} files={}", from, source.files().size());
      }
    }

    /**
     * Waits until the Raft log has the entries that the source has applied. A journal that is ahead
     * at a restart looks as if the log had lost its end, and the node would give up its vote.
     */
    private void awaitRaftLog() {
      long needed = Introduction.decode(ask(new Question.Introduce())).applied();
      long startNanos = threads.nanos();
      while (replicator.standing().committed().index() < needed) {
        if (threads.nanos() - startNanos >= CATCH_UP_NANOS) {
          throw new BlipException.Disconnected(
              "this node's Raft log has not caught up yet; the repair will be repeated");
        }
        if (monitor.until(this::isCancelled, POLL_NANOS)) {
          throw new BlipException.ShuttingDown("this copy is no longer needed");
        }
      }
    }

    private Map<String, Introduction> introductions(List<String> nodes) {
      Map<String, CompletableFuture<ByteBuffer>> asked = new TreeMap<>();
      nodes.forEach(
          node -> asked.put(node, replicator.ask(node, new Question.Introduce().encode())));
      await(
          CompletableFuture.allOf(asked.values().toArray(CompletableFuture<?>[]::new)),
          INTRODUCTION_NANOS);
      Map<String, Introduction> answers = new TreeMap<>();
      asked.forEach((node, answer) -> {
        if (answer.isDone() && !answer.isCompletedExceptionally()) {
          answers.put(node, Introduction.decode(answer.join()));
        }
      });
      return answers;
    }

    private ByteBuffer ask(Question question) {
      CompletableFuture<ByteBuffer> answer = replicator.ask(from, question.encode());
      boolean done = await(answer, ANSWER_NANOS);
      if (!done || answer.isCompletedExceptionally()) {
        throw new BlipException.Disconnected(
            "%s stopped sending its journal: %s"
                .formatted(from, done ? answer.exceptionNow().getMessage() : "timed out"));
      }
      return answer.join().duplicate();
    }

    /** Returns whether the answer has come in time. */
    private boolean await(CompletableFuture<?> answer, long nanos) {
      // Wake the waiter from a dependent stage, so that the answer is complete by then.
      var _ = answer.whenComplete((ignored, failure) -> monitor.change(() -> {}));
      monitor.until(() -> answer.isDone() || isCancelled(), nanos);
      if (monitor.locked(this::isCancelled)) {
        throw new BlipException.ShuttingDown("this copy is no longer needed");
      }
      return answer.isDone();
    }

    private boolean isCancelled() {
      return stopped || !Objects.equals(ordered, order);
    }
  }

  private void forget(Order done) {
    monitor.change(() -> order = done.equals(order) ? null : order);
  }

  /** Completes a copy, now that the journal has been read up to this entry. */
  void read(LogPosition stored) {
    unread = false;
    if (journal.condition().isHealthy()) {
      repairPauseNanos = PAUSE_NANOS;
    }
    Order now = copied;
    if (now != null) {
      copied = null;
      forget(now);
      now.done().complete(stored);
    }
  }

  /** Cancels the ordered copy, if there is one. */
  void cancel() {
    Order now = monitor.locked(() -> order);
    if (now != null) {
      forget(now);
      now.done()
          .completeExceptionally(new BlipException.ShuttingDown("this node is shutting down"));
    }
  }

  /** Cancels every copy, now and later. */
  void stop() {
    monitor.change(() -> stopped = true);
    cancel();
  }
}
