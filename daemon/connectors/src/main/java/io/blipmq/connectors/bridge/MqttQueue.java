package io.blipmq.connectors.bridge;

import java.util.ArrayDeque;
import java.util.Comparator;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.PriorityQueue;
import java.util.Set;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/**
 * The messages that wait to be sent to an MQTT broker. Guarded by the lock of its {@link
 * MqttPublisher}.
 *
 * <p>A temporarily refused message goes first. If it is refused again, its topic may be full while
 * others are not. That topic's messages then wait aside, and the first of them probes the broker,
 * with pauses that double until it is accepted.
 */
final class MqttQueue {
  private static final long FIRST_PAUSE_NANOS = TimeUnit.MILLISECONDS.toNanos(100);
  private static final long MAX_PAUSE_NANOS = TimeUnit.SECONDS.toNanos(5);

  /** The pause is also this many times as long as the probe took, to leave the link to others. */
  private static final int PAUSE_PER_PROBE = 4;

  /** With more full topics, the broker's limit is more likely one for the whole connection. */
  private static final int FEW_TOPICS = 16;

  private final Warnings warnings;
  private final ArrayDeque<Incoming> waiting = new ArrayDeque<>();
  private final Map<String, FullTopic> full = new HashMap<>();

  /** The full topics that have no probe in flight, the earliest first. */
  private final PriorityQueue<FullTopic> paused =
      new PriorityQueue<>(Comparator.comparingLong(topic -> topic.dueNanos));

  /** The ids of the messages that were refused last. */
  private final Set<Object> refusedBefore = new HashSet<>();

  private static final class FullTopic {
    final ArrayDeque<Incoming> messages = new ArrayDeque<>();
    long pauseNanos;

    /** When the next probe is due, or when the one in flight was sent. */
    long dueNanos;

    FullTopic(long nowNanos) {
      dueNanos = nowNanos;
    }
  }

  MqttQueue(Warnings warnings) {
    this.warnings = warnings;
  }

  void add(Incoming one) {
    waiting.add(one);
  }

  /** Returns the next message; null if none may be sent now. */
  @Nullable Incoming peek(long nowNanos) {
    if (untilProbeNanos(nowNanos) <= 0) {
      return paused.element().messages.element();
    }
    for (Incoming next = waiting.peek(); next != null; next = waiting.peek()) {
      FullTopic topic = full.get(next.topic());
      if (topic == null) {
        return next;
      }
      topic.messages.add(waiting.remove());
    }
    return null;
  }

  /** Removes the message that {@link #peek} has returned for the same instant. */
  Incoming remove(long nowNanos) {
    if (untilProbeNanos(nowNanos) > 0) {
      return waiting.remove();
    }
    FullTopic topic = paused.remove();
    topic.dueNanos = nowNanos;
    return topic.messages.remove();
  }

  long untilProbeNanos(long nowNanos) {
    return paused.isEmpty() ? Long.MAX_VALUE : paused.element().dueNanos - nowNanos;
  }

  /**
   * Takes back the refused messages, oldest first, once none is in flight. Returns whether the
   * whole connection should slow down.
   */
  boolean putBack(List<Incoming> refused, long nowNanos) {
    boolean onlyProbes = refused.stream().allMatch(one -> full.containsKey(one.topic()));
    refused.stream()
        .filter(one -> full.containsKey(one.topic()) || refusedBefore.contains(one.id()))
        .map(Incoming::topic)
        .distinct()
        .toList()
        .forEach(name -> pause(name, nowNanos));
    refusedBefore.clear();
    for (Incoming one : refused.reversed()) {
      FullTopic topic = full.get(one.topic());
      (topic == null ? waiting : topic.messages).addFirst(one);
      refusedBefore.add(one.id());
    }
    return !onlyProbes || full.size() > FEW_TOPICS;
  }

  private void pause(String name, long nowNanos) {
    FullTopic topic = full.computeIfAbsent(name, key -> new FullTopic(nowNanos));
    topic.pauseNanos = Math.clamp(2 * topic.pauseNanos, FIRST_PAUSE_NANOS, MAX_PAUSE_NANOS);
    long nanos = Math.max(topic.pauseNanos, PAUSE_PER_PROBE * (nowNanos - topic.dueNanos));
    topic.dueNanos = nowNanos + nanos;
    paused.add(topic);
    warnings.topicFull(name, "the MQTT broker keeps refusing its messages", nanos);
  }

  /** Notes that a message needs no further attempt. If it was a probe, its topic goes on. */
  void finished(Incoming one) {
    FullTopic topic = full.remove(one.topic());
    if (topic != null) {
      topic.messages.reversed().forEach(waiting::addFirst);
    }
  }

  boolean isFull(String topic) {
    return full.containsKey(topic);
  }

  boolean hasFullTopic() {
    return !full.isEmpty();
  }

  void clear() {
    waiting.clear();
    full.clear();
    paused.clear();
  }
}
