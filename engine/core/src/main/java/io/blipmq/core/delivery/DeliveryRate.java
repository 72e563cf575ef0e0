package io.blipmq.core.delivery;

import io.blipmq.api.GroupSettings;
import io.blipmq.core.runtime.DeferringLock;
import io.blipmq.core.runtime.Timeout;
import io.blipmq.core.topic.EngineServices;

/**
 * Spaces a group's deliveries evenly. Guarded by the subscription's lock.
 *
 * <p>With {@code keep_leases}, a delivery reaches its worker only when the journal has recorded it.
 * So a slow record postpones the next deliveries, which would otherwise start in a burst with it.
 *
 * <p>Only the timer or a record ends a wait, so a refusal stays true while the lock is held.
 */
public final class DeliveryRate extends Timeout {
  /** How much lateness the next deliveries make up for. Without it, timers would lower the rate. */
  public static final long TOLERANCE_NANOS = 20_000_000;

  /** How long a record may take before it postpones the next deliveries. */
  private static final long RECORD_NANOS = 40_000_000;

  private final EngineServices services;
  private final DeferringLock lock;
  private long intervalNanos;
  private boolean used;
  private long lastNanos;
  private boolean exhausted;
  private boolean recording;
  private long recordingSinceNanos;

  DeliveryRate(EngineServices services, DeferringLock lock) {
    this.services = services;
    this.lock = lock;
  }

  /** Applies a rate, or its absence, from the last delivery on. */
  void configure(GroupSettings settings) {
    intervalNanos =
        settings
            .rateLimit()
            .map(count -> Math.ceilDiv(settings.ratePeriod().toNanos(), count.longValue()))
            .orElse(0L);
    services.timers().cancel(this);
    update();
  }

  /** Returns whether the next delivery has to wait. */
  boolean isExhausted() {
    return exhausted;
  }

  /** Counts a delivery. */
  void delivered() {
    if (intervalNanos > 0) {
      long now = services.nanos();
      lastNanos = used ? Math.clamp(lastNanos + intervalNanos, now - TOLERANCE_NANOS, now) : now;
      used = true;
      update();
    }
  }

  /**
   * Begins to time the record of the last delivery, unless an earlier one is being timed. If it
   * returns true, call {@link #recorded} once the journal has answered.
   */
  boolean beginRecord() {
    if (recording || intervalNanos == 0) {
      return false;
    }
    recording = true;
    recordingSinceNanos = services.nanos();
    return true;
  }

  /** Ends the timing of a record. */
  void recorded() {
    if (isRecordLate()) {
      lastNanos += Math.max(0, services.nanos() - RECORD_NANOS - lastNanos);
    }
    recording = false;
    services.timers().cancel(this);
    update();
  }

  private boolean isRecordLate() {
    return recording && services.nanos() - recordingSinceNanos > RECORD_NANOS;
  }

  private void update() {
    boolean early = used && services.nanos() - lastNanos < intervalNanos;
    exhausted = early || (intervalNanos > 0 && isRecordLate());
    if (early) {
      services.timers().schedule(this, lastNanos + intervalNanos);
    }
  }

  @Override
  protected void fire() {
    lock.run(this::update);
  }
}
