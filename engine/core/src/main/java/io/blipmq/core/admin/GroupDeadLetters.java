package io.blipmq.core.admin;

import io.blipmq.api.BlipException;
import io.blipmq.api.DeadLetterSelection;
import io.blipmq.api.Durability;
import io.blipmq.api.TopicName;
import io.blipmq.api.internal.Plural;
import io.blipmq.core.delivery.MessageFilter;
import io.blipmq.core.port.MessageLog;
import io.blipmq.core.registry.DeadLetterTopics.Source;
import io.blipmq.core.registry.RecordedFuture;
import io.blipmq.core.registry.Registry;
import java.util.List;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.LockSupport;
import java.util.concurrent.locks.ReentrantLock;
import java.util.function.LongConsumer;
import java.util.stream.Stream;

/**
 * The pending dead letters of a group, from one topic or from all that a pattern matches. It works
 * on one {@link DeadLetterQueue} after the other. For threads that may wait.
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

  /** Fixed at the start, so that a resend ends even while the group fails in ever new topics. */
  private final List<Source> sources;

  /**
   * Selects dead letters.
   *
   * @throws BlipException.TopicNotFound if the group has no dead-letter topic for a topic
   * @throws BlipException.SubscriptionNotFound if a pattern has neither that group nor its letters
   */
  GroupDeadLetters(
      Registry registry, String pattern, String group, DeadLetterSelection selection, long bound) {
    this.registry = registry;
    this.isPattern = TopicName.isPattern(pattern);
    this.selection = selection;
    this.bound = bound;
    var ignored = MessageFilter.parse(selection.filter());
    if (isPattern && !selection.offsets().isEmpty()) {
      throw new BlipException.InvalidRequest(
          "each topic of %s numbers its own dead letters; name their topic, or use a filter"
              .formatted(pattern));
    }
    this.sources =
        isPattern ? ofPattern(pattern, group) : List.of(ofTopic(registry, pattern, group));
  }

  private static Source ofTopic(Registry registry, String topic, String group) {
    return registry
        .deadLetters()
        .topics()
        .wake(topic, group)
        .orElseThrow(() ->
            new BlipException.TopicNotFound(
                "there are no dead letters of group " + group + " of topic " + topic));
  }

  private List<Source> ofPattern(String pattern, String group) {
    List<Source> found =
        registry.deadLetters().topics().allOf(TopicName.checkPattern(pattern), group).toList();
    if (found.isEmpty() && registry.subscriptions().named(pattern, group).isEmpty()) {
      throw registry.subscriptions().noGroup(pattern, group);
    }
    return found.stream().filter(one -> one.pending() > 0).toList();
  }

  /** Returns the bound that spares the dead letters that are yet to come. */
  static long nextBound(Registry registry, String pattern, String group) {
    if (!TopicName.isPattern(pattern)) {
      return ofTopic(registry, pattern, group).letters().visible();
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

  private Stream<DeadLetterQueue> queues() {
    return sources.stream()
        .filter(one -> !one.letters().topic().deleted())
        .map(one -> new DeadLetterQueue(registry, one))
        .map(one -> isPattern && bound != ALL ? one.storedBefore(bound) : one.before(bound));
  }

  long count() {
    return queues().mapToLong(one -> one.count(selection)).sum();
  }

  /** Throws {@link BlipException.SubscriptionNotFound} unless the group reads all the topics. */
  GroupDeadLetters requireReaders() {
    sources.forEach(one -> new DeadLetterQueue(registry, one).requireReaders());
    return this;
  }

  /**
   * Discards the dead letters, and returns how many.
   *
   * @param discarded receives that number, even if the work stops early
   */
  long discard(ReentrantLock lock, LongConsumer discarded) {
    long[] count = {0};
    try {
      queues().forEach(one -> count[0] += one.discard(selection, lock));
      return count[0];
    } finally {
      discarded.accept(count[0]);
    }
  }

  /**
   * Resends the dead letters, and returns how many; see {@link DeadLetterQueue#resend}.
   *
   * @param resent receives that number, even if the resend stops early
   */
  long resend(ReentrantLock lock, LongConsumer resent) {
    long[] count = {0};
    try {
      requireReaders().queues().forEach(one -> one.resend(selection, lock, () -> count[0]++));
      return count[0];
    } catch (BlipException.QueueFull | BlipException.StorageFull e) {
      long left =
          sources.stream()
              .map(one -> new DeadLetterQueue(registry, one))
              .mapToLong(one -> (isPattern ? one : one.before(bound)).count())
              .sum();
      throw BlipException.of(
          e.code(),
          "the resend stopped after %s, and %d %s still pending: %s; then resend again"
              .formatted(
                  Plural.of(count[0], "dead letter"),
                  left,
                  left == 1 ? "is" : "are",
                  e.getMessage()));
    } finally {
      resent.accept(count[0]);
    }
  }
}
