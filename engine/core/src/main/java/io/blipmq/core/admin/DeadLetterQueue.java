package io.blipmq.core.admin;

import io.blipmq.api.BlipException;
import io.blipmq.api.DeadLetterSelection;
import io.blipmq.api.Message;
import io.blipmq.api.Routing;
import io.blipmq.api.internal.subscriber.RetainedTopics;
import io.blipmq.core.delivery.DeadLetters;
import io.blipmq.core.delivery.MessageFilter;
import io.blipmq.core.delivery.Subscription;
import io.blipmq.core.registry.DeadLetterTopics.Source;
import io.blipmq.core.registry.PendingDeadLetters;
import io.blipmq.core.registry.Registry;
import io.blipmq.core.topic.BrokerTopic;
import io.blipmq.core.topic.MessageScan;
import io.blipmq.core.topic.Partition;
import java.util.ArrayList;
import java.util.Collections;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.function.Predicate;

/**
 * The pending dead letters of one group of a topic, for operators, who resend or discard them.
 * {@link PendingDeadLetters} knows which dead letters are pending. For threads that may wait, while
 * the dead-letter topic stays awake.
 */
final class DeadLetterQueue {

  private final Registry registry;
  private final PendingDeadLetters pending;
  private final Source source;
  private final BrokerTopic letters;
  private final Partition partition;

  /** The dead letters from this offset on are left alone. */
  private final long upTo;

  DeadLetterQueue(Registry registry, Source source, Partition partition) {
    this(registry, source, partition, Long.MAX_VALUE);
  }

  private DeadLetterQueue(Registry registry, Source source, Partition partition, long upTo) {
    this.upTo = upTo;
    this.registry = registry;
    this.pending = registry.deadLetters();
    this.source = source;
    this.partition = partition;
    this.letters = partition.topic();
  }

  /** Returns false only for a dead letter that has been resent or discarded. */
  static boolean isOpen(Registry registry, Partition partition, long offset) {
    return !partition.topic().hasDeadLetters()
        || registry.deadLetters().count(partition, offset, offset + 1) > 0;
  }

  /** Returns only the dead letters before an offset. */
  DeadLetterQueue before(long offset) {
    return new DeadLetterQueue(registry, source, partition, offset);
  }

  /** Returns only the dead letters before a time, in milliseconds since 1970. */
  DeadLetterQueue storedBefore(long millis) {
    long visible = partition.visible();
    long[] end = {0};
    MessageScan.Visitor passEarlier =
        (offset, letter) -> {
          boolean earlier = letter.visibleMillis() < millis;
          end[0] = earlier ? offset + 1 : end[0];
          return earlier;
        };
    // Usually even the last one is earlier, and the others need not be read.
    long last = Math.max(0, visible - 1);
    var ignored = MessageScan.run(partition, last, visible, passEarlier);
    if (end[0] < visible) {
      ignored = MessageScan.run(partition, pending.first(partition), last, passEarlier);
    }
    return before(end[0]);
  }

  /** Returns the offset after the last dead letter. */
  private long end() {
    return Math.min(upTo, partition.visible());
  }

  long count() {
    return source.isPart()
        ? count(DeadLetterSelection.all())
        : pending.count(partition, partition.firstKept(), end());
  }

  /** Visits the pending dead letters, the oldest first. */
  void visit(MessageScan.Visitor visitor) {
    scan(DeadLetterSelection.all(), end(), visitor);
  }

  /** Returns whether a selection has all pending dead letters of a dead-letter topic. */
  static boolean isAll(Source source, DeadLetterSelection selection) {
    return selection.offsets().isEmpty()
        && selection.filter().isEmpty()
        && !source.isPart()
        && !DeadLetters.isHashed(source.topic(), source.group());
  }

  /**
   * Visits the selected pending dead letters before an offset. An offset that turns out to be empty
   * stops being pending: the journal refused or lost its dead letter, or an earlier release deleted
   * it.
   */
  private void scan(DeadLetterSelection selection, long end, MessageScan.Visitor visitor) {
    MessageFilter filter = MessageFilter.parse(selection.filter());
    Predicate<Message> own = DeadLetters.own(source.topic(), source.group());
    long from = pending.first(partition);
    long to = end;
    if (!selection.offsets().isEmpty()) {
      from = Math.max(from, Collections.min(selection.offsets()));
      to = Math.min(to - 1, Collections.max(selection.offsets())) + 1;
    }
    List<Long> gaps = new ArrayList<>();
    long[] expected = {from};
    long reached =
        MessageScan.run(
            partition,
            from,
            to,
            (offset, letter) -> {
              addGap(gaps, expected[0], offset);
              expected[0] = offset + 1;
              boolean meant =
                  (selection.offsets().isEmpty() || selection.offsets().contains(offset))
                      && own.test(letter)
                      && filter.test(letter)
                      && isOpen(registry, partition, offset);
              return !meant || visitor.see(offset, letter);
            });
    addGap(gaps, expected[0], Math.min(reached, to));
    forget(gaps);
  }

  private static void addGap(List<Long> gaps, long from, long to) {
    if (from < to) {
      gaps.addAll(List.of(from, to));
    }
  }

  private void forget(List<Long> gaps) {
    try {
      registry.locked(() -> letters.deleted() ? 0L : pending.discard(partition, gaps));
    } catch (BlipException.QueueFull | BlipException.StorageFull e) {
      // There is no space yet for the group that tracks dead letters; the next scan tries again.
    }
  }

  /** Returns the number of pending dead letters in a selection. */
  long count(DeadLetterSelection selection) {
    if (isAll(source, selection)) {
      return count();
    }
    long[] count = {0};
    scan(selection, end(), (offset, letter) -> ++count[0] > 0);
    return count[0];
  }

  /** Discards the selected dead letters. */
  void discard(DeadLetterSelection selection, DeadLetterBatch.Turn turn) {
    long end = end();
    if (isAll(source, selection)) {
      turn.discard(0, end);
      return;
    }
    scan(
        selection,
        end,
        (offset, letter) -> {
          turn.discard(offset, offset + 1);
          return true;
        });
  }

  /**
   * Republishes dead letters to their topic, only for the group that gave up on them. Dead letters
   * that arrive meanwhile are left for the next resend.
   *
   * @throws BlipException.SubscriptionNotFound if the group does not read the topic any more
   * @throws BlipException.QueueFull if the topic or the group has no room for the next message
   */
  void resend(DeadLetterSelection selection, DeadLetterBatch.Turn turn) {
    String group = source.group();
    Set<String> rescanned = new HashSet<>();
    MessageScan.Visitor resend =
        (offset, letter) -> {
          turn.awaitCopy();
          String topic =
              letters.isPattern() ? DeadLetters.origin(letters.nameOf(letter)) : source.topic();
          // Whatever refuses the request comes first, because the next step can create the topic.
          List<Subscription> readers = requireReaders(registry, topic, group);
          BrokerTopic target = registry.topic(topic);
          // Clients let a scan correct only messages that are marked as values. Groups get no scan.
          boolean scans = !readers.stream().allMatch(Subscription::named);
          new PurgedJobs(registry).forgetCopy(target, topic, DeadLetters.jobId(letter), group);
          boolean outdated = isOutdated(topic, letter);
          Message copy =
              target.label(
                  topic,
                  DeadLetters.back(
                      letter, offset, group, registry.services().millis(), outdated && !scans));
          Partition to = target.partition(copy, Routing.byKey());
          new ResendRoom(registry.services(), readers).await(to, copy);
          turn.publish(to, copy, offset);
          if (RetainedTopics.isChange(letter)) {
            // A newer value may come while it waits for room.
            turn.awaitCopy();
            if (scans && (outdated || isOutdated(topic, letter))) {
              rescanned.add(topic);
            }
          }
          return true;
        };
    try {
      scan(selection, end(), resend);
    } finally {
      rescanned.forEach(topic -> ClientAdministration.rescan(registry, topic));
    }
  }

  private boolean isOutdated(String topic, Message letter) {
    return RetainedTopics.isChange(letter)
        && !registry.tables().retained().isCurrent(topic, letter);
  }

  /** Returns the subscriptions that a resend is for; throws if they are gone. */
  static List<Subscription> requireReaders(Registry registry, String topic, String group) {
    List<Subscription> readers =
        registry.subscriptions().reading(topic).stream()
            .filter(reader -> DeadLetters.owner(reader).equals(group))
            .toList();
    if (readers.isEmpty()) {
      throw new BlipException.SubscriptionNotFound(
          "no subscription "
              + group
              + " reads topic "
              + topic
              + ", so its dead letters cannot be resent; subscribe first, or read topic "
              + DeadLetters.topic(topic, group));
    }
    return readers;
  }
}
