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
 * What this node tells others that ask, and its own copying of another node's journal. A copy is
 * ordered by the replicator, made by the node's thread between two engines, and done when the next
 * engine has read it.
 */
final class Exchange {
  private static final Logger LOG = Logger.of(Exchange.class);
  private static final long ANSWER_NANOS = 60_000_000_000L;

  /** After a copy that has failed. */
  private static final long PAUSE_NANOS = 1_000_000_000;

  private final NodeThreads threads;
  private final Monitor monitor;
  private final Supplier<Introduction> introduction;
  private final SnapshotServer snapshots;
  private final Consumer<LogSnapshot> receiver;

  /** Guarded by the monitor. */
  private @Nullable Order order;

  /** Whose journal is here now, and has to be read. The node's thread. */
  private @Nullable Order copied;

  /** A copy that the replicator waits for. */
  private record Order(String leader, CompletableFuture<LogPosition> done) {}

  /**
   * @param introduction what this node says of itself
   * @param journal a snapshot of its journal
   * @param receiver puts another node's journal in the place of its own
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

  /** Answers another node. Any thread; those that read a disk get one of their own. */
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

  /** Whether somebody copies this node's journal, and will need the log from then on. */
  boolean isCopied() {
    return snapshots.isBusy();
  }

  // --- this node's copy -------------------------------------------------------------------------

  /** This node is to have that one's journal. */
  CompletableFuture<LogPosition> order(String leader) {
    var next = new Order(leader, new CompletableFuture<>());
    monitor.change(() -> order = next);
    return next.done();
  }

  /** Whether the journal that is here is to be replaced. */
  boolean isOrdered() {
    return monitor.locked(() -> order != null);
  }

  /** Copies if that is ordered. The journal is closed. */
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
      // Who ordered it does so again at once.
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
    // Not a part of the answer, which has to be complete before anybody wakes up.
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

  /** The journal has been read, up to there: so a copy is done. */
  void read(LogPosition stored) {
    Order now = copied;
    if (now != null) {
      copied = null;
      forget(now);
      now.done().complete(stored);
    }
  }

  /** Who ordered a copy does not wait for it any more, or must not. Any thread. */
  void cancel() {
    Order now = monitor.locked(() -> order);
    if (now != null) {
      forget(now);
      now.done()
          .completeExceptionally(new BlipException.ShuttingDown("this node is shutting down"));
    }
  }
}
