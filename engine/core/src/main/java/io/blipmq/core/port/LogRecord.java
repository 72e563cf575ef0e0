package io.blipmq.core.port;

import io.blipmq.api.Message;
import io.blipmq.api.TopicOptions;
import io.blipmq.api.TopicSettings;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;

// style: the sealed family of all records
/**
 * One record of a {@link MessageLog}. The engine numbers topics and subscriptions from 1, and never
 * reuses a number. Immutable; lists are not copied, so the creator must not change them.
 */
public sealed interface LogRecord {
  /**
   * Messages published as a unit, at contiguous offsets.
   *
   * @param producer the sender's id, or 0 if it gave none; with {@code sequence} it lets the broker
   *     recognize a resend after a reconnect
   * @param sequence the producer's increasing number for this publish
   * @param dedupMillis when the window of their deduplication ids began, in milliseconds since
   *     1970; 0 if they are not deduplicated
   * @param arrival orders them among the messages of other partitions; may be 0 from older releases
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

    /** The sequence of values that move from another list. Only an append considers it. */
    public static final long MOVED = -2;

    /** The topic number under which errors of failed attempts are stored, a partition per group. */
    public static final int ERRORS = Integer.MIN_VALUE;

    /** The header that names the only group to receive a resent dead letter. */
    public static final String ONLY_FOR = "blip-only-for";

    /** Whether a schedule published the message; its headers name the schedule and the due time. */
    public boolean isScheduled() {
      return producer == 0 && sequence == SCHEDULED;
    }

    /** Whether the messages are copies of values that leave their list once this is stored. */
    public boolean isMoved() {
      return producer == 0 && sequence == MOVED;
    }

    /** Whether the record holds a resent dead letter; publishers cannot set {@link #ONLY_FOR}. */
    public boolean isResent() {
      return areResent(messages);
    }

    /** Returns whether a record of these messages would be {@linkplain #isResent resent}. */
    public static boolean areResent(List<Message> messages) {
      return messages.size() == 1 && messages.getFirst().headers().getOrNull(ONLY_FOR) != null;
    }

    /** Creates a record for messages without deduplication ids. */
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
   * @param delayed the delayed message's id, which is never reused
   * @param dueMillis when it becomes visible, in milliseconds since 1970
   * @param partition its target partition; {@link #BY_KEY} if its key decides
   * @param offset its place in the topic's hidden {@link #PARTITION}, from which the log can read
   *     it; 0 if it has none, and checkpoints must repeat it
   */
  record Delay(
      int topic,
      int partition,
      long delayed,
      long dueMillis,
      long producer,
      long sequence,
      Message message,
      long offset)
      implements LogRecord {
    /** The hidden partition that holds a topic's delayed messages. */
    public static final int PARTITION = Integer.MAX_VALUE;

    /** No partition was chosen. */
    public static final int BY_KEY = -1;

    /** A century: longer delays would overflow the monotonic clock. */
    public static final long MAX_DELAY_MILLIS = 36_500L * 24 * 60 * 60 * 1_000;

    private static final long AGAIN = -1;

    /** Creates a record without an offset, as earlier releases wrote it. */
    // style: the components of the record
    public Delay(
        int topic,
        int partition,
        long delayed,
        long dueMillis,
        long producer,
        long sequence,
        Message message) {
      this(topic, partition, delayed, dueMillis, producer, sequence, message, 0);
    }

    /** Returns this record with an offset in the hidden partition. */
    public Delay at(long newOffset) {
      return new Delay(
          topic, partition, delayed, dueMillis, producer, sequence, message, newOffset);
    }

    /**
     * Creates the record that repeats a delayed message in a checkpoint. The log must accept it, as
     * it accepts all records of broker state.
     */
    public static Delay again(
        int topic, int partition, long delayed, long dueMillis, Message message) {
      return new Delay(topic, partition, delayed, dueMillis, 0, AGAIN, message);
    }

    /** Returns when the broker received the message, in milliseconds since 1970. */
    public long receivedMillis() {
      return dueMillis - Math.min(message.delayMillis(), MAX_DELAY_MILLIS);
    }

    /** Returns whether this is a checkpoint's repeat of a delayed message. */
    public boolean isAgain() {
      return producer == 0 && sequence == AGAIN;
    }
  }

  /**
   * A delayed message has become visible at this offset. This record repeats the message.
   *
   * @param arrival as {@link Publish#arrival}
   */
  record Release(int topic, int partition, long offset, long delayed, Message message, long arrival)
      implements LogRecord {
    /** Creates a record without an arrival number, as earlier releases wrote it. */
    public Release(int topic, int partition, long offset, long delayed, Message message) {
      this(topic, partition, offset, delayed, message, 0);
    }
  }

  /** Delayed messages that the hidden partitions hold, in a checkpoint. */
  record DelayedPositions(List<Position> positions) implements LogRecord {
    /**
     * A {@link Delay} without its message.
     *
     * @param delayMillis the message's whole delay
     * @param jobHash finds the message by its job id
     * @param aliasHash finds it by the other id that a duplicate can have; 0 for none
     * @param keyHash finds it by its key
     */
    public record Position(
        int topic,
        int partition,
        long delayed,
        long offset,
        long dueMillis,
        long delayMillis,
        int jobHash,
        int aliasHash,
        int keyHash) {}
  }

  /** A delayed message was cancelled. */
  record DelayCancelled(long delayed) implements LogRecord {}

  /**
   * The offsets that a group has settled in a partition. The first record says where the group
   * started; {@link SettledRanges} combines several records.
   *
   * @param whole whether it replaces all earlier records of this group and partition, instead of
   *     adding to them
   * @param floor everything below this offset is settled
   * @param ranges the settled ranges above the floor, as rising pairs of from (inclusive) and to
   *     (exclusive)
   * @param outcomes how the offsets ended; null if the writer did not record that
   * @param notBeforeMillis after a seek or start by time, the group skips messages until one was
   *     created at or after this time; 0 if it skips none
   * @param filterStarts in a pattern topic, the offsets from which a session's filters apply; a
   *     filter that is missing applies to every unsettled message
   */
  record Settle(
      int subscription,
      int topic,
      int partition,
      boolean whole,
      long floor,
      List<Long> ranges,
      @Nullable OutcomeUpdate outcomes,
      long notBeforeMillis,
      Map<String, Long> filterStarts)
      implements LogRecord {
    /** Creates a record without a start time and starts of filters. */
    // style: the components of the record
    public Settle(
        int subscription,
        int topic,
        int partition,
        boolean whole,
        long floor,
        List<Long> ranges,
        @Nullable OutcomeUpdate outcomes) {
      this(subscription, topic, partition, whole, floor, ranges, outcomes, 0, Map.of());
    }

    /** Creates a record without outcomes. */
    public Settle(
        int subscription, int topic, int partition, boolean whole, long floor, List<Long> ranges) {
      this(subscription, topic, partition, whole, floor, ranges, null);
    }

    /** Returns this record with other outcomes. */
    public Settle with(@Nullable OutcomeUpdate update) {
      return new Settle(
          subscription,
          topic,
          partition,
          whole,
          floor,
          ranges,
          update,
          notBeforeMillis,
          filterStarts);
    }

    /** Returns this record with other starts of filters. */
    public Settle withFilterStarts(Map<String, Long> starts) {
      return starts.equals(filterStarts)
          ? this
          : new Settle(
              subscription,
              topic,
              partition,
              whole,
              floor,
              ranges,
              outcomes,
              notBeforeMillis,
              starts);
    }

    /** Returns this record with another start time. A time up to 1970 skips nothing. */
    public Settle notBefore(long millis) {
      return millis <= 0 && notBeforeMillis == 0
          ? this
          : new Settle(
              subscription,
              topic,
              partition,
              whole,
              floor,
              ranges,
              outcomes,
              Math.max(0, millis),
              filterStarts);
    }

    /** Creates a whole record. */
    public Settle(int subscription, int topic, int partition, long floor, List<Long> ranges) {
      this(subscription, topic, partition, true, floor, ranges);
    }
  }

  /**
   * The attempts of a group's unsettled messages in a partition. A row replaces earlier rows of its
   * offset, and ends when that offset is settled.
   *
   * @param reset whether all earlier rows of this group and partition end, as after a seek
   * @param nextError the next offset of the group's partition of {@link Publish#ERRORS}
   * @param rows {@value #ROW_NUMBERS} numbers for each message, as the journal format describes
   * @param seeks how often the group has been moved in this partition
   */
  record AttemptRows(
      int subscription,
      int topic,
      int partition,
      boolean reset,
      long nextError,
      List<Long> rows,
      int seeks)
      implements LogRecord {
    /** The length of a row. */
    public static final int ROW_NUMBERS = 7;
  }

  /** How a topic was created, which decides whether it is deleted automatically. */
  enum TopicOrigin {
    /** The record comes from a release that did not store the origin. */
    UNKNOWN,
    /** A user created the topic explicitly, or set its options. */
    DECLARED,
    /** The topic was created automatically by its first use. */
    IMPLICIT
  }

  /**
   * A topic was created.
   *
   * @param firstOffset where its partitions begin
   * @param dedupMillis when it last got a deduplication id, in milliseconds since 1970; 0 for never
   * @param lap see {@link Serials}
   */
  record TopicCreated(
      int topic,
      String name,
      TopicOptions options,
      TopicOrigin origin,
      long firstOffset,
      long dedupMillis,
      TopicSettings settings,
      int lap)
      implements LogRecord {
    /** Creates a record of lap 0. */
    // style: the components of the record
    public TopicCreated(
        int topic,
        String name,
        TopicOptions options,
        TopicOrigin origin,
        long firstOffset,
        long dedupMillis,
        TopicSettings settings) {
      this(topic, name, options, origin, firstOffset, dedupMillis, settings, 0);
    }

    /** Creates a record with the default settings. */
    public TopicCreated(
        int topic,
        String name,
        TopicOptions options,
        TopicOrigin origin,
        long firstOffset,
        long dedupMillis) {
      this(topic, name, options, origin, firstOffset, dedupMillis, TopicSettings.unchanged());
    }

    /** Creates a record as earlier releases wrote it. */
    public TopicCreated(int topic, String name, TopicOptions options) {
      this(topic, name, options, TopicOrigin.UNKNOWN, 0, 0);
    }

    public TopicCreated inLap(int other) {
      return new TopicCreated(
          topic, name, options, origin, firstOffset, dedupMillis, settings, other);
    }

    public long serial() {
      return Serials.of(lap, topic);
    }
  }

  /** A topic's options and settings were replaced. */
  record TopicAltered(int topic, TopicOptions options, TopicSettings settings)
      implements LogRecord {
    /** Creates a record with the default settings. */
    public TopicAltered(int topic, TopicOptions options) {
      this(topic, options, TopicSettings.unchanged());
    }
  }

  /**
   * A topic was deleted, with its messages and the subscriptions' positions in it.
   *
   * @param nextOffset where a later topic of this name begins, if the deletion was automatic;
   *     otherwise 0
   */
  record TopicDeleted(int topic, long nextOffset) implements LogRecord {
    /** Creates the record of an explicit deletion. */
    public TopicDeleted(int topic) {
      this(topic, 0);
    }
  }

  /**
   * Messages of a topic were deleted for all subscriptions, even if unread.
   *
   * @param before for each partition, the first offset that is left
   */
  record TopicPurged(int topic, List<Long> before) implements LogRecord {}

  /** A named subscription was created. An empty pattern means that it reads a set of filters. */
  record SubscriptionOpened(int subscription, String pattern, String name, String filter, int lap)
      implements LogRecord {
    /** Creates a record of lap 0; see {@link Serials}. */
    public SubscriptionOpened(int subscription, String pattern, String name, String filter) {
      this(subscription, pattern, name, filter, 0);
    }

    public long serial() {
      return Serials.of(lap, subscription);
    }
  }

  /** A filter was added to a named subscription's set of filters. */
  record FilterAdded(int subscription, String filter) implements LogRecord {}

  /** A filter was removed from a named subscription's set of filters. */
  record FilterRemoved(int subscription, String filter) implements LogRecord {}

  /** A named subscription was paused or resumed. */
  record SubscriptionPaused(int subscription, boolean paused) implements LogRecord {}

  /** A named subscription's own settings were replaced. */
  record SubscriptionAltered(int subscription, Map<String, String> settings) implements LogRecord {}

  /** A group's stored message filter was replaced; an empty text removes it. */
  record MessageFilterChanged(int subscription, String filter) implements LogRecord {}

  /** A named subscription was deleted. */
  record SubscriptionClosed(int subscription) implements LogRecord {}

  /**
   * Begins a checkpoint and a segment: a restart needs no earlier record to rebuild the broker's
   * state. Up to the {@link CheckpointEnd}, and mixed with other records, the log repeats topics,
   * partitions, delayed messages, producers, subscriptions and their settlements, each as it is
   * when its record is appended.
   *
   * @param number rises with each checkpoint
   * @param lastTopic the largest topic number so far; likewise the other components
   */
  record CheckpointBegin(long number, int lastTopic, int lastSubscription, long lastDelayed)
      implements LogRecord {}

  /** The checkpoint of that number is complete. */
  record CheckpointEnd(long number) implements LogRecord {}

  /**
   * The state of a partition, in a checkpoint.
   *
   * @param nextOffset the offset that the next message gets
   * @param firstKept the first offset that its retention keeps
   * @param bytes the memory size of all messages so far
   * @param landmarks a sparse index of the retained messages, as rising triples: an offset, the
   *     bytes before it, and when it became visible, in milliseconds since 1970
   * @param earliestMillis the earliest creation time of any message so far; 0 if unknown
   * @param creationTimes the spans of {@code CreationTimes}; empty if unknown
   * @param arrivals rising pairs of an offset and the arrival number of the last message before it,
   *     up to {@code nextOffset}; empty if unknown
   * @param leadMillis the most by which a creation time was later than its message became visible
   * @param unlogged rising triples: the start and the exclusive end of a span of offsets, and how
   *     many of them the log lacks
   */
  record PartitionState(
      int topic,
      int partition,
      long nextOffset,
      long firstKept,
      long bytes,
      List<Long> landmarks,
      long earliestMillis,
      List<Long> creationTimes,
      List<Long> arrivals,
      long leadMillis,
      List<Long> unlogged)
      implements LogRecord {
    /** Creates a record without unlogged offsets. */
    // style: the components of the record
    public PartitionState(
        int topic,
        int partition,
        long nextOffset,
        long firstKept,
        long bytes,
        List<Long> landmarks,
        long earliestMillis,
        List<Long> creationTimes,
        List<Long> arrivals,
        long leadMillis) {
      this(
          topic,
          partition,
          nextOffset,
          firstKept,
          bytes,
          landmarks,
          earliestMillis,
          creationTimes,
          arrivals,
          leadMillis,
          List.of());
    }

    /** Creates a record without creation times and arrival numbers. */
    public PartitionState(
        int topic,
        int partition,
        long nextOffset,
        long firstKept,
        long bytes,
        List<Long> landmarks) {
      this(topic, partition, nextOffset, firstKept, bytes, landmarks, 0, List.of(), List.of(), 0);
    }

    /** Returns whether the record says anything about creation times. */
    public boolean hasTimes() {
      return earliestMillis != 0 || !creationTimes.isEmpty();
    }
  }

  /**
   * A partition stamps its messages with creation times that never decrease. Written when stamping
   * begins, and in each checkpoint.
   *
   * @param fromOffset the first stamped offset
   * @param lastMillis the latest stamp so far, in milliseconds since 1970; 0 for none
   */
  record Stamped(int topic, int partition, long fromOffset, long lastMillis) implements LogRecord {}

  /**
   * The history that a partition without its own retention keeps for future groups. Written when
   * part of it is evicted, and in each checkpoint.
   *
   * @param first the first offset that is kept
   * @param read the parts that somebody has read, as rising pairs of from (inclusive) and to
   *     (exclusive)
   */
  record History(int topic, int partition, long first, List<Long> read) implements LogRecord {}

  /**
   * The next {@code count} records are the last records of an entry in the cluster's log. If an
   * entry has a {@link CheckpointBegin} in the middle, this record is repeated after it, because
   * replay begins at the checkpoint.
   *
   * @param term the term of the leader that proposed the entry
   * @param index the entry's number
   */
  record Applied(long term, long index, int count) implements LogRecord {}

  /** A table's value for a key was set. */
  record TablePut(String table, String key, Message value) implements LogRecord {
    /** The table whose entry says that subscribers may hold bookmarks. */
    public static final String EPOCHS = "epochs";

    /** The table of the last {@link Serials}, which only checkpoints write. */
    public static final String SERIALS = "serials";

    /** The table of MQTT wills. */
    public static final String WILLS = "mqtt/wills";

    /** The header of a will with its client's credential, which must not be published with it. */
    public static final String WILL_CREDENTIAL = "will-credential";
  }

  /** A key was removed from a table. */
  record TableRemoved(String table, String key) implements LogRecord {}

  /**
   * A producer's stored sequence numbers, in a checkpoint.
   *
   * @param allBelow all sequences below this one count as stored
   * @param stored further stored sequences; a negative number is the complement of the last
   *     sequence of a range that begins with the number before it
   */
  record ProducerState(long producer, long allBelow, List<Long> stored) implements LogRecord {}

  /**
   * Deduplication ids that are within their window, in a checkpoint. An empty record is also used
   * to confirm a duplicate: once it is durable, so is the original message before it.
   *
   * @param ids three numbers for each: both halves of its hash, and when its window began, in
   *     milliseconds since 1970
   */
  record DedupIds(List<Long> ids) implements LogRecord {
    /** Returns the number of ids. Three numbers that end with a negative one are a note instead. */
    public int count() {
      int count = 0;
      for (int i = 2; i < ids.size(); i += 3) {
        count += ids.get(i) < 0 ? 0 : 1;
      }
      return count;
    }
  }
}
