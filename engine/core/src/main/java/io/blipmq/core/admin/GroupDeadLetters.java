package io.blipmq.core.admin;

import io.blipmq.api.BlipException;
import io.blipmq.api.DeadLetterSelection;
import io.blipmq.api.Durability;
import io.blipmq.api.TopicName;
import io.blipmq.api.internal.Plural;
import io.blipmq.core.delivery.MessageFilter;
import io.blipmq.core.port.MessageLog;
import io.blipmq.core.registry.DeadLetterTopics;
import io.blipmq.core.registry.DeadLetterTopics.Source;
import io.blipmq.core.registry.PendingDeadLetters;
import io.blipmq.core.registry.RecordedFuture;
import io.blipmq.core.registry.Registry;
import io.blipmq.core.topic.BrokerTopic;
import io.blipmq.core.topic.NumberedTopic;
import io.blipmq.core.topic.Partition;
import io.blipmq.core.topic.TopicRow;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.LockSupport;
import java.util.concurrent.locks.ReentrantLock;
import java.util.function.LongConsumer;
import java.util.stream.Stream;

/**
 * The pending dead letters of a group, from one topic or from all that a pattern matches. It works
 * on one {@link DeadLetterQueue} after the other, and keeps no list of them. For threads that may
 * wait.
 *
 * <p>A <i>bound</i> spares the dead letters that came after a preview. For a topic, it is an offset
 * of the dead-letter topic. The topics of a pattern share no offsets, so there it is a time, in
 * milliseconds since 1970.
 */
final class GroupDeadLetters {
  /** The bound that spares nothing. */
  static final long ALL = Long.MAX_VALUE;

  private final Registry registry;
  private final boolean isPattern;
  private final DeadLetterSelection selection;
  private final long bound;

  private final String pattern;
  private final String group;

  /** Later topics are spared, so that a resend ends even while the group fails in ever new ones. */
  private final long lastSerial;

  /**
   * Selects dead letters.
   *
   * @throws BlipException.TopicNotFound if the group has no dead-letter topic for a topic
   * @throws BlipException.SubscriptionNotFound if a pattern has neither that group nor its letters
   */
  GroupDeadLetters(
      Registry registry, String pattern, String group, DeadLetterSelection selection, long bound) {
    this.registry = registry;
    // The dead letters in a shared topic have its offsets.
    this.isPattern =
        TopicName.isPattern(pattern)
            && (selection.offsets().isEmpty() || topics().storing(pattern, group).isEmpty());
    this.selection = selection;
    this.bound = bound;
    var ignored = MessageFilter.parse(selection.filter());
    if (isPattern && !selection.offsets().isEmpty()) {
      throw new BlipException.InvalidRequest(
          "each topic of %s numbers its own dead letters; name their topic, or use a filter"
              .formatted(pattern));
    }
    this.pattern = TopicName.isPattern(pattern) ? TopicName.checkPattern(pattern) : pattern;
    this.group = group;
    this.lastSerial = registry.locked(registry.topics().numbering().topics()::last);
    if (!isPattern) {
      var _ = ofTopic(registry, pattern, group);
    } else if (registry.subscriptions().named(pattern, group).isEmpty()
        && topics().allOf(pattern, group).findAny().isEmpty()) {
      throw registry.subscriptions().noGroup(pattern, group);
    }
  }

  private DeadLetterTopics topics() {
    return registry.deadLetters().topics();
  }

  private static NumberedTopic ofTopic(Registry registry, String topic, String group) {
    return registry
        .deadLetters()
        .topics()
        .storing(topic, group)
        .orElseThrow(() ->
            new BlipException.TopicNotFound(
                "there are no dead letters of group " + group + " of topic " + topic));
  }

  private Stream<Source> sources() {
    return isPattern
        ? topics()
            .allOf(pattern, group)
            .filter(one -> one.pending() > 0 && one.letters().serial() <= lastSerial)
        : topics().find(pattern, group).stream();
  }

  /** Returns the bound that spares the dead letters that are yet to come. */
  static long nextBound(Registry registry, String pattern, String group) {
    if (!TopicName.isPattern(pattern)) {
      NumberedTopic letters = ofTopic(registry, pattern, group);
      return letters instanceof BrokerTopic awake
          ? awake.partitions().getFirst().visible()
          : letters.endOffset();
    }
    long bound = registry.services().millis() + 1;
    // A preview must see all that the bound covers: this millisecond, and what is being stored.
    LockSupport.parkNanos(TimeUnit.MILLISECONDS.toNanos(1));
    registry.services().log().ifPresent(GroupDeadLetters::awaitAppends);
    return bound;
  }

  private static void awaitAppends(MessageLog log) {
    RecordedFuture stored = new RecordedFuture();
    log.append(MessageLog.BARRIER, Durability.MEMORY, stored);
    try {
      stored.await();
    } catch (BlipException.StorageFull | BlipException.StorageFailed e) {
      // Such a log stores no dead letters either, and a discard may be the way to make room.
    }
  }

  private DeadLetterQueue queue(Source source, Partition letters) {
    var all = new DeadLetterQueue(registry, source, letters);
    return isPattern && bound != ALL ? all.storedBefore(bound) : all.before(bound);
  }

  long count() {
    return sources().mapToLong(one -> count(one, selection)).sum();
  }

  private long count(Source source, DeadLetterSelection selected) {
    if (source.letters() instanceof TopicRow row
        && DeadLetterQueue.isAll(source, selected)
        && (isPattern ? row.newestMillis() < bound : row.endOffset() <= bound)) {
      return source.pending();
    }
    long[] count = {0};
    topics().visit(source, letters -> count[0] = queue(source, letters).count(selected));
    return count[0];
  }

  /** Throws {@link BlipException.SubscriptionNotFound} unless the group reads all the topics. */
  GroupDeadLetters requireReaders() {
    sources().forEach(one -> DeadLetterQueue.requireReaders(registry, one.topic(), group));
    return this;
  }

  /**
   * Discards the dead letters, and returns how many.
   *
   * @param discarded receives that number, even if the work stops early
   */
  long discard(ReentrantLock lock, LongConsumer discarded) {
    var batch = new DeadLetterBatch(registry, lock);
    try {
      batch.run(sources(), turn -> queue(turn.source, turn.letters).discard(selection, turn));
      return batch.count();
    } finally {
      discarded.accept(batch.count());
    }
  }

  private void resend(DeadLetterBatch.Turn turn) {
    Source source = turn.source;
    PendingDeadLetters pending = registry.deadLetters();
    if (isPattern) {
      pending.hold(pattern, group);
    }
    // Only a topic that can stop halfway, and lose the rest, needs its protection after a restart.
    if (!isPattern || (source.pending() > 1 && pending.countAcknowledged(source.letters()) > 0)) {
      pending.hold(turn.letters);
    }
    turn.withTopic(() -> queue(source, turn.letters).resend(selection, turn));
  }

  /**
   * Resends the dead letters, and returns how many; see {@link DeadLetterQueue#resend}.
   *
   * @param resent receives that number, even if the resend stops early
   */
  long resend(ReentrantLock lock, LongConsumer resent) {
    var batch = new DeadLetterBatch(registry, lock);
    try {
      batch.run(requireReaders().sources(), this::resend);
      return batch.count();
    } catch (BlipException.QueueFull | BlipException.StorageFull e) {
      long left = sources().mapToLong(this::left).sum();
      throw BlipException.of(
          e.code(),
          "the resend stopped after %s, and %d %s still pending: %s; then resend again"
              .formatted(
                  Plural.of(batch.count(), "dead letter"),
                  left,
                  left == 1 ? "is" : "are",
                  e.getMessage()));
    } finally {
      resent.accept(batch.count());
    }
  }

  private long left(Source source) {
    return !isPattern && source.letters() instanceof BrokerTopic awake
        ? queue(source, awake.partitions().getFirst()).count()
        : source.pending();
  }
}
