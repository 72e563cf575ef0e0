package io.blipmq.core.registry;

import io.blipmq.core.delivery.Subscription;
import io.blipmq.core.delivery.UnreadQos0;
import io.blipmq.core.port.LogRecord.TopicOrigin;
import io.blipmq.core.registry.WatchedTopics.Watched;
import io.blipmq.core.topic.BrokerTopic;
import io.blipmq.core.topic.Partition;
import java.util.Collection;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.Predicate;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * Finds the idle topics that only the QoS 0 messages of absent or stalled readers keep, and that
 * may give way to a new topic. Make one for each search. Requires the registry lock.
 */
final class Qos0Backlogs {
  /** A reader is stalled if it lags by a message for so many bytes of state, or by a minimum. */
  private static final int STATE_PER_STALLED_MESSAGE = 32 << 10;

  private static final int MIN_STALLED_MESSAGES = 256;

  /** Topics are a crowd if there is one for so many bytes of state, of which they take a third. */
  private static final int STATE_PER_CROWDING_TOPIC = 4_096;

  private final Registry registry;
  private final Predicate<BrokerTopic> expendable;
  private final long limitBytes;

  /** The first verdict on a reader holds, although the search shortens its lag. */
  private final Map<Subscription, Boolean> stalled = new HashMap<>();

  /** {@code expendable} says whether a topic may be deleted once it has no unread message. */
  Qos0Backlogs(Registry registry, Predicate<BrokerTopic> expendable) {
    this.registry = registry;
    this.expendable = expendable;
    this.limitBytes = registry.services().budget().state().limitBytes();
  }

  /**
   * Returns such topics, the longest idle first. Readers other than those of the new topic lose
   * messages only afterward, and only if the topics are a crowd.
   */
  List<Watched> givingWay(Collection<Watched> topics, String newTopic) {
    List<Watched> kept =
        topics.stream()
            .filter(this::isKeptByUnreadQos0)
            .sorted(
                Comparator.<Watched>comparingLong(one -> one.sinceMillis)
                    .thenComparingLong(one -> one.topic.serial()))
            .toList();
    boolean crowd = kept.size() >= limitBytes / STATE_PER_CROWDING_TOPIC;
    Set<Subscription> readers = registry.subscriptions().reading(newTopic);
    Map<Boolean, List<Watched>> own =
        kept.stream().collect(Collectors.partitioningBy(one -> of(one.topic).waitOnlyFor(readers)));
    return Stream.of(true, false)
        .filter(isOwn -> isOwn || crowd)
        .flatMap(isOwn -> own.getOrDefault(isOwn, List.of()).stream())
        .toList();
  }

  private boolean isStalled(Subscription reader) {
    long most = Math.max(MIN_STALLED_MESSAGES, limitBytes / STATE_PER_STALLED_MESSAGE);
    return stalled.computeIfAbsent(reader, one -> one.lag() > most);
  }

  private boolean isKeptByUnreadQos0(Watched one) {
    BrokerTopic topic = one.topic;
    Partition partition = topic.partitions().getFirst();
    return partition.droppable() > 0
        && partition.visible() == one.end
        && topic.origin() == TopicOrigin.IMPLICIT
        && !topic.name().startsWith(TopicRegistry.SYSTEM)
        && !topic.hasDeadLetters()
        && !topic.isHeld()
        && expendable.test(topic)
        && registry.subscriptions().of(topic.name()).isEmpty()
        && of(topic).isAllThatWaits();
  }

  UnreadQos0 of(BrokerTopic topic) {
    return new UnreadQos0(
        topic.partitions().getFirst(),
        registry.subscriptions().reading(topic.name()),
        this::isStalled);
  }
}
