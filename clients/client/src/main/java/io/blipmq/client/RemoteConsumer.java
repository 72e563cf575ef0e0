package io.blipmq.client;

import io.blipmq.api.BlipException;
import io.blipmq.api.Delivery;
import io.blipmq.api.Position;
import io.blipmq.api.QoS;
import io.blipmq.api.Settlement;
import io.blipmq.api.StartPosition;
import io.blipmq.api.SubscribeOptions;
import io.blipmq.api.internal.CancelSignals;
import io.blipmq.api.internal.Listeners;
import io.blipmq.api.internal.WorkTracker;
import io.blipmq.api.internal.listener.OwnSettlements;
import io.blipmq.api.internal.listener.StandardConsumer;
import io.blipmq.wire.ClientFrame;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collection;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.Predicate;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * A consumer of a remote broker. Thread-safe. A callback of one of this client's futures must not
 * call a blocking method, because it runs on the event loop.
 */
final class RemoteConsumer implements StandardConsumer, WorkTracker<Delivery> {
  private static final long MAX_NANOS = Long.MAX_VALUE / 2;

  private final String pattern;
  private final SubscribeOptions options;
  private final ClientSession clientSession;
  private final Inbox inbox;
  private final UnackedDeliveries unacked;
  private final Attachment attachment;
  private final Listeners<Delivery> listeners;

  /** How many deliveries the listeners handle at a time. */
  private final AtomicLong concurrency = new AtomicLong();

  /** Null for a group. */
  private final @Nullable Resumption resumption;

  private RemoteConsumer(String pattern, SubscribeOptions options, ClientSession clientSession) {
    this.pattern = pattern;
    this.options = options;
    this.clientSession = clientSession;
    listeners = new Listeners<>(clientSession.listeners);
    unacked = new UnackedDeliveries(options, this::wake, this::superseded);
    inbox = new Inbox(pattern, options, unacked::taken, this::wake, this::started, this::skip);
    resumption =
        options.group().isPresent()
            ? null
            : new Resumption(pattern, this, inbox, unacked, clientSession);
    attachment = new Attachment(pattern, this, inbox, unacked, resumption, clientSession);
  }

  /** Subscribes, and waits for the broker's answer. */
  static RemoteConsumer open(
      String pattern, SubscribeOptions options, ClientSession clientSession) {
    clientSession.checkMayWait();
    var consumer = new RemoteConsumer(pattern, options, clientSession);
    try {
      clientSession.await(clientSession.subscribe(consumer.attachment));
      return consumer;
    } catch (BlipException e) {
      consumer.close();
      throw e;
    }
  }

  @Override
  public SubscribeOptions options() {
    return options;
  }

  private void superseded(Delivery settled) {
    inbox.removeRetryOf(settled);
  }

  /** Settles a delivery that no receiver gets. A group's broker must see that it has expired. */
  private void skip(Delivery delivery) {
    if (resumption == null) {
      var ignored = retryLater(delivery, Duration.ZERO);
    } else {
      ack(delivery);
    }
  }

  private void started() {
    clientSession.execute(attachment::reportStarts);
  }

  private void wake() {
    clientSession.execute(attachment::flush);
  }

  @Override
  public List<Delivery> receiveBatch(int max, Duration timeout) throws InterruptedException {
    if (max < 1) {
      throw new BlipException.InvalidRequest("the batch size is " + max + "; use 1 or more");
    }
    List<Delivery> batch = inbox.takeBatch(max, waiting(timeout));
    inbox.freeCredit(batch);
    return batch;
  }

  @Override
  public Optional<Delivery> receiveMatching(Predicate<? super Delivery> wanted, Duration timeout)
      throws InterruptedException {
    Optional<Delivery> found = Optional.ofNullable(inbox.take(wanted, waiting(timeout)));
    found.map(List::of).ifPresent(inbox::freeCredit);
    return found;
  }

  /** Prepares a blocking receive, and returns its timeout in nanoseconds. */
  private long waiting(Duration timeout) throws InterruptedException {
    long nanos = nanos(timeout);
    if (inbox.beginsTooLate(nanos)) {
      var filled = new CompletableFuture<Void>();
      if (clientSession.execute(() -> attachment.refill(filled)) && clientSession.mayWait()) {
        Replies.await(filled.completeOnTimeout(null, 1, TimeUnit.SECONDS));
      }
    }
    return nanos;
  }

  private long nanos(Duration timeout) {
    if (timeout.isNegative() || timeout.isZero()) {
      return 0;
    }
    clientSession.checkMayWait();
    return timeout.toSeconds() >= MAX_NANOS / 1_000_000_000 ? MAX_NANOS : timeout.toNanos();
  }

  @Override
  public CompletableFuture<Delivery> receiveAsync() {
    return inbox.receiveAsync();
  }

  @Override
  public @Nullable Delivery takeSoon() {
    Delivery taken = inbox.takeBuffered();
    if (taken != null && taken.message().qos() == QoS.AT_MOST_ONCE) {
      unacked.taken(1);
    }
    return taken;
  }

  @Override
  public CompletableFuture<Void> settle(Settlement settlement) {
    return settle(settlement, "");
  }

  @Override
  public CompletableFuture<Void> settle(Settlement settlement, String reason) {
    CompletableFuture<Void> answer = send(settlement, reason);
    OwnSettlements.report(listeners, settlement, answer);
    return answer;
  }

  private CompletableFuture<Void> send(Settlement settlement, String reason) {
    inbox.ackCheck().end();
    if (settlement instanceof Settlement.Accept accept) {
      inbox.acknowledged(accept.deliveries());
    }
    String cut = reason.substring(0, Math.min(reason.length(), MAX_REASON_LENGTH + 1));
    Supplier<CompletableFuture<Void>> send =
        () ->
            settlement instanceof Settlement.Commit
                ? clientSession.limit(unacked.settle(settlement, cut))
                : unacked.settle(settlement, cut);
    if (resumption != null) {
      return resumption.settle(settlement, send);
    }
    List<Delivery> deliveries =
        switch (settlement) {
          case Settlement.Accept accept -> accept.deliveries();
          case Settlement.AcceptThrough through -> List.of(through.last());
          case Settlement.Retry retry -> retry.deliveries();
          case Settlement.Reject reject -> reject.deliveries();
          case Settlement.Commit ignored -> List.of();
        };
    if (!takesBackKey(settlement)) {
      return deliveries.isEmpty() ? send.get() : attachment.carried().request(deliveries, send);
    }
    // The inbox may have later messages of the key, which the broker is about to take back.
    inbox.hold();
    var answer = new CompletableFuture<Void>();
    var ignored =
        attachment
            .carried()
            .request(deliveries, send)
            .whenComplete((done, failure) -> {
              inbox.resume();
              if (failure == null) {
                answer.complete(null);
              } else {
                answer.completeExceptionally(failure);
              }
            });
    return answer;
  }

  private boolean takesBackKey(Settlement settlement) {
    return settlement instanceof Settlement.Retry retry
        && retry.deliveries().stream().anyMatch(delivery -> delivery.message().keyOrNull() != null);
  }

  @Override
  public CompletableFuture<Void> extend(Delivery delivery, Duration time) {
    if (!time.isPositive()) {
      return CompletableFuture.failedFuture(
          new BlipException.InvalidRequest("an extension of " + time + "; use more than zero"));
    }
    return attachment.carried().request(List.of(delivery), () -> sendExtension(delivery, time));
  }

  private CompletableFuture<Void> sendExtension(Delivery delivery, Duration time) {
    BlipException ended = unacked.ended();
    if (ended != null) {
      return CompletableFuture.failedFuture(ended);
    }
    var reply = new PendingRequests.Reply(new CompletableFuture<>(), 0);
    List<Ranges> ranges = unacked.inFlight(List.of(delivery));
    if (ranges.isEmpty()) {
      reply.complete(delivery.message().qos() == QoS.AT_MOST_ONCE ? 0 : 1);
    } else {
      unacked.enqueue(
          new PendingRequests.Report(
              ClientFrame.Progress.Kind.EXTEND, time, ranges.getFirst(), Optional.of(reply)));
    }
    return reply.future();
  }

  @Override
  public void addConcurrency(int deliveries) {
    concurrency.addAndGet(deliveries);
    clientSession.execute(() -> attachment.concurrency += deliveries);
  }

  @Override
  public void listening(Listeners.Member<Delivery> listener, boolean running) {
    listeners.set(listener, running);
  }

  @Override
  public boolean hasReturned(Delivery delivery) {
    return listeners.hasReturned(delivery);
  }

  /** During an outage, the backlog is out of reach. */
  @Override
  public boolean closingDestroysBacklog() {
    return resumption != null && !inbox.forgoesBacklog() && attachment.isAttached();
  }

  @Override
  public void forgoBacklog() {
    inbox.forgoBacklog();
  }

  @Override
  public void handling(Delivery delivery, boolean held) {
    // A single call settles its delivery, and so removes the repeat, before it takes the next.
    if (!held
        || (resumption != null
            && concurrency.get() > 1
            && delivery.message().qos() == QoS.AT_LEAST_ONCE)) {
      inbox.handling(delivery, held);
    }
  }

  @Override
  public void extendUpTo(Duration limit) {
    inbox.ackCheck().end();
    clientSession.execute(() -> attachment.extendUpTo(limit));
  }

  @Override
  public void restart(List<Delivery> deliveries) {
    for (Ranges ranges : unacked.inFlight(deliveries)) {
      unacked.enqueue(
          new PendingRequests.Report(
              ClientFrame.Progress.Kind.RESTART, Duration.ZERO, ranges, Optional.empty()));
    }
  }

  @Override
  public boolean isInFlight(Delivery delivery) {
    return delivery.message().qos() == QoS.AT_MOST_ONCE
        || attachment.carried().isInFlight(delivery);
  }

  @Override
  public CompletableFuture<Void> retainedTaken() {
    return inbox.retainedTaken();
  }

  @Override
  public boolean buffers(Predicate<Delivery> matching) {
    return inbox.buffers(matching);
  }

  @Override
  public long rewinds() {
    return inbox.rewinds.get();
  }

  @Override
  public boolean hasEnded() {
    return inbox.hasEnded();
  }

  @Override
  public CancelSignals cancelSignals() {
    return attachment.cancelSignals();
  }

  @Override
  public void ack(Delivery delivery) {
    ack(List.of(delivery));
  }

  @Override
  public void ack(Collection<Delivery> deliveries) {
    OwnSettlements.reportAcks(listeners, deliveries);
    acknowledge(deliveries);
  }

  @Override
  public void finish(Delivery delivery) {
    acknowledge(List.of(delivery));
  }

  private void acknowledge(Collection<Delivery> deliveries) {
    inbox.acknowledged(deliveries);
    if (Inbox.countAtMostOnce(deliveries) == deliveries.size()) {
      return;
    }
    if (resumption != null) {
      resumption.acknowledge(deliveries);
    }
    if (attachment.carried().isKept()) {
      // Only an acknowledgement with an answer can be repeated on the next connection.
      var ignored = settle(new Settlement.Accept(List.copyOf(deliveries)));
    } else {
      unacked.acknowledge(deliveries);
    }
  }

  @Override
  public CompletableFuture<Void> seek(StartPosition position) {
    var future = new CompletableFuture<Void>();
    var move = new PendingRequests.Move(position, new PendingRequests.Reply(future, 0));
    return clientSession.limit(unacked.call(move, future));
  }

  @Override
  public List<Position> positions() {
    clientSession.checkMayWait();
    var answer = new PendingRequests.Positions(new CompletableFuture<>(), new ArrayList<>());
    return clientSession.await(
        clientSession.limit(unacked.call(new PendingRequests.Ask(answer), answer.future())));
  }

  @Override
  public void close() {
    listeners.finishBacklogs();
    var closed = new BlipException.Closed("this consumer of " + pattern + " has been closed");
    inbox.end(closed);
    unacked.end(closed);
    clientSession.execute(attachment::detach);
  }

  @Override
  public String toString() {
    return "Subscription[" + pattern + "]";
  }
}
