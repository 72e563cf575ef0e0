package io.blipmq.gateway.connection.config;

import java.time.Duration;

/**
 * What one connection may take, and how deliveries are gathered.
 *
 * @param maxMessageBytes the largest payload
 * @param maxSubscriptions subscriptions of one connection
 * @param maxUnconfirmedBytes publishes of one connection that are not confirmed; beyond it nothing
 *     more is read from it
 * @param maxBatch messages in one frame of deliveries
 * @param maxBatchBytes bytes after which a frame of deliveries ends
 * @param flushInterval the longest that deliveries are gathered before they are written
 * @param cachedMessages how many of a topic's last messages a JSON lines subscription gets first
 * @param bufferBytes what all connections together may hold, see {@code BufferMemory}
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

  /** These, and the defaults of what cannot be configured. */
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

  /** Replaces what one connection may hold. */
  public Limits withPerConnection(int subscriptions, int unconfirmedBytes) {
    return new Limits(
        maxMessageBytes,
        subscriptions,
        unconfirmedBytes,
        maxBatch,
        maxBatchBytes,
        flushInterval,
        cachedMessages,
        bufferBytes);
  }

  public Limits withCachedMessages(int messages) {
    return new Limits(
        maxMessageBytes,
        maxSubscriptions,
        maxUnconfirmedBytes,
        maxBatch,
        maxBatchBytes,
        flushInterval,
        messages,
        bufferBytes);
  }

  public Limits withBufferBytes(long bytes) {
    return new Limits(
        maxMessageBytes,
        maxSubscriptions,
        maxUnconfirmedBytes,
        maxBatch,
        maxBatchBytes,
        flushInterval,
        cachedMessages,
        bytes);
  }
}
