package io.blipmq.journal.tool;

import io.blipmq.api.TopicName;
import io.blipmq.core.port.LogRecord;
import io.blipmq.core.port.SettledRanges;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;

/**
 * The part of a log's state that the offline tool needs: names, and the offsets that one group has
 * settled. Its size depends on the number of topics, not of messages. Not thread-safe.
 */
final class LogState {
  private final Optional<String> group;

  /** Names by number, including deleted ones. */
  private final Map<Integer, String> topicNames = new HashMap<>();

  private final Map<Integer, String> subscriptionNames = new HashMap<>();
  private final Set<Integer> deletedTopics = new HashSet<>();

  /** The subscriptions of the group, with the filters of each. */
  private final Map<Integer, Set<String>> open = new HashMap<>();

  private final Map<Place, SettledRanges> settled = new HashMap<>();

  /** The topics of the delayed messages that are not released, by the message's number. */
  private final Map<Long, Integer> delayed = new HashMap<>();

  /** The numbers of delayed messages that were seen since the last checkpoint began. */
  private final Set<Long> repeated = new HashSet<>();

  /** For each purged topic, the first remaining offset of each partition. */
  private final Map<Integer, List<Long>> purged = new HashMap<>();

  /** For each reused topic number, the offset below which its messages are a deleted topic's. */
  private final Map<Integer, Long> firstOffsets = new HashMap<>();

  /** A subscription in a partition. */
  private record Place(int subscription, int topic, int partition) {}

  /** Creates an empty state that tracks the settlements of the given group. */
  LogState(Optional<String> group) {
    this.group = group;
  }

  void learn(LogRecord record) {
    switch (record) {
      case LogRecord.TopicCreated created -> create(created);
      case LogRecord.TopicDeleted deleted -> deletedTopics.add(deleted.topic());
      case LogRecord.SubscriptionOpened opened -> {
        subscriptionNames.put(opened.subscription(), opened.name() + " (" + opened.pattern() + ")");
        if (group.filter(opened.name()::equals).isPresent()) {
          open.computeIfAbsent(opened.subscription(), key -> new HashSet<>()).add(opened.pattern());
        }
      }
      case LogRecord.FilterAdded added -> filters(added.subscription()).add(added.filter());
      case LogRecord.FilterRemoved gone -> filters(gone.subscription()).remove(gone.filter());
      case LogRecord.SubscriptionClosed closed -> close(closed.subscription());
      case LogRecord.Settle settle -> {
        if (open.containsKey(settle.subscription())) {
          var place = new Place(settle.subscription(), settle.topic(), settle.partition());
          settled.computeIfAbsent(place, key -> new SettledRanges(0)).add(settle);
        }
      }
      case LogRecord.Delay delay -> pending(delay.delayed(), delay.topic());
      case LogRecord.DelayedPositions stored ->
          stored.positions().forEach(one -> pending(one.delayed(), one.topic()));
      case LogRecord.CheckpointBegin ignored -> repeated.clear();
      // A message's segment can outlast the segment of its release.
      case LogRecord.CheckpointEnd ignored -> delayed.keySet().retainAll(repeated);
      case LogRecord.Release release -> delayed.remove(release.delayed());
      case LogRecord.DelayCancelled cancelled -> delayed.remove(cancelled.delayed());
      case LogRecord.TopicPurged gone -> purged.put(gone.topic(), gone.before());
      default -> {} // The other records do not affect this state.
    }
  }

  /** Returns the filters of one of the group's subscriptions; a throwaway set for any other. */
  private Set<String> filters(int subscription) {
    return open.getOrDefault(subscription, new HashSet<>());
  }

  private void create(LogRecord.TopicCreated created) {
    topicNames.put(created.topic(), created.name());
    if (created.lap() > 0) {
      if (deletedTopics.remove(created.topic())) {
        delayed.values().removeIf(topic -> topic == created.topic());
      }
      firstOffsets.put(created.topic(), created.firstOffset());
    }
  }

  private void pending(long number, int topic) {
    delayed.put(number, topic);
    repeated.add(number);
  }

  private void close(int subscription) {
    open.remove(subscription);
    settled.keySet().removeIf(place -> place.subscription() == subscription);
  }

  /** Returns the topic's name, if the log has it. */
  Optional<String> topic(int number) {
    return Optional.ofNullable(topicNames.get(number));
  }

  /** Returns the topic's name, unless it is unknown or the topic was deleted. */
  Optional<String> liveTopic(int number) {
    return deletedTopics.contains(number) ? Optional.empty() : topic(number);
  }

  /** Returns the subscription's name and pattern, if the log has them. */
  Optional<String> subscription(int number) {
    return Optional.ofNullable(subscriptionNames.get(number));
  }

  /** Returns whether the group exists. */
  boolean hasGroup() {
    return !open.isEmpty();
  }

  boolean isPurged(int topic, int partition, long offset) {
    List<Long> before = purged.getOrDefault(topic, List.of());
    return offset < firstOffsets.getOrDefault(topic, 0L)
        || (partition < before.size() && offset < before.get(partition));
  }

  /**
   * Returns whether one of the group's subscriptions reads the name and has not settled the offset.
   */
  boolean isUnsettled(String name, int topic, int partition, long offset) {
    for (var subscription : open.entrySet()) {
      SettledRanges ranges = settled.get(new Place(subscription.getKey(), topic, partition));
      boolean reads =
          subscription.getValue().stream().anyMatch(filter -> TopicName.matches(filter, name));
      if (reads && (ranges == null || !ranges.contains(offset))) {
        return true;
      }
    }
    return false;
  }

  /** Returns whether a delayed message is still pending; true only on the first call. */
  boolean takeDelayed(long number) {
    return delayed.remove(number) != null;
  }
}
