package io.blipmq.core.admin;

import io.blipmq.api.BlipException;
import io.blipmq.api.DeadLetterSelection;
import io.blipmq.api.DeadLetterSummary;
import io.blipmq.api.Durability;
import io.blipmq.api.ErrorCode;
import io.blipmq.api.Message;
import io.blipmq.api.Routing;
import io.blipmq.api.TopicName;
import io.blipmq.api.internal.Plural;
import io.blipmq.api.internal.subscriber.RetainedTopics;
import io.blipmq.core.delivery.ConsumerState;
import io.blipmq.core.delivery.DeadLetters;
import io.blipmq.core.delivery.MessageFilter;
import io.blipmq.core.delivery.Subscription;
import io.blipmq.core.registry.PendingDeadLetters;
import io.blipmq.core.registry.RecordedFuture;
import io.blipmq.core.registry.Registry;
import io.blipmq.core.topic.BrokerTopic;
import io.blipmq.core.topic.MessageScan;
import io.blipmq.core.topic.Partition;
import io.blipmq.core.topic.Publication;
import io.blipmq.core.topic.PublishListener;
import java.time.Duration;
import java.time.Instant;
import java.time.format.DateTimeParseException;
import java.util.ArrayList;
import java.util.Collections;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.concurrent.locks.ReentrantLock;
import java.util.function.Consumer;
import java.util.function.LongConsumer;

/**
 * The pending dead letters of one group of a topic, for operators, who resend or discard them.
 * {@link PendingDeadLetters} knows which dead letters are pending. For threads that may wait.
 */
final class DeadLetterQueue {
  private static final Duration DEADLINE = Duration.ofSeconds(30);

  /** How many of the oldest dead letters a summary reads. */
  private static final int MAX_SUMMARIZED = 1_000;

  private final Registry registry;
  private final PendingDeadLetters pending;
  private final BrokerTopic letters;
  private final Partition partition;

  /** The dead letters from this offset on are left alone. */
  private final long upTo;

  private DeadLetterQueue(Registry registry, BrokerTopic letters) {
    this(registry, letters, Long.MAX_VALUE);
  }

  private DeadLetterQueue(Registry registry, BrokerTopic letters, long upTo) {
    this.upTo = upTo;
    this.registry = registry;
    this.pending = registry.deadLetters();
    this.letters = letters;
    this.partition = letters.partitions().getFirst();
  }

  /**
   * Returns the dead letters of a group.
   *
   * @throws BlipException.TopicNotFound if it has no dead-letter topic
   */
  static DeadLetterQueue of(Registry registry, String topic, String group) {
    BrokerTopic letters = registry.topics().find(DeadLetters.topic(topic, group));
    if (letters == null) {
      throw new BlipException.TopicNotFound(
          TopicName.isPattern(topic)
              ? "dead letters are kept for each topic; name a topic that " + topic + " matches"
              : "there are no dead letters of group " + group + " of topic " + topic);
    }
    return new DeadLetterQueue(registry, letters);
  }

  /** Summarizes the groups that have pending dead letters, ordered by dead-letter topic. */
  static List<DeadLetterSummary> all(Registry registry, String after, int most) {
    return registry.topics().all().stream()
        .filter(topic -> topic.hasDeadLetters() && topic.name().compareTo(after) > 0)
        .sorted(Comparator.comparing(BrokerTopic::name))
        .map(topic -> new DeadLetterQueue(registry, topic))
        .filter(queue -> queue.count() > 0)
        .map(DeadLetterQueue::summary)
        .filter(summary -> summary.count() > 0)
        .limit(most)
        .toList();
  }

  /** Returns false only for a dead letter that has been resent or discarded. */
  static boolean isOpen(Registry registry, Partition partition, long offset) {
    return !partition.topic().hasDeadLetters()
        || registry.deadLetters().count(partition, offset, offset + 1) > 0;
  }

  /** Returns only the dead letters before an offset. */
  DeadLetterQueue before(long offset) {
    return new DeadLetterQueue(registry, letters, offset);
  }

  /** Returns the offset after the last dead letter. */
  long end() {
    return Math.min(upTo, partition.visible());
  }

  private long count() {
    return count(end());
  }

  private long count(long end) {
    return pending.count(partition, partition.firstKept(), end);
  }

  private DeadLetterSummary summary() {
    // Parse topic and group from the dead-letter topic's name. Names that are too long for it are
    // missing there, so the values in the headers replace these below.
    String name = letters.name().substring(DeadLetters.PREFIX.length());
    String[] place = {
      name.substring(0, name.lastIndexOf('/')), name.substring(name.lastIndexOf('/') + 1)
    };
    String[] oldest = {""};
    SortedMap<String, Integer> reasons = new TreeMap<>();
    SortedMap<String, Integer> causes = new TreeMap<>();
    List<Long> seen = new ArrayList<>();
    scan(
        DeadLetterSelection.all(),
        partition.visible(),
        (offset, letter) -> {
          if (seen.isEmpty()) {
            place[0] = letter.headers().get(DeadLetters.TOPIC).orElse(place[0]);
            place[1] = letter.headers().get(DeadLetters.SUBSCRIPTION).orElse(place[1]);
            oldest[0] = letter.headers().get(DeadLetters.TIME).orElse("");
          }
          String reason = letter.headers().get(DeadLetters.REASON).orElse("unknown");
          reasons.merge(reason, 1, Integer::sum);
          causes.merge(letter.headers().get(DeadLetters.CAUSE).orElse(reason), 1, Integer::sum);
          seen.add(offset);
          return seen.size() < MAX_SUMMARIZED;
        });
    return DeadLetterSummary.of(place[0], place[1], letters.name(), count(), time(oldest[0]))
        .withCounts(reasons, causes);
  }

  private static Optional<Instant> time(String header) {
    try {
      return Optional.of(Instant.parse(header));
    } catch (DateTimeParseException e) {
      return Optional.empty();
    }
  }

  private static boolean isAll(DeadLetterSelection selection) {
    return selection.offsets().isEmpty() && selection.filter().isEmpty();
  }

  /**
   * Visits the selected pending dead letters before an offset. An offset that turns out to be empty
   * stops being pending: the journal refused or lost its dead letter, or an earlier release deleted
   * it.
   */
  private void scan(DeadLetterSelection selection, long end, MessageScan.Visitor visitor) {
    MessageFilter filter = MessageFilter.parse(selection.filter());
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
        selection,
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
   * @param resent receives the number resent, even if the resend stops early
   * @return how many were resent
   * @throws BlipException.SubscriptionNotFound if the group does not read the topic any more
   * @throws BlipException.QueueFull if the topic or the group has no room for the next message
   */
  long resend(
      String topic,
      String group,
      DeadLetterSelection selection,
      ReentrantLock lock,
      LongConsumer resent) {
    // Whatever refuses the request comes first, because the next step can create the topic.
    var ignored = MessageFilter.parse(selection.filter());
    List<Subscription> readers = readers(topic, group);
    BrokerTopic target = registry.topic(topic);
    ResendRoom room = new ResendRoom(registry.services(), readers);
    // Clients let a scan correct only the messages that are marked as values. Groups get no scan.
    boolean scans = !readers.stream().allMatch(Subscription::named);
    boolean[] anyOutdated = {false};
    long[] count = {0};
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
          count[0]++;
        };
    pending.hold(partition);
    try {
      deal(selection, lock, (own, end) -> each(selection, end, own, resend));
      return count[0];
    } catch (BlipException.QueueFull | BlipException.StorageFull e) {
      long left = count();
      throw BlipException.of(
          e.code(),
          "the resend stopped after %s, and %d %s still pending: %s; then resend again"
              .formatted(
                  Plural.of(count[0], "dead letter"),
                  left,
                  left == 1 ? "is" : "are",
                  e.getMessage()));
    } finally {
      if (anyOutdated[0] && scans) {
        ClientAdministration.rescan(registry, topic);
      }
      resent.accept(count[0]);
    }
  }

  /** Counts what {@link #resend} would resend, and throws likewise if the group is gone. */
  long previewResend(String topic, String group, DeadLetterSelection selection) {
    var ignored = readers(topic, group);
    return count(selection);
  }

  private boolean isOutdated(String topic, Message letter) {
    return RetainedTopics.isChange(letter)
        && !registry.tables().retained().isCurrent(topic, letter);
  }

  private List<Subscription> readers(String topic, String group) {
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
  private void deal(DeadLetterSelection selection, ReentrantLock lock, Work work) {
    var ignored = MessageFilter.parse(selection.filter());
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
