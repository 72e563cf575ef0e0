package io.blipmq.core.registry;

import io.blipmq.api.BlipException;
import io.blipmq.api.StartPosition;
import io.blipmq.api.TopicName;
import io.blipmq.api.TopicOptions;
import io.blipmq.api.TopicSettings;
import io.blipmq.api.internal.GuardedBy;
import io.blipmq.api.internal.Plural;
import io.blipmq.core.delivery.Subscription;
import io.blipmq.core.delivery.SubscriptionSettings;
import io.blipmq.core.port.LogRecord;
import io.blipmq.core.port.LogRecord.TopicOrigin;
import io.blipmq.core.port.Serials;
import io.blipmq.core.topic.BrokerTopic;
import io.blipmq.core.topic.DelayStore;
import io.blipmq.core.topic.DormantTopic;
import io.blipmq.core.topic.EngineServices;
import io.blipmq.core.topic.MemoryBudget;
import io.blipmq.core.topic.Partition;
import io.blipmq.core.topic.PatternScan;
import io.blipmq.core.topic.TopicEntry;
import io.blipmq.core.topic.TopicRules;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.Optional;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ConcurrentSkipListMap;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Consumer;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * The topics of a broker by name. A lookup takes no lock; creating and deleting require the
 * registry lock.
 *
 * <p>A {@link DormantTopic} wakes when it is requested as a {@link BrokerTopic}, which takes that
 * lock too. The methods that return a {@link TopicEntry} wake nothing.
 */
public final class TopicRegistry {
  /** The memory of an empty partition, including its share of the topic, in bytes. */
  private static final long PARTITION_BYTES = 1_024;

  /** The memory of a dormant topic without its name, in this registry and the log together. */
  private static final long DORMANT_BYTES = 232;

  /** The prefix of system topics. */
  public static final String SYSTEM = "$SYS/";

  private final AtomicInteger system = new AtomicInteger();
  private final Map<String, BrokerTopic> awake = new ConcurrentHashMap<>();
  private final Map<String, BrokerTopic> withRetention = new ConcurrentHashMap<>();
  private final NavigableMap<String, TopicEntry> sorted = new ConcurrentSkipListMap<>();
  private final Map<Integer, TopicEntry> byId = new ConcurrentHashMap<>();
  private final OffsetFloors floors = new OffsetFloors();
  private final Registry registry;
  private final EngineServices services;
  private final Optional<RetryingLog> log;
  private final TopicRules rules;
  private final Epochs epochs;
  private final Numbering numbering;

  /** Whether a topic has ever become dormant. Until then, a lookup needs no sorted search. */
  private volatile boolean hasSlept;

  /** The number of messages published to deleted topics. Guarded by this, as is topic removal. */
  @GuardedBy("this")
  private long publishedToGone;

  TopicRegistry(Registry registry, Optional<RetryingLog> log, TopicRules rules) {
    this.registry = registry;
    this.services = rules.services();
    this.log = log;
    this.rules = rules;
    this.epochs = new Epochs(registry);
    this.numbering = new Numbering();
  }

  public @Nullable BrokerTopic find(String name) {
    BrokerTopic topic = awake.get(name);
    if (topic != null || !hasSlept || !sorted.containsKey(name)) {
      return topic;
    }
    return registry.locked(() -> woken(refuseIfOverdrawn(sorted.get(name)))).orElse(null);
  }

  /**
   * Refuses to wake a dormant topic if state exceeds its limit plus the overdraft. Waking must be
   * possible when the memory for state is full, because only then can the topic be read or deleted.
   * The overdraft is bounded, because the topic may never become dormant again.
   */
  private @Nullable TopicEntry refuseIfOverdrawn(@Nullable TopicEntry entry) {
    MemoryBudget budget = services.budget();
    if (entry instanceof DormantTopic
        && budget.state().usedBytes() > budget.state().overdraftBytes()) {
      budget.state().check(PARTITION_BYTES, "topic " + entry.name());
    }
    return entry;
  }

  public BrokerTopic require(String name) {
    BrokerTopic topic = find(name);
    if (topic == null) {
      throw new BlipException.TopicNotFound("there is no topic " + name);
    }
    return topic;
  }

  public @Nullable TopicEntry entry(String name) {
    BrokerTopic topic = awake.get(name);
    return topic != null || !hasSlept ? topic : sorted.get(name);
  }

  public @Nullable TopicEntry entry(int id) {
    return byId.get(id);
  }

  /** Returns the topic of that name, unless it is dormant. */
  public Optional<BrokerTopic> awake(String name) {
    return Optional.ofNullable(awake.get(name));
  }

  /** Returns all topics except the dormant ones. */
  public Collection<BrokerTopic> all() {
    return awake.values();
  }

  /** Returns the topics that have a retention of their own. */
  Collection<BrokerTopic> withRetention() {
    return withRetention.values();
  }

  private void noteRetention(BrokerTopic topic) {
    if (topic.retentionConfigured() && !topic.deleted()) {
      withRetention.put(topic.name(), topic);
    } else {
      withRetention.remove(topic.name(), topic);
    }
  }

  /** Returns the topics with a prefix that come after a name, ordered by name. */
  public Stream<TopicEntry> entries(String prefix, String after) {
    boolean behind = after.compareTo(prefix) >= 0;
    return sorted.tailMap(behind ? after : prefix, !behind).values().stream()
        .takeWhile(entry -> entry.name().startsWith(prefix));
  }

  int size() {
    return byId.size();
  }

  /** Returns the number of topics, without the system topics. */
  public int count() {
    return size() - system.get();
  }

  /** Returns the messages published since the start, including those to deleted topics. */
  public synchronized long published() {
    long published = publishedToGone;
    for (BrokerTopic topic : all()) {
      published += topic.publishedSinceStart();
    }
    return published;
  }

  /**
   * Returns the topics that a name or pattern matches. A pattern skips dormant topics: call {@link
   * #wake(String)} first if their messages matter.
   */
  List<BrokerTopic> readBy(String pattern) {
    if (TopicName.isPattern(pattern)) {
      return matching(pattern, BrokerTopic.class);
    }
    BrokerTopic topic = find(pattern);
    return topic == null ? List.of() : List.of(topic);
  }

  private <T extends TopicEntry> List<T> matching(String pattern, Class<T> type) {
    return PatternScan.matching(sorted, pattern, "")
        .map(Map.Entry::getValue)
        .filter(type::isInstance)
        .map(type::cast)
        .toList();
  }

  /** Returns the default settings of a topic's subscriptions; for a pattern, the broker's. */
  public SubscriptionSettings settings(String pattern, SubscriptionSettings defaults) {
    BrokerTopic topic = awake.get(pattern);
    return topic == null ? defaults : defaults.with(topic.options());
  }

  public Numbering numbering() {
    return numbering;
  }

  public TopicExpiry expiry() {
    return registry.expiry();
  }

  public Epochs epochs() {
    return epochs;
  }

  public OffsetFloors floors() {
    return floors;
  }

  /** Appends a topic and its state, unless it has been deleted. Requires the registry lock. */
  public void checkpoint(int id, Consumer<LogRecord> log) {
    switch (byId.get(id)) {
      case null -> {}
      case DormantTopic dormant -> {
        log.accept(dormant.created());
        log.accept(dormant.state());
      }
      case BrokerTopic topic -> {
        log.accept(topic.created());
        topic.partitions().forEach(partition -> partition.recovery().checkpoint(log));
        if (topic.wasPurged()) {
          log.accept(topic.purged());
        }
      }
    }
  }

  /**
   * Creates a topic, and adds it to the subscriptions that match it. Requires the registry lock.
   *
   * @throws BlipException.QueueFull if the memory limit leaves no room for another topic
   * @throws BlipException.StorageFull if an earlier change of topics or subscriptions still awaits
   *     a retry; {@code StorageFailed} is possible too
   */
  BrokerTopic create(String name, TopicOptions options, TopicOrigin origin) {
    TopicName.check(name);
    log.ifPresent(RetryingLog::refuseIfOwed);
    long serial = numbering.topics().next(byId::containsKey);
    Collection<Subscription> readers = registry.subscriptions().readingWithCursors(name);
    TailRegistry.Matches matches = tails().matches(name);
    long cursors = 0;
    for (Subscription reader : readers) {
      cursors += reader.identity().passive() ? 0 : options.partitions();
    }
    services
        .budget()
        .state()
        .checkContent(
            bytes(name, options.partitions())
                + cursors * Subscription.CURSOR_BYTES
                + matches.bytesToAdd(options),
            "topic " + name);
    int lap = Serials.lap(serial);
    long firstOffset =
        lap == 0
            ? floors.of(name, origin == TopicOrigin.DECLARED)
            : Math.max(floors.of(name, false), numbering.freshOffset());
    numbering.topics().reach(serial);
    var created =
        new LogRecord.TopicCreated(Serials.number(serial), name, options, origin, firstOffset, 0)
            .inLap(lap);
    BrokerTopic topic = new BrokerTopic(created, rules);
    record(topic, created);
    open(topic, matches, readers, new StartPosition.Earliest());
    return topic;
  }

  private TailRegistry tails() {
    return registry.subscriptions().tails();
  }

  /** Adds a topic to its tails and readers, and then lets publishers find it. */
  private void open(
      BrokerTopic topic,
      TailRegistry.Matches matches,
      Collection<Subscription> readers,
      StartPosition start) {
    matches.add(topic).forEach(member -> follow(member, topic, start));
    readers.forEach(reader -> follow(reader, topic, start));
    put(topic);
    readers.forEach(reader -> tails().widen(reader, topic.name()));
    if (!topic.indexes().isEmpty()) {
      registry.passiveReaders().makeRoomForState();
    }
  }

  /** Adds a topic to a reader, or ends a passive one if there is no memory to lend it. */
  private void follow(Subscription reader, BrokerTopic topic, StartPosition start) {
    if (reader.identity().passive() && services.budget().state().isOverdrawn()) {
      registry.passiveReaders().evict(reader);
    } else {
      reader.addTopic(topic, start);
    }
  }

  private static long bytes(String name, int partitions) {
    return partitions * PARTITION_BYTES + MemoryBudget.textBytes(name);
  }

  private static long bytes(TopicEntry entry) {
    return switch (entry) {
      case BrokerTopic topic -> bytes(topic.name(), topic.partitions().size());
      case DormantTopic dormant -> DORMANT_BYTES + MemoryBudget.textBytes(dormant.name());
    };
  }

  /**
   * Changes a topic's options, and exempts it from automatic deletion. Requires the registry lock.
   */
  public void alter(BrokerTopic topic, TopicOptions wanted) {
    TopicOptions options = StreamRetention.applied(topic, wanted);
    tails().altering(topic, options);
    record(topic, topic.alter(options));
    noteRetention(topic);
  }

  /**
   * Changes a topic's settings, and exempts it from automatic deletion. Requires the registry lock.
   */
  public void alter(BrokerTopic topic, TopicSettings changes) {
    record(topic, topic.alter(changes));
  }

  /** Deletes a topic's messages before these offsets. Requires the registry lock. */
  public void purge(BrokerTopic topic, List<Long> before) {
    record(topic, topic.purge(before));
  }

  /** Deletes a topic. Under the registry lock. */
  public void delete(BrokerTopic topic) {
    retire(topic, 0);
  }

  /**
   * Deletes a topic, and notes the offset at which a new topic with its name continues. Requires
   * the registry lock.
   */
  void retire(TopicEntry entry, long nextOffset) {
    epochs.opening().removing(entry, false);
    if (entry instanceof BrokerTopic topic) {
      tails().remove(topic);
    }
    floors.raise(entry.name(), nextOffset);
    remove(entry);
    record(entry, new LogRecord.TopicDeleted(entry.id(), nextOffset));
    if (entry instanceof BrokerTopic topic) {
      topic.delete();
      rules.delayed().topicDeleted(topic);
    }
    numbering.retireOffsets(entry.endOffset());
    numbering.topics().avoid(entry.id());
    epochs.deleted(entry);
  }

  private void record(TopicEntry topic, LogRecord change) {
    log.ifPresent(state -> state.appendState(RetryingLog.Subject.topic(topic.name()), change));
  }

  // ---- dormant topics, under the registry lock

  /** Replaces a closed topic with its dormant form. */
  void sleep(BrokerTopic topic, DormantTopic dormant) {
    tails().remove(topic);
    epochs.opening().removing(topic, true);
    epochs.leftMemory(topic);
    hasSlept = true;
    put(dormant);
    topic.delete();
  }

  /** Refuses a subscription if there is no memory to wake the topics that it would read. */
  void checkWake(String pattern) {
    int count = size() == awake.size() ? 0 : matching(pattern, DormantTopic.class).size();
    if (count > 0) {
      long bytes = count * (PARTITION_BYTES - DORMANT_BYTES + Subscription.CURSOR_BYTES);
      services
          .budget()
          .state()
          .check(bytes, "the " + Plural.plain(count, "unread topic") + " of " + pattern);
    }
  }

  /** Whether the named topic exists, has messages and has no reader. */
  boolean awaitsReader(String name) {
    TopicEntry entry = sorted.get(name);
    return entry instanceof BrokerTopic topic
        ? !topic.isSubscribed()
            && topic.partitions().stream().anyMatch(one -> one.firstKept() < one.visible())
        : entry != null;
  }

  /** Wakes the topics that a name or pattern matches. */
  public void wake(String pattern) {
    if (size() > awake.size()) {
      matching(pattern, DormantTopic.class).forEach(this::wake);
    }
  }

  private Optional<BrokerTopic> woken(@Nullable TopicEntry entry) {
    return switch (entry) {
      case null -> Optional.empty();
      case BrokerTopic topic -> Optional.of(topic);
      case DormantTopic dormant -> {
        registry.expiry().makeRoom();
        yield byId.get(dormant.id()) instanceof DormantTopic still
            ? Optional.of(wake(still))
            : woken(byId.get(dormant.id()));
      }
    };
  }

  /** Wakes a dormant topic. Existing subscriptions that match it receive only new messages. */
  private BrokerTopic wake(DormantTopic dormant) {
    BrokerTopic topic = new BrokerTopic(dormant.created(), rules);
    Partition partition = topic.partitions().getFirst();
    partition.recover(dormant.state());
    partition.arrivals().woken(dormant);
    open(
        topic,
        tails().matches(topic.name()),
        registry.subscriptions().readingWithCursors(topic.name()),
        new StartPosition.Latest());
    return topic;
  }

  // ---- recovery

  public BrokerTopic recover(LogRecord.TopicCreated record) {
    BrokerTopic topic = new BrokerTopic(record, rules);
    numbering.topics().reach(record.serial());
    put(topic);
    return topic;
  }

  /** Replays a change of options and settings. */
  public void recover(LogRecord.TopicAltered record) {
    byId(record.topic())
        .ifPresent(topic -> {
          topic.recover(record);
          noteRetention(topic);
        });
  }

  public Optional<BrokerTopic> byId(int id) {
    return byId.get(id) instanceof BrokerTopic topic
        ? Optional.of(topic)
        : registry.locked(() -> woken(byId.get(id)));
  }

  /** Returns a partition by its topic's id and its index. */
  public Optional<Partition> partition(int topic, int index) {
    return byId(topic)
        .filter(found -> index >= 0 && index < found.partitions().size())
        .map(found -> found.partitions().get(index));
  }

  public void remove(TopicEntry entry) {
    sorted.remove(entry.name());
    byId.remove(entry.id());
    forget(entry);
  }

  /** Adds a topic, or swaps its awake and dormant forms; a lookup by id always finds one form. */
  private void put(TopicEntry entry) {
    services.budget().state().take(bytes(entry));
    system.addAndGet(entry.name().startsWith(SYSTEM) ? 1 : 0);
    TopicEntry before = byId.put(entry.id(), entry);
    sorted.put(entry.name(), entry);
    if (before != null) {
      forget(before);
    }
    if (entry instanceof BrokerTopic topic) {
      awake.put(topic.name(), topic);
      noteRetention(topic);
      registry.expiry().watch(topic);
    }
  }

  private void forget(TopicEntry entry) {
    if (entry instanceof BrokerTopic topic) {
      synchronized (this) {
        awake.remove(topic.name());
        publishedToGone += topic.publishedSinceStart();
      }
      withRetention.remove(topic.name(), topic);
      registry.expiry().unwatch(topic);
    }
    system.addAndGet(entry.name().startsWith(SYSTEM) ? -1 : 0);
    services.budget().state().take(-bytes(entry));
  }

  public DelayStore delayed() {
    return rules.delayed();
  }
}
