package io.blipmq.client;

import java.net.SocketAddress;
import java.time.Duration;
import java.util.HashMap;
import java.util.Map;

/**
 * Decides how long one of several hosts may take to answer HELLO. Event loop only.
 *
 * <p>A silent host is left after three seconds, because it may be frozen. It may also be a busy
 * leader, so each timeout makes the next attempt there wait longer, unless the followers that
 * answered in that round all knew of no leader.
 */
final class HelloPatience {
  private final Map<SocketAddress, Integer> timeouts = new HashMap<>();
  private boolean followerAnswered;
  private boolean leaderNamed;

  long nanos(SocketAddress host) {
    return Duration.ofSeconds(1 + (2L << Math.min(timeouts.getOrDefault(host, 0), 8))).toNanos();
  }

  void timedOut(SocketAddress host) {
    timeouts.merge(host, 1, Integer::sum);
  }

  void followerAnswered(boolean namesLeader) {
    followerAnswered = true;
    leaderNamed |= namesLeader;
  }

  void roundEnded(boolean connected) {
    if (connected || (followerAnswered && !leaderNamed)) {
      timeouts.clear();
    }
    followerAnswered = false;
    leaderNamed = false;
  }
}
