package io.blipmq.api.internal;

import java.util.List;

/**
 * Implemented by the administration of a broker in this process, for its bridges. Thread-safe.
 *
 * @param <M> the API's message, which this package must not import
 */
public interface BridgeHost<M> {
  /** The header that lists the bridges a message has crossed, separated by spaces. */
  String PASSED = "blip-bridges";

  /**
   * Reports that messages for topics or patterns may have been lost on their way to this broker.
   * Each subscriber that could have read them gets one gap, now or when it resumes.
   */
  void reportLoss(String... patterns);

  /** Removes a retained value, without a message and without waiting for the journal. */
  void removeRetained(String topic);

  /** Returns the message's own TTL, or else the topic's; 0 for none. */
  long ttlMillis(String topic, M message);

  /**
   * Marks the topics of these patterns as copies of another broker's. Connected clients cannot
   * publish to them, and the MQTT sessions that read them end when the listeners open.
   *
   * @return an action that removes the mark
   */
  Runnable mirror(List<String> patterns);
}
