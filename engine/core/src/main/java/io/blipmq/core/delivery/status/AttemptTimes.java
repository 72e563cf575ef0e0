package io.blipmq.core.delivery.status;

import io.blipmq.api.Message;
import io.blipmq.core.topic.EngineServices;

/**
 * Measures how long a group's jobs wait and run. Guarded by the subscription's lock.
 *
 * <p>Reading the clocks costs about as much as an acknowledgement. So only the first {@value
 * #EXACT_PER_SECOND} settlements of each second are all measured. Beyond them, one attempt stands
 * for {@value #STRIDE}. The seconds are told by the attempts' start times, which are known already.
 */
public final class AttemptTimes {
  private static final int EXACT_PER_SECOND = 1_000;

  /** A prime, so that the samples do not fall on the same place in each batch. */
  private static final int STRIDE = 509;

  private static final long SECOND_NANOS = 1_000_000_000;

  private final EngineServices services;
  private final TimeHistogram waits = new TimeHistogram();
  private final TimeHistogram runs = new TimeHistogram();
  private long secondEndNanos = Long.MIN_VALUE;
  private int exactLeft;
  private int stride = 1;
  private int untilSample = 1;

  /** The attempts of earlier seconds that no sample stands for yet. */
  private int carried;

  public AttemptTimes(EngineServices services) {
    this.services = services;
  }

  /**
   * Counts ended attempts that began together. If it returns true, {@link #measure} must follow.
   */
  public boolean ended(long startNanos, int count) {
    untilSample -= count;
    return untilSample <= 0 || startNanos >= secondEndNanos;
  }

  /** Returns how many attempts a measurement stands for, and sets when the next one is due. */
  private int nextSample(long startNanos, int count) {
    int weight = stride - untilSample;
    if (startNanos >= secondEndNanos) {
      secondEndNanos = startNanos + SECOND_NANOS;
      exactLeft = EXACT_PER_SECOND;
      // A slow job must not stand for the end of the previous burst.
      carried += weight - count;
      weight = count;
    } else if (stride > 1) {
      weight += carried;
      carried = 0;
    }
    exactLeft = Math.max(0, exactLeft - 1);
    stride = exactLeft > 0 ? 1 : Math.max(2, STRIDE - carried);
    untilSample = stride;
    return weight;
  }

  /**
   * Measures the attempts of the last {@link #ended}. Only a job's first attempt has a wait time.
   */
  public void measure(Message message, long startNanos, boolean first, int count) {
    int weight = nextSample(startNanos, count);
    double runSeconds = Math.max(0, services.nanos() - startNanos) / 1e9;
    runs.add(runSeconds, weight);
    if (first) {
      long sinceDueMillis =
          services.clock().ageMillis(message.receivedMillis()) - message.delayMillis();
      waits.add(Math.max(0, sinceDueMillis / 1e3 - runSeconds), weight);
    }
  }

  /** Returns a copy of the times from when a job was due until its first attempt began. */
  public TimeHistogram waits() {
    return waits.copy();
  }

  /** Returns a copy of the attempts' durations. */
  public TimeHistogram runs() {
    return runs.copy();
  }
}
