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

  /** The last two samples; guarded by this. */
  @GuardedBy("this")
  private Note older;

  @GuardedBy("this")
  private Note newer;

  /** The number of missed messages at the last sample, and when that number last grew. */
  @GuardedBy("this")
  private long missed;

  @GuardedBy("this")
  private long missedNanos;

  private record Note(long published, long delivered, long nanos) {}

  /** Creates counters at zero, with the number of messages published so far. */
  public TrafficCounters(long published, long nowNanos) {
    newer = new Note(published, 0, nowNanos);
    older = newer;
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
    if (nowNanos - newer.nanos() >= PERIOD_NANOS) {
      older = newer;
      newer = new Note(published.getAsLong(), delivered(), nowNanos);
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
    double seconds = (nowNanos - older.nanos()) / SECOND;
    return seconds <= 0
        ? Rates.NONE
        : new Rates(
            (published - older.published()) / seconds, (delivered() - older.delivered()) / seconds);
  }
}
