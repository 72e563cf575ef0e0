package io.blipmq.api.internal;

import java.util.List;
import java.util.concurrent.CompletableFuture;

/**
 * Implemented by both kinds of topic, for bridges. An offer keeps every deduplication id.
 * Thread-safe.
 *
 * @param <M> the API's message, which this package must not import
 */
public interface BatchOffers<M> {
  /**
   * Publishes an atomic batch that the broker answers at either QoS. A full remote topic refuses it
   * at once, because a batch that waited there would hold back the confirmations of all other
   * topics. The batch is not sent or resent after its deadline, but waits for the answer once it is
   * sent.
   */
  CompletableFuture<?> offer(List<M> messages);
}
