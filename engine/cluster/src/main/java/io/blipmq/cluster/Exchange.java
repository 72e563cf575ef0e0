package io.blipmq.cluster;

import io.blipmq.api.BlipException;
import io.blipmq.api.spi.Logger;
import io.blipmq.core.port.LogSnapshot;
import java.nio.ByteBuffer;
import java.util.concurrent.CompletableFuture;
import java.util.function.Consumer;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * Answers other nodes' questions, and copies another node's journal. The replicator requests a copy
 * (an <i>order</i>). The node's thread makes the copy while no engine runs, and it is complete when
 * the next engine has read it.
 */
final class Exchange {
  private static final Logger LOG = Logger.of(Exchange.class);
  private static final long ANSWER_NANOS = 60_000_000_000L;

  /** The pause after a failed copy. */
  private static final long PAUSE_NANOS = 1_000_000_000;

  private final NodeThreads threads;
  private final Monitor monitor;
  private final Supplier<Introduction> introduction;
  private final SnapshotServer snapshots;
  private final Consumer<LogSnapshot> receiver;

  /** The pending request for a copy, or null. Guarded by the monitor. */
  private @Nullable Order order;

  /** The request whose copy has arrived but has not been read yet. Used by the node's thread. */
  private @Nullable Order copied;

  /** A request for a journal copy, which the replicator waits for. */
  private record Order(String leader, CompletableFuture<LogPosition> done) {}

  /**
   * Creates the exchange of a node.
   *
   * @param introduction describes this node
   * @param journal takes a snapshot of its journal
   * @param receiver replaces its journal with another node's
   */
  Exchange(
      NodeThreads threads,
      Supplier<Introduction> introduction,
      Supplier<LogSnapshot> journal,
      Consumer<LogSnapshot> receiver) {
    this.threads = threads;
    monitor = threads.monitor();
    this.introduction = introduction;
    snapshots = new SnapshotServer(journal, threads.wall().millis());
    this.receiver = receiver;
  }

  // --- answers ----------------------------------------------------------------------------------

  /** Answers another node. Any thread; a question that needs the disk gets a thread of its own. */
  CompletableFuture<ByteBuffer> asked(ByteBuffer bytes) {
    Question question;
    try {
      question = Question.decode(bytes);
    } catch (RuntimeException e) {
      return CompletableFuture.failedFuture(e);
    }
    if (question instanceof Question.Introduce) {
      return CompletableFuture.completedFuture(answer(question));
    }
    var answer = new CompletableFuture<ByteBuffer>();
    threads.start(
        "blipmq-copy-source",
        () -> {
          try {
            answer.complete(answer(question));
          } catch (RuntimeException e) {
            answer.completeExceptionally(e);
          }
        });
    return answer;
  }

  private ByteBuffer answer(Question question) {
    return switch (question) {
      case Question.Introduce introduce -> introduction.get().encode(introduce);
      case Question.Begin ignored -> snapshots.begin();
      case Question.Read read -> snapshots.read(read);
      case Question.Digest digest -> snapshots.digest(digest);
      case Question.End end -> snapshots.end(end);
    };
  }

  /** Returns whether a node is copying this journal, and so will need the later entries. */
  boolean isCopied() {
    return snapshots.isBusy();
  }

  // --- this node's copy -------------------------------------------------------------------------

  /** Requests a copy of the leader's journal. */
  CompletableFuture<LogPosition> order(String leader) {
    var next = new Order(leader, new CompletableFuture<>());
    monitor.change(() -> order = next);
    return next.done();
  }

  /** Returns whether a copy is waiting to replace this node's journal. */
  boolean isOrdered() {
    return monitor.locked(() -> order != null);
  }

  /** Makes the copy, if one was requested. The local journal must be closed. */
  void copyIfOrdered(Replicator replicator) {
    Order now = monitor.locked(() -> order);
    if (now == null) {
      return;
    }
    LOG.info("event=cluster_copy_begins from={}", now.leader());
    try (LogSnapshot source = RemoteSnapshot.take(question -> ask(replicator, now, question))) {
      receiver.accept(source);
      copied = now;
      LOG.info("event=cluster_copied from={} files={}", now.leader(), source.files().size());
    } catch (BlipException e) {
      LOG.warn("event=cluster_copy_failed from={} reason=\"{}\"", now.leader(), e.getMessage());
      // Pause, because the replicator requests another copy at once.
      monitor.until(() -> !now.equals(order), PAUSE_NANOS);
      forget(now);
      now.done().completeExceptionally(e);
    }
  }

  private void forget(Order done) {
    monitor.change(() -> order = done.equals(order) ? null : order);
  }

  private ByteBuffer ask(Replicator replicator, Order now, Question question) {
    String node = now.leader();
    CompletableFuture<ByteBuffer> answer = replicator.ask(node, question.encode());
    // Wake the waiter from a dependent stage, so that the answer is complete by then.
    var unused = answer.whenComplete((ignored, failure) -> monitor.change(() -> {}));
    boolean done = monitor.until(() -> answer.isDone() || !now.equals(order), ANSWER_NANOS);
    if (!monitor.locked(() -> now.equals(order))) {
      throw new BlipException.ShuttingDown("this copy is no longer needed");
    }
    if (!done || answer.isCompletedExceptionally()) {
      throw new BlipException.Disconnected(
          "%s stopped responding while its journal was being copied: %s"
              .formatted(node, done ? answer.exceptionNow().getMessage() : "timed out"));
    }
    return answer.join().duplicate();
  }

  /** Completes a copy, now that the journal has been read up to this entry. */
  void read(LogPosition stored) {
    Order now = copied;
    if (now != null) {
      copied = null;
      forget(now);
      now.done().complete(stored);
    }
  }

  /** Cancels the requested copy, if there is one. Any thread. */
  void cancel() {
    Order now = monitor.locked(() -> order);
    if (now != null) {
      forget(now);
      now.done()
          .completeExceptionally(new BlipException.ShuttingDown("this node is shutting down"));
    }
  }
}
