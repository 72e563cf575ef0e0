package io.blipmq.client;

import io.blipmq.api.BlipException;
import io.blipmq.api.Delivery;
import io.blipmq.api.internal.CancelSignals;
import io.blipmq.wire.ClientFrame.Running;
import java.util.ArrayList;
import java.util.Collection;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.function.Consumer;
import java.util.function.Supplier;

/**
 * Carries the deliveries that the program is working on over to the next connection, if the group
 * keeps its leases. The next SUBSCRIBE names them, and a broker that has restarted or become the
 * leader puts them in flight again. Until then, their settlements and extensions wait here; so do
 * those that the lost connection never confirmed.
 *
 * <p>Any thread. This object's lock comes before that of {@link UnackedDeliveries}, and no future
 * of the program is completed while it is held.
 */
final class CarriedDeliveries {
  private record Request(
      Collection<Delivery> deliveries,
      Supplier<CompletableFuture<Void>> send,
      CompletableFuture<Void> result) {}

  private final UnackedDeliveries unacked;
  private final Consumer<CompletableFuture<Void>> limit;

  /** The deliveries to claim, each with the topic that stores it. */
  private final Map<Running, String> running = new LinkedHashMap<>();

  private final List<Request> waiting = new ArrayList<>();
  private volatile boolean kept;
  private boolean connected = true;
  private boolean ended;

  /** How often the broker has accepted the subscription. */
  private int attachments;

  /** {@code limit} fails the future of a request that waits too long. The request is still sent. */
  CarriedDeliveries(UnackedDeliveries unacked, Consumer<CompletableFuture<Void>> limit) {
    this.limit = limit;
    this.unacked = unacked;
  }

  /** Returns whether the broker has said that the group keeps its leases. */
  boolean isKept() {
    return kept;
  }

  /** Sends a request about some deliveries, now or once they are in flight on a new connection. */
  CompletableFuture<Void> request(
      Collection<Delivery> deliveries, Supplier<CompletableFuture<Void>> send) {
    if (!kept) {
      return send.get();
    }
    var request = new Request(List.copyOf(deliveries), send, new CompletableFuture<>());
    send(request);
    return request.result();
  }

  private void send(Request request) {
    CompletableFuture<Void> answer;
    int sentOn;
    synchronized (this) {
      if (!connected && postpone(request)) {
        return;
      }
      sentOn = attachments;
      answer = request.send().get();
    }
    var ignored =
        answer.whenComplete((done, failure) -> {
          if (failure == null) {
            request.result().complete(null);
          } else if (!endsConnection(failure) || !repeat(request, sentOn)) {
            request.result().completeExceptionally(failure);
          }
        });
  }

  /** Sends a request on the next connection, which may exist already; false after the end. */
  private boolean repeat(Request request, int sentOn) {
    synchronized (this) {
      if (sentOn == attachments) {
        return postpone(request);
      }
    }
    send(request);
    return true;
  }

  /** Returns whether a request failed only because its connection is ending. */
  static boolean endsConnection(Throwable failure) {
    return failure instanceof BlipException.Disconnected
        || failure instanceof BlipException.ShuttingDown
        || failure instanceof BlipException.NotLeader;
  }

  private synchronized boolean postpone(Request request) {
    if (ended) {
      return false;
    }
    request
        .deliveries()
        .forEach(delivery -> running.putIfAbsent(of(delivery), delivery.storedIn()));
    limit.accept(request.result());
    return waiting.add(request);
  }

  /** Returns whether a delivery is in flight, or will be claimed on the next connection. */
  boolean isInFlight(Delivery delivery) {
    return isInFlight(of(delivery));
  }

  boolean isInFlight(CancelSignals.Attempt one) {
    return isInFlight(new Running(one.topic(), one.partition(), one.offset(), one.attempt()));
  }

  private synchronized boolean isInFlight(Running delivery) {
    return connected ? unacked.isInFlight(delivery) : running.containsKey(delivery);
  }

  private static Running of(Delivery delivery) {
    return new Running(
        delivery.topic(), delivery.partition(), delivery.offset(), delivery.attempt());
  }

  /**
   * Handles a lost connection; call this before {@link UnackedDeliveries#reset}.
   *
   * @param buffered the deliveries that the program has not taken
   */
  synchronized void lost(List<Delivery> buffered) {
    if (kept) {
      connected = false;
      running.putAll(unacked.all());
      buffered.forEach(delivery -> running.remove(of(delivery)));
    }
  }

  /** Returns the deliveries to name in the next SUBSCRIBE. */
  synchronized List<Running> running() {
    return List.copyOf(running.keySet());
  }

  /**
   * Handles the broker's acceptance of a subscription.
   *
   * @param cursors for each claimed delivery its cursor, or 0 if it is not in flight again
   */
  void attached(boolean keepsLeases, List<Running> claimed, List<Integer> cursors) {
    List<Request> due;
    synchronized (this) {
      for (int i = 0; i < Math.min(claimed.size(), cursors.size()); i++) {
        if (cursors.get(i) != 0) {
          Running one = claimed.get(i);
          unacked.resumed(cursors.get(i), running.getOrDefault(one, one.topic()), one);
        }
      }
      kept = keepsLeases;
      connected = true;
      attachments++;
      running.clear();
      due = List.copyOf(waiting);
      waiting.clear();
    }
    due.forEach(this::send);
  }

  /** Fails the waiting requests, because the consumer has ended. */
  void end(BlipException reason) {
    List<Request> failed;
    synchronized (this) {
      ended = true;
      running.clear();
      failed = List.copyOf(waiting);
      waiting.clear();
    }
    failed.forEach(request -> request.result().completeExceptionally(reason));
  }
}
