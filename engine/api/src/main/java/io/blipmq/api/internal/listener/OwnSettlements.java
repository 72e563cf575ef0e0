package io.blipmq.api.internal.listener;

import io.blipmq.api.Delivery;
import io.blipmq.api.Settlement;
import io.blipmq.api.internal.Listeners;
import java.util.Collection;
import java.util.concurrent.CompletableFuture;

/** Tells a consumer's listeners what the program has settled by itself. Stateless. */
public final class OwnSettlements {
  private OwnSettlements() {}

  /** Reports a settlement with the broker's answer. */
  public static void report(
      Listeners<Delivery> listeners, Settlement settlement, CompletableFuture<Void> answer) {
    switch (settlement) {
      case Settlement.Retry retry -> listeners.returned(retry.deliveries(), answer);
      case Settlement.Reject reject -> listeners.returned(reject.deliveries(), answer);
      case Settlement.Accept accept -> reportAcks(listeners, accept.deliveries());
      case Settlement.AcceptThrough(Delivery last) ->
          listeners.accepted(one -> inOnePartition(one, last) && one.offset() <= last.offset());
      case Settlement.Commit(String topic, int partition, long offset) ->
          listeners.accepted(one ->
              (topic.isEmpty() || topic.equals(one.storedIn()) || topic.equals(one.topic()))
                  && (partition == Settlement.Commit.ONLY || partition == one.partition())
                  && one.offset() < offset);
    }
  }

  /** Reports acknowledgements. */
  public static void reportAcks(Listeners<Delivery> listeners, Collection<Delivery> acked) {
    if (!listeners.isEmpty()) {
      listeners.accepted(one ->
          acked.stream().anyMatch(ack -> ack.offset() == one.offset() && inOnePartition(one, ack)));
    }
  }

  private static boolean inOnePartition(Delivery one, Delivery other) {
    return one.partition() == other.partition() && one.topic().equals(other.topic());
  }
}
