package io.blipmq.core.topic;

import io.blipmq.api.BlipException;
import io.blipmq.api.Confirmation;
import io.blipmq.api.Durability;
import io.blipmq.api.ErrorCode;
import io.blipmq.api.Message;
import io.blipmq.api.Routing;
import io.blipmq.api.WhenFull;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/**
 * A batch that needs several appends. Each part has messages for one partition, with one QoS and no
 * delay. If some messages may find no room, be duplicates or be retained, each message is its own
 * part. Parts are answered on any thread, and the last answer reports the outcome of the batch.
 */
public final class SplitBatch {
  /**
   * The first part number of a batch that is split into single messages. If the topic was altered,
   * a resent batch may be split differently. Its parts then have other numbers, so they are not
   * mistaken for parts that were stored.
   */
  private static final int ONE_BY_ONE = 0x8000;

  private static final int MAX_PARTS = Publication.WHOLE - ONE_BY_ONE;
  private static final long MAX_SEQUENCE = Long.MAX_VALUE >> Publication.PART_BITS;

  private final BatchListener listener;
  private final BatchListener.Run[] runs;
  private final AtomicInteger waiting;

  private SplitBatch(BatchListener listener, int parts) {
    this.listener = listener;
    this.runs = new BatchListener.Run[parts];
    this.waiting = new AtomicInteger(parts);
  }

  /** The topic for a name, or the reason why the publisher has none. */
  private record Target(String name, @Nullable BrokerTopic topic, @Nullable BlipException refusal) {
    static Target of(String name, Function<String, BrokerTopic> topics) {
      try {
        return new Target(name, topics.apply(name), null);
      } catch (BlipException.ShuttingDown | BlipException.NotLeader forAllNames) {
        throw forAllNames;
      } catch (BlipException e) {
        return new Target(name, null, e);
      }
    }
  }

  /**
   * Publishes messages that each have a {@linkplain Message#nameOrNull name}. If one pattern topic
   * stores them all, they are a batch of that topic; otherwise each is its own part. Never blocks.
   *
   * @param topics returns the topic for a name, or throws if the publisher may not use it
   * @return the topic of the first message; null if it has none
   * @throws BlipException if the whole batch is refused
   */
  public static @Nullable BrokerTopic publishToNames(
      Function<String, BrokerTopic> topics, Publication batch, BatchListener listener) {
    checkSequence(batch);
    checkParts(batch, batch.count());
    List<Target> targets = new ArrayList<>(batch.count());
    boolean together = true;
    for (Message message : batch.messages()) {
      String name = Objects.requireNonNull(message.nameOrNull());
      boolean again = !targets.isEmpty() && targets.getLast().name.equals(name);
      targets.add(again ? targets.getLast() : Target.of(name, topics));
      together &= targets.getLast().topic == targets.getFirst().topic;
    }
    BrokerTopic first = targets.getFirst().topic;
    if (together && first != null && first.isPattern() && !wasOneByOne(first, batch)) {
      publish(first, batch, false, listener);
    } else {
      publishOneByOne(targets, batch, listener);
    }
    return first;
  }

  /** A resent batch may have been split when some of its names still had their own topics. */
  private static boolean wasOneByOne(BrokerTopic topic, Publication batch) {
    long first = (batch.sequence() << Publication.PART_BITS) + ONE_BY_ONE;
    return topic.producers().knowsAny(batch.producer(), first, first + batch.count());
  }

  private static void publishOneByOne(
      List<Target> targets, Publication batch, BatchListener listener) {
    SplitBatch split = new SplitBatch(listener, batch.count());
    for (int i = 0; i < batch.count(); i++) {
      Target to = targets.get(i);
      Part part = split.new Part(i, 1);
      if (to.topic != null) {
        Message message = to.topic.label(to.name, batch.messages().get(i));
        part.publish(to.topic, part(batch, List.of(message), ONE_BY_ONE + i));
      } else if (to.refusal != null) {
        part.refused(to.refusal.code(), String.valueOf(to.refusal.getMessage()));
      }
    }
  }

  private static void checkSequence(Publication batch) {
    if (batch.sequence() < 0 || batch.sequence() > MAX_SEQUENCE) {
      throw new BlipException.InvalidRequest(
          "sequence " + Long.toUnsignedString(batch.sequence()) + "; use at most " + MAX_SEQUENCE);
    }
  }

  private static void checkParts(Publication batch, int parts) {
    if (batch.producer() != 0 && parts > MAX_PARTS) {
      throw new BlipException.TooLarge(
          "a batch of "
              + batch.count()
              + " messages in "
              + parts
              + " parts, for several partitions, ids or a topic that may be full; send at most "
              + MAX_PARTS);
    }
  }

  static void publish(BrokerTopic topic, Publication batch, boolean unit, BatchListener listener) {
    checkSequence(batch);
    boolean alike = batch.count() == 1 || isAlike(batch.messages());
    if (unit && !alike) {
      throw new BlipException.InvalidRequest(
          "a batch that must be stored as a unit mixes QoS or has a delay; publish such messages"
              + " one by one");
    }
    if (unit
        || batch.count() == 1
        || (alike && !spreads(topic, batch) && !oneByOne(topic, batch))) {
      topic.publish(
          batch.producer() == 0 ? batch : part(batch, batch.messages(), Publication.WHOLE),
          listener);
      return;
    }
    List<Publication> parts = cut(topic, batch);
    SplitBatch split = new SplitBatch(listener, parts.size());
    for (int i = 0; i < parts.size(); i++) {
      split.new Part(i, parts.get(i).count()).publish(topic, parts.get(i));
    }
  }

  private static Publication part(Publication batch, List<Message> messages, int part) {
    return new Publication(
        messages,
        batch.atLeast(),
        batch.deadlineNanos(),
        batch.producer(),
        (batch.sequence() << Publication.PART_BITS) + part,
        batch.routing());
  }

  private static boolean isAlike(List<Message> messages) {
    for (int i = 1; i < messages.size(); i++) {
      if (!isAlike(messages.get(i - 1), messages.get(i))) {
        return false;
      }
    }
    return true;
  }

  private static boolean isAlike(Message message, Message next) {
    return message.qos() == next.qos() && !message.isDelayed() && !next.isDelayed();
  }

  /**
   * Whether to publish each message singly, because some may be refused, duplicates or retained.
   */
  private static boolean oneByOne(BrokerTopic topic, Publication batch) {
    return batch.deadlineNanos() == 0
        || topic.options().whenFull() != WhenFull.EVICT_OLDEST
        || DedupId.isInAny(batch.messages())
        || batch.asksToRetain();
  }

  /** Whether the messages of a batch may go to several partitions. */
  private static boolean spreads(BrokerTopic topic, Publication batch) {
    return topic.partitions().size() > 1 && !(batch.routing() instanceof Routing.ToPartition);
  }

  private static List<Publication> cut(BrokerTopic topic, Publication batch) {
    List<Message> messages = batch.messages();
    boolean oneByOne = oneByOne(topic, batch);
    boolean spreads = spreads(topic, batch);
    boolean byKey = batch.routing() instanceof Routing.ByKey;
    List<Publication> parts = new ArrayList<>();
    int firstPart = oneByOne ? ONE_BY_ONE : 0;
    int from = 0;
    for (int i = 1; i <= messages.size(); i++) {
      if (i == messages.size()
          || oneByOne
          || !isAlike(messages.get(i - 1), messages.get(i))
          || (spreads && !(byKey && sameKey(messages.get(i - 1), messages.get(i))))) {
        parts.add(part(batch, messages.subList(from, i), firstPart + parts.size()));
        from = i;
      }
    }
    checkParts(batch, parts.size());
    return parts;
  }

  private static boolean sameKey(Message message, Message next) {
    return next.keyOrNull() != null && Objects.equals(message.keyOrNull(), next.keyOrNull());
  }

  private void answered(int part, BatchListener.Run run) {
    runs[part] = run;
    if (waiting.decrementAndGet() == 0) {
      tell();
    }
  }

  private void tell() {
    List<BatchListener.Run> joined = new ArrayList<>();
    boolean refusedAlike = runs[0].refusal() != null;
    for (BatchListener.Run run : runs) {
      refusedAlike &= run.refusal() == runs[0].refusal();
      if (!joined.isEmpty() && joined.getLast().isFollowedBy(run)) {
        joined.set(joined.size() - 1, joined.getLast().with(run));
      } else {
        joined.add(run);
      }
    }
    BatchListener.Run first = joined.getFirst();
    if (refusedAlike) {
      listener.refused(Objects.requireNonNull(first.refusal()), first.text());
    } else if (joined.size() == 1) {
      if (first.duplicate()) {
        listener.duplicated();
      }
      listener.confirmed(first.partition(), first.firstOffset(), first.count(), first.durability());
    } else {
      listener.answered(joined);
    }
  }

  /** The listener of one part. */
  private final class Part implements PublishListener {
    private final int index;
    private final int count;
    private boolean duplicate;

    Part(int index, int count) {
      this.index = index;
      this.count = count;
    }

    void publish(BrokerTopic topic, Publication publication) {
      try {
        topic.publish(publication, this);
      } catch (BlipException e) {
        refused(e.code(), String.valueOf(e.getMessage()));
      }
    }

    @Override
    public void duplicated() {
      duplicate = true;
    }

    @Override
    public void confirmed(int partition, long firstOffset, int confirmed, Durability durability) {
      answered(
          index,
          new BatchListener.Run(
              null, "", partition, firstOffset, confirmed, durability, duplicate));
    }

    @Override
    public void refused(ErrorCode code, String message) {
      answered(
          index,
          new BatchListener.Run(
              code, message, 0, Confirmation.UNKNOWN_OFFSET, count, Durability.MEMORY));
    }
  }
}
