package io.blipmq.core.keyspace;

import io.blipmq.core.topic.BrokerTopic;

/** Thrown by an operation for lists on a key that is a stream, or the other way round. */
public final class WrongType extends RuntimeException {
  private static final long serialVersionUID = 1;

  private final boolean partitioned;

  WrongType() {
    this("the key has another type", false);
  }

  private WrongType(String message, boolean partitioned) {
    super(message, null, false, false);
    this.partitioned = partitioned;
  }

  static WrongType partitioned(BrokerTopic topic) {
    return new WrongType(
        "topic %s has %d partitions; a stream has one"
            .formatted(topic.name(), topic.partitions().size()),
        true);
  }

  /** Returns whether the key is no list, but has too many partitions to be a stream. */
  public boolean isPartitioned() {
    return partitioned;
  }
}
