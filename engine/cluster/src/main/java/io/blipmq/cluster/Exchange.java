package io.blipmq.cluster;

import java.nio.ByteBuffer;
import java.util.concurrent.CompletableFuture;
import java.util.function.Supplier;

/** Answers other nodes' questions. Any thread. */
final class Exchange {
  private final NodeThreads threads;
  private final Supplier<Introduction> introduction;
  private final SnapshotServer snapshots;

  /**
   * Creates the exchange of a node.
   *
   * @param introduction describes this node
   */
  Exchange(
      NodeThreads threads, Supplier<Introduction> introduction, SnapshotServer.Source journal) {
    this.threads = threads;
    this.introduction = introduction;
    snapshots = new SnapshotServer(journal, threads.wall().millis());
  }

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
          } catch (RuntimeException | Error e) {
            answer.completeExceptionally(e);
          }
        });
    return answer;
  }

  private ByteBuffer answer(Question question) {
    return switch (question) {
      case Question.Introduce ignored -> introduction.get().encode();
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
}
