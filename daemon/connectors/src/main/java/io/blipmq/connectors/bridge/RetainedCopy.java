package io.blipmq.connectors.bridge;

import io.blipmq.api.Message;
import io.blipmq.api.QoS;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.function.BiPredicate;
import java.util.function.Consumer;
import java.util.function.Function;

/**
 * Sends retained values that no group delivers, in one direction of one connection. They cross at
 * QoS 1. Any thread.
 *
 * @param to forwards a message
 * @param ended is complete once the connection has ended
 */
record RetainedCopy(
    BridgeState state, Drops drops, Consumer<Incoming> to, CompletableFuture<String> ended) {
  static final int PAGE = 256;

  /**
   * Recorded in place of the last copied topic once the copy is complete. It is not a valid topic.
   */
  static final String ALL_SENT = "#";

  /**
   * Copies retained messages page by page, and records the last copied topic in a note.
   *
   * @param wanted selects the topics and values to copy
   * @param longCopy runs after each full page
   */
  void all(
      String note,
      Function<String, List<Map.Entry<String, Message>>> pages,
      BiPredicate<String, Message> wanted,
      Runnable longCopy) {
    for (String after = state.get(note); !after.equals(ALL_SENT); after = state.get(note)) {
      List<Map.Entry<String, Message>> page = pages.apply(after);
      var answers =
          page.stream()
              .filter(each -> wanted.test(each.getKey(), each.getValue()))
              .map(each -> one(each.getKey(), each.getValue()));
      var all = CompletableFuture.allOf(answers.toArray(CompletableFuture<?>[]::new));
      CompletableFuture.anyOf(all, ended).join();
      if (ended.isDone()) {
        return;
      }
      state.put(note, page.isEmpty() ? ALL_SENT : page.getLast().getKey());
      if (page.size() == PAGE) {
        longCopy.run();
      }
    }
  }

  /** Sends a value unless it has expired. The future completes when it is settled or refused. */
  CompletableFuture<Void> one(String topic, Message message) {
    CompletableFuture<Void> answered = new CompletableFuture<>();
    if (state.hasExpired(message)) {
      return CompletableFuture.completedFuture(null);
    }
    to.accept(
        new Incoming(
            topic,
            message.toBuilder().qos(QoS.AT_LEAST_ONCE).build(),
            topic,
            () -> answered.complete(null),
            reason -> {
              drops.add(topic, reason);
              answered.complete(null);
            }));
    return answered;
  }
}
