package io.blipmq.bench;

import java.util.Optional;
import org.HdrHistogram.Histogram;

/**
 * The result of a run. Faults cover the whole run; the other values exclude the warm-up.
 *
 * @param published the number of messages sent
 * @param seconds the time from the first publish to the last arrival or confirmation
 * @param latency nanoseconds from sending a message to its arrival; if the broker held the
 *     publisher back, from when the message was due
 * @param confirmLatency nanoseconds from that start to the confirmation; empty at QoS 0
 * @param faults the lost, reordered and unconfirmed messages
 * @param used CPU time; empty unless the broker is another process on this machine
 */
public record Result(
    long published,
    double seconds,
    Histogram latency,
    Histogram confirmLatency,
    Faults faults,
    Optional<ProcessorTime> used) {

  /**
   * Counts of delivery faults.
   *
   * @param lost messages that a subscriber should have got and did not
   * @param outOfOrder messages that a subscriber got twice, or behind a later one of the same
   *     publisher and topic
   * @param duplicates those of {@code outOfOrder} that a subscriber had got before
   * @param unconfirmed messages sent at QoS 1 and not confirmed
   */
  public record Faults(long lost, long outOfOrder, long duplicates, long unconfirmed) {
    /** Returns whether the run had no faults. */
    public boolean none() {
      return lost == 0 && outOfOrder == 0 && unconfirmed == 0;
    }
  }

  /** Returns the number of messages received by all subscribers together. */
  public long received() {
    return latency.getTotalCount();
  }

  /** Returns the number of messages received, or published if none was received. */
  public long messages() {
    return received() == 0 ? published : received();
  }

  /** Returns the messages per second. */
  public double rate() {
    return seconds == 0 ? 0 : messages() / seconds;
  }
}
