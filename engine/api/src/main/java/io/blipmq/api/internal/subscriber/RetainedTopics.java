package io.blipmq.api.internal.subscriber;

import io.blipmq.api.Delivery;
import io.blipmq.api.Message;
import io.blipmq.api.QoS;
import io.blipmq.api.internal.BrokerTables;
import java.util.HashSet;
import java.util.List;
import java.util.Set;

/**
 * The topics for which a subscriber holds a retained value. A value that was cleared during a gap
 * is merely absent from the next scan, so only the subscriber's side can notice it. One thread at a
 * time.
 */
public final class RetainedTopics {
  private final Set<String> current = new HashSet<>();

  /** The topics that had a value before the running scan, and have had no message since. */
  private final Set<String> doubtful = new HashSet<>();

  /** Notes that a scan begins, or begins again. */
  public void syncing() {
    doubtful.addAll(current);
    current.clear();
  }

  /** Notes a message for the subscriber. A new message counts only if it was retained. */
  public void saw(String topic, Message message, boolean fromScan) {
    if (fromScan || message.headers().getOrNull(BrokerTables.WAS_RETAINED) != null) {
      doubtful.remove(topic);
      if (message.size() == 0) {
        current.remove(topic);
      } else {
        current.add(topic);
      }
    }
  }

  /** Ends a scan; returns the topics whose values were cleared unnoticed, in order. */
  public List<String> synced() {
    List<String> cleared = doubtful.stream().sorted().toList();
    doubtful.clear();
    return cleared;
  }

  /** Returns a delivery that clears a topic's value, and needs no acknowledgement. */
  public static Delivery cleared(String topic) {
    Message empty =
        Message.builder("").qos(QoS.AT_MOST_ONCE).header(BrokerTables.WAS_RETAINED, "1").build();
    return new Delivery(topic, 0, -1, 0, empty);
  }
}
