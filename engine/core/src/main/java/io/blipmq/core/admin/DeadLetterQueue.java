package io.blipmq.core.admin;

import io.blipmq.api.BlipException;
import io.blipmq.api.DeadLetterSelection;
import io.blipmq.api.DeadLetterSummary;
import io.blipmq.api.Durability;
import io.blipmq.api.ErrorCode;
import io.blipmq.api.Message;
import io.blipmq.api.StartPosition;
import io.blipmq.api.SubscribeOptions;
import io.blipmq.api.TopicName;
import io.blipmq.core.registry.RecordedFuture;
import io.blipmq.core.registry.Registry;
import io.blipmq.core.subscription.ConsumerState;
import io.blipmq.core.subscription.DeadLetters;
import io.blipmq.core.subscription.MessageFilter;
import io.blipmq.core.subscription.Subscription;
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

/**
 * The dead letters of one group of a topic, for operators, who resend or discard them. What has
 * been dealt with is settled by a group of its own, {@link DeadLetters#RESENDING}, which consumes
 * nothing; the letters stay in their topic until its retention or nobody needs them. For threads
 * that may wait.
 */
final class DeadLetterQueue {
  private static final Duration DEADLINE = Duration.ofSeconds(30);

  /** So many of the oldest letters are looked at for a summary. */
  private static final int MOST_SUMMARIZED = 1_000;

  private final Registry registry;
  private final BrokerTopic letters;
  private final Partition partition;

  private DeadLetterQueue(Registry registry, BrokerTopic letters) {
    this.registry = registry;
    this.letters = letters;
    this.partition = letters.partitions().getFirst();
  }

  /**
   * The dead letters of a group.
   *
   * @throws BlipException.TopicNotFound if it never left any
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

  /** The open ones of all groups of which there are any, by the names of their topics. */
  static List<DeadLetterSummary> all(Registry registry, String after, int most) {
    return registry.topics().all().stream()
        .filter(topic -> topic.hasDeadLetters() && topic.name().compareTo(after) > 0)
        .sorted(Comparator.comparing(BrokerTopic::name))
        .map(topic -> new DeadLetterQueue(registry, topic))
        .filter(queue -> queue.count() > 0)
        .limit(most)
        .map(DeadLetterQueue::summary)
        .toList();
  }

  /** Whether somebody has still to deal with a message of a topic; so of all but dead letters. */
  static boolean isOpen(Registry registry, Partition partition, long offset) {
    return !partition.topic().hasDeadLetters()
        || new DeadLetterQueue(registry, partition.topic()).unsettled(offset, offset + 1) > 0;
  }

  private Optional<Subscription> desk() {
    return registry.subscriptions().named(letters.name(), DeadLetters.RESENDING);
  }

  private long unsettled(long from, long to) {
    return desk().map(desk -> desk.unsettled(partition, from, to)).orElse(to - from);
  }

  private long count() {
    long end = partition.visible();
    return unsettled(Math.min(end, partition.firstKept()), end);
  }

  private DeadLetterSummary summary() {
    // Names that are too long are not in the topic's.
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
          return seen.size() < MOST_SUMMARIZED;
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

  /** Shows the open letters of a selection before an offset. */
  private void scan(DeadLetterSelection selection, long end, MessageScan.Visitor visitor) {
    MessageFilter filter = MessageFilter.parse(selection.filter());
    long from = partition.firstKept();
    long to = end;
    if (!selection.offsets().isEmpty()) {
      from = Math.max(from, Collections.min(selection.offsets()));
      to = Math.min(to - 1, Collections.max(selection.offsets())) + 1;
    }
    MessageScan.run(
        partition,
        from,
        to,
        (offset, letter) -> {
          boolean chosen = selection.offsets().isEmpty() || selection.offsets().contains(offset);
          boolean meant = chosen && filter.test(letter) && unsettled(offset, offset + 1) > 0;
          return !meant || visitor.see(offset, letter);
        });
  }

  /** How many open letters a selection has. */
  long count(DeadLetterSelection selection) {
    if (isAll(selection)) {
      return count();
    }
    long[] count = {0};
    scan(selection, partition.visible(), (offset, letter) -> ++count[0] > 0);
    return count[0];
  }

  /** Has letters never come again; returns how many. */
  long discard(DeadLetterSelection selection, ReentrantLock lock) {
    return deal(
        selection,
        lock,
        (desk, end) -> {
          if (isAll(selection)) {
            long count = count();
            desk.settleAhead(partition, 0, end);
            return count;
          }
          return each(selection, end, desk, letter -> {});
        });
  }

  /**
   * Publishes letters again to the topic that they come from, for the group alone that gave up on
   * them. What dies again in the meantime is left for the next time.
   *
   * @return how many
   * @throws BlipException.SubscriptionNotFound if the group does not read the topic any more
   */
  long resend(String topic, String group, DeadLetterSelection selection, ReentrantLock lock) {
    BrokerTopic target = registry.topic(topic);
    if (registry.subscriptions().reading(topic).stream()
        .noneMatch(reader -> DeadLetters.owner(reader).equals(group))) {
      throw new BlipException.SubscriptionNotFound(
          "no subscription "
              + group
              + " reads topic "
              + topic
              + ", so its dead letters cannot be resent; subscribe first, or read topic "
              + letters.name());
    }
    return deal(
        selection,
        lock,
        (desk, end) ->
            each(
                selection,
                end,
                desk,
                letter ->
                    publish(
                        target, DeadLetters.back(letter, group, registry.services().millis()))));
  }

  private interface Work {
    long on(Subscription desk, long end);
  }

  /**
   * One at a time deals with dead letters, so that none is resent twice. While it does, a consumer
   * is attached, which has the journal keep them.
   */
  private long deal(DeadLetterSelection selection, ReentrantLock lock, Work work) {
    var ignored = MessageFilter.parse(selection.filter());
    lock.lock();
    try {
      long end = partition.visible();
      ConsumerState consumer =
          registry.subscribe(
              letters.name(),
              Optional.of(DeadLetters.RESENDING),
              SubscribeOptions.group(DeadLetters.RESENDING)
                  .withCapacity(Integer.MAX_VALUE)
                  .from(new StartPosition.Earliest()),
              () -> {});
      try {
        long done = work.on(consumer.subscription(), end);
        RecordedFuture settled = new RecordedFuture();
        consumer.afterRecorded(settled);
        settled.await();
        return done;
      } finally {
        registry.unsubscribe(consumer);
      }
    } finally {
      lock.unlock();
    }
  }

  private long each(
      DeadLetterSelection selection, long end, Subscription desk, Consumer<Message> deal) {
    long[] count = {0};
    scan(
        selection,
        end,
        (offset, letter) -> {
          deal.accept(letter);
          desk.settleAhead(partition, offset, offset + 1);
          return ++count[0] > 0;
        });
    return count[0];
  }

  private static void publish(BrokerTopic target, Message message) {
    RecordedFuture stored = new RecordedFuture();
    target.publishOwn(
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
