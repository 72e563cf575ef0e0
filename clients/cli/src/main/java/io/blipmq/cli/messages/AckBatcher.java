package io.blipmq.cli.messages;

import io.blipmq.api.BlipException;
import io.blipmq.api.Consumer;
import io.blipmq.api.Delivery;
import io.blipmq.api.QoS;
import io.blipmq.api.Settlement;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;

/**
 * The acknowledgements of one receiver, sent in batches. One thread.
 *
 * <pre>
 *   printed ──add──▶ waiting ──send──▶ under way ──the broker's answer──▶ safe
 * </pre>
 *
 * <p>Deliveries that are waiting or under way are redelivered if the broker is killed. They never
 * exceed the window, because the receiver takes no more than {@link #awaitRoom()} allows.
 */
final class AckBatcher {
  private final Consumer consumer;
  private final QoS qos;
  private final int window;
  private final ArrayDeque<Sent> underWay = new ArrayDeque<>();
  private List<Delivery> waiting = new ArrayList<>();
  private int underWayCount;

  private record Sent(CompletableFuture<Void> answer, int count) {}

  AckBatcher(Consumer consumer, QoS qos, int window) {
    this.consumer = consumer;
    this.qos = qos;
    this.window = window;
  }

  /** Adds a delivery that is about to be printed; QoS 0 needs no acknowledgement. */
  void add(Delivery delivery) {
    if (delivery.message().qos().min(qos) == QoS.AT_LEAST_ONCE) {
      waiting.add(delivery);
    }
  }

  /** How many more deliveries fit into the window. */
  int room() {
    return window - underWayCount - waiting.size();
  }

  /** Waits until the window has room, and returns it. If it is full, call {@link #send} first. */
  int awaitRoom() throws InterruptedException {
    while (room() == 0) {
      var _ = awaitOldest(Long.MAX_VALUE);
    }
    return room();
  }

  /** Acknowledges the added deliveries. Call it only after their output has been flushed. */
  void send() throws InterruptedException {
    if (waiting.isEmpty()) {
      return;
    }
    while (!underWay.isEmpty() && underWay.getFirst().answer().isDone()) {
      // Ignore a failure: the broker then redelivers those messages.
      var _ = awaitOldest(Long.MAX_VALUE);
    }
    List<Delivery> batch = waiting;
    waiting = new ArrayList<>(batch.size());
    underWay.add(new Sent(consumer.settle(new Settlement.Accept(batch)), batch.size()));
    underWayCount += batch.size();
  }

  /**
   * Waits until the broker has answered all acknowledgements.
   *
   * @return the first failure or timeout, or empty
   */
  Optional<Throwable> await(Duration atMost) throws InterruptedException {
    long deadline = System.nanoTime() + atMost.toNanos();
    Optional<Throwable> failure = Optional.empty();
    while (!underWay.isEmpty()) {
      Optional<Throwable> one = awaitOldest(Math.max(0, deadline - System.nanoTime()));
      failure = failure.isPresent() ? failure : one;
    }
    return failure;
  }

  private Optional<Throwable> awaitOldest(long nanos) throws InterruptedException {
    Sent oldest = underWay.getFirst();
    try {
      var _ = oldest.answer().get(nanos, TimeUnit.NANOSECONDS);
      return Optional.empty();
    } catch (ExecutionException e) {
      return Optional.of(e.getCause() == null ? e : e.getCause());
    } catch (TimeoutException e) {
      return Optional.of(new BlipException.TimedOut("the broker did not answer in time"));
    } finally {
      if (oldest.answer().isDone() || nanos != Long.MAX_VALUE) {
        underWay.removeFirst();
        underWayCount -= oldest.count();
      }
    }
  }
}
