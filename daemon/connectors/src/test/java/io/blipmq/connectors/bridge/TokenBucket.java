package io.blipmq.connectors.bridge;

import java.util.function.LongPredicate;

/** A broker's rate limit: says whether it takes a message at a time in nanoseconds. */
final class TokenBucket implements LongPredicate {
  private final double perSecond;
  private final double burst;
  private double tokens;
  private long lastNanos;

  TokenBucket(double perSecond, double burst, long nowNanos) {
    this.perSecond = perSecond;
    this.burst = burst;
    this.tokens = burst;
    this.lastNanos = nowNanos;
  }

  @Override
  public synchronized boolean test(long nowNanos) {
    tokens = Math.min(burst, tokens + (nowNanos - lastNanos) * perSecond / 1e9);
    lastNanos = nowNanos;
    if (tokens < 1) {
      return false;
    }
    tokens--;
    return true;
  }
}
