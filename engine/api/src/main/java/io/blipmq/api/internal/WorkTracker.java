package io.blipmq.api.internal;

import java.time.Duration;
import java.util.List;

/**
 * Implemented by a consumer whose broker can be told what a listener is doing. Thread-safe.
 *
 * @param <D> the API's delivery, which this package must not import
 */
public interface WorkTracker<D> {
  /**
   * Keeps the deliveries that the program has taken from expiring, each for at most this long, as
   * long as the program is alive. Zero ends that.
   */
  void extendUpTo(Duration limit);

  /** Starts the ack deadline of these deliveries again: they have only waited so far. */
  void restart(List<D> deliveries);

  /** Returns whether this very attempt is still in flight with this consumer. */
  boolean isInFlight(D delivery);
}
