package io.blipmq.core.search;

import io.blipmq.api.JobId;
import io.blipmq.api.KeptResults;
import io.blipmq.api.Message;
import io.blipmq.core.delivery.DeadLetters;
import io.blipmq.core.topic.BrokerTopic;
import io.blipmq.core.topic.EngineServices;
import io.blipmq.core.topic.LogReads;
import io.blipmq.core.topic.MessageScan;
import io.blipmq.core.topic.Partition;
import io.blipmq.core.topic.Publication;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.function.LongFunction;
import java.util.function.Predicate;
import java.util.function.ToLongFunction;

/** Finds messages by a hash of their contents. For any thread that may wait for the log. */
public final class MessageFinder {
  /** What is hashed. */
  public enum Kind {
    /** The fingerprint, or for a resent job the hash code of its id. */
    JOB,
    JOB_ALIAS,
    RESULT,
    KEY,
    /** The name in a pattern topic. */
    NAME,
    DEAD_LETTER,
    /** The job id in the dead letter of a delayed or resent job. */
    DEAD_JOB;

    /** Returns the hash function. */
    public ToLongFunction<Message> hash() {
      return switch (this) {
        case JOB ->
            job ->
                resentId(job)
                    .map(id -> (long) id.hashCode())
                    .orElseGet(() -> JobId.fingerprint(job));
        case JOB_ALIAS -> JobId::alias;
        case RESULT -> KeptResults::fingerprint;
        case KEY -> message -> Objects.hashCode(message.keyOrNull());
        case NAME -> message -> Objects.hashCode(message.nameOrNull());
        case DEAD_LETTER ->
            letter -> letter.headers().get(DeadLetters.OFFSET).orElse("").hashCode();
        case DEAD_JOB -> letter -> Objects.hashCode(letter.headers().getOrNull(JobId.HEADER));
      };
    }
  }

  /** A message and its position. */
  public record Found(Partition partition, long offset, Message message) {}

  /** Messages that are at most this many offsets apart are read together. */
  private static final int NEAR_OFFSETS = 64;

  private final HashIndex index;
  private final Runnable pause;

  public MessageFinder(EngineServices services) {
    this(new HashIndex(services.budget(), services::nanos), () -> {});
    services.observers().indexResultsWith(index::addResults);
  }

  private MessageFinder(HashIndex index, Runnable pause) {
    this.index = index;
    this.pause = pause;
  }

  /**
   * Returns a finder that runs an action between the bounded steps of a search, without any lock.
   * The action may wait, or end the search by throwing.
   */
  public MessageFinder pausing(Runnable action) {
    return new MessageFinder(index, action);
  }

  /** Returns the id that a resent job has kept. */
  static Optional<String> resentId(Message job) {
    return job.headers()
        .get(Publication.ONLY_FOR)
        .flatMap(group -> job.headers().get(JobId.HEADER));
  }

  /** Returns the message at an offset, if it is still stored. */
  public static Optional<Found> at(Partition partition, long offset) {
    return LogReads.await(partition.services().reads().message(partition, offset))
        .map(message -> new Found(partition, offset, message));
  }

  /** Returns the newest message from an offset on that has this hash and passes a test. */
  Optional<Found> newest(
      Partition partition, long from, Kind kind, long hash, Predicate<Message> test) {
    return newestFrom(partition, Math.max(from, partition.first()), kind, hash, test);
  }

  /** Like {@link #newest}, but also searches before the partition's history. */
  public Optional<Found> newestFrom(
      Partition partition, long from, Kind kind, long hash, Predicate<Message> test) {
    ToLongFunction<Message> hashOf = kind.hash();
    var candidates = new Candidates(partition, from, one -> hashOf.applyAsLong(one) == hash);
    return index.search(
        partition,
        from,
        kind,
        hash,
        offset -> candidates.at(offset).filter(one -> test.test(one.message())),
        pause);
  }

  /**
   * Returns a topic's newest unexpired message from an offset on that has this key and passes a
   * test. Creation times decide between partitions.
   *
   * @param searched what earlier calls with these arguments have ruled out; this call updates it
   */
  public Optional<Found> withKey(
      BrokerTopic topic, long from, String key, Predicate<Message> test, Searched searched) {
    Predicate<Message> wanted =
        message ->
            key.equals(message.keyOrNull()) && !topic.isExpired(message) && test.test(message);
    return topic.partitions().stream()
        .flatMap(partition -> withKey(partition, from, key, wanted, searched).stream())
        .max(Comparator.comparingLong(found -> found.message().createdMillis()));
  }

  private Optional<Found> withKey(
      Partition partition, long from, String key, Predicate<Message> wanted, Searched searched) {
    long first = Math.max(Math.max(from, searched.end(partition)), partition.retentionFloor());
    long end = partition.visible();
    boolean[] hasKey = {false};
    Optional<Found> found =
        newest(
            partition,
            first,
            Kind.KEY,
            key.hashCode(),
            message -> {
              hasKey[0] = true;
              return wanted.test(message);
            });
    if (found.isEmpty() && hasKey[0]) {
      searched.note(partition, end);
    }
    return found;
  }

  /** Returns the offsets of all messages that have a key and pass a test, newest first. */
  public List<Long> offsetsWithKey(Partition partition, String key, Predicate<Message> test) {
    long from = partition.first();
    var candidates = new Candidates(partition, from, one -> key.equals(one.keyOrNull()));
    List<Long> offsets = new ArrayList<>();
    var _ =
        index.search(
            partition,
            from,
            Kind.KEY,
            key.hashCode(),
            offset -> {
              if (candidates.at(offset).filter(one -> test.test(one.message())).isPresent()) {
                offsets.add(offset);
              }
              return Optional.empty();
            },
            pause);
    return offsets;
  }

  /**
   * Like {@link MessageScan#run}, but skips most messages of a pattern topic that have another
   * name. The range must be visible, and short enough for its offsets to fit in memory.
   */
  public long scanName(
      Partition partition, String name, long from, long to, MessageScan.Visitor visitor) {
    var offsets = new ArrayDeque<Long>();
    LongFunction<Optional<Found>> note =
        offset -> {
          offsets.addFirst(offset);
          return Optional.empty();
        };
    var range = new HashIndex.Range(from, to);
    var _ = index.search(partition, range, Kind.NAME, name.hashCode(), note, pause);
    boolean[] wanted = {true};
    MessageScan.Visitor untilStopped =
        (offset, message) -> {
          wanted[0] = visitor.see(offset, message);
          return wanted[0];
        };
    long reached = from;
    while (wanted[0] && !offsets.isEmpty()) {
      long first = offsets.removeFirst();
      long last = first;
      while (!offsets.isEmpty() && offsets.getFirst() - last <= NEAR_OFFSETS) {
        last = offsets.removeFirst();
      }
      reached = MessageScan.run(partition, first, last + 1, untilStopped);
    }
    return wanted[0] ? to : reached;
  }

  /** Returns a group's newest dead letter of the message at a position. */
  public Optional<Found> deadLetter(
      Partition letters, String group, String topic, Partition partition, long offset) {
    String number = Integer.toString(partition.index());
    String position = Long.toString(offset);
    return newest(
        letters,
        0,
        Kind.DEAD_LETTER,
        position.hashCode(),
        DeadLetters.own(topic, group)
            .and(letter ->
                number.equals(letter.headers().getOrNull(DeadLetters.PARTITION))
                    && position.equals(letter.headers().getOrNull(DeadLetters.OFFSET))));
  }

  /** Returns a group's newest dead letter of a job that was delayed or resent. */
  public Optional<Found> deadLetter(Partition letters, String group, String topic, String jobId) {
    return newest(
        letters,
        0,
        Kind.DEAD_JOB,
        jobId.hashCode(),
        DeadLetters.own(topic, group)
            .and(letter -> jobId.equals(letter.headers().getOrNull(JobId.HEADER))));
  }

  /** Releases the index if memory is short, so that no message is refused because of it. */
  public void reclaim() {
    index.reclaim();
  }

  /** Returns the memory that the index takes. */
  long indexBytes() {
    return index.bytes();
  }
}
