package io.blipmq.client;

import io.blipmq.api.Delivery;
import io.blipmq.api.internal.Patterns;
import java.util.Collections;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/** A cursor of the current connection: its partition and its unsettled deliveries. */
final class CursorState {
  /** The number of revoked offsets to remember for late acknowledgements. */
  private static final int MAX_REVOKED = 4_096;

  /** Never changes. Shared, because a subscriber of a pattern has a cursor for each topic. */
  private static final OffsetSet NONE = new OffsetSet();

  private final int cursor;
  private final String topic;
  private final int partition;

  /** Guarded by the lock of {@link UnackedDeliveries}. */
  private final OffsetSet offsets = new OffsetSet();

  /** Offsets that the broker revoked, but that may still be acknowledged. Same lock. */
  private OffsetSet revoked = NONE;

  /** The attempt numbers of unsettled redeliveries. Same lock. */
  private Map<Long, Integer> attempts = Collections.emptyMap();

  /** Revoked offsets whose acknowledgement may cross a redelivery; null if none. Same lock. */
  private @Nullable OffsetSet crossing;

  /** The names of the unsettled deliveries; null unless the topic is a pattern. Same lock. */
  private final @Nullable Map<Long, String> names;

  private long highestDelivered = -1;

  /** The highest offset that a retry, a rejection or a seek may have removed. Same lock. */
  private long highestReturned = -1;

  CursorState(int cursor, String topic, int partition) {
    this.cursor = cursor;
    this.topic = topic;
    this.partition = partition;
    names = Patterns.hasWildcard(topic) ? new HashMap<>() : null;
  }

  int cursor() {
    return cursor;
  }

  /** Returns the topic that stores the messages. */
  String topic() {
    return topic;
  }

  boolean isPattern() {
    return names != null;
  }

  /** Returns the topic that the delivery in flight at an offset shows. */
  String topicOf(long offset) {
    return names == null ? topic : names.getOrDefault(offset, topic);
  }

  /** Returns the offsets in flight, up to a delivery's, that have its name in a pattern topic. */
  List<Long> sameNameThrough(Delivery last) {
    return offsets
        .sorted()
        .filter(offset -> offset <= last.offset() && topicOf(offset).equals(last.topic()))
        .boxed()
        .toList();
  }

  int partition() {
    return partition;
  }

  /** Returns whether this cursor reads the given partition. */
  boolean holds(String itsTopic, int itsPartition) {
    return partition == itsPartition && topic.equals(itsTopic);
  }

  OffsetSet offsets() {
    return offsets;
  }

  /** Marks a delivery as in flight; returns false if its offset already was. */
  boolean add(Delivery delivery) {
    return add(delivery.topic(), delivery.offset(), delivery.attempt());
  }

  boolean add(String name, long offset, int attempt) {
    if (names != null) {
      names.put(offset, name);
    }
    if (attempt > 1) {
      attempts = attempts.isEmpty() ? new HashMap<>() : attempts;
      attempts.put(offset, attempt);
    }
    highestDelivered = Math.max(highestDelivered, offset);
    return offsets.add(offset);
  }

  boolean hasHadQos1() {
    return highestDelivered >= 0;
  }

  /** Removes an offset; returns false if it was not in flight. */
  boolean remove(long offset) {
    if (!attempts.isEmpty()) {
      attempts.remove(offset);
    }
    if (names != null) {
      names.remove(offset);
    }
    return offsets.remove(offset);
  }

  /** Removes the offsets up to and including {@code last}; returns how many were in flight. */
  int removeThrough(long last) {
    attempts.keySet().removeIf(offset -> offset <= last);
    if (names != null) {
      names.keySet().removeIf(offset -> offset <= last);
    }
    return offsets.removeThrough(last);
  }

  /** Returns the attempt of an offset that is in flight. */
  int attempt(long offset) {
    return attempts.isEmpty() ? 1 : attempts.getOrDefault(offset, 1);
  }

  /** Marks an offset as revoked by the broker; returns false if it was not in flight. */
  boolean revoke(long offset) {
    if (!remove(offset)) {
      return false;
    }
    if (revoked.size() == 0 || revoked.size() == MAX_REVOKED) {
      revoked = new OffsetSet();
    }
    revoked.add(offset);
    return true;
  }

  /** Returns whether an offset was revoked, and forgets it. */
  boolean wasRevoked(long offset) {
    return revoked.remove(offset);
  }

  /** Notes a cumulative acknowledgement; returns whether it covers a revoked offset. */
  boolean acceptRevokedThrough(long last) {
    if (revoked.size() == 0) {
      return false;
    }
    revoked.sorted().filter(one -> one <= last).forEach(one -> expectRepeats(one, one));
    return revoked.removeThrough(last) > 0;
  }

  /** Returns the redeliveries in flight up to {@code last} that the program has not asked for. */
  List<Long> repeatsThrough(long last) {
    return attempts.keySet().stream().filter(one -> one > highestReturned && one <= last).toList();
  }

  /** Notes that the program has asked for a retry of an offset, or has rejected it. */
  void returned(long offset) {
    highestReturned = Math.max(highestReturned, offset);
  }

  /** Removes all offsets after a seek; returns how many were in flight. */
  int moved() {
    highestReturned = highestDelivered;
    crossing = null;
    return removeThrough(Long.MAX_VALUE);
  }

  /** Notes revoked offsets. Those that are not in flight may have been acknowledged meanwhile. */
  void expectRepeats(long from, long to) {
    long last = Math.min(to, highestDelivered);
    for (long offset = Math.max(from, highestReturned + 1); offset <= last; offset++) {
      if (!offsets.contains(offset)) {
        if (crossing == null || crossing.size() == MAX_REVOKED) {
          crossing = new OffsetSet();
        }
        crossing.add(offset);
      }
    }
  }

  /** Returns whether a delivery repeats an acknowledged message, and forgets that message. */
  boolean isAcknowledged(Delivery delivery) {
    return crossing != null && crossing.remove(delivery.offset()) && delivery.attempt() > 1;
  }
}
