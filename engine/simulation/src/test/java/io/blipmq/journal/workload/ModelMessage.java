package io.blipmq.journal.workload;

import io.blipmq.api.Message;
import io.blipmq.api.QoS;

/** What the model knows about a message for subscribers. Ids rise in the order of publishing. */
final class ModelMessage {
  static final String ID = "n";

  final int id;
  final String topic;
  final int partition;
  final Message message;
  final long publishedMillis;

  boolean confirmed;
  boolean refused;

  /** Whether it was refused because the disk failed, so that a restart may find it. */
  boolean unclear;

  /** Whether the broker has restarted since it was published. */
  boolean outlivedBroker;

  /** Whether a purge, a deletion or a power cut may have removed it, for good or for a while. */
  boolean doubtful;

  ModelMessage(int id, String topic, int partition, Message.Builder builder, long nowMillis) {
    this.id = id;
    this.topic = topic;
    this.partition = partition;
    this.message = builder.header(ID, Integer.toString(id)).build();
    this.publishedMillis = nowMillis;
  }

  static int idOf(Message message) {
    return Integer.parseInt(message.headers().getOrNull(ID));
  }

  boolean isJournaled() {
    return message.qos() == QoS.AT_LEAST_ONCE;
  }

  /** A delayed message takes its place in the order when it is released. */
  boolean isDelayed() {
    return message.isDelayed();
  }

  /** Returns whether a subscriber that lacks it may be told of a gap at that time. */
  boolean mayBeMissed(long nowMillis) {
    boolean lost = outlivedBroker && !isJournaled();
    return (!refused || (unclear && outlivedBroker))
        && (lost || publishedMillis + message.delayMillis() <= nowMillis);
  }

  boolean sharesPartitionWith(ModelMessage other) {
    return topic.equals(other.topic) && partition == other.partition;
  }

  @Override
  public String toString() {
    return "message %d of %s/%d (%s%s%s)"
        .formatted(
            id,
            topic,
            partition,
            message.qos(),
            isDelayed() ? ", delayed" : "",
            message.ttlMillis() > 0 ? ", with a TTL" : "");
  }
}
