package io.blipmq.api;

import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.function.Predicate;

/** Adapts an application's own implementation of {@link Subscription} to a {@link Consumer}. */
@SuppressWarnings("deprecation") // serves programs that use the former names
record SubscriptionAdapter(Subscription own) implements Consumer {
  static Consumer of(Subscription any) {
    return any instanceof Consumer consumer ? consumer : new SubscriptionAdapter(any);
  }

  @Override
  public SubscribeOptions options() {
    return own.options();
  }

  @Override
  public List<Delivery> receiveBatch(int max, Duration timeout) throws InterruptedException {
    return own.receiveBatch(max, timeout);
  }

  @Override
  public Optional<Delivery> receiveMatching(Predicate<? super Delivery> wanted, Duration timeout)
      throws InterruptedException {
    return own.receiveMatching(wanted, timeout);
  }

  @Override
  public CompletableFuture<Delivery> receiveAsync() {
    return own.receiveAsync();
  }

  @Override
  public CompletableFuture<Void> settle(Settlement settlement) {
    return own.settle(settlement);
  }

  @Override
  public CompletableFuture<Void> seek(StartPosition position) {
    return own.seek(position);
  }

  @Override
  public List<Position> positions() {
    return own.positions();
  }

  @Override
  public void close() {
    own.close();
  }
}
