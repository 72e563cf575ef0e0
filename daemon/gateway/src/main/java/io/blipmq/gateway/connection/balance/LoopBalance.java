package io.blipmq.gateway.connection.balance;

/** Decides which event loop connections belong to. Any thread. */
public interface LoopBalance {
  /** All connections, in a {@link Move}. */
  int ALL = Integer.MAX_VALUE;

  /** Returns the interval at which an active event loop is measured. */
  long windowNanos();

  /** Returns the event loop for a new connection. */
  int place(long nowNanos);

  /** Returns the connections to move, given a loop's latest measurement. */
  Move measured(Work work);

  /**
   * The measurement of one event loop over one window.
   *
   * @param load the fraction of the time in which it was not waiting, from 0 to 1
   * @param connections the number of active connections
   * @param processorIdle whether a processor was idle during the window
   */
  record Work(int loop, double load, int connections, boolean processorIdle, long nowNanos) {}

  /** Moves this many connections to a loop, active ones first. */
  record Move(int loop, int connections) {}
}
