package io.blipmq.core.admin;

import io.blipmq.api.BlipException;
import io.blipmq.api.DeadLetterSelection;
import io.blipmq.api.Durability;
import io.blipmq.api.ErrorCode;
import io.blipmq.api.Message;
import io.blipmq.api.Routing;
import io.blipmq.api.internal.subscriber.RetainedTopics;
import io.blipmq.core.delivery.ConsumerState;
import io.blipmq.core.delivery.DeadLetters;
import io.blipmq.core.delivery.MessageFilter;
import io.blipmq.core.delivery.Subscription;
import io.blipmq.core.registry.DeadLetterTopics.Source;
import io.blipmq.core.registry.PendingDeadLetters;
import io.blipmq.core.registry.RecordedFuture;
import io.blipmq.core.registry.Registry;
import io.blipmq.core.topic.BrokerTopic;
import io.blipmq.core.topic.MessageScan;
import io.blipmq.core.topic.Partition;
import io.blipmq.core.topic.Publication;
import io.blipmq.core.topic.PublishListener;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.concurrent.locks.ReentrantLock;
import java.util.function.Consumer;
import java.util.function.Predicate;

/**
 * The pending dead letters of one group of a topic, for operators, who resend or discard them.
 * {@link PendingDeadLetters} knows which dead letters are pending. For threads that may wait.
 */
final class DeadLetterQueue {
  private static final Duration DEADLINE = Duration.ofSeconds(30);

  private final Registry registry;
  private final PendingDeadLetters pending;
  private final Source source;
  private final BrokerTopic letters;
  private final Partition partition;

  /** The dead letters from this offset on are left alone. */
  private final long upTo;

  DeadLetterQueue(Registry registry, Source source) {
    this(registry, source, Long.MAX_VALUE);
  }

  private DeadLetterQueue(Registry registry, Source source, long upTo) {
    this.upTo = upTo;
    this.registry = registry;
    this.pending = registry.deadLetters();
    this.source = source;
    this.partition = source.letters();
    this.letters = partition.topic();
  }

  /** Returns false only for a dead letter that has been resent or discarded. */
  static boolean isOpen(Registry registry, Partition partition, long offset) {
    return !partition.topic().hasDeadLetters()
        || registry.deadLetters().count(partition, offset, offset + 1) > 0;
  }

  /** Returns only the dead letters before an offset. */
  DeadLetterQueue before(long offset) {
    return new DeadLetterQueue(registry, source, offset);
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
    return count(end());
  }

  private long count(long end) {
    return pending.count(partition, partition.firstKept(), end);
  }

  /** Visits the pending dead letters, the oldest first. */
  void visit(MessageScan.Visitor visitor) {
    scan(DeadLetterSelection.all(), end(), visitor);
  }

  private boolean isAll(DeadLetterSelection selection) {
    return selection.offsets().isEmpty()
        && selection.filter().isEmpty()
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
    if (isAll(selection)) {
      return count();
    }
    long[] count = {0};
    scan(selection, end(), (offset, letter) -> ++count[0] > 0);
    return count[0];
  }

  /** Discards the selected dead letters, and returns how many. */
  long discard(DeadLetterSelection selection, ReentrantLock lock) {
    long[] count = {0};
    deal(
        lock,
        (group, end) -> {
          if (isAll(selection)) {
            count[0] = count(end);
            long first = group.positions().committed(partition);
            group.positions().discard(partition, first, Math.max(first, end));
          } else {
            scan(
                selection,
                end,
                (offset, letter) -> {
                  group.positions().discard(partition, offset, offset + 1);
                  count[0]++;
                  return true;
                });
          }
        });
    return count[0];
  }

  /**
   * Republishes dead letters to their topic, only for the group that gave up on them. Dead letters
   * that arrive meanwhile are left for the next resend.
   *
   * @param resent runs after each dead letter
   * @throws BlipException.SubscriptionNotFound if the group does not read the topic any more
   * @throws BlipException.QueueFull if the topic or the group has no room for the next message
   */
  void resend(DeadLetterSelection selection, ReentrantLock lock, Runnable resent) {
    String topic = source.topic();
    String group = source.group();
    // Whatever refuses the request comes first, because the next step can create the topic.
    List<Subscription> readers = requireReaders();
    BrokerTopic target = registry.topic(topic);
    ResendRoom room = new ResendRoom(registry.services(), readers);
    // Clients let a scan correct only the messages that are marked as values. Groups get no scan.
    boolean scans = !readers.stream().allMatch(Subscription::named);
    boolean[] anyOutdated = {false};
    Consumer<Message> resend =
        letter -> {
          new PurgedJobs(registry).forgetCopy(target, DeadLetters.jobId(letter), group);
          boolean outdated = isOutdated(topic, letter);
          publish(
              target,
              DeadLetters.back(letter, group, registry.services().millis(), outdated && !scans),
              room);
          // A newer value may have come while it waited for room.
          anyOutdated[0] |= outdated || isOutdated(topic, letter);
          resent.run();
        };
    pending.hold(partition);
    try {
      deal(lock, (own, end) -> each(selection, end, own, resend));
    } finally {
      if (anyOutdated[0] && scans) {
        ClientAdministration.rescan(registry, topic);
      }
    }
  }

  private boolean isOutdated(String topic, Message letter) {
    return RetainedTopics.isChange(letter)
        && !registry.tables().retained().isCurrent(topic, letter);
  }

  /** Returns the subscriptions that a resend is for; throws if they are gone. */
  List<Subscription> requireReaders() {
    String topic = source.topic();
    String group = source.group();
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
              + letters.name());
    }
    return readers;
  }

  private interface Work {
    void on(Subscription group, long end);
  }

  /**
   * Runs one resend or discard at a time, so that no dead letter is resent twice. It attaches a
   * consumer, which makes the journal keep the dead letters until the work is done.
   */
  private void deal(ReentrantLock lock, Work work) {
    lock.lock();
    try {
      long end = end();
      ConsumerState consumer = pending.attach(partition);
      try {
        try {
          work.on(consumer.subscription(), end);
        } catch (BlipException.QueueFull e) {
          awaitSettlements(consumer);
          throw e;
        }
        awaitSettlements(consumer);
      } finally {
        registry.unsubscribe(consumer);
      }
    } finally {
      lock.unlock();
    }
  }

  private static void awaitSettlements(ConsumerState consumer) {
    RecordedFuture settled = new RecordedFuture();
    consumer.afterRecorded(settled);
    settled.await();
  }

  private void each(
      DeadLetterSelection selection, long end, Subscription group, Consumer<Message> deal) {
    scan(
        selection,
        end,
        (offset, letter) -> {
          deal.accept(letter);
          group.positions().settleAhead(partition, offset, offset + 1);
          return true;
        });
  }

  private static void publish(BrokerTopic target, Message message, ResendRoom room) {
    Partition partition = target.partition(message, Routing.byKey());
    room.await(partition, message);
    RecordedFuture stored = new RecordedFuture();
    target.publishOwn(
        partition,
        Publication.of(List.of(message), DEADLINE.toNanos()),
        new PublishListener() {
          @Override
          public void confirmed(int partition, long offset, int count, Durability durability) {
            stored.recorded();
          }

          @Override
          public void refused(ErrorCode code, String text) {
            stored.failed(BlipException.of(code, text));
          }
        });
    stored.await();
  }
}
