package io.blipmq.api.internal;

import io.blipmq.api.Delivery;
import java.time.Duration;
import java.util.List;

/**
 * Implemented by a {@link Consumer} whose broker can be told what a listener is doing. {@link
 * Consumer#listen} uses it; programs do not need it. Thread-safe.
 */
public interface WorkTracker {
  /**
   * Keeps the deliveries that the program has taken from expiring, each for at most this long, as
   * long as the program is alive. Zero ends that.
   */
  void extendUpTo(Duration limit);

  /** Starts the ack deadline of these deliveries again: they have only waited so far. */
  void restart(List<Delivery> deliveries);

  /** Returns whether this very attempt is still in flight with this consumer. */
  boolean isInFlight(Delivery delivery);
}
