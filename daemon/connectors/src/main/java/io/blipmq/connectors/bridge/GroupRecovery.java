package io.blipmq.connectors.bridge;

import io.blipmq.api.BlipException;
import io.blipmq.api.BlipMQ;
import io.blipmq.api.Consumer;
import io.blipmq.api.Delivery;
import io.blipmq.api.GroupSettings;
import io.blipmq.api.Position;
import io.blipmq.api.Settlement;
import io.blipmq.api.StartPosition;
import io.blipmq.api.SubscribeOptions;
import io.blipmq.api.TopicName;
import io.blipmq.connectors.group.ConnectorGroups;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicLong;

/**
 * Creates the group of an {@code in} pattern again if the remote BlipMQ has lost it. Any thread.
 *
 * <p>On the same broker, an operator has discarded the backlog, so nothing is fetched. Another
 * broker may have old messages, or copies of those that have crossed. Its offsets cannot tell them
 * from the missed ones, so the bridge remembers the latest creation time that it has received, and
 * skips each partition's stored messages until one is later. A group that started at the time would
 * also skip new messages, from a publisher whose clock is behind. So a late first start finds its
 * place in the same way.
 */
final class GroupRecovery {
  /** Holds the latest creation time in milliseconds; the rest of a name is a pattern. Version 1. */
  static final String RECEIVED_NOTE = "received-1 ";

  private final String pattern;
  private final SubscribeOptions group;
  private final BridgeState state;
  private final Warnings warnings;
  private final AtomicLong latestMillis = new AtomicLong();
  private volatile History history = new History(0, 0, Map.of(), List.of());

  /**
   * The stored messages to skip.
   *
   * @param crossedMillis the latest creation time to skip
   * @param plausibleMillis a later creation time says nothing about the messages behind it
   * @param ends for each partition, the offset from which nothing is skipped
   * @param patterns the pattern topics among those partitions' topics
   */
  private record History(
      long crossedMillis, long plausibleMillis, Map<List<?>, Long> ends, List<String> patterns) {
    List<?> partitionOf(Delivery delivery) {
      List<?> own = List.of(delivery.topic(), delivery.partition());
      if (!ends.containsKey(own)) {
        for (String storing : patterns) {
          if (TopicName.matches(storing, delivery.topic())) {
            return List.of(storing, delivery.partition());
          }
        }
      }
      return own;
    }
  }

  GroupRecovery(String pattern, SubscribeOptions group, BridgeState state, Warnings warnings) {
    this.pattern = pattern;
    this.group = group.withPrefetch(0);
    this.state = state;
    this.warnings = warnings;
    String note = state.get(RECEIVED_NOTE + pattern);
    latestMillis.set(note.isEmpty() ? System.currentTimeMillis() : Long.parseLong(note));
  }

  /** Notes a delivery, and returns false if it may have crossed before the group was lost. */
  boolean admit(Delivery delivery) {
    long created = delivery.message().createdMillis();
    // One publisher whose clock is ahead must not make all stored messages look old.
    latestMillis.accumulateAndGet(Math.min(created, System.currentTimeMillis()), Math::max);
    History old = history;
    List<?> partition = old.partitionOf(delivery);
    if (delivery.offset() >= old.ends().getOrDefault(partition, 0L)) {
      return true;
    }
    if (created > old.crossedMillis() && created <= old.plausibleMillis()) {
      old.ends().merge(partition, delivery.offset(), Math::min);
    }
    return created > old.crossedMillis();
  }

  /** Stores the latest time, if it has changed. */
  synchronized void store() {
    String text = Long.toString(latestMillis.get());
    try {
      if (!text.equals(state.get(RECEIVED_NOTE + pattern))) {
        state.put(RECEIVED_NOTE + pattern, text);
      }
    } catch (BlipException e) {
      // The local broker is closed, and keeps an earlier time.
    }
  }

  /** Call this before a consumer joins, which would create the group at the latest message. */
  void check(BlipMQ remote, boolean replaced) {
    if (!isMissing(remote)) {
      return;
    }
    if (replaced) {
      recover(remote);
    } else {
      report("The bridge continues with new messages; earlier ones");
    }
  }

  private void report(String outcome) {
    warnings.raise(
        "group-lost",
        "The other broker no longer had the bridge's group of "
            + pattern
            + ", so it was replaced, or the group was deleted. "
            + outcome
            + " are lost, and retained values may differ. Publish the current values again.",
        Duration.ofDays(1));
  }

  private void recover(BlipMQ remote) {
    long crossed = latestMillis.get();
    report(
        "The bridge fetches the stored messages that were created after "
            + Instant.ofEpochMilli(crossed)
            + "; others");
    create(
        remote,
        positionsAt(remote, Instant.ofEpochMilli(crossed)),
        crossed,
        System.currentTimeMillis());
  }

  /** Returns whether the remote broker says that it lacks the group. */
  boolean isMissing(BlipMQ remote) {
    try {
      var ignored = remote.topics().groupSettings(pattern, group.group().orElseThrow());
      return false;
    } catch (BlipException.SubscriptionNotFound | BlipException.TopicNotFound e) {
      return true;
    } catch (BlipException.InvalidRequest | BlipException.NotPermitted e) {
      // The broker will refuse the consumer too.
      return false;
    }
  }

  /** Creates the group at a time; returns whether any of its topics has had messages. */
  boolean createAt(BlipMQ remote, Instant since) {
    List<Position> starts = positionsAt(remote, since);
    create(remote, starts, since.toEpochMilli() - 1, Long.MAX_VALUE);
    return starts.stream().anyMatch(at -> at.end() > 0);
  }

  private List<Position> positionsAt(BlipMQ remote, Instant time) {
    SubscribeOptions probe =
        SubscribeOptions.unnamed().withPrefetch(0).from(StartPosition.at(time));
    try (Consumer reader = remote.subscribe(pattern, probe)) {
      return reader.positions();
    }
  }

  private void create(
      BlipMQ remote, List<Position> starts, long crossedMillis, long plausibleMillis) {
    Map<List<?>, Long> ends = new ConcurrentHashMap<>();
    starts.forEach(at -> ends.put(List.of(at.topic(), at.partition()), at.end()));
    List<String> patterns =
        starts.stream().map(Position::topic).filter(TopicName::isPattern).distinct().toList();
    history = new History(crossedMillis, plausibleMillis, ends, patterns);
    try (Consumer member =
        ConnectorGroups.join(
            remote, pattern, group.from(StartPosition.earliest()), GroupSettings.unchanged())) {
      // This saves downloading most of the messages that would be skipped.
      starts.stream()
          .filter(at -> at.next() > 0)
          .map(at -> member.settle(new Settlement.Commit(at.topic(), at.partition(), at.next())))
          .toList()
          .forEach(CompletableFuture::join);
    }
  }
}
