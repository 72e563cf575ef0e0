package io.blipmq.connectors.bridge;

/**
 * Finds the rate that an MQTT broker accepts, which it reveals only by refusing messages. Any
 * thread.
 *
 * <p>Two limits apply. The window of unconfirmed messages starts small, so that the first refusal
 * wastes little. The rate is unlimited until then. Each slowdown sets it slightly below the recent
 * rate of confirmations; it then grows slowly at first and faster later, as in TCP's CUBIC. After a
 * slowdown, a single message probes the broker, with pauses that double until it is accepted.
 */
final class Throttle {
  private static final long SECOND_NANOS = 1_000_000_000;
  private static final long FIRST_PAUSE_NANOS = 50_000_000;
  private static final long MAX_PAUSE_NANOS = 5 * SECOND_NANOS;

  /** How much lost time a sender may make up after waking late. */
  private static final long SLACK_NANOS = 2_000_000;

  private static final double FIRST_WINDOW = 4;
  private static final double WINDOW_GROWTH = 0.125;
  private static final double DECREASE = 0.9;
  private static final double MIN_RATE = 5;

  private final double maxRate;
  private double rate;
  private double window = FIRST_WINDOW;
  private long nextNanos;
  private long slowedNanos;

  /** Above 0 while nothing has been confirmed since the last slowdown. */
  private long pauseNanos;

  private long secondNanos;
  private int confirmedThisSecond;
  private int confirmedLastSecond;

  /** Never sends more than {@code maxRate} messages a second, which may be infinite. */
  Throttle(double maxRate, long nowNanos) {
    this.maxRate = maxRate;
    this.rate = maxRate;
    this.nextNanos = nowNanos;
    this.slowedNanos = nowNanos;
    this.secondNanos = nowNanos;
  }

  /** Returns how many messages may be unconfirmed. */
  synchronized int window() {
    return pauseNanos > 0 ? 1 : (int) window;
  }

  /** Returns how long the next message must wait; 0 or less if it may be sent now. */
  synchronized long delayNanos(long nowNanos) {
    return nextNanos - nowNanos;
  }

  synchronized void sent(long nowNanos) {
    long lateNanos = Math.clamp(nowNanos - nextNanos, 0, SLACK_NANOS);
    nextNanos = nowNanos - lateNanos + (long) (SECOND_NANOS / rate);
  }

  /** Records a confirmation. {@code inFlight} includes the confirmed message. */
  synchronized void confirmed(long nowNanos, int inFlight) {
    advance(nowNanos);
    confirmedThisSecond++;
    pauseNanos = 0;
    if (inFlight > window / 2) {
      window += WINDOW_GROWTH;
    }
    double seconds = (double) (nowNanos - slowedNanos) / SECOND_NANOS;
    rate = Math.min(maxRate, rate + Math.min(1, seconds * seconds / 100));
  }

  /** Slows down. Call it once for all refusals among messages that were in flight together. */
  synchronized void slowDown(long nowNanos) {
    advance(nowNanos);
    slowDownAfterSilence(nowNanos);
  }

  /** Slows down to the rate of the last confirmations, however long ago they came. */
  synchronized void slowDownAfterSilence(long nowNanos) {
    if (pauseNanos == 0) {
      double taken = Math.min(rate, Math.max(confirmedThisSecond, confirmedLastSecond));
      rate = Math.min(maxRate, Math.max(MIN_RATE, DECREASE * taken));
      window = Math.max(1, window * 0.75);
    }
    pauseNanos = Math.clamp(2 * pauseNanos, FIRST_PAUSE_NANOS, MAX_PAUSE_NANOS);
    slowedNanos = nowNanos;
    nextNanos = nowNanos + pauseNanos;
  }

  /** Restarts with one message at a time, to isolate a message that causes disconnects. */
  synchronized void closeWindow() {
    window = 1;
  }

  private void advance(long nowNanos) {
    long seconds = (nowNanos - secondNanos) / SECOND_NANOS;
    if (seconds > 0) {
      confirmedLastSecond = seconds == 1 ? confirmedThisSecond : 0;
      confirmedThisSecond = 0;
      secondNanos += seconds * SECOND_NANOS;
    }
  }
}
