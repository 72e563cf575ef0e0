package io.blipmq.core.topic;

import io.blipmq.api.DropStats;
import io.blipmq.api.Rates;
import io.blipmq.api.internal.GuardedBy;
import java.time.Duration;
import java.util.Optional;
import java.util.concurrent.atomic.AtomicLongArray;
import java.util.concurrent.atomic.AtomicLongFieldUpdater;
import java.util.function.LongSupplier;
import org.jspecify.annotations.Nullable;

/**
 * The delivery and drop counters and the rates of a topic, or of the broker. Any thread. Rates cost
 * nothing per message: they come from samples of the counters, taken twice in ten seconds.
 */
public final class TrafficCounters {
  private static final long PERIOD_NANOS = 5_000_000_000L;
  private static final double SECOND = 1e9;

  private static final AtomicLongFieldUpdater<TrafficCounters> DELIVERED =
      AtomicLongFieldUpdater.newUpdater(TrafficCounters.class, "delivered");

  private volatile long delivered;

  /** Null until a message is dropped. */
  private volatile @Nullable AtomicLongArray drops;

  // The last two samples. As objects, they would be garbage in every topic after each period.
  @GuardedBy("this")
  private long olderPublished;

  @GuardedBy("this")
  private long olderDelivered;

  @GuardedBy("this")
  private long olderNanos;

  @GuardedBy("this")
  private long newerPublished;

  @GuardedBy("this")
  private long newerDelivered;

  @GuardedBy("this")
  private long newerNanos;

  /** The number of missed messages at the last sample, and when that number last grew. */
  @GuardedBy("this")
  private long missed;

  @GuardedBy("this")
  private long missedNanos;

  /** Creates counters at zero, with the number of messages published so far. */
  public TrafficCounters(long published, long nowNanos) {
    olderPublished = published;
    newerPublished = published;
    olderNanos = nowNanos;
    newerNanos = nowNanos;
  }

  public void delivered(long messages) {
    DELIVERED.addAndGet(this, messages);
  }

  public void dropped(DropReason reason, long messages) {
    AtomicLongArray made = drops;
    (made != null ? made : makeDrops()).addAndGet(slot(reason), messages);
  }

  private synchronized AtomicLongArray makeDrops() {
    AtomicLongArray made = drops;
    if (made == null) {
      made = new AtomicLongArray(DropReason.values().length);
      drops = made;
    }
    return made;
  }

  public long delivered() {
    return delivered;
  }

  public DropStats drops() {
    return new DropStats(
        sum(DropReason.CAPACITY),
        sum(DropReason.RETENTION),
        sum(DropReason.MEMORY),
        sum(DropReason.EXPIRED),
        sum(DropReason.UNREAD),
        sum(DropReason.DAMAGE));
  }

  private long sum(DropReason reason) {
    AtomicLongArray made = drops;
    return made == null ? 0 : made.get(slot(reason));
  }

  @SuppressWarnings("EnumOrdinal") // never stored
  private static int slot(DropReason reason) {
    return reason.ordinal();
  }

  /** Samples the counters for the rates; call it regularly. */
  public synchronized void note(LongSupplier published, long nowNanos) {
    noteMissed(nowNanos);
    if (nowNanos - newerNanos >= PERIOD_NANOS) {
      olderPublished = newerPublished;
      olderDelivered = newerDelivered;
      olderNanos = newerNanos;
      newerPublished = published.getAsLong();
      newerDelivered = delivered();
      newerNanos = nowNanos;
    }
  }

  @GuardedBy("this")
  private void noteMissed(long nowNanos) {
    long now = sum(DropReason.CAPACITY) + sum(DropReason.RETENTION) + sum(DropReason.MEMORY);
    if (now > missed) {
      missed = now;
      missedNanos = nowNanos;
    }
  }

  /**
   * Returns how long ago a lagging subscription last missed a message, as of the last sample; empty
   * if none ever has.
   */
  public synchronized Optional<Duration> sinceMissed(long nowNanos) {
    noteMissed(nowNanos);
    return missed == 0 ? Optional.empty() : Optional.of(Duration.ofNanos(nowNanos - missedNanos));
  }

  public synchronized Rates rates(long published, long nowNanos) {
    double seconds = (nowNanos - olderNanos) / SECOND;
    return seconds <= 0
        ? Rates.NONE
        : new Rates(
            (published - olderPublished) / seconds, (delivered() - olderDelivered) / seconds);
  }
}
