package io.blipmq.gateway.http;

/** A resource that an unfinished exchange holds. Notified on the connection's event loop. */
public interface Releasable {
  /**
   * Called when the exchange ends.
   *
   * @param answered whether its response was written to the socket; if not, the peer has gone
   */
  void ended(boolean answered);

  /**
   * Called at a shutdown, or when the sender's JWT expires; the exchange should be answered now.
   */
  default void goingDown() {}

  /** Called when the socket is writable again. */
  default void writable() {}
}
