package io.blipmq.gateway.connection;

/** Decides which event loop connections belong to. Any thread. */
public interface LoopBalance {
  /** All connections, in a {@link Move}. */
  int ALL = Integer.MAX_VALUE;

  /** How long an event loop works before it is looked at. */
  long windowNanos();

  /** The event loop for a new connection. */
  int place(long nowNanos);

  /** What is to change after an event loop has been looked at. */
  Move measured(Work work);

  /**
   * What an event loop had to do since it was looked at last.
   *
   * @param load the part of the time in which it was not waiting, from 0 to 1
   * @param connections how many had something to do
   * @param processorIdle whether a processor had nothing to do in that time
   */
  record Work(int loop, double load, int connections, boolean processorIdle, long nowNanos) {}

  /** So many connections go to that event loop, those first that have something to do. */
  record Move(int loop, int connections) {}
}
