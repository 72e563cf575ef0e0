package io.blipmq.client;

import org.jspecify.annotations.Nullable;

/**
 * Decides when to ask followers to relay: once they have kept naming a leader that this client
 * cannot reach, as happens behind a load balancer or a forwarded port. Event loop only.
 */
final class RelayFallback {
  /** Longer than followers name a dead leader, so that a failover ends in a direct connection. */
  private static final long PATIENCE_NANOS = 3_000_000_000L;

  private @Nullable Address unreached;
  private long sinceNanos;
  private boolean active;

  /** Whether the next connection asks to be relayed. */
  boolean isActive() {
    return active;
  }

  /** Notes that a node has named the leader, and returns whether that begins the fallback. */
  boolean beginsWith(Address leader, long nowNanos) {
    if (!leader.equals(unreached)) {
      unreached = leader;
      sinceNanos = nowNanos;
      active = false;
      return false;
    }
    boolean begins = !active && nowNanos - sinceNanos >= PATIENCE_NANOS;
    active |= begins;
    return begins;
  }

  /** Notes that a host has accepted a connection. */
  void reached(Address host) {
    if (host.equals(unreached)) {
      reset();
    }
  }

  /** Makes the next connection try the leader itself again. */
  void reset() {
    unreached = null;
    active = false;
  }
}
