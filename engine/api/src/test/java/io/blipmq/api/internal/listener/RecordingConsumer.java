package io.blipmq.api.internal.listener;

import io.blipmq.api.BlipException;
import io.blipmq.api.Delivery;
import io.blipmq.api.Message;
import io.blipmq.api.Position;
import io.blipmq.api.Settlement;
import io.blipmq.api.StartPosition;
import io.blipmq.api.SubscribeOptions;
import io.blipmq.api.internal.CancelSignals;
import io.blipmq.api.internal.WorkTracker;
import io.blipmq.api.internal.subscriber.ManualQueue;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Queue;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Predicate;

/** A program's own consumer, which records what a listener asks of the broker. */
class RecordingConsumer implements StandardConsumer {
  @Override
  public CompletableFuture<Void> settle(Settlement settlement, String reason) {
    return settle(settlement);
  }

  @Override
  public CompletableFuture<Void> extend(Delivery delivery, Duration time) {
    throw new UnsupportedOperationException();
  }

  final ManualQueue queue;
  final Queue<String> events = new ConcurrentLinkedQueue<>();

  /** The broker's answer to settlements and extensions. */
  volatile CompletableFuture<Void> answer = CompletableFuture.completedFuture(null);

  private final SubscribeOptions options;

  RecordingConsumer(SubscribeOptions options) {
    this.options = options;
    this.queue = new ManualQueue(options);
  }

  static Delivery delivery(String key, long offset, int attempt) {
    return new Delivery("t", 0, offset, attempt, Message.builder("job").key(key).build());
  }

  static List<Long> offsets(List<Delivery> deliveries) {
    return deliveries.stream().map(Delivery::offset).toList();
  }

  void add(String key, long... offsets) {
    for (long offset : offsets) {
      queue.add(delivery(key, offset, 1));
    }
  }

  @Override
  public SubscribeOptions options() {
    return options;
  }

  @Override
  public List<Delivery> receiveBatch(int max, Duration timeout) throws InterruptedException {
    return queue.takeBatch(max, timeout.toNanos());
  }

  @Override
  public Optional<Delivery> receiveMatching(Predicate<? super Delivery> wanted, Duration timeout)
      throws InterruptedException {
    return Optional.ofNullable(queue.take(wanted, timeout.toNanos()));
  }

  @Override
  public CompletableFuture<Delivery> receiveAsync() {
    return queue.receiveAsync();
  }

  @Override
  public CompletableFuture<Void> settle(Settlement settlement) {
    events.add(
        switch (settlement) {
          case Settlement.Accept accept -> "ack " + offsets(accept.deliveries());
          case Settlement.Retry retry ->
              (retry.delay().isEmpty() ? "retry " : "return ") + offsets(retry.deliveries());
          default -> settlement.getClass().getSimpleName();
        });
    return answer;
  }

  @Override
  public CompletableFuture<Void> seek(StartPosition position) {
    events.add("seek");
    return answer;
  }

  @Override
  public List<Position> positions() {
    return List.of(new Position("t", 0, 0, 0, 0, 0, Duration.ZERO));
  }

  @Override
  public void close() {
    queue.end(new BlipException.Closed("closed"));
  }

  /** Tracks its deliveries, as the library's consumers do. */
  static class Tracking extends RecordingConsumer implements WorkTracker<Delivery> {
    final Set<Long> held = ConcurrentHashMap.newKeySet();
    final Set<Long> takenBack = ConcurrentHashMap.newKeySet();
    final Map<Long, Duration> extensions = new ConcurrentHashMap<>();
    final Queue<List<Long>> restarts = new ConcurrentLinkedQueue<>();
    final Queue<Delivery> soon = new ConcurrentLinkedQueue<>();
    final AtomicInteger concurrency = new AtomicInteger();
    volatile Duration limit;
    private final CancelSignals signals = new CancelSignals(_ -> true);

    Tracking(SubscribeOptions options) {
      super(options);
    }

    @Override
    public CompletableFuture<Void> extend(Delivery delivery, Duration time) {
      extensions.put(delivery.offset(), time);
      return answer;
    }

    @Override
    public void finish(Delivery delivery) {
      ack(delivery);
    }

    @Override
    public void extendUpTo(Duration limit) {
      this.limit = limit;
    }

    @Override
    public void restart(List<Delivery> deliveries) {
      restarts.add(offsets(deliveries));
    }

    @Override
    public boolean isInFlight(Delivery delivery) {
      return !takenBack.contains(delivery.offset());
    }

    @Override
    public CancelSignals cancelSignals() {
      return signals;
    }

    @Override
    public CompletableFuture<Void> retainedTaken() {
      return queue.retainedTaken();
    }

    @Override
    public boolean buffers(Predicate<Delivery> matching) {
      return queue.buffers(matching);
    }

    @Override
    public void addConcurrency(int deliveries) {
      concurrency.addAndGet(deliveries);
    }

    @Override
    public Delivery takeSoon() {
      return soon.poll();
    }

    @Override
    public void handling(Delivery delivery, boolean isHeld) {
      if (isHeld) {
        held.add(delivery.offset());
      } else {
        held.remove(delivery.offset());
      }
    }
  }
}
