package io.blipmq.gateway.connection.config;

import java.time.Duration;

/**
 * The limits of connections, and the batching of deliveries.
 *
 * @param maxMessageBytes the largest payload
 * @param maxSubscriptions the most subscriptions per connection
 * @param maxUnconfirmedBytes the unconfirmed publishes per connection beyond which reading stops
 * @param maxBatch the most messages in a frame of deliveries
 * @param maxBatchBytes the size at which a frame of deliveries ends
 * @param flushInterval the longest that deliveries are buffered before they are written
 * @param cachedMessages how many recent messages a JSON lines subscription gets first
 * @param bufferBytes the limit for all connections' buffers together; see {@code BufferMemory}
 */
public record Limits(
    int maxMessageBytes,
    int maxSubscriptions,
    int maxUnconfirmedBytes,
    int maxBatch,
    int maxBatchBytes,
    Duration flushInterval,
    int cachedMessages,
    long bufferBytes) {

  /** The documented defaults. */
  public static Limits defaults() {
    return of(1 << 20, 64, 256 << 10, Duration.ofMillis(1), 100);
  }

  /** Returns these limits, with defaults for the others. */
  public static Limits of(
      int maxMessageBytes,
      int maxBatch,
      int maxBatchBytes,
      Duration flushInterval,
      int cachedMessages) {
    return new Limits(
        maxMessageBytes,
        10_000,
        8 << 20,
        maxBatch,
        maxBatchBytes,
        flushInterval,
        cachedMessages,
        Runtime.getRuntime().maxMemory() / 8);
  }

  /** Returns these limits with another number of subscriptions per connection. */
  public Limits withMaxSubscriptions(int most) {
    return new Limits(
        maxMessageBytes,
        most,
        maxUnconfirmedBytes,
        maxBatch,
        maxBatchBytes,
        flushInterval,
        cachedMessages,
        bufferBytes);
  }
}
