package io.blipmq.server.metrics;

import java.time.Duration;
import java.util.List;
import java.util.Optional;

/**
 * The status and counters of a bridge or a webhook.
 *
 * @param kind {@code bridge} or {@code webhook}
 * @param target the other side, without credentials
 * @param group the local group that holds its position
 * @param topics the patterns that this group reads
 * @param failure why it does not work now; empty if it does
 * @param failed requests that a webhook's server did not accept; messages that a bridge gave up on
 * @param sessionsLost how often an MQTT broker no longer had a bridge's session
 * @param dropped messages that it gave up on without a dead letter
 * @param warnings the codes of the problems that it has even if it works
 * @param lag how far a mirror is behind its source; empty for other connectors
 */
public record ConnectorStats(
    String kind,
    String name,
    String target,
    String group,
    List<String> topics,
    Optional<String> failure,
    long sent,
    long received,
    long failed,
    long sessionsLost,
    long dropped,
    List<String> warnings,
    Optional<Duration> lag) {
  /** Unique among all connectors. */
  public String id() {
    return kind + "/" + name;
  }
}
