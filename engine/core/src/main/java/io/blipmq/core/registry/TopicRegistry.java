package io.blipmq.core.registry;

import io.blipmq.api.BlipException;
import io.blipmq.api.StartPosition;
import io.blipmq.api.TopicName;
import io.blipmq.api.TopicOptions;
import io.blipmq.api.TopicSettings;
import io.blipmq.api.internal.GuardedBy;
import io.blipmq.core.delivery.Subscription;
import io.blipmq.core.delivery.SubscriptionSettings;
import io.blipmq.core.port.LogRecord;
import io.blipmq.core.port.LogRecord.TopicOrigin;
import io.blipmq.core.port.Serials;
import io.blipmq.core.topic.BrokerTopic;
import io.blipmq.core.topic.DelayStore;
import io.blipmq.core.topic.EngineServices;
import io.blipmq.core.topic.MemoryBudget;
import io.blipmq.core.topic.Partition;
import io.blipmq.core.topic.PatternScan;
import io.blipmq.core.topic.TopicEntry;
import io.blipmq.core.topic.TopicRow;
import io.blipmq.core.topic.TopicRules;
import java.util.Arrays;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.Objects;
import java.util.Optional;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ConcurrentSkipListMap;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Consumer;
import java.util.function.Supplier;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

// style: a topic moves between these maps and the rows, so one class changes both
/**
 * The topics of a broker by name. A lookup of an awake topic takes no lock; creating and deleting
 * require the registry lock.
 *
 * <p>A {@link TopicRow} wakes when it is requested as a {@link BrokerTopic}, which takes that lock
 * too. The methods that return a {@link TopicEntry} wake nothing.
 */
public final class TopicRegistry {
  /** The memory of an empty partition, including its share of the topic, in bytes. */
  static final long PARTITION_BYTES = 1_024;

  /** The prefix of system topics. */
  public static final String SYSTEM = "$SYS/";

  private final AtomicInteger system = new AtomicInteger();
  private final Map<String, BrokerTopic> awake = new ConcurrentHashMap<>();
  private final Map<String, BrokerTopic> withRetention = new ConcurrentHashMap<>();
  private final NavigableMap<String, BrokerTopic> sorted = new ConcurrentSkipListMap<>();
  private final Map<Integer, BrokerTopic> byId = new ConcurrentHashMap<>();

  /**
   * A topic changes its form under this table's monitor, so a lookup under it finds exactly one.
   */
  private final RowTable rows;

  private final RestingTopics resting;
  private final RowReaders rowReaders;
  private final RowExpiry rowExpiry;
  private final OffsetFloors floors = new OffsetFloors();
  private final Registry registry;
  private final EngineServices services;
  private final Optional<RetryingLog> log;
  private final TopicRules rules;
  private final Epochs epochs;
  private final Numbering numbering;

  /** Whether a topic has ever rested. Until then, a lookup need not search the rows. */
  private volatile boolean hasRested;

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
    this.rows = new RowTable(services.budget().state());
    this.resting = new RestingTopics(registry, this);
    this.rowReaders = new RowReaders(registry, this);
    this.rowExpiry = new RowExpiry(registry, this);
  }

  /** Returns a topic, and wakes it if it rests. It then stays awake for a while. */
  public @Nullable BrokerTopic find(String name) {
    BrokerTopic topic = findToPublish(name);
    if (topic != null) {
      topic.noteLookup();
    }
    return topic;
  }

  /** Like {@link #find}, for a publisher, whose messages reach the topic even if it rests again. */
  @Nullable BrokerTopic findToPublish(String name) {
    return switch (entry(name)) {
      case null -> null;
      case BrokerTopic topic -> topic;
      case TopicRow row ->
          registry.<@Nullable BrokerTopic>locked(() -> woken(() -> entry(name), true));
    };
  }

  /**
   * Wakes a topic if it rests. Waking must be possible when the memory for state is full, because
   * only then can the topic be read or deleted. The overdraft is bounded, because the topic may
   * never rest again.
   */
  private @Nullable BrokerTopic woken(Supplier<@Nullable TopicEntry> lookup, boolean mayRefuse) {
    registry.expiry().makeRoom();
    return switch (lookup.get()) {
      case null -> null;
      case BrokerTopic topic -> topic;
      case TopicRow row -> {
        if (mayRefuse && !services.budget().state().hasRoomToWake()) {
          services.budget().state().check(PARTITION_BYTES, "topic " + row.name());
        }
        yield resting.wake(row, null, false);
      }
    };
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
    if (topic != null || !hasRested) {
      return topic;
    }
    synchronized (rows) {
      topic = awake.get(name);
      return topic != null ? topic : rows.get(name);
    }
  }

  public @Nullable TopicEntry entry(int id) {
    BrokerTopic topic = byId.get(id);
    if (topic != null || !hasRested) {
      return topic;
    }
    synchronized (rows) {
      topic = byId.get(id);
      return topic != null ? topic : rows.get(id);
    }
  }

  /** Returns the topic of that name, unless it rests. */
  public Optional<BrokerTopic> awake(String name) {
    return Optional.ofNullable(awake.get(name));
  }

  /** Returns the topics that are awake. */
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
    String first = after.compareTo(prefix) >= 0 ? after + '\0' : prefix;
    return Stream.iterate(
            ceiling(first),
            entry -> entry != null && entry.name().startsWith(prefix),
            entry -> ceiling(Objects.requireNonNull(entry).name() + '\0'))
        .map(Objects::requireNonNull);
  }

  private @Nullable TopicEntry ceiling(String name) {
    synchronized (rows) {
      Map.Entry<String, BrokerTopic> topic = sorted.ceilingEntry(name);
      TopicRow row = rows.ceiling(name);
      return topic == null || (row != null && row.name().compareTo(topic.getKey()) < 0)
          ? row
          : topic.getValue();
    }
  }

  /** Returns the awake topics with a prefix, ordered by name. */
  public Stream<BrokerTopic> awakeWithPrefix(String prefix) {
    return sorted.tailMap(prefix, true).values().stream()
        .takeWhile(topic -> topic.name().startsWith(prefix));
  }

  /** Returns the numbers of all topics. Requires the registry lock. */
  public int[] ids() {
    return IntStream.concat(
            sorted.values().stream().mapToInt(BrokerTopic::id), Arrays.stream(rows.ids()))
        .toArray();
  }

  int size() {
    synchronized (rows) {
      return byId.size() + rows.size();
    }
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

  /** Returns the topic of a name, or the awake topics that a pattern matches. */
  List<BrokerTopic> readBy(String pattern) {
    if (TopicName.isPattern(pattern)) {
      return PatternScan.matching(sorted, pattern, "").map(Map.Entry::getValue).toList();
    }
    BrokerTopic topic = find(pattern);
    return topic == null ? List.of() : List.of(topic);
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
    switch (entry(id)) {
      case null -> {}
      case TopicRow row -> row.checkpoint(log);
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
    long serial = numbering.topics().next(id -> byId.containsKey(id) || rows.has(id));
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
    open(topic, matches, readers, new StartPosition.Earliest(), () -> put(topic, true));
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
      StartPosition start,
      Runnable put) {
    matches.add(topic).forEach(member -> follow(member, topic, start));
    readers.forEach(reader -> follow(reader, topic, start));
    put.run();
    readers.forEach(reader -> tails().widen(reader, topic.name()));
    if (!topic.indexes().isEmpty()) {
      registry.passiveReaders().makeRoomForState();
    }
  }

  /** Adds a topic to a reader, or ends a passive one if there is no memory to lend it. */
  private void follow(Subscription reader, BrokerTopic topic, StartPosition start) {
    if (reader.identity().passive() && services.budget().state().isOverdrawn()) {
      registry.passiveReaders().evict(reader);
    } else if (start instanceof StartPosition.Earliest) {
      reader.addNewTopic(topic);
    } else {
      reader.addTopic(topic, start);
    }
  }

  private static long bytes(String name, int partitions) {
    return partitions * PARTITION_BYTES + MemoryBudget.textBytes(name);
  }

  private static long bytes(BrokerTopic topic) {
    return bytes(topic.name(), topic.partitions().size());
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

  // ---- resting topics, under the registry lock

  public RestingTopics resting() {
    return resting;
  }

  public RowReaders rowReaders() {
    return rowReaders;
  }

  RowTable rows() {
    return rows;
  }

  RowExpiry rowExpiry() {
    return rowExpiry;
  }

  /** Replaces a closed topic with its row. */
  void rest(BrokerTopic topic, TopicRow row) {
    tails().remove(topic);
    if (topic.partitions().getFirst().droppable() > 0) {
      epochs.opening().removing(topic, true);
      epochs.leftMemory(topic);
    }
    hasRested = true;
    TopicRow dated = rowExpiry.add(row);
    synchronized (rows) {
      rows.put(null, dated);
      remove(topic);
    }
    topic.delete();
    services.reads().shared().forget(topic.partitions().getFirst());
    registry.expiry().rested(dated);
  }

  void replace(TopicRow before, TopicRow after) {
    rowExpiry.remove(before);
    rows.put(before, rowExpiry.add(after));
  }

  /** Returns a row's topic, which has no readers and cannot be found yet. */
  BrokerTopic topicOf(TopicRow row) {
    var topic = new BrokerTopic(row.created(), rules);
    topic.partitions().getFirst().recovery().wake(row);
    return topic;
  }

  /** Replaces a row with its topic. Subscribers without a name receive only new messages. */
  void woke(BrokerTopic topic, TopicRow row, boolean young) {
    rowExpiry.remove(row);
    List<Subscription> unnamed =
        registry.subscriptions().readingWithCursors(topic.name()).stream()
            .filter(one -> !one.named())
            .toList();
    open(
        topic,
        tails().matches(topic.name()),
        unnamed,
        new StartPosition.Latest(),
        () -> {
          synchronized (rows) {
            put(topic, young);
            rows.remove(row);
          }
        });
  }

  /** Whether the named topic exists, has messages and has no reader. */
  boolean awaitsReader(String name) {
    return switch (entry(name)) {
      case null -> false;
      case TopicRow row -> row.positions().isEmpty();
      case BrokerTopic topic ->
          !topic.isSubscribed()
              && topic.partitions().stream().anyMatch(one -> one.firstKept() < one.visible());
    };
  }

  // ---- recovery

  public BrokerTopic recover(LogRecord.TopicCreated record) {
    BrokerTopic topic = new BrokerTopic(record, rules);
    numbering.topics().reach(record.serial());
    put(topic, true);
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
    return Optional.ofNullable(
        switch (entry(id)) {
          case null -> null;
          case BrokerTopic topic -> topic;
          case TopicRow row ->
              registry.<@Nullable BrokerTopic>locked(() -> woken(() -> entry(id), false));
        });
  }

  /** Counts the topics that deduplication ids keep, awake or resting. */
  public int countWithIds() {
    return (int) all().stream().filter(BrokerTopic::hasLiveDedupIds).count() + rowExpiry.withIds();
  }

  /** Returns a partition by its topic's id and its index. */
  public Optional<Partition> partition(int topic, int index) {
    return byId(topic)
        .filter(found -> index >= 0 && index < found.partitions().size())
        .map(found -> found.partitions().get(index));
  }

  public void remove(TopicEntry entry) {
    switch (entry) {
      case BrokerTopic topic -> remove(topic);
      case TopicRow row -> {
        rowReaders.deleted(row);
        rowExpiry.remove(row);
        rows.remove(row);
      }
    }
  }

  private void put(BrokerTopic topic, boolean young) {
    services.budget().state().take(bytes(topic));
    system.addAndGet(topic.name().startsWith(SYSTEM) ? 1 : 0);
    byId.put(topic.id(), topic);
    sorted.put(topic.name(), topic);
    awake.put(topic.name(), topic);
    noteRetention(topic);
    registry.expiry().watch(topic, young);
  }

  private void remove(BrokerTopic topic) {
    sorted.remove(topic.name());
    byId.remove(topic.id());
    synchronized (this) {
      awake.remove(topic.name());
      publishedToGone += topic.publishedSinceStart();
    }
    withRetention.remove(topic.name(), topic);
    registry.expiry().unwatch(topic);
    system.addAndGet(topic.name().startsWith(SYSTEM) ? -1 : 0);
    services.budget().state().take(-bytes(topic));
  }

  public DelayStore delayed() {
    return rules.delayed();
  }
}
