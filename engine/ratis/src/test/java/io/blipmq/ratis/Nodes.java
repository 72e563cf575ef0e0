package io.blipmq.ratis;

import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.function.Consumer;
import org.awaitility.Awaitility;
import org.awaitility.core.ConditionFactory;

/** Waits for the nodes of a test, and closes them. Stateless. */
final class Nodes {
  private Nodes() {}

  /** Allows for several elections on a busy machine. */
  static ConditionFactory await() {
    return Awaitility.await().atMost(Duration.ofSeconds(40));
  }

  /** Closes all nodes at once, because Ratis waits a second for each. */
  static <T> void closeAll(List<T> nodes, Consumer<T> close) {
    nodes.stream()
        .map(node ->
            CompletableFuture.runAsync(() -> close.accept(node), Thread::startVirtualThread))
        .toList()
        .forEach(CompletableFuture::join);
  }
}
