package io.blipmq.core.registry;

import io.blipmq.api.BlipException;
import io.blipmq.api.Message;
import io.blipmq.api.StartPosition;
import io.blipmq.api.SubscribeOptions;
import io.blipmq.api.spi.Logger;
import io.blipmq.core.delivery.ConsumerState;
import io.blipmq.core.delivery.DeadLetters;
import io.blipmq.core.delivery.Subscription;
import io.blipmq.core.delivery.SubscriptionReport;
import io.blipmq.core.delivery.status.MessageStatus;
import io.blipmq.core.port.LogNeeds;
import io.blipmq.core.topic.BrokerTopic;
import io.blipmq.core.topic.Partition;
import io.blipmq.core.topic.TopicRules;
import io.blipmq.core.topic.table.Table;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.ToLongFunction;

/**
 * Tracks which dead letters are pending: stored, and neither resent nor discarded. Any thread.
 *
 * <p>The broker's own group {@link DeadLetters#RESENDING} consumes nothing, and settles the dead
 * letters that are no longer pending. The journal keeps every pending dead letter. It may reclaim
 * the space of those that another group has acknowledged, because a program that archives dead
 * letters must not fill the journal. Such dead letters are discarded and logged first, so no list
 * shows them afterwards.
 *
 * <p>A resend that stops halfway has to be repeated, often because the journal is full. So none of
 * a group's dead letters are evicted for an hour after a resend, even across a restart.
 */
public final class PendingDeadLetters implements TopicRules.DeadLetterRetention {
  private static final Logger LOG = Logger.of(PendingDeadLetters.class);

  /**
   * The table of last resends. The key is the dead-letter topic, and the value is an empty message
   * whose creation time is the time of the resend.
   */
  private static final String RESENDS = "dead-letters/resends";

  private static final long HOLD_MILLIS = Duration.ofHours(1).toMillis();
  private static final long RENEWAL_MILLIS = Duration.ofMinutes(1).toMillis();

  private final Registry registry;
  private final Table resends;

  /** For each partition, the offset before which acknowledged dead letters must be evicted. */
  private final Map<Partition, Long> evictions = new ConcurrentHashMap<>();

  PendingDeadLetters(Registry registry) {
    this.registry = registry;
    this.resends = registry.tables().table(RESENDS);
  }

  /** The number of a group's pending dead letters from a topic, or from all of its pattern. */
  public record Count(String topic, String group, long letters) {}

  /** Returns a count for every group with a dead-letter topic, even if it is 0. May wait. */
  public List<Count> counts() {
    return topics().byGroup().values().stream()
        .map(one -> new Count(one.pattern(), one.group(), one.letters()))
        .toList();
  }

  /** Returns the search for the dead-letter topics of groups. */
  public DeadLetterTopics topics() {
    return new DeadLetterTopics(registry);
  }

  /** Counts a group's pending dead letters from one topic. Does not read the journal. */
  public long count(String topic, String group) {
    return registry.topics().entry(DeadLetters.topic(topic, group)) instanceof BrokerTopic letters
        ? count(letters.partitions().getFirst())
        : 0;
  }

  /** Counts the pending dead letters in the partition of a dead-letter topic. */
  public long count(Partition letters) {
    return count(letters, letters.firstKept(), letters.visible());
  }

  /** Counts the pending dead letters from one offset (inclusive) to another (exclusive). */
  public long count(Partition letters, long from, long to) {
    return from >= to
        ? 0
        : ask(letters, group -> group.positions().unsettled(letters, from, to), to - from);
  }

  /** Counts the pending dead letters that a group has acknowledged. */
  public long countAcknowledged(Partition letters) {
    return count(letters, letters.eviction().readRanges(letters.visible()));
  }

  /** Returns an offset before which no dead letter is pending. */
  public long first(Partition letters) {
    return Math.max(
        letters.firstKept(), ask(letters, group -> group.positions().committed(letters), 0));
  }

  /** Returns whether a dead letter is known to have been resent, rather than discarded. */
  public boolean wasResent(Partition letters, long offset) {
    return registry
        .subscriptions()
        .named(letters.topic().name(), DeadLetters.RESENDING)
        .flatMap(group -> new SubscriptionReport(group).status(letters, offset, null))
        .filter(MessageStatus.Acknowledged.class::isInstance)
        .isPresent();
  }

  private long ask(Partition letters, ToLongFunction<Subscription> question, long withoutGroup) {
    try {
      return registry
          .subscriptions()
          .named(letters.topic().name(), DeadLetters.RESENDING)
          .map(question::applyAsLong)
          .orElse(withoutGroup);
    } catch (BlipException e) {
      // The group has no cursor here: the group is being created, or the topic is being deleted.
      return withoutGroup;
    }
  }

  /** Attaches a consumer to the {@link DeadLetters#RESENDING} group; the caller unsubscribes it. */
  public ConsumerState attach(Partition letters) {
    return registry.subscribe(
        letters.topic().name(),
        Optional.of(DeadLetters.RESENDING),
        SubscribeOptions.group(DeadLetters.RESENDING)
            .withCapacity(Integer.MAX_VALUE)
            .from(new StartPosition.Earliest()),
        () -> {});
  }

  /**
   * Discards dead letters without waiting for the journal, and returns how many were pending.
   *
   * @param ranges pairs of offsets: from (inclusive), to (exclusive)
   */
  public long discard(Partition letters, List<Long> ranges) {
    long count = count(letters, ranges);
    if (count > 0) {
      ConsumerState consumer = attach(letters);
      try {
        for (int i = 0; i < ranges.size(); i += 2) {
          if (ranges.get(i) < ranges.get(i + 1)) {
            Subscription group = consumer.subscription();
            group
                .positions()
                .discard(
                    letters,
                    Math.max(ranges.get(i), group.positions().committed(letters)),
                    ranges.get(i + 1));
          }
        }
      } finally {
        registry.unsubscribe(consumer);
      }
    }
    return count;
  }

  private long count(Partition letters, List<Long> ranges) {
    long count = 0;
    for (int i = 0; i < ranges.size(); i += 2) {
      count += count(letters, ranges.get(i), ranges.get(i + 1));
    }
    return count;
  }

  /** Protects a topic's pending dead letters from eviction for an hour, because a resend begins. */
  public void hold(Partition letters) {
    String name = letters.topic().name();
    long now = registry.services().millis();
    Message last = resends.get(name);
    if (registry.services().journaled() && (last == null || ageMillis(last) >= RENEWAL_MILLIS)) {
      // Unlike put, this is never refused: the entry is small and lasts for an hour.
      resends.putBack(name, Message.builder("").createdMillis(now).build(), Table.NOBODY);
    }
  }

  private long ageMillis(Message resend) {
    return registry.services().clock().ageMillis(resend.createdMillis());
  }

  /** Whether a recent resend protects pending dead letters of this topic from eviction. */
  boolean holdsAny(BrokerTopic topic) {
    return isHeld(topic.name()) && count(topic.partitions().getFirst()) > 0;
  }

  /** Whether this is the broker's group for tracking pending dead letters, without consumers. */
  static boolean isIdleGroup(Subscription group) {
    return DeadLetters.isResending(group.pattern(), group.name()) && !group.hasConsumers();
  }

  private boolean isHeld(String topic) {
    return resends.get(topic) != null;
  }

  @Override
  public LogNeeds.Need needOfAcknowledged(Partition letters, long first, long last) {
    if (isHeld(letters.topic().name())) {
      return count(letters, Math.max(first, letters.firstLogged()), last + 1) > 0
          ? LogNeeds.Need.REQUIRED
          : LogNeeds.Need.NONE;
    }
    // An eviction removes all earlier dead letters too, so they count as well.
    return count(letters, letters.eviction().readRanges(last + 1)) > 0
        ? LogNeeds.Need.UNREAD_HISTORY
        : LogNeeds.Need.NONE;
  }

  @Override
  public boolean isSettledAhead(Partition letters, long first, long last) {
    return first > ask(letters, group -> group.positions().committed(letters), Long.MAX_VALUE)
        && count(letters, first, last + 1) == 0;
  }

  @Override
  public void evictAcknowledged(Partition letters, long before) {
    evictions.merge(letters, before, Math::max);
  }

  /**
   * Ends expired resend protections, and evicts the dead letters whose space the journal has asked
   * for. Runs on the timer thread.
   */
  public void round() {
    resends
        .entries()
        .forEach((name, resend) -> {
          if (ageMillis(resend) >= HOLD_MILLIS + RENEWAL_MILLIS) {
            resends.remove(name, Table.NOBODY);
          }
        });
    for (Partition letters : List.copyOf(evictions.keySet())) {
      Long before = evictions.remove(letters);
      if (before != null) {
        evict(letters, before);
      }
    }
  }

  private void evict(Partition letters, long before) {
    try {
      long count =
          registry.locked(() ->
              letters.topic().deleted() || isHeld(letters.topic().name())
                  ? 0L
                  : discard(letters, letters.eviction().readRanges(before)));
      logEviction(letters, count, "the journal needs their space");
    } catch (BlipException.QueueFull | BlipException.StorageFull | BlipException.StorageFailed e) {
      // No space for the tracking group yet. The dead letters stay, and the journal asks again.
    }
  }

  /** Logs the eviction of pending dead letters that a group had acknowledged. */
  static void logEviction(Partition letters, long count, String reason) {
    if (count > 0) {
      LOG.warn(
          "event=dead_letters_evicted topic={} letters={} reason=\"a group has acknowledged them,"
              + " and {}\"",
          letters.topic().name(),
          count,
          reason);
    }
  }
}
