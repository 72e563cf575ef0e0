package io.blipmq.gateway.connection.config;

import java.time.Duration;
import java.util.List;

/**
 * The settings of the HTTP API.
 *
 * @param allowedOrigins the web origins that may use it, or {@code *}; requests from others are
 *     refused
 * @param allowedHosts the host names that it answers to where no API key is required
 * @param maxBodyBytes the largest request body
 * @param maxBufferedBytes the total size of bodies being received on all connections
 * @param maxConsumers the most receive requests that may have unsettled messages at one time
 * @param maxWait the longest that a request may wait for a message
 * @param requestTimeout the time for each 4 KiB of a request to arrive, and for a peer to read some
 *     output
 * @param idleTimeout how long a connection may wait for its next request
 * @param heartbeat the interval of keep-alive messages on event streams
 */
public record HttpConfig(
    List<String> allowedOrigins,
    AllowedHosts allowedHosts,
    int maxBodyBytes,
    long maxBufferedBytes,
    int maxConsumers,
    Duration maxWait,
    Duration requestTimeout,
    Duration idleTimeout,
    Duration heartbeat) {
  public HttpConfig {
    allowedOrigins = List.copyOf(allowedOrigins);
  }

  /** Returns the documented defaults, which allow no web origin. */
  public static HttpConfig defaults() {
    return new HttpConfig(
        List.of(),
        new AllowedHosts(List.of()),
        8 << 20,
        64 << 20,
        10_000,
        Duration.ofSeconds(60),
        Duration.ofSeconds(30),
        Duration.ofSeconds(75),
        Duration.ofSeconds(15));
  }

  public HttpConfig withAllowedHosts(List<String> names) {
    return new HttpConfig(
        allowedOrigins,
        new AllowedHosts(names),
        maxBodyBytes,
        maxBufferedBytes,
        maxConsumers,
        maxWait,
        requestTimeout,
        idleTimeout,
        heartbeat);
  }

  /** Returns a copy with these timeouts and intervals. */
  public HttpConfig withTimes(Duration wait, Duration request, Duration idle, Duration beat) {
    return new HttpConfig(
        allowedOrigins,
        allowedHosts,
        maxBodyBytes,
        maxBufferedBytes,
        maxConsumers,
        wait,
        request,
        idle,
        beat);
  }
}
