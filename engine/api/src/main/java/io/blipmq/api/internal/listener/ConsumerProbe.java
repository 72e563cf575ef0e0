package io.blipmq.api.internal.listener;

import io.blipmq.api.BlipException;
import io.blipmq.api.BlipMQ;
import io.blipmq.api.internal.LibraryThreads;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;

/**
 * Asks the broker whether a topic has a consumer, to explain why a request got no reply. Requests
 * that run out of time together share one question. Thread-safe.
 */
final class ConsumerProbe {
  /** Bounds the questions that pile up while the broker is unreachable. */
  private static final int MAX_PENDING = 64;

  private final BlipMQ broker;
  private final Map<String, CompletableFuture<Boolean>> pending = new ConcurrentHashMap<>();

  ConsumerProbe(BlipMQ broker) {
    this.broker = broker;
  }

  /** Returns a future that is true if the topic is known to have no consumer. Does not block. */
  CompletableFuture<Boolean> hasNone(String topic) {
    if (pending.size() >= MAX_PENDING) {
      return CompletableFuture.completedFuture(false);
    }
    return pending.computeIfAbsent(
        topic, name -> CompletableFuture.supplyAsync(() -> ask(name), LibraryThreads::dispatch));
  }

  private boolean ask(String topic) {
    try {
      return broker.topics().describe(topic).subscriptions().stream()
          .allMatch(subscription -> subscription.consumers() == 0);
    } catch (BlipException unknown) {
      return false; // for example, the key may not watch the broker
    } finally {
      pending.remove(topic);
    }
  }
}
