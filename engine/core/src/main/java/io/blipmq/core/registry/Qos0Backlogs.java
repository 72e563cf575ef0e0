package io.blipmq.core.registry;

import io.blipmq.core.delivery.Subscription;
import io.blipmq.core.delivery.UnreadQos0;
import io.blipmq.core.port.LogRecord.TopicOrigin;
import io.blipmq.core.registry.WatchedTopics.Watched;
import io.blipmq.core.topic.BrokerTopic;
import io.blipmq.core.topic.Partition;
import java.util.Collection;
import java.util.Comparator;
import java.util.List;
import java.util.Set;
import java.util.function.Predicate;

/**
 * Finds the idle topics that only absent readers' QoS 0 messages keep, and that may give way to a
 * new topic. Requires the registry lock.
 *
 * @param expendable whether a topic may be deleted once it has no unread message
 */
record Qos0Backlogs(Registry registry, Predicate<BrokerTopic> expendable) {
  /** Topics are a crowd if there is one for so many bytes of state, of which they take a third. */
  private static final int STATE_PER_CROWDING_TOPIC = 4_096;

  /**
   * Returns such topics, the longest idle first. Unless they are a crowd, only the readers of the
   * new topic lose messages.
   */
  List<Watched> givingWay(Collection<Watched> topics, String newTopic) {
    List<Watched> kept = topics.stream().filter(this::isKeptByUnreadQos0).toList();
    long limitBytes = registry.services().budget().state().limitBytes();
    boolean crowd = kept.size() >= limitBytes / STATE_PER_CROWDING_TOPIC;
    Set<Subscription> readers = registry.subscriptions().reading(newTopic);
    return kept.stream()
        .filter(one -> crowd || of(one.topic).waitOnlyFor(readers))
        .sorted(
            Comparator.<Watched>comparingLong(one -> one.sinceMillis)
                .thenComparingLong(one -> one.topic.serial()))
        .toList();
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
        topic.partitions().getFirst(), registry.subscriptions().reading(topic.name()));
  }
}
