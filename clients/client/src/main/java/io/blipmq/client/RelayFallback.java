package io.blipmq.client;

import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * Decides when to ask followers to relay: once they have kept redirecting to a leader that this
 * client cannot reach, as happens behind a load balancer or a forwarded port. Event loop only.
 *
 * <p>Followers also redirect to a dead leader, until they notice its death. A client that is known
 * to reach leaders is therefore more patient, so that a slow failover still ends in a direct
 * connection.
 */
final class RelayFallback {
  private static final long SHORT_NANOS = 1_000_000_000L;
  private static final long LONG_NANOS = 3_000_000_000L;

  private final List<Address> hosts;
  private boolean reachesLeaders;
  private @Nullable Address unreached;
  private long sinceNanos;
  private boolean active;

  RelayFallback(List<Address> hosts) {
    this.hosts = hosts;
  }

  /** Returns whether the next connection asks to be relayed. */
  boolean isActive() {
    return active;
  }

  /** Returns how long to try the leader; unlimited if a follower has declined to relay. */
  long patienceNanos() {
    if (active) {
      return Long.MAX_VALUE;
    }
    return reachesLeaders ? LONG_NANOS : SHORT_NANOS;
  }

  /** Notes a redirect to the leader, and returns whether the client should now ask for a relay. */
  boolean beginsWith(Address leader, long nowNanos) {
    if (!leader.equals(unreached)) {
      reachesLeaders |= hosts.contains(leader);
      unreached = leader;
      sinceNanos = nowNanos;
      active = false;
    }
    boolean begins = nowNanos - sinceNanos >= patienceNanos();
    active |= begins;
    return begins;
  }

  /** Notes that a host has accepted a connection. */
  void reached(Address host) {
    if (host.equals(unreached)) {
      reachesLeaders = true;
      reset();
    }
  }

  /** Makes the next connection try the leader itself again. */
  void reset() {
    unreached = null;
    active = false;
  }
}
