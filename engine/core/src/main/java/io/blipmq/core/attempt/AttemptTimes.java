package io.blipmq.core.attempt;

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
  private int skipped;

  public AttemptTimes(EngineServices services) {
    this.services = services;
  }

  /**
   * Notes the end of {@code count} attempts that began together. Only a job's first attempt has a
   * wait time.
   */
  public void ended(Message message, long startNanos, boolean first, int count) {
    if (startNanos >= secondEndNanos) {
      secondEndNanos = startNanos + SECOND_NANOS;
      exactLeft = EXACT_PER_SECOND;
    }
    if (exactLeft > 0) {
      exactLeft--;
      measure(message, startNanos, first, count);
      return;
    }
    skipped += count;
    if (skipped >= STRIDE) {
      measure(message, startNanos, first, skipped);
      skipped = 0;
    }
  }

  private void measure(Message message, long startNanos, boolean first, int weight) {
    double runSeconds = Math.max(0, services.nanos() - startNanos) / 1e9;
    runs.add(runSeconds, weight);
    if (first) {
      long sinceDueMillis =
          services.clock().ageMillis(message.createdMillis()) - message.delayMillis();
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
