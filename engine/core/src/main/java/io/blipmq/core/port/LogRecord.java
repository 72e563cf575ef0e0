package io.blipmq.core.port;

import io.blipmq.api.Message;
import io.blipmq.api.TopicOptions;
import io.blipmq.api.TopicSettings;
import java.util.List;
import java.util.Map;

/**
 * One record of a {@link MessageLog}. Topics and subscriptions are numbered by the engine from 1; a
 * number is never used again. Immutable; lists are not copied, so whoever makes a record leaves
 * them alone.
 */
public sealed interface LogRecord {
  /**
   * Messages published as a unit, at contiguous offsets.
   *
   * @param producer who sent it, 0 if it did not say; with {@code sequence} it lets the broker
   *     recognize what is sent again after a reconnect
   * @param sequence the producer's number of this publish, rising
   * @param dedupMillis when the window of their deduplication ids began, in milliseconds since
   *     1970; 0 if they have none that count
   * @param arrival orders them among the messages of other partitions; 0 if no reader needed that
   */
  record Publish(
      int topic,
      int partition,
      long firstOffset,
      long producer,
      long sequence,
      List<Message> messages,
      long dedupMillis,
      long arrival)
      implements LogRecord {
    /** The sequence of a message that a schedule has published; no producer can have it. */
    public static final long SCHEDULED = -1;

    /** The header that names the only group to receive a resent dead letter. */
    public static final String ONLY_FOR = "blip-only-for";

    /** Whether a schedule has published it; the message's headers say which, and for what time. */
    public boolean isScheduled() {
      return producer == 0 && sequence == SCHEDULED;
    }

    /** Whether it holds a resent dead letter; publishers cannot set that header. */
    public boolean isResent() {
      return messages.size() == 1 && messages.getFirst().headers().getOrNull(ONLY_FOR) != null;
    }

    /** Messages without deduplication ids. */
    public Publish(
        int topic,
        int partition,
        long firstOffset,
        long producer,
        long sequence,
        List<Message> messages) {
      this(topic, partition, firstOffset, producer, sequence, messages, 0, 0);
    }
  }

  /**
   * A message that becomes visible later; has no offset yet.
   *
   * @param delayed its number, never used again
   * @param dueMillis when, in milliseconds since 1970
   * @param partition where it goes then; {@link #BY_KEY} if its key decides
   */
  record Delay(
      int topic,
      int partition,
      long delayed,
      long dueMillis,
      long producer,
      long sequence,
      Message message)
      implements LogRecord {
    /** No partition was chosen. */
    public static final int BY_KEY = -1;

    private static final long AGAIN = -1;

    /**
     * One that the log has already, in a checkpoint: the broker's own state, always to be taken.
     */
    public static Delay again(
        int topic, int partition, long delayed, long dueMillis, Message message) {
      return new Delay(topic, partition, delayed, dueMillis, 0, AGAIN, message);
    }

    /** Whether the log has it already. */
    public boolean isAgain() {
      return producer == 0 && sequence == AGAIN;
    }
  }

  /** A delayed message became visible, at this place; it is in both records. */
  record Release(int topic, int partition, long offset, long delayed, Message message)
      implements LogRecord {}

  /** A delayed message never becomes visible. */
  record DelayCancelled(long delayed) implements LogRecord {}

  /**
   * What a named subscription has settled in a partition. The first record says where the
   * subscription started; {@link SettledRanges} what several of them mean together.
   *
   * @param whole whether it takes the place of all before it, of the same subscription and
   *     partition; else it says what has been settled since the last of them
   * @param floor everything below this offset is settled
   * @param ranges and beyond it: from (inclusive), to (exclusive), from, to …, rising
   */
  record Settle(
      int subscription, int topic, int partition, boolean whole, long floor, List<Long> ranges)
      implements LogRecord {
    /** One that takes the place of all before it. */
    public Settle(int subscription, int topic, int partition, long floor, List<Long> ranges) {
      this(subscription, topic, partition, true, floor, ranges);
    }
  }

  /** How a topic came to be, which decides whether it goes by itself. */
  enum TopicOrigin {
    /** The record is from a release that did not say. */
    UNKNOWN,
    /** Somebody has created it, or set its options. */
    DECLARED,
    /** Its first use has created it. */
    IMPLICIT
  }

  /**
   * A topic was made.
   *
   * @param firstOffset where its partitions begin
   * @param dedupMillis when it last got a deduplication id, in milliseconds since 1970; 0 for never
   */
  record TopicCreated(
      int topic,
      String name,
      TopicOptions options,
      TopicOrigin origin,
      long firstOffset,
      long dedupMillis,
      TopicSettings settings)
      implements LogRecord {
    /** One with the default settings. */
    public TopicCreated(
        int topic,
        String name,
        TopicOptions options,
        TopicOrigin origin,
        long firstOffset,
        long dedupMillis) {
      this(topic, name, options, origin, firstOffset, dedupMillis, TopicSettings.unchanged());
    }

    /** One as the earlier releases wrote it. */
    public TopicCreated(int topic, String name, TopicOptions options) {
      this(topic, name, options, TopicOrigin.UNKNOWN, 0, 0);
    }
  }

  /** A topic has these options and settings, in place of those it had. */
  record TopicAltered(int topic, TopicOptions options, TopicSettings settings)
      implements LogRecord {
    /** One with the default settings. */
    public TopicAltered(int topic, TopicOptions options) {
      this(topic, options, TopicSettings.unchanged());
    }
  }

  /**
   * A topic is gone, with its messages and what subscriptions knew of it.
   *
   * @param nextOffset where a later topic of its name begins, if it went by itself; else 0
   */
  record TopicDeleted(int topic, long nextOffset) implements LogRecord {
    /** Somebody has deleted it. */
    public TopicDeleted(int topic) {
      this(topic, 0);
    }
  }

  /**
   * Messages of a topic are gone for everybody, whoever had still to read them.
   *
   * @param before for each partition, the first offset that is left
   */
  record TopicPurged(int topic, List<Long> before) implements LogRecord {}

  /** A named subscription was made; one with an empty pattern is over a set of filters. */
  record SubscriptionOpened(int subscription, String pattern, String name, String filter)
      implements LogRecord {}

  /** A named subscription over a set of filters reads what matches one more. */
  record FilterAdded(int subscription, String filter) implements LogRecord {}

  /** It does not read what only that filter matched any more. */
  record FilterRemoved(int subscription, String filter) implements LogRecord {}

  /** A named subscription delivers nothing from now on, or goes on. */
  record SubscriptionPaused(int subscription, boolean paused) implements LogRecord {}

  /** The settings that a named subscription has of its own, in place of those it had before. */
  record SubscriptionAltered(int subscription, Map<String, String> settings) implements LogRecord {}

  /** A named subscription is gone. */
  record SubscriptionClosed(int subscription) implements LogRecord {}

  /**
   * From here on the log says everything that a start must know. What follows, between other
   * records and up to the {@link CheckpointEnd}, are topics, partitions, delayed messages,
   * producers, subscriptions and what these have settled, as they are when the record is appended.
   * Begins a segment.
   *
   * @param number rising
   * @param lastTopic the largest topic number so far, likewise the others
   */
  record CheckpointBegin(long number, int lastTopic, int lastSubscription, long lastDelayed)
      implements LogRecord {}

  /** The checkpoint of that number is complete. */
  record CheckpointEnd(long number) implements LogRecord {}

  /**
   * Where a partition stands, in a checkpoint.
   *
   * @param nextOffset the offset that the next message gets
   * @param firstKept the first offset that its retention keeps
   * @param bytes memory of all messages so far
   * @param landmarks of what the retention keeps: offset, bytes before it, its creation time in
   *     milliseconds since 1970, offset, …, rising
   */
  record PartitionState(
      int topic, int partition, long nextOffset, long firstKept, long bytes, List<Long> landmarks)
      implements LogRecord {}

  /**
   * A partition stamps its messages with creation times that never go back: when it begins to, and
   * in a checkpoint.
   *
   * @param fromOffset the first stamped offset
   * @param lastMillis the latest stamp so far, in milliseconds since 1970; 0 for none
   */
  record Stamped(int topic, int partition, long fromOffset, long lastMillis) implements LogRecord {}

  /**
   * What a partition without a retention of its own keeps for groups that come later: when some of
   * it has left, and in a checkpoint.
   *
   * @param first the first offset that is kept
   * @param read what of it somebody has read: from (inclusive), to (exclusive), from, to …, rising
   */
  record History(int topic, int partition, long first, List<Long> read) implements LogRecord {}

  /**
   * What follows comes from an entry of the cluster's log: the last {@code count} records of it.
   * Whoever appends an entry that has a {@link CheckpointBegin} in the middle repeats this behind
   * it, for a start begins to read there.
   *
   * @param term of the leader that proposed the entry
   * @param index the entry's number
   */
  record Applied(long term, long index, int count) implements LogRecord {}

  /** What a table has under a key, in place of what it had before. */
  record TablePut(String table, String key, Message value) implements LogRecord {}

  /** A table has nothing under a key any more. */
  record TableRemoved(String table, String key) implements LogRecord {}

  /**
   * How far a producer has come, in a checkpoint.
   *
   * @param allBelow sequences below are taken for stored
   * @param stored and these; a negative one is the complement of the last of a range, which begins
   *     with the number before it
   */
  record ProducerState(long producer, long allBelow, List<Long> stored) implements LogRecord {}

  /**
   * Deduplication ids that are within their window, in a checkpoint. An empty one confirms a
   * duplicate: when it is durable, so is the original before it.
   *
   * @param ids three numbers for each: both halves of its hash, and when its window began, in
   *     milliseconds since 1970
   */
  record DedupIds(List<Long> ids) implements LogRecord {}
}
