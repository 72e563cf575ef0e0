package io.blipmq.api.internal;

import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Predicate;

/**
 * The signals of one consumer's deliveries that were canceled, or whose handlers have asked for
 * one. Thread-safe.
 *
 * <p>Settling a delivery leaves its signal here, so that a settlement costs nothing. The signals of
 * ended deliveries are removed whenever the number of signals has doubled.
 */
public final class CancelSignals {
  private static final int MIN_SWEEP_SIZE = 16;

  private final Map<Attempt, CompletableFuture<Void>> signals = new ConcurrentHashMap<>(0);
  private final Predicate<Attempt> inFlight;
  private volatile int sweepSize = MIN_SWEEP_SIZE;
  private volatile boolean used;

  /** Identifies a delivery. */
  public record Attempt(String topic, int partition, long offset, int attempt) {}

  /** Creates an instance; {@code inFlight} tells whether the consumer still holds a delivery. */
  public CancelSignals(Predicate<Attempt> inFlight) {
    this.inFlight = inFlight;
  }

  /** Returns the future that completes when a delivery is canceled. May call {@code inFlight}. */
  public CompletableFuture<Void> of(Attempt delivery) {
    used = true;
    if (signals.size() >= sweepSize) {
      signals.keySet().removeIf(inFlight.negate());
      sweepSize = Math.max(MIN_SWEEP_SIZE, 2 * signals.size());
    }
    return signals.computeIfAbsent(delivery, absent -> new CompletableFuture<>());
  }

  /** Raises the signal of a delivery. */
  public void cancel(Attempt delivery) {
    of(delivery).complete(null);
  }

  /** Returns whether the signal of a delivery has been raised. */
  public boolean isCanceled(String topic, int partition, long offset, int attempt) {
    CompletableFuture<Void> signal =
        used ? signals.get(new Attempt(topic, partition, offset, attempt)) : null;
    return signal != null && signal.isDone();
  }

  /** Notes a new delivery. After a seek, an earlier one may have had the same numbers. */
  public void delivered(String topic, int partition, long offset, int attempt) {
    if (used) {
      signals.remove(new Attempt(topic, partition, offset, attempt));
    }
  }
}
