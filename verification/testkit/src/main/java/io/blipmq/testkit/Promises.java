package io.blipmq.testkit;

import io.blipmq.api.Confirmation;
import io.blipmq.api.Durability;
import io.blipmq.api.ErrorCode;
import io.blipmq.api.TopicName;
import java.util.ArrayList;
import java.util.BitSet;
import java.util.Collections;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import org.jspecify.annotations.Nullable;

/**
 * A model of the broker's guarantees. A test reports each event to it in order, and it throws
 * {@link BrokenPromise} if an event violates one of them:
 *
 * <ul>
 *   <li>A confirmed message that is durable enough for the crashes since then reaches every group
 *       that existed before it was sent, until that group settles it.
 *   <li>A message whose settlement was recorded is not redelivered.
 *   <li>A message keeps its offset for ever, and an offset has only one message.
 *   <li>A batch is stored completely, at consecutive offsets, or not at all.
 *   <li>A refused message is never delivered; QoS 0 is delivered once at most.
 *   <li>A group gets messages of a partition in order, those of one key always, and attempts count.
 *   <li>A late reader's messages may begin anywhere, but have no gaps from there on.
 *   <li>A purged message is not delivered.
 *   <li>No message is delivered before it is due, after it has expired, or from a deleted topic.
 * </ul>
 */
public final class Promises {
  private final Durability policy;
  private final Map<List<String>, Map<Integer, Integer>> highestAttempts =
      new ConcurrentHashMap<>();
  private final boolean exact;
  private boolean overlap;
  private final List<SentBatch> batchOf = new ArrayList<>();
  private final Map<String, TopicLife> topics = new HashMap<>();

  /** Deleted topics whose deletion may not be stored, so that a restart may bring them back. */
  private final List<TopicLife> deletedTopics = new ArrayList<>();

  private final List<GroupPromises> groups = new ArrayList<>();

  /** The messages that need not be delivered, because they may have been purged. */
  private final BitSet excused = new BitSet();

  private final List<Purge> purges = new ArrayList<>();

  /** Purged messages, which must not be delivered any more. Guarded by its {@link Promises}. */
  public static final class Purge {
    private final BitSet numbers = new BitSet();

    /** When the log stored the purge, by the model's clock; 0 if that is not known. */
    private long recordedAt;
  }

  /** A logical clock, which counts the reported events. */
  private long clock = 1;

  /** Everything that was confirmed or recorded before this time survives any crash. */
  private long durableBefore;

  /**
   * Creates the model of an empty broker.
   *
   * @param policy the least durability of the broker's confirmations
   * @param exact whether deliveries are reported as the broker makes them. False for a remote
   *     client, which sees them later, and misses those that were lost on the way.
   */
  public Promises(Durability policy, boolean exact) {
    this.policy = policy;
    this.exact = exact;
  }

  // ---- topics

  /** Notes that a topic is being created, whose retention keeps at least this many messages. */
  public void topicMade(String name, long keeps) {
    topicMade(name, keeps, 0);
  }

  /** Notes a topic's creation at a time when an earlier topic's messages may have expired. */
  public synchronized void topicMade(String name, long keeps, long nowMillis) {
    clock++;
    if (overlap && topics.containsKey(name)) {
      // A cut-off leader lacks its successor's topics, and can commit nothing that replaces them.
      return;
    }
    TopicLife made = new TopicLife(name, keeps);
    made.declared = true;
    TopicLife lost = topics.put(name, made);
    if (lost != null) {
      lost.deleted = true;
      for (int number = 0; number < batchOf.size(); number++) {
        SentBatch batch = batch(number);
        // The broker deletes an automatically created topic once its messages are purged or
        // expired, or once they are settled if the memory for state is short.
        long expires = batch.terms.expiresMillis();
        boolean removed = excused.get(number) || (expires != 0 && expires <= nowMillis);
        boolean keepsTopic = lost.declared || !(removed || (lost.crowded && isSettled(number)));
        if (batch.topic == lost && batch.outcome == SentBatch.Outcome.STORED && keepsTopic) {
          throw broken(number, "is gone with its topic");
        }
      }
    }
  }

  /** Whether at least one group must get a message, and all such groups have settled it. */
  private boolean isSettled(int number) {
    List<GroupPromises> readers = groups.stream().filter(one -> one.mustGet(number)).toList();
    return !readers.isEmpty() && readers.stream().allMatch(one -> one.hasSettled(number));
  }

  /** Notes that the memory for state is short, so that idle topics may be deleted early. */
  public synchronized void stateIsShort() {
    topics.values().forEach(life -> life.crowded = true);
  }

  /** Whether the topic that a batch was sent to has not been replaced by a new one. */
  public synchronized boolean hasTopic(SentBatch batch) {
    return topics.get(batch.topic.name) == batch.topic;
  }

  /** Notes that a topic is being deleted with its groups; its messages need not be delivered. */
  public synchronized TopicLife topicDeleted(String name) {
    clock++;
    TopicLife life = topic(name);
    life.deleted = true;
    life.deletedNow = true;
    deletedTopics.add(life);
    topics.remove(name);
    groups.removeIf(group -> group.pattern().equals(name));
    return life;
  }

  /** Notes that the log has stored a topic's deletion, so that the topic must not come back. */
  public synchronized void deletionRecorded(TopicLife life) {
    life.deletionRecordedAt = clock++;
  }

  /** Notes the purge of a topic's messages before one offset for each partition. */
  public synchronized Purge purged(String name, List<Long> upTo) {
    Purge purge = new Purge();
    TopicLife life = topic(name);
    for (int number = 0; number < batchOf.size(); number++) {
      SentBatch batch = batch(number);
      if (batch.topic == life
          && batch.placed()
          && batch.offset(number) < upTo.get(batch.partition)) {
        purge.numbers.set(number);
      } else if (batch.topic == life && !batch.placed() && batch.mayBeStored()) {
        excused.set(number);
      }
    }
    excused.or(purge.numbers);
    purges.add(purge);
    return purge;
  }

  /** Notes that the log has stored a purge, so that its messages must not come back. */
  public synchronized void purgeRecorded(Purge purge) {
    purge.recordedAt = clock++;
  }

  boolean isPurged(int number) {
    return purges.stream().anyMatch(purge -> purge.numbers.get(number));
  }

  boolean isOwed(int number) {
    return !excused.get(number) && batch(number).owed();
  }

  private TopicLife topic(String name) {
    return topics.computeIfAbsent(name, _ -> new TopicLife(name, Long.MAX_VALUE));
  }

  // ---- publishing

  /** Notes that messages are being sent as a unit, one for each key. */
  public synchronized SentBatch sends(String topic, Terms terms, List<@Nullable String> keys) {
    TopicLife life = topic(topic);
    SentBatch batch = new SentBatch(life, terms, batchOf.size(), clock++, new ArrayList<>(keys));
    life.sent += keys.size();
    life.delayed += terms.dueMillis() > 0 ? keys.size() : 0;
    batchOf.addAll(Collections.nCopies(keys.size(), batch));
    return batch;
  }

  /** Notes that one message is being sent. */
  public synchronized SentBatch sends(String topic, @Nullable String key) {
    return sends(topic, Terms.AT_LEAST_ONCE, Collections.singletonList(key));
  }

  /** Notes that the client resends a batch that was not answered. */
  public synchronized void sendsAgain(SentBatch batch) {
    // The first copy may have taken offsets that count towards the retention.
    batch.topic.sent += batch.count();
    if (batch.outcome != SentBatch.Outcome.STORED) {
      batch.displace();
    }
  }

  /** Notes that the broker has confirmed a batch. */
  public synchronized void confirmed(SentBatch batch, Confirmation confirmation) {
    if (batch.outcome == SentBatch.Outcome.REFUSED) {
      throw broken(batch.first, "was refused and then confirmed");
    }
    if (confirmation.count() != batch.count()) {
      throw broken(
          batch.first,
          "was confirmed as %d messages, not %d".formatted(confirmation.count(), batch.count()));
    }
    boolean copy = confirmation.offset() == Confirmation.UNKNOWN_OFFSET;
    boolean least = confirmation.durability().compareTo(policy) >= 0;
    if (batch.terms.journaled() && !copy && !least) {
      throw broken(batch.first, "was confirmed as worth only " + confirmation.durability());
    }
    if (!copy) {
      place(batch, confirmation.partition(), confirmation.offset());
    }
    stored(batch, confirmation.durability());
  }

  /** Notes that the broker has refused a batch, or that the client gave up. */
  public synchronized void refused(SentBatch batch, ErrorCode code) {
    boolean unclear =
        switch (code) {
          case STORAGE_FAILED, DISCONNECTED, TIMEOUT, CLOSED -> true;
          default -> false;
        };
    if (batch.outcome == SentBatch.Outcome.STORED && !unclear) {
      throw broken(batch.first, "was refused (" + code + ") and is there");
    }
    if (batch.outcome != SentBatch.Outcome.STORED) {
      batch.outcome = unclear ? SentBatch.Outcome.UNKNOWN : SentBatch.Outcome.REFUSED;
    }
  }

  /** Notes that a batch is known to be stored, because it was confirmed or delivered. */
  void stored(SentBatch batch, Durability worth) {
    batch.worth = worth.compareTo(batch.worth) > 0 ? worth : batch.worth;
    if (batch.worth.compareTo(Durability.SYNCED) >= 0) {
      durableBefore = Math.max(durableBefore, batch.sentAt);
    }
    if (batch.outcome != SentBatch.Outcome.STORED) {
      batch.outcome = SentBatch.Outcome.STORED;
      batch.confirmedAt = clock++;
      if (batch.placed()) {
        groups.forEach(group -> group.expect(batch));
      }
    }
  }

  /** Records a batch's offsets, and checks that no other message has them. */
  void place(SentBatch batch, int partition, long offset) {
    if (batch.placed() && (batch.partition != partition || batch.offset != offset)) {
      throw broken(batch.first, "is now in partition %d at offset %d".formatted(partition, offset));
    }
    boolean late = !batch.placed() && batch.outcome == SentBatch.Outcome.STORED;
    batch.placedAt = batch.placed() ? batch.placedAt : clock++;
    batch.partition = partition;
    batch.offset = offset;
    for (int number : holdsPlace(batch) ? batch.numbers() : List.<Integer>of()) {
      Integer other = batch.topic.put(partition, batch.offset(number), number);
      if (other != null) {
        throw broken(number, "has the place of " + batch(other).describe(other));
      }
    }
    if (late) {
      groups.forEach(group -> group.expect(batch));
    }
  }

  /**
   * Whether a batch's offsets are final. A cluster's next leader may reuse those of QoS 0 messages
   * before a client can report that the last leader has ended.
   */
  private boolean holdsPlace(SentBatch batch) {
    return (exact && !overlap) || batch.terms.journaled() || policy != Durability.REPLICATED;
  }

  /**
   * Sets whether the next broker is a cut-off leader whose successor has served already. It may
   * give QoS 0 messages offsets that the successor has used; all other promises hold.
   */
  public synchronized void overlaps(boolean now) {
    overlap = now;
  }

  // ---- groups

  /** Notes that a group exists; a new one must get the messages from now on. */
  public synchronized GroupPromises opened(String pattern, String name) {
    for (GroupPromises group : groups) {
      if (group.pattern().equals(pattern) && group.name().equals(name)) {
        return group;
      }
    }
    GroupPromises group = new GroupPromises(this, pattern, name, batchOf.size());
    groups.add(group);
    return group;
  }

  /** Notes that a group was deleted, so that it need not get any more messages. */
  public synchronized void closed(GroupPromises group) {
    groups.remove(group);
  }

  /**
   * Checks what a late reader got, from a topic's earliest message to its end: the history may
   * begin anywhere, but must have no gaps.
   *
   * @param complete whether there was space for all of it
   */
  public synchronized void readLate(String topic, List<Got> all, boolean complete) {
    Map<Integer, Long> first = new HashMap<>();
    Set<Integer> numbers = new HashSet<>();
    for (Got got : all) {
      first.merge(got.partition(), got.offset(), Math::min);
      numbers.add(got.number());
    }
    TopicLife life = topic(topic);
    for (int number = 0; number < batchOf.size(); number++) {
      SentBatch batch = batch(number);
      if (batch.topic == life && batch.placed() && isOwed(number) && !numbers.contains(number)) {
        Long from = complete ? Long.valueOf(-1) : first.get(batch.partition);
        if (from != null && batch.offset(number) > from) {
          throw broken(number, "did not come to a late reader, who got offset " + from);
        }
      }
    }
  }

  // ---- the end of a broker

  /** Notes that the broker has ended; later events concern a new broker on the same data. */
  public synchronized void ended(Ending ending) {
    clock++;
    if (ending == Ending.CLOSED) {
      durableBefore = clock;
    }
    boolean power = ending == Ending.POWER;
    SentBatch last = null;
    for (SentBatch batch : batchOf) {
      if (batch != last) {
        last = batch;
        endOf(batch, power);
      }
    }
    deletedTopics.forEach(life -> endOf(life, power));
    deletedTopics.removeIf(
        life -> life.deletionRecordedAt > 0 && isDurable(life.deletionRecordedAt));
    purges.removeIf(purge -> purge.recordedAt == 0 || (power && !isDurable(purge.recordedAt)));
    groups.forEach(group -> group.brokerEnded(power));
  }

  private void endOf(TopicLife deleted, boolean power) {
    deleted.deletedNow = false;
    if (power && !isDurable(deleted.deletionRecordedAt)) {
      deleted.deletionRecordedAt = 0;
    }
    if (deleted.deletionRecordedAt == 0) {
      topic(deleted.name).mayBe(deleted);
    }
  }

  private void endOf(SentBatch batch, boolean power) {
    TopicLife life = batch.topic;
    if (batch.outcome == SentBatch.Outcome.OPEN) {
      batch.outcome = SentBatch.Outcome.UNKNOWN;
    }
    boolean synced = batch.worth.compareTo(Durability.SYNCED) >= 0 || isDurable(batch.confirmedAt);
    boolean lost = !batch.terms.journaled() || (power && !synced);
    if (batch.outcome == SentBatch.Outcome.STORED && lost) {
      batch.outcome = SentBatch.Outcome.UNKNOWN;
      batch.worth = Durability.MEMORY;
      if (batch.placed() && holdsPlace(batch)) {
        batch.numbers().forEach(number -> life.free(batch.partition, batch.offset(number)));
      }
    }
    if (power && batch.terms.dueMillis() > 0 && !isDurable(batch.placedAt)) {
      batch.displace();
    }
  }

  /** Throws if a group has not received a message that it must get. */
  public synchronized void checkNothingOwed() {
    groups.forEach(GroupPromises::checkNothingOwed);
  }

  // ---- for this package

  boolean exact() {
    return exact;
  }

  Durability policy() {
    return policy;
  }

  long tick() {
    return clock++;
  }

  boolean isDurable(long at) {
    return policy.compareTo(Durability.SYNCED) >= 0 || at < durableBefore;
  }

  SentBatch batch(int number) {
    return batchOf.get(number);
  }

  int nextNumber() {
    return batchOf.size();
  }

  boolean knows(int number) {
    return number >= 0 && number < batchOf.size();
  }

  BrokenPromise broken(int number, String what) {
    return new BrokenPromise(batch(number).describe(number) + " " + what);
  }

  static boolean reads(String pattern, String topic) {
    return pattern.equals(topic)
        || (TopicName.isPattern(pattern) && TopicName.matches(pattern, topic));
  }

  /** Shared by the groups of one name: a crash can undo a deletion, and bring attempts back. */
  Map<Integer, Integer> highestAttempts(String pattern, String name) {
    return highestAttempts.computeIfAbsent(List.of(pattern, name), _ -> new HashMap<>());
  }
}
