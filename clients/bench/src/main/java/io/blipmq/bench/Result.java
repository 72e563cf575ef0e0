package io.blipmq.bench;

import java.util.Optional;
import org.HdrHistogram.Histogram;

/**
 * How a run went. Faults are those of the whole run; the rest is without the warm-up.
 *
 * @param published messages that were sent
 * @param seconds from the first publish to the last arrival, or the last confirmation
 * @param latency from when a message was sent until it came, in nanoseconds; where the broker held
 *     the publisher back, from when it was due
 * @param confirmLatency the same until it was confirmed; empty at QoS 0
 * @param faults what went wrong
 * @param used processor time; empty unless the broker is another process on this machine
 */
public record Result(
    long published,
    double seconds,
    Histogram latency,
    Histogram confirmLatency,
    Faults faults,
    Optional<ProcessorTime> used) {

  /**
   * What went wrong.
   *
   * @param lost messages that a subscriber should have got and did not
   * @param outOfOrder messages that a subscriber got twice, or behind a later one of the same
   *     publisher and topic
   * @param duplicates those of {@code outOfOrder} that a subscriber had got before
   * @param unconfirmed messages sent at QoS 1 and not confirmed
   */
  public record Faults(long lost, long outOfOrder, long duplicates, long unconfirmed) {
    /** Whether there was nothing. */
    public boolean none() {
      return lost == 0 && outOfOrder == 0 && unconfirmed == 0;
    }
  }

  /** Messages that came, at all subscribers together. */
  public long received() {
    return latency.getTotalCount();
  }

  /** What the figures are about: messages received; published, where nobody subscribes. */
  public long messages() {
    return received() == 0 ? published : received();
  }

  /** Messages a second. */
  public double rate() {
    return seconds == 0 ? 0 : messages() / seconds;
  }
}
