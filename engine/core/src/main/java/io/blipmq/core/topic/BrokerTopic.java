package io.blipmq.core.topic;

import io.blipmq.api.BlipException;
import io.blipmq.api.DropStats;
import io.blipmq.api.Message;
import io.blipmq.api.Rates;
import io.blipmq.api.Retention;
import io.blipmq.api.Routing;
import io.blipmq.api.SubscriptionStats;
import io.blipmq.api.TopicOptions;
import io.blipmq.api.TopicSettings;
import io.blipmq.api.TopicStats;
import io.blipmq.api.internal.Plural;
import io.blipmq.core.port.LogRecord;
import io.blipmq.core.port.LogRecord.TopicOrigin;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.LongPredicate;
import org.jspecify.annotations.Nullable;

// style: the one handle of a topic, for publishers, administration and recovery
/**
 * A topic: its partitions, its options, and the way in for publishers. Any thread. A handle may be
 * kept; once somebody has deleted the topic, publishing to it is refused with topic not found. If
 * it has gone by itself, messages go to the next topic of its name.
 */
public final class BrokerTopic implements TopicEntry {
  /** What the names of topics with dead letters begin with. */
  public static final String DEAD_LETTERS = "$dlq/";

  private final int id;
  private final String name;
  private final long firstOffset;
  private final TopicRules rules;
  private final EngineServices services;
  private final List<Partition> partitions;
  private final AtomicInteger roundRobin = new AtomicInteger();
  private final PublisherCount publishers;
  private final DelayedCount delayed = new DelayedCount();
  private volatile @Nullable TrafficCounters trafficCounters;
  private volatile TopicOptions options;
  private volatile TopicSettings settings = TopicSettings.unchanged();
  private volatile long defaultTtlMillis;
  private volatile boolean deleted;

  private volatile TopicOrigin origin;

  /** When it last got a deduplication id, in milliseconds since 1970; 0 for never. */
  private volatile long dedupMillis;

  /** A topic without messages. */
  public BrokerTopic(LogRecord.TopicCreated created, TopicRules rules) {
    this.id = created.topic();
    this.name = created.name();
    this.firstOffset = created.firstOffset();
    this.origin = created.origin();
    this.dedupMillis = created.dedupMillis();
    this.rules = rules;
    this.services = rules.services();
    this.options = created.options();
    this.defaultTtlMillis = ttlMillis(options);
    this.publishers = new PublisherCount(id);
    this.partitions = new ArrayList<>(options.partitions());
    for (int i = 0; i < options.partitions(); i++) {
      partitions.add(new Partition(this, i, services));
    }
    apply(created.settings());
  }

  @Override
  public int id() {
    return id;
  }

  @Override
  public String name() {
    return name;
  }

  /** Whether it may go by itself. */
  public TopicOrigin origin() {
    return origin;
  }

  /** The offset that it began at. */
  long firstOffset() {
    return firstOffset;
  }

  /** The record that creates it again, for a checkpoint. */
  public LogRecord.TopicCreated created() {
    return new LogRecord.TopicCreated(
        id, name, options, origin, firstOffset, dedupMillis, settings());
  }

  public TopicOptions options() {
    return options;
  }

  /** Its settings that differ from the defaults. */
  public TopicSettings settings() {
    return partitions.getFirst().stamps() == null ? settings : settings.withBrokerTimestamps();
  }

  public List<Partition> partitions() {
    return partitions;
  }

  /** Whether a subscription reads it, connected or not. Takes no lock. */
  public boolean isSubscribed() {
    for (Partition partition : partitions) {
      if (partition.isFollowed()) {
        return true;
      }
    }
    return false;
  }

  /** Who publishes to it. */
  public PublisherCount publishers() {
    return publishers;
  }

  /** Whether it has been deleted. */
  public boolean deleted() {
    return deleted;
  }

  /**
   * Publishes messages as a unit, in the partition that the routing picks for the first one. Never
   * blocks; the listener learns how it ended.
   *
   * @throws BlipException.InvalidRequest if the routing names a partition that does not exist
   */
  public void publish(Publication publication, PublishListener listener) {
    publish(partition(publication.messages().get(0), publication.routing()), publication, listener);
  }

  /**
   * Publishes messages that need not be alike. What one append can't take is cut into parts that
   * one can, in order; each of them may be accepted or not. Never blocks.
   *
   * @param unit whether all go to one partition, or none is accepted
   * @throws BlipException.InvalidRequest if a unit mixes QoS or has a delay, or the producer's
   *     sequence is too large
   * @throws BlipException.TooLarge if there are too many parts
   */
  public void publishBatch(Publication batch, boolean unit, BatchListener listener) {
    SplitBatch.publish(this, batch, unit, listener);
  }

  /**
   * Publishes a message that is kept in memory only, if it can be accepted without waiting.
   *
   * @param partition the one that {@link #partition} names
   * @return its offset; negative if nothing has been done, and {@link #publish(Partition,
   *     Publication, PublishListener)} has to say why or to wait
   */
  public long publishAtOnce(Partition partition, Message message) {
    message.published();
    long cost = message.memoryBytes();
    if (!isForMemory(partition, message) || !services.takeMemory(cost)) {
      return -1;
    }
    long offset = partition.appender().appendAtOnce(message);
    if (offset < 0) {
      services.budget().release(cost);
    }
    return offset;
  }

  /** The same for several messages: all or none. */
  public boolean publishAtOnce(Partition partition, List<Message> messages) {
    Message.published(messages);
    long cost = 0;
    for (int i = 0; i < messages.size(); i++) {
      if (!isForMemory(partition, messages.get(i))) {
        return false;
      }
      cost += messages.get(i).memoryBytes();
    }
    if (!services.takeMemory(cost)) {
      return false;
    }
    boolean accepted = partition.appender().appendAtOnce(messages, cost);
    if (!accepted) {
      services.budget().release(cost);
    }
    return accepted;
  }

  private boolean isForMemory(Partition partition, Message message) {
    return partition.droppable(message)
        && !message.isDelayed()
        && message.headers().getOrNull(Message.DEDUP_ID) == null
        && !Publication.isRestricted(message)
        && !Publication.asksToRetain(message)
        && rules.sizeLimit().allows(message)
        && !rules.shuttingDown().getAsBoolean();
  }

  /** Publishes messages as a unit, in a partition that {@link #partition} has named. */
  public void publish(Partition partition, Publication publication, PublishListener listener) {
    Publication open = publication.fromPublisher();
    // Dead letters were accepted once, and the broker has added headers since.
    if (!hasDeadLetters() && Admission.refuseTooLarge(rules.sizeLimit(), open, listener)) {
      return;
    }
    publishChecked(partition, open, listener);
  }

  private void publishChecked(Partition partition, Publication open, PublishListener listener) {
    PublishListener admitted = Admission.admit(rules, open, listener);
    if (admitted != null && open.asksToRetain()) {
      Admission.retain(rules, partition, open, admitted);
    } else if (admitted != null) {
      deduplicate(partition, open, admitted);
    }
  }

  void deduplicate(Partition partition, Publication publication, PublishListener listener) {
    if (!rules.dedup().appliesTo(this, publication)) {
      store(partition, publication, listener);
    } else if (origin == TopicOrigin.DECLARED
        || partition.unlessClosed(() -> gotDedupId(services.millis()))) {
      rules.dedup().publish(partition, publication, listener);
    } else {
      forward(publication, listener);
    }
  }

  /** Notes that it has a deduplication id from that time on, in milliseconds since 1970. */
  public void gotDedupId(long millis) {
    dedupMillis = Math.max(dedupMillis, millis);
  }

  /** Hands a publication that came too late for this topic to the next one of its name. */
  void forward(Publication publication, PublishListener listener) {
    Partition partition;
    try {
      BrokerTopic next = rules.successor().apply(name);
      partition = next.partition(publication.messages().get(0), publication.routing());
    } catch (BlipException e) {
      listener.refused(e.code(), String.valueOf(e.getMessage()));
      return;
    }
    partition.topic().deduplicate(partition, publication, listener);
  }

  /**
   * Publishes what the broker itself made, which may restrict who gets it, repeat an id, and exceed
   * the size limit.
   */
  public void publishOwn(Publication publication, PublishListener listener) {
    publishOwn(
        partition(publication.messages().get(0), publication.routing()), publication, listener);
  }

  /** Does the same in a partition that {@link #partition} has named. */
  public void publishOwn(Partition partition, Publication publication, PublishListener listener) {
    PublishListener admitted = Admission.admit(rules, publication, listener);
    if (admitted != null) {
      store(partition, publication, admitted);
    }
  }

  /** Publishes a schedule's message, whose size was checked before the broker added headers. */
  public void publishScheduled(Publication publication, PublishListener listener) {
    Publication open = publication.fromPublisher();
    publishChecked(partition(open.messages().getFirst(), open.routing()), open, listener);
  }

  void store(Partition partition, Publication publication, PublishListener listener) {
    if (!publication.messages().get(0).isDelayed()) {
      partition.appender().publish(publication, listener);
    } else if (partition.unlessClosed(delayed::begin)) {
      rules.delayed().publish(partition, publication, delayed.ending(listener));
    } else {
      forward(publication, listener);
    }
  }

  DelayedCount delayedCount() {
    return delayed;
  }

  /** Whether a delayed message or a deduplication id keeps it from going by itself. */
  boolean isHeld() {
    return !delayed.isNone() || (dedupMillis != 0 && rules.dedup().isLive(dedupMillis));
  }

  /**
   * The partition that a message goes to.
   *
   * @throws BlipException.InvalidRequest if the routing names one that does not exist
   */
  public Partition partition(Message message, Routing routing) {
    int count = partitions.size();
    if (count == 1 && !(routing instanceof Routing.ToPartition)) {
      return partitions.get(0);
    }
    int index =
        switch (routing) {
          case Routing.ByKey ignored -> {
            String key = message.keyOrNull();
            yield key == null ? nextInTurn() : Routing.partitionOf(key, count);
          }
          case Routing.RoundRobin ignored -> nextInTurn();
          case Routing.Random ignored -> services.environment().random().nextInt(count);
          case Routing.ToPartition to -> checked(to.partition());
        };
    return partitions.get(index);
  }

  private int checked(int partition) {
    if (partition >= partitions.size()) {
      throw new BlipException.InvalidRequest(
          "topic "
              + name
              + " has no partition "
              + partition
              + "; use 0 to "
              + (partitions.size() - 1));
    }
    return partition;
  }

  private int nextInTurn() {
    return Math.floorMod(roundRobin.getAndIncrement(), partitions.size());
  }

  /** Whether its messages are those that subscriptions have given up on. */
  public boolean hasDeadLetters() {
    return name.startsWith(DEAD_LETTERS);
  }

  /** What the topic keeps: its own retention, or the broker's default. */
  Retention retention() {
    return options
        .retention()
        .orElse(hasDeadLetters() ? rules.deadLetters() : rules.defaultRetention());
  }

  TopicRules.DeadLetterRetention deadLetterRetention() {
    return rules.deadLetterRetention();
  }

  boolean retentionConfigured() {
    return options.retention().isPresent() || hasDeadLetters();
  }

  /**
   * When a message's TTL is over that is published now; 0 for never.
   *
   * @param waitedNanos how long the broker has had it already
   */
  long deadlineNanos(Message message, long waitedNanos) {
    long ttl = ttlMillis(message);
    return ttl == 0 ? 0 : services.nanos() - waitedNanos + Math.min(ttl, FAR_MILLIS) * 1_000_000;
  }

  /** When a message's TTL is over that was published before a restart; 0 for never. */
  long recoveredDeadlineNanos(Message message) {
    long ttl = ttlMillis(message);
    if (ttl == 0) {
      return 0;
    }
    long age = ageMillis(message.createdMillis(), services.millis());
    return services.nanos() + Math.min(Math.max(0, ttl - age), FAR_MILLIS) * 1_000_000;
  }

  /**
   * Returns the age of a message of this topic. The broker's own timestamps stand still after the
   * clock was set back, so such a jump says nothing about their age.
   */
  long ageMillis(long createdMillis, long nowMillis) {
    long age = services.clock().ageMillis(createdMillis, nowMillis);
    return partitions.getFirst().stamps() == null
        ? age
        : Math.min(age, Math.max(0, nowMillis - createdMillis));
  }

  /** Returns a test for creation times that are more than an age ago. */
  LongPredicate olderThan(long ageMillis) {
    if (services.clock().isReplaying()) {
      return createdMillis -> false;
    }
    long now = services.millis();
    return createdMillis -> ageMillis(createdMillis, now) > ageMillis;
  }

  private static final long FAR_MILLIS = Duration.ofDays(36_500).toMillis();

  /** How long a message lives, by itself or by its topic; 0 for ever. */
  public long ttlMillis(Message message) {
    long ttl = message.ttlMillis();
    return ttl == 0 ? defaultTtlMillis : ttl;
  }

  private long ttlMillis(TopicOptions options) {
    long ttl = options.defaultTtl().toMillis();
    return ttl == 0 ? rules.defaultTtlMillis() : ttl;
  }

  /** Whether the TTL of a message is over that was published some time ago. */
  public boolean isExpired(Message message) {
    return expires(message) && recoveredDeadlineNanos(message) <= services.nanos();
  }

  /** Whether a message's TTL can be over some time. */
  public boolean expires(Message message) {
    return ttlMillis(message) != 0;
  }

  /**
   * Changes the settings that are named; under the registry lock.
   *
   * @return the record of it
   * @throws BlipException.InvalidRequest if a setting cannot be undone
   */
  public LogRecord.TopicAltered alter(TopicSettings changes) {
    TopicSettings changed = settings().with(changes);
    if (settings().brokerTimestamps() && !changed.brokerTimestamps()) {
      throw new BlipException.InvalidRequest(
          "the broker sets the timestamps of topic "
              + name
              + ", which cannot be undone; delete the topic and create it again");
    }
    apply(changed);
    return alter(options);
  }

  private void apply(TopicSettings changed) {
    settings = changed;
    if (changed.brokerTimestamps()) {
      partitions.forEach(Partition::stampNextMessage);
    }
  }

  /**
   * Changes what can be changed; the number of partitions can't. Under the registry lock.
   *
   * @return the record of it
   */
  public LogRecord.TopicAltered alter(TopicOptions changed) {
    if (changed.partitions() != partitions.size()) {
      throw new BlipException.InvalidRequest(
          "topic "
              + name
              + " has "
              + Plural.plain(partitions.size(), "partition")
              + ", which cannot be changed to "
              + changed.partitions());
    }
    options = changed;
    declare();
    defaultTtlMillis = ttlMillis(changed);
    partitions.forEach(Partition::retentionChanged);
    return new LogRecord.TopicAltered(id, changed, settings());
  }

  /**
   * From now on, each partition replaces the creation time of a message by the later of now and its
   * previous stamp, so that times never go back; see {@link Partition#stampedFrom}. The topic then
   * stays until it is deleted. Does not wait for the log; calling it again is cheap.
   *
   * @return this topic, or the next one of its name if this one has gone by itself
   */
  public BrokerTopic stampMessages() {
    for (Partition partition : partitions) {
      if (partition.stampedFrom() == Long.MAX_VALUE && !partition.startStamping()) {
        return rules.successor().apply(name).stampMessages();
      }
    }
    declare();
    return this;
  }

  /** Keeps it from going by itself. */
  void declare() {
    origin = TopicOrigin.DECLARED;
  }

  /**
   * Lets go of messages, for everybody who has still to read them; under the registry lock.
   *
   * @param before for each partition, the first offset that is left
   * @return the record of it
   */
  public LogRecord.TopicPurged purge(List<Long> before) {
    for (int i = 0; i < partitions.size(); i++) {
      partitions.get(i).purge(before.get(i));
    }
    return purged();
  }

  /** What of it was purged. */
  public LogRecord.TopicPurged purged() {
    return new LogRecord.TopicPurged(id, partitions.stream().map(Partition::purged).toList());
  }

  /** Takes over what the log says. */
  public void recover(LogRecord.TopicAltered record) {
    apply(record.settings());
    alter(record.options());
  }

  /** Takes over what the log says. */
  public void recover(LogRecord.TopicPurged record) {
    for (int i = 0; i < Math.min(partitions.size(), record.before().size()); i++) {
      partitions.get(i).recoverPurge(record.before().get(i));
    }
  }

  /** Ends everything that reads it or waits for it. */
  public void delete() {
    deleted = true;
    partitions.forEach(Partition::delete);
  }

  /** Applies retention and overflow policies, and gives back memory that nobody needs. */
  public void tend(MemoryPressure pressure) {
    partitions.forEach(partition -> partition.tend(pressure));
  }

  /** Lets history in the log go that is older than an age; 0 for none. */
  public void evictOlderThan(long ageMillis) {
    if (ageMillis > 0 && services.journaled()) {
      partitions.forEach(partition -> partition.eviction().evictOlderThan(ageMillis));
    }
  }

  /** What was delivered and what was not; made when there is something to count. */
  public TrafficCounters tally() {
    TrafficCounters made = trafficCounters;
    return made != null ? made : makeTally();
  }

  /** The same, if there is anything. */
  public Optional<TrafficCounters> counted() {
    return Optional.ofNullable(trafficCounters);
  }

  private synchronized TrafficCounters makeTally() {
    TrafficCounters made = trafficCounters;
    if (made == null) {
      made = new TrafficCounters(published(), services.nanos());
      trafficCounters = made;
    }
    return made;
  }

  /** To be called now and then, so that rates are of the last seconds. One message has none. */
  public void note() {
    if (trafficCounters != null || published() > 1) {
      tally().note(this::published, services.nanos());
    }
  }

  private long published() {
    long published = 0;
    for (Partition partition : partitions) {
      published += partition.count();
    }
    return published;
  }

  /** How many messages have come and gone in a second lately. */
  public double messagesPerSecond() {
    TrafficCounters counted = trafficCounters;
    if (counted == null) {
      return 0;
    }
    Rates rates = counted.rates(published(), services.nanos());
    return rates.publishedPerSecond() + rates.deliveredPerSecond();
  }

  /** How many of its messages are not visible yet. */
  public long delayed() {
    return delayed.waiting();
  }

  /** Messages published since the broker started, refused ones too. */
  public long publishedSinceStart() {
    long published = 0;
    for (Partition partition : partitions) {
      published += partition.published();
    }
    return published;
  }

  /** What the topic has done and holds. */
  public TopicStats stats(List<SubscriptionStats> subscriptions) {
    TrafficCounters counted = trafficCounters;
    return new TopicStats(
        name,
        options,
        partitions.stream().map(Partition::stats).toList(),
        publishers.count(),
        delayed(),
        counted == null ? DropStats.NONE : counted.drops(),
        counted == null ? Rates.NONE : counted.rates(published(), services.nanos()),
        subscriptions);
  }
}
