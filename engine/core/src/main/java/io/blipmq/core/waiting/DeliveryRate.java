package io.blipmq.core.waiting;

import io.blipmq.api.GroupSettings;
import io.blipmq.core.lock.DeferringLock;
import io.blipmq.core.timer.Timeout;
import io.blipmq.core.topic.EngineServices;

/**
 * Spaces a group's deliveries evenly. Guarded by the subscription's lock.
 *
 * <p>Only the timer ends a wait, so a refusal stays true for as long as the lock is held.
 */
public final class DeliveryRate extends Timeout {
  /** How much lateness the next deliveries make up for. Without it, timers would lower the rate. */
  public static final long TOLERANCE_NANOS = 20_000_000;

  private final EngineServices services;
  private final DeferringLock lock;
  private long intervalNanos;
  private boolean used;
  private long lastNanos;
  private boolean exhausted;

  public DeliveryRate(EngineServices services, DeferringLock lock) {
    this.services = services;
    this.lock = lock;
  }

  /** Applies a rate, or its absence, from the last delivery on. */
  public void configure(GroupSettings settings) {
    intervalNanos =
        settings
            .rateLimit()
            .map(count -> Math.ceilDiv(settings.ratePeriod().toNanos(), count.longValue()))
            .orElse(0L);
    services.timers().cancel(this);
    update();
  }

  /** Returns whether the next delivery has to wait. */
  public boolean isExhausted() {
    return exhausted;
  }

  /** Counts a delivery. */
  public void delivered() {
    if (intervalNanos > 0) {
      long now = services.nanos();
      lastNanos = used ? Math.clamp(lastNanos + intervalNanos, now - TOLERANCE_NANOS, now) : now;
      used = true;
      update();
    }
  }

  private void update() {
    exhausted = used && services.nanos() - lastNanos < intervalNanos;
    if (exhausted) {
      services.timers().schedule(this, lastNanos + intervalNanos);
    }
  }

  @Override
  protected void fire() {
    lock.run(this::update);
  }
}
