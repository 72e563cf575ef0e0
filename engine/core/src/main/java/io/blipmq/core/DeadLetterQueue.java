package io.blipmq.core;

import io.blipmq.api.BlipException;
import io.blipmq.api.Message;
import io.blipmq.api.StartPosition;
import io.blipmq.api.SubscribeOptions;
import io.blipmq.api.TopicName;
import io.blipmq.core.subscription.ConsumerState;
import io.blipmq.core.subscription.DeadLetters;
import io.blipmq.core.subscription.MessageFilter;
import io.blipmq.core.subscription.Subscription;
import io.blipmq.core.topic.BrokerTopic;
import io.blipmq.core.topic.MessageScan;
import io.blipmq.core.topic.Partition;
import io.blipmq.core.topic.Publication;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.function.Consumer;

/**
 * The dead letters of one group of a topic, for operators, who resend or discard them. What has
 * been dealt with is settled by a group of its own, {@link DeadLetters#RESENDING}, which consumes
 * nothing; the letters stay in their topic until its retention or nobody needs them. For threads
 * that may wait.
 */
public final class DeadLetterQueue {
  private static final Duration DEADLINE = Duration.ofSeconds(30);

  /** So many of the oldest letters are looked at for a summary. */
  private static final int MOST_SUMMARIZED = 1_000;

  private final Broker broker;
  private final BrokerTopic letters;
  private final Partition partition;

  /**
   * Those that are open.
   *
   * @param letters the topic that they are in
   * @param topic where the messages were published
   * @param group which group gave up on them
   * @param oldest when the oldest died; empty if there is none, or it does not say
   * @param reasons how many for each reason, of the oldest 1,000
   * @param causes likewise, by how their last attempt ended
   */
  public record Summary(
      String letters,
      String topic,
      String group,
      long count,
      String oldest,
      SortedMap<String, Integer> reasons,
      SortedMap<String, Integer> causes) {}

  /**
   * Which letters are meant.
   *
   * @param offsets their offsets in the dead-letter topic; empty for all that the filter lets
   *     through
   * @param filter as subscriptions have it; empty for all
   */
  public record Selection(Set<Long> offsets, String filter) {
    /** All. */
    public static final Selection ALL = new Selection(Set.of(), "");

    private boolean isAll() {
      return offsets.isEmpty() && filter.isEmpty();
    }
  }

  private DeadLetterQueue(Broker broker, BrokerTopic letters) {
    this.broker = broker;
    this.letters = letters;
    this.partition = letters.partitions().getFirst();
  }

  /**
   * The dead letters of a group.
   *
   * @throws BlipException.TopicNotFound if it never left any
   */
  static DeadLetterQueue of(Broker broker, String topic, String group) {
    BrokerTopic letters = broker.topics().find(DeadLetters.topic(topic, group));
    if (letters == null) {
      throw new BlipException.TopicNotFound(
          TopicName.isPattern(topic)
              ? "dead letters are kept for each topic; name a topic that " + topic + " matches"
              : "there are no dead letters of group " + group + " of topic " + topic);
    }
    return new DeadLetterQueue(broker, letters);
  }

  /** The open ones of all groups of which there are any, by the names of their topics. */
  static List<Summary> all(Broker broker, String after, int most) {
    return broker.topics().all().stream()
        .filter(topic -> topic.hasDeadLetters() && topic.name().compareTo(after) > 0)
        .sorted(Comparator.comparing(BrokerTopic::name))
        .map(topic -> new DeadLetterQueue(broker, topic))
        .filter(queue -> queue.count() > 0)
        .limit(most)
        .map(DeadLetterQueue::summary)
        .toList();
  }

  /** Whether somebody has still to deal with a message of a topic; so of all but dead letters. */
  static boolean isOpen(Broker broker, Partition partition, long offset) {
    return !partition.topic().hasDeadLetters()
        || new DeadLetterQueue(broker, partition.topic()).unsettled(offset, offset + 1) > 0;
  }

  private Optional<Subscription> desk() {
    return broker.subscriptions().named(letters.name(), DeadLetters.RESENDING);
  }

  private long unsettled(long from, long to) {
    return desk().map(desk -> desk.unsettled(partition, from, to)).orElse(to - from);
  }

  private long count() {
    long end = partition.visible();
    return unsettled(Math.min(end, partition.firstKept()), end);
  }

  private Summary summary() {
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
        Selection.ALL,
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
    return new Summary(letters.name(), place[0], place[1], count(), oldest[0], reasons, causes);
  }

  /** Shows the open letters of a selection before an offset. */
  private void scan(Selection selection, long end, MessageScan.Visitor visitor) {
    MessageFilter filter = MessageFilter.parse(selection.filter());
    long from = partition.firstKept();
    long to = end;
    if (!selection.offsets().isEmpty()) {
      from = Math.max(from, Collections.min(selection.offsets()));
      to = Math.min(to, Collections.max(selection.offsets()) + 1);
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
  public long count(Selection selection) {
    if (selection.isAll()) {
      return count();
    }
    long[] count = {0};
    scan(selection, partition.visible(), (offset, letter) -> ++count[0] > 0);
    return count[0];
  }

  /** Has letters never come again; returns how many. */
  public long discard(Selection selection) {
    return deal(
        selection,
        (desk, end) -> {
          if (selection.isAll()) {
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
  public long resend(String topic, String group, Selection selection) {
    BrokerTopic target = broker.topic(topic);
    if (broker.subscriptions().reading(topic).stream()
        .noneMatch(reader -> DeadLetters.owner(reader).equals(group))) {
      throw new BlipException.SubscriptionNotFound(
          "no subscription "
              + group
              + " reads topic "
              + topic
              + ", so nobody would get its dead letters; subscribe first, or read topic "
              + letters.name());
    }
    return deal(
        selection,
        (desk, end) ->
            each(
                selection,
                end,
                desk,
                letter ->
                    publish(target, DeadLetters.back(letter, group, broker.services().millis()))));
  }

  private interface Work {
    long on(Subscription desk, long end);
  }

  /**
   * One at a time deals with dead letters, so that none is resent twice. While it does, a consumer
   * is attached, which has the journal keep them.
   */
  private long deal(Selection selection, Work work) {
    var ignored = MessageFilter.parse(selection.filter());
    broker.deadLetterLock().lock();
    try {
      long end = partition.visible();
      ConsumerState consumer =
          broker.subscribe(
              letters.name(),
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
        broker.unsubscribe(consumer);
      }
    } finally {
      broker.deadLetterLock().unlock();
    }
  }

  private long each(Selection selection, long end, Subscription desk, Consumer<Message> deal) {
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
    var stored = new EmbeddedTopic.Confirmed();
    target.publishOwn(Publication.of(List.of(message), DEADLINE.toNanos()), stored);
    RecordedFuture.await(stored);
  }
}
