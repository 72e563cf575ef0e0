package io.blipmq.client;

import io.blipmq.api.Delivery;
import java.util.HashMap;
import java.util.Map;

/** A cursor of this connection: where it is, and which of its deliveries are not settled. */
final class CursorState {
  /** Of more than these the late acknowledgements are not worth remembering. */
  private static final int MOST_REVOKED = 4_096;

  private final int cursor;
  private final String topic;
  private final int partition;

  /** Guarded by the lock of {@link UnackedDeliveries}. */
  private final OffsetSet offsets = new OffsetSet();

  /** Those that the broker took back, and may still take an acknowledgement of; likewise. */
  private OffsetSet revoked = new OffsetSet();

  /** The attempt of each unsettled delivery that is not a first one; likewise. */
  private final Map<Long, Integer> attempts = new HashMap<>(0);

  CursorState(int cursor, String topic, int partition) {
    this.cursor = cursor;
    this.topic = topic;
    this.partition = partition;
  }

  int cursor() {
    return cursor;
  }

  String topic() {
    return topic;
  }

  int partition() {
    return partition;
  }

  /** Whether a delivery came from here. */
  boolean holds(String itsTopic, int itsPartition) {
    return partition == itsPartition && topic.equals(itsTopic);
  }

  OffsetSet offsets() {
    return offsets;
  }

  /** A delivery is in flight; false if its offset already was. */
  boolean add(Delivery delivery) {
    if (delivery.attempt() > 1) {
      attempts.put(delivery.offset(), delivery.attempt());
    }
    return offsets.add(delivery.offset());
  }

  /** Takes an offset out of what is in flight; false if it was not. */
  boolean remove(long offset) {
    if (!attempts.isEmpty()) {
      attempts.remove(offset);
    }
    return offsets.remove(offset);
  }

  /** Takes the offsets up to this one out of what is in flight; returns how many there were. */
  int removeThrough(long last) {
    attempts.keySet().removeIf(offset -> offset <= last);
    return offsets.removeThrough(last);
  }

  /** Returns the attempt of an offset that is in flight. */
  int attempt(long offset) {
    return attempts.isEmpty() ? 1 : attempts.getOrDefault(offset, 1);
  }

  /** Takes a delivery out of what is in flight, without this side's doing; false if it was not. */
  boolean revoke(long offset) {
    if (!remove(offset)) {
      return false;
    }
    if (revoked.size() == MOST_REVOKED) {
      revoked = new OffsetSet();
    }
    revoked.add(offset);
    return true;
  }

  /** Whether a delivery was revoked; then it is forgotten. */
  boolean wasRevoked(long offset) {
    return revoked.remove(offset);
  }
}
