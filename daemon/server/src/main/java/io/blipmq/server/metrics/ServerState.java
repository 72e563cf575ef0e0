package io.blipmq.server.metrics;

/** The daemon's lifecycle state. */
public enum ServerState {
  /** Opening the journal and the port. */
  STARTING,
  /** A cluster node that is not the leader, and replicates its log. */
  FOLLOWING,
  /** Serving. */
  RUNNING,
  /** Refuses new connections and publishes, and waits for deliveries in flight. */
  STOPPING;

  /** Returns the state's name as the status pages and the log write it. */
  public String text() {
    return name().toLowerCase(java.util.Locale.ROOT);
  }
}
