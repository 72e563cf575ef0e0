package io.blipmq.core.registry;

import io.blipmq.api.BlipException;
import io.blipmq.api.Message;
import io.blipmq.api.StartPosition;
import io.blipmq.api.SubscribeOptions;
import io.blipmq.api.internal.Patterns;
import io.blipmq.api.spi.Logger;
import io.blipmq.core.delivery.ConsumerState;
import io.blipmq.core.delivery.DeadLetters;
import io.blipmq.core.delivery.Subscription;
import io.blipmq.core.delivery.SubscriptionReport;
import io.blipmq.core.delivery.status.MessageStatus;
import io.blipmq.core.port.LogNeeds;
import io.blipmq.core.port.LogRecord;
import io.blipmq.core.port.SettledRanges;
import io.blipmq.core.topic.BrokerTopic;
import io.blipmq.core.topic.NumberedTopic;
import io.blipmq.core.topic.Partition;
import io.blipmq.core.topic.TopicEntry;
import io.blipmq.core.topic.TopicRow;
import io.blipmq.core.topic.TopicRules;
import io.blipmq.core.topic.table.Table;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Consumer;
import java.util.function.Predicate;
import java.util.function.ToLongFunction;
import org.jspecify.annotations.Nullable;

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
 *
 * <p>A dead-letter topic that rests has the same answers, from its row and {@link
 * RestingResendGroups}.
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

  private static final int TOPICS_PER_SLICE = 64;
  private static final int SLICES_PER_ROUND = 64;

  private final Registry registry;
  private final Table resends;

  /** For each partition, the offset before which acknowledged dead letters must be evicted. */
  private final Map<Partition, Long> evictions = new ConcurrentHashMap<>();

  /** When each recent resend for a pattern last made progress, in milliseconds since 1970. */
  private final Map<PatternResend, Long> patternResends = new ConcurrentHashMap<>();

  private final RestingResendGroups restingGroups;

  /**
   * Whether a protection has kept a row from being indexed for deletion. Under the registry lock.
   */
  private boolean anyRowHeld;

  /** Whether a protection has ended since the rows were last checked. Timer thread. */
  private boolean holdEnded;

  /** The last name of that check; null unless it is under way. Timer thread. */
  private @Nullable String releasedTo;

  private record PatternResend(String pattern, String group) {
    boolean covers(String letters) {
      int slash = letters.lastIndexOf('/');
      return slash > DeadLetters.PREFIX.length()
          && letters.substring(slash + 1).equals(group)
          && Patterns.overlap(pattern, DeadLetters.origin(letters));
    }
  }

  PendingDeadLetters(Registry registry) {
    this.restingGroups = new RestingResendGroups(registry);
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

  public RestingResendGroups restingGroups() {
    return restingGroups;
  }

  /** Counts a group's pending dead letters from one topic. Does not read the journal. */
  public long count(String topic, String group) {
    return registry.topics().entry(DeadLetters.topic(topic, group)) instanceof NumberedTopic letters
        ? count(letters)
        : 0;
  }

  /** Counts the pending dead letters of a dead-letter topic, without waking it. */
  long count(NumberedTopic letters) {
    return switch (letters) {
      case BrokerTopic topic -> count(topic.partitions().getFirst());
      case TopicRow row -> count(row, firstKept(row), row.endOffset());
    };
  }

  private static long firstKept(TopicRow letters) {
    return letters.partition().state().firstKept();
  }

  private long count(TopicRow letters, long from, long to) {
    if (from >= to) {
      return 0;
    }
    SettledRanges settled = restingGroups.settled(letters.id());
    if (settled != null) {
      return settled.missing(from, to);
    }
    // The topic has no such group, or has woken with it meanwhile.
    return registry
        .topics()
        .awake(letters.name())
        .map(topic -> count(topic.partitions().getFirst(), from, to))
        .orElse(to - from);
  }

  /** Counts the pending dead letters in the partition of a dead-letter topic. */
  public long count(Partition letters) {
    return count(letters, letters.firstKept(), letters.visible());
  }

  /** Counts the pending dead letters from one offset (inclusive) to another (exclusive). */
  public long count(Partition letters, long from, long to) {
    return from >= to
        ? 0
        : ask(
            letters,
            group -> group.positions().unsettled(letters, from, to),
            settled -> settled.missing(from, to),
            to - from);
  }

  /** Counts the pending dead letters that a group has acknowledged. */
  public long countAcknowledged(NumberedTopic letters) {
    return switch (letters) {
      case BrokerTopic topic -> {
        Partition partition = topic.partitions().getFirst();
        yield count(partition, partition.eviction().readRanges(partition.visible()));
      }
      case TopicRow row -> countAcknowledged(row, firstKept(row), row.endOffset());
    };
  }

  private long countAcknowledged(TopicRow letters, long from, long to) {
    List<Long> read = letters.read();
    long count = 0;
    for (int i = 0; i < read.size(); i += 2) {
      count += count(letters, Math.max(from, read.get(i)), Math.min(to, read.get(i + 1)));
    }
    return count;
  }

  /** Returns an offset before which no dead letter is pending. */
  public long first(Partition letters) {
    return Math.max(letters.firstKept(), committed(letters, 0));
  }

  private long committed(Partition letters, long withoutGroup) {
    return ask(
        letters, group -> group.positions().committed(letters), SettledRanges::floor, withoutGroup);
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

  private long ask(
      Partition letters,
      ToLongFunction<Subscription> question,
      ToLongFunction<SettledRanges> ifResting,
      long withoutGroup) {
    SettledRanges resting = restingGroups.settled(letters.topic().id());
    if (resting != null) {
      return ifResting.applyAsLong(resting);
    }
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

  /**
   * Like {@link #hold(Partition)}, for a group's dead letters from all topics of a pattern, and
   * only until a restart. One entry for each of those topics could fill the memory.
   */
  public void hold(String pattern, String group) {
    if (registry.services().journaled()) {
      patternResends.put(new PatternResend(pattern, group), registry.services().millis());
    }
  }

  private long ageMillis(Message resend) {
    return registry.services().clock().ageMillis(resend.createdMillis());
  }

  /** Whether a recent resend protects pending dead letters of this topic from eviction. */
  boolean holdsAny(NumberedTopic topic) {
    return isHeld(topic.name()) && count(topic) > 0;
  }

  /**
   * Whether a row has dead letters that nobody has acknowledged, or that a resend protects.
   * Requires the registry lock.
   */
  boolean keeps(TopicRow row) {
    if (!row.name().startsWith(DeadLetters.PREFIX)) {
      return false;
    }
    boolean held = !row.isUnread() && holdsAny(row);
    anyRowHeld |= held;
    return held || row.isUnread();
  }

  /** Forgets the group of a row that is being deleted. Requires the registry lock. */
  void deleted(TopicRow row) {
    if (row.name().startsWith(DeadLetters.PREFIX)) {
      logEviction(row.name(), restingGroups.isReplaying() ? 0 : count(row), "their topic is idle");
      restingGroups.remove(row.id());
    }
  }

  /**
   * Returns a writer for a checkpoint, which appends a slice of the dead-letter topics for each
   * call, and returns whether more are left.
   *
   * <p>It writes the resting groups, and all read marks again. Recovery ignores the settlements
   * between a topic's part and its group's part, because it does not know the group yet.
   */
  public Predicate<Consumer<LogRecord>> checkpoint() {
    String[] last = {""};
    return log ->
        registry.locked(() -> {
          List<TopicEntry> slice = slice(last[0]);
          for (TopicEntry letters : slice) {
            checkpoint(letters, log);
            last[0] = letters.name();
          }
          return !slice.isEmpty();
        });
  }

  private void checkpoint(TopicEntry letters, Consumer<LogRecord> log) {
    if (letters instanceof BrokerTopic topic) {
      restingGroups.checkpoint(topic, log);
      topic.partitions().forEach(partition -> partition.checkpointRead(log));
    } else if (letters instanceof TopicRow row) {
      restingGroups.checkpoint(row, log);
      if (!row.read().isEmpty()) {
        log.accept(row.history());
      }
    }
  }

  /** Whether this is the broker's group for tracking pending dead letters, without consumers. */
  static boolean isIdleGroup(Subscription group) {
    return DeadLetters.isResending(group.pattern(), group.name()) && !group.hasConsumers();
  }

  private boolean isHeld(String topic) {
    return resends.get(topic) != null
        || (!patternResends.isEmpty()
            && topic.startsWith(DeadLetters.PREFIX)
            && patternResends.keySet().stream().anyMatch(resend -> resend.covers(topic)));
  }

  /** Returns how strongly a resting topic's dead letters in an inclusive range are still needed. */
  public LogNeeds.Need need(TopicRow letters, long first, long last) {
    if (letters.need(last) == LogNeeds.Need.REQUIRED) {
      return LogNeeds.Need.REQUIRED;
    }
    long from = Math.max(first, firstKept(letters));
    long pending = count(letters, from, last + 1);
    if (pending == 0) {
      return LogNeeds.Need.NONE;
    }
    return countAcknowledged(letters, from, last + 1) < pending || isHeld(letters.name())
        ? LogNeeds.Need.REQUIRED
        : LogNeeds.Need.UNREAD_HISTORY;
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
    return first > committed(letters, Long.MAX_VALUE) && count(letters, first, last + 1) == 0;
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
    holdEnded |=
        patternResends
            .values()
            .removeIf(millis ->
                registry.services().clock().ageMillis(millis) >= HOLD_MILLIS + RENEWAL_MILLIS);
    resends
        .entries()
        .forEach((name, resend) -> {
          if (ageMillis(resend) >= HOLD_MILLIS + RENEWAL_MILLIS) {
            resends.remove(name, Table.NOBODY);
            holdEnded = true;
          }
        });
    boolean more = holdEnded || releasedTo != null;
    for (int i = 0; more && i < SLICES_PER_ROUND; i++) {
      more = registry.locked(this::releaseRows);
    }
    for (Partition letters : List.copyOf(evictions.keySet())) {
      Long before = evictions.remove(letters);
      if (before != null) {
        evict(letters, before);
      }
    }
  }

  /** Lets the next rows be deleted whose protection has ended; returns whether more are left. */
  private boolean releaseRows() {
    String after = releasedTo;
    if (after == null) {
      holdEnded = false;
      if (!anyRowHeld) {
        return false;
      }
      anyRowHeld = false;
    }
    List<TopicEntry> slice = slice(after == null ? "" : after);
    for (TopicEntry letters : slice) {
      if (letters instanceof TopicRow row && !row.isUnread() && count(row) > 0) {
        registry.topics().replace(row, row);
      }
    }
    releasedTo = slice.isEmpty() ? null : slice.getLast().name();
    return !slice.isEmpty();
  }

  private List<TopicEntry> slice(String after) {
    int most = registry.services().environment().limit(TOPICS_PER_SLICE);
    return registry.topics().entries(DeadLetters.PREFIX, after, false).limit(most).toList();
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
    logEviction(letters.topic().name(), count, reason);
  }

  private static void logEviction(String topic, long count, String reason) {
    if (count > 0) {
      LOG.warn(
          "event=dead_letters_evicted topic={} letters={} reason=\"a group has acknowledged them,"
              + " and {}\"",
          topic,
          count,
          reason);
    }
  }
}
