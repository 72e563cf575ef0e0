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
 * What the records of a log add up to, as far as the offline tool needs it: names, and what one
 * group has settled. Its size is that of the topics, not of the messages. One thread.
 */
final class LogState {
  private final Optional<String> group;

  /** Names by number, also of what is gone again. */
  private final Map<Integer, String> topicNames = new HashMap<>();

  private final Map<Integer, String> subscriptionNames = new HashMap<>();
  private final Set<Integer> deletedTopics = new HashSet<>();

  /** The subscriptions of the group, with the filters of each. */
  private final Map<Integer, Set<String>> open = new HashMap<>();

  private final Map<Place, SettledRanges> settled = new HashMap<>();

  /** The numbers of delayed messages that are not released. */
  private final Set<Long> delayed = new HashSet<>();

  /** The first offset that is left of each partition of topics that were purged. */
  private final Map<Integer, List<Long>> purged = new HashMap<>();

  /** A subscription in a partition. */
  private record Place(int subscription, int topic, int partition) {}

  /** One that remembers what that group has settled. */
  LogState(Optional<String> group) {
    this.group = group;
  }

  void learn(LogRecord record) {
    switch (record) {
      case LogRecord.TopicCreated created -> topicNames.put(created.topic(), created.name());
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
      case LogRecord.Delay delay -> delayed.add(delay.delayed());
      case LogRecord.Release release -> delayed.remove(release.delayed());
      case LogRecord.DelayCancelled cancelled -> delayed.remove(cancelled.delayed());
      case LogRecord.TopicPurged gone -> purged.put(gone.topic(), gone.before());
      default -> {} // The others say nothing about names.
    }
  }

  /** The filters of a subscription of the group; of another one, nothing that is kept. */
  private Set<String> filters(int subscription) {
    return open.getOrDefault(subscription, new HashSet<>());
  }

  private void close(int subscription) {
    open.remove(subscription);
    settled.keySet().removeIf(place -> place.subscription() == subscription);
  }

  /** The topic's name, if a record gave it. */
  Optional<String> topic(int number) {
    return Optional.ofNullable(topicNames.get(number));
  }

  /** The topic's name, if it has one and is there to the end of the log. */
  Optional<String> liveTopic(int number) {
    return deletedTopics.contains(number) ? Optional.empty() : topic(number);
  }

  /** The subscription's name and pattern, if a record gave them. */
  Optional<String> subscription(int number) {
    return Optional.ofNullable(subscriptionNames.get(number));
  }

  /** Whether the group is there. */
  boolean hasGroup() {
    return !open.isEmpty();
  }

  /** Whether a message was purged. */
  boolean isPurged(int topic, int partition, long offset) {
    List<Long> before = purged.getOrDefault(topic, List.of());
    return partition < before.size() && offset < before.get(partition);
  }

  /** Whether a subscription of the group that reads the topic has not settled the offset. */
  boolean isUnsettled(int topic, int partition, long offset) {
    String name = topic(topic).orElse("");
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

  /** Whether the delayed message of that number is still to come; true only the first time. */
  boolean takeDelayed(long number) {
    return delayed.remove(number);
  }
}
