package io.blipmq.core;

import io.blipmq.api.BlipException;
import io.blipmq.api.BrokerStats;
import io.blipmq.api.Durability;
import io.blipmq.api.Retention;
import io.blipmq.api.Schedules;
import io.blipmq.api.SubscribeOptions;
import io.blipmq.api.TopicName;
import io.blipmq.api.TopicOptions;
import io.blipmq.api.TopicStats;
import io.blipmq.api.internal.MistakeLog;
import io.blipmq.api.internal.Supervisor;
import io.blipmq.core.access.BrokerAccess;
import io.blipmq.core.access.ProtocolState;
import io.blipmq.core.access.SubscribeCheck;
import io.blipmq.core.admin.Administration;
import io.blipmq.core.admin.Caller;
import io.blipmq.core.admin.TopicListing;
import io.blipmq.core.admin.TopicSummaries;
import io.blipmq.core.delivery.ConsumerState;
import io.blipmq.core.delivery.Subscription;
import io.blipmq.core.delivery.TotalLag;
import io.blipmq.core.explain.EngineView;
import io.blipmq.core.explain.Explainer;
import io.blipmq.core.explain.NameCheck;
import io.blipmq.core.explain.ScheduleCheck;
import io.blipmq.core.explain.UnreadTopicCheck;
import io.blipmq.core.port.Environment;
import io.blipmq.core.port.Heartbeat;
import io.blipmq.core.port.LogStats;
import io.blipmq.core.port.MessageLog;
import io.blipmq.core.port.RecordedListener;
import io.blipmq.core.registry.Epochs;
import io.blipmq.core.registry.LoneStart;
import io.blipmq.core.registry.MemoryStats;
import io.blipmq.core.registry.PendingDeadLetters;
import io.blipmq.core.registry.Registry;
import io.blipmq.core.registry.RegistryConfig;
import io.blipmq.core.registry.RetryingLog;
import io.blipmq.core.registry.StreamRetention;
import io.blipmq.core.registry.SubscriptionRegistry;
import io.blipmq.core.registry.TopicRegistry;
import io.blipmq.core.registry.recovery.Checkpoint;
import io.blipmq.core.registry.recovery.EngineNeeds;
import io.blipmq.core.registry.recovery.Recovery;
import io.blipmq.core.runtime.EngineClock;
import io.blipmq.core.runtime.Timeout;
import io.blipmq.core.runtime.TimerThread;
import io.blipmq.core.topic.BrokerTopic;
import io.blipmq.core.topic.DeletedResults;
import io.blipmq.core.topic.EngineServices;
import io.blipmq.core.topic.HistoryBudget;
import io.blipmq.core.topic.HistoryRing;
import io.blipmq.core.topic.LogReads;
import io.blipmq.core.topic.LogRoom;
import io.blipmq.core.topic.SizeLimit;
import io.blipmq.core.topic.TopicEntry;
import io.blipmq.core.topic.TopicObservers;
import io.blipmq.core.topic.TrafficCounters;
import io.blipmq.core.topic.UnwrittenResults;
import io.blipmq.core.topic.arrival.ArrivalClock;
import io.blipmq.core.topic.memory.MemoryBudget;
import io.blipmq.core.topic.memory.PageBudget;
import io.blipmq.core.topic.memory.Reclaimer;
import io.blipmq.core.topic.memory.Share;
import io.blipmq.core.topic.schedule.Scheduler;
import io.blipmq.core.topic.table.ExpiryRow;
import io.blipmq.core.topic.table.RetainedStore;
import io.blipmq.core.topic.table.Table;
import io.blipmq.core.topic.table.Tables;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.atomic.AtomicReference;
import java.util.concurrent.locks.LockSupport;
import java.util.function.LongConsumer;
import java.util.function.Predicate;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

// style: the protocols' single entry point to the engine; other classes do the work
/**
 * The engine: topics, subscriptions and messages, independent of any protocol. Any thread; only
 * {@link #open} and {@link #close} wait for the disk.
 */
public final class Broker implements AutoCloseable {
  /** The most history that a partition keeps in memory, unless it has its own retention. */
  private static final long MAX_HISTORY_BYTES = 4 << 20;

  private static final Duration CHECKPOINT_PATIENCE = Duration.ofSeconds(20);

  /** Closing the broker writes a checkpoint if the log has grown this much since the last one. */
  private static final long WORTH_A_CHECKPOINT = 4 << 20;

  private final EngineServices services;
  private final TimerThread timers;
  private final Registry registry;
  private final MistakeLog mistakes = new MistakeLog();
  private final TopicRegistry topics;
  private final SubscriptionRegistry subscriptions;
  private final Administration admin;
  private final Maintenance maintenance;
  private final ClockJumps jumps;
  private final ActivityHistory history = new ActivityHistory();
  private final EngineNeeds needs;
  private final Checkpoint checkpoint;
  private final Explainer explainer;
  private final Recovered recovered;
  private final Scheduler scheduler;
  private final Optional<RetryingLog> state;
  private final Instant opened;
  private volatile boolean abandoned;
  private volatile boolean draining;
  private volatile boolean stopsAtShortage;
  private volatile Runnable beforeClose = () -> {};
  private volatile Runnable afterFailure = () -> {};

  /** How many records and messages were replayed from the journal at startup, and in what time. */
  public record Recovered(long records, long messages, Duration took) {}

  private Broker(BrokerConfig config, Optional<MessageLog> log, Environment environment) {
    this.opened = environment.wall().instant();
    this.timers = new TimerThread(environment.nanos(), environment.manual());
    this.state = log.map(one -> new RetryingLog(one, timers.wheel(), environment.nanos()));
    var budget = new MemoryBudget(config.memoryLimitBytes(), config.retainedAllowanceBytes());
    var pages = new PageBudget(budget, timers.wheel(), environment);
    Optional<MessageLog> retrying = state.map(one -> one);
    this.services =
        new EngineServices(
            environment,
            new EngineClock(environment.nanos(), environment.wall(), environment.inStep()),
            timers.wheel(),
            retrying,
            budget,
            pages,
            new LogReads(retrying, budget, pages, timers.wheel(), environment.nanos()),
            new AtomicReference<>(List.of()),
            new TrafficCounters(0, environment.nanos().getAsLong()),
            new ArrivalClock(environment.wall().millis()),
            new TopicObservers<>(),
            new UnwrittenResults(),
            new EngineReclaimer(),
            new HistoryBudget(config.historyLimitBytes()),
            new HistoryRing(budget, config.historyLimitBytes(), environment),
            new LogRoom());
    this.registry =
        new Registry(
            registryConfig(config, log.isPresent()), services, state, this::startMaintenance);
    services.reads().deleted().watch(registry.tables().table(DeletedResults.TABLE).entries());
    this.topics = registry.topics();
    this.subscriptions = registry.subscriptions();
    this.needs = new EngineNeeds(topics, subscriptions, registry.tables(), services.pins());
    this.explainer =
        new Explainer(
            new EngineView(
                topics.all(),
                topics::count,
                topics::countWithIds,
                subscriptions.all(),
                name ->
                    Objects.requireNonNullElseGet(
                        topics.findStoring(name), () -> topics.require(name)),
                topics::awake,
                subscriptions::reading,
                services,
                needs,
                registry.deadLetters(),
                this::memoryStats,
                registry.tables().table(Tables.RETAINED).entries()));

    this.scheduler = new Scheduler(services, registry.tables(), this::topicOfSchedule);
    this.checkpoint = new Checkpoint(registry);
    this.jumps = new ClockJumps(registry);
    this.maintenance = new Maintenance(registry, checkpoint, needs, jumps, this::noteActivity);
    this.admin = new Administration(registry, scheduler, explainer);
    timers.whenFailed(this::fail);
    log.ifPresent(one -> one.whenFailed(this::fail));
    this.recovered = recover();
    start();
  }

  private static RegistryConfig registryConfig(BrokerConfig config, boolean journaled) {
    long share = Math.max(1, Share.TOPIC_HISTORY.of(config.memoryLimitBytes()));
    return new RegistryConfig(
        config.subscriptions(),
        config.history(Math.min(share, MAX_HISTORY_BYTES)),
        config.historyAge(),
        new Retention(config.maxDeadLetters(), journaled ? 0 : share, Duration.ZERO),
        config.defaultTtl(),
        config.dedupWindow(),
        new SizeLimit(config.maxMessageBytes()),
        config.createTopics(),
        config.evictUnreadTopics());
  }

  private void startMaintenance() {
    maintenance.start();
  }

  /** Reaches the registry's reclaimer, which is created after the services. */
  private final class EngineReclaimer implements Reclaimer {
    @Override
    public void relieve() {
      registry.reclaimer().relieve();
    }

    @Override
    public void makeRoom(long bytes) {
      services.reads().shared().giveWay();
      explainer.finder().reclaim();
      registry.reclaimer().makeRoom(bytes);
    }
  }

  private void noteActivity() {
    services.tally().note(topics::published, services.nanos());
    if (history.isDue(services.millis())) {
      history.note(services.millis(), stats(), lag());
    }
  }

  private void start() {
    ExpiryRow.guardAll(table(ExpiryRow.TABLE), this::findTopic);
    explainer.add(new ScheduleCheck(scheduler, services));
    explainer.add(new UnreadTopicCheck(explainer.engine(), scheduler, table(Tables.RETAINED)));
    explainer.add(new NameCheck(registry));
    registry.expiry().start();
    if (recovered.records() > 0 || (journaled() && !services.environment().manual())) {
      maintenance.start();
    }
    protocolState().housekeeping(scheduler::start);
  }

  /**
   * Opens a broker and replays its log, if it has one. Closing the broker closes the log.
   *
   * @throws BlipException.StorageFailed if the log cannot be read
   */
  public static Broker open(
      BrokerConfig config, Optional<MessageLog> log, Environment environment) {
    return new Broker(config, log, environment);
  }

  private Recovered recover() {
    if (services.log().isEmpty()) {
      return new Recovered(0, 0, Duration.ZERO);
    }
    long before = services.nanos();
    Recovery recovery = new Recovery(registry, scheduler);
    jumps.replay(services.log().get(), recovery);
    if (recovery.endsInCluster()) {
      registry.loneStart().ifPresent(LoneStart::foundClusterJournal);
    }
    protocolState().housekeeping(recovery::finish);
    services.budget().state().recovered();
    checkpoint.recovered(recovery.lastCheckpoint());
    return new Recovered(
        recovery.records(), recovery.messages(), Duration.ofNanos(services.nanos() - before));
  }

  /**
   * Lets busy topics keep their messages in the ring from now on. Subscribers then get copies, so
   * this is not for an embedded broker, which promises to keep the published objects.
   */
  public void enableHistoryRing() {
    enableHistoryRing(bytes -> {});
  }

  /** Also tells a listener, once a second, how many bytes went into the ring or became rows. */
  public void enableHistoryRing(LongConsumer turnover) {
    maintenance.reportTurnoverTo(turnover);
    services.historyRing().limit(Long.MAX_VALUE);
  }

  public HistoryRing historyRing() {
    return services.historyRing();
  }

  public HistoryBudget historyBudget() {
    return services.historyBudget();
  }

  /** Returns a view of the broker that checks this caller's permissions. */
  public BrokerAccess access(Caller caller) {
    return new BrokerAccess(registry, admin, caller, mistakes);
  }

  /** Returns the log for requests that are legal, but probably not meant. */
  public MistakeLog mistakes() {
    return mistakes;
  }

  /** Returns the protocols' own tables, sessions and system topics. */
  public ProtocolState protocolState() {
    return new ProtocolState(registry, admin());
  }

  // ---- topics

  /**
   * Returns the topic to publish to, and creates it if the configuration allows.
   *
   * @throws BlipException.TopicNotFound if it is missing and cannot be created
   * @throws BlipException.NotPermitted if the name begins with {@code $}, which is reserved
   */
  public BrokerTopic topic(String name) {
    return registry.topic(name);
  }

  /** Returns the size limit, for callers that hold a message before they publish it. */
  public SizeLimit sizeLimit() {
    return registry.config().sizeLimit();
  }

  // ---- subscribing

  /**
   * Attaches a consumer without credit.
   *
   * @param ready runs when a poll may find something or the consumer has ended. It runs on any
   *     thread, must not block, and does not run again before the next poll
   */
  public ConsumerState subscribe(String pattern, SubscribeOptions options, Runnable ready) {
    TopicName.checkPattern(pattern);
    return new SubscribeCheck(registry, mistakes)
        .attach(
            pattern, options, () -> registry.subscribe(pattern, options.group(), options, ready));
  }

  /**
   * Attaches a consumer, with no credit yet, to a subscription whose filters come from {@link
   * #addFilter}. Creates the subscription if it is missing. A message that matches several filters
   * is delivered once. The subscription neither requires nor creates topics.
   *
   * @param name any text; empty for a subscription that ends with its consumer
   * @param ready as for {@link #subscribe}
   */
  public ConsumerState subscribeToFilters(
      Optional<String> name, SubscribeOptions options, Runnable ready) {
    return registry.subscribe("", name, options, ready);
  }

  /** Returns the epochs of this broker's runs, which bookmarks name. */
  public Epochs epochs() {
    return registry.epochs();
  }

  /** Whether a new subscription with these options could make publishers wait or fail. */
  public boolean holdsPublishersBack(String pattern, SubscribeOptions options) {
    return topics
        .settings(pattern, registry.config().subscriptions())
        .with(options)
        .holdsPublishersBack();
  }

  /** Detaches a consumer; an unnamed subscription ends with it. */
  public void unsubscribe(ConsumerState consumer) {
    registry.unsubscribe(consumer);
  }

  /**
   * Adds a filter to a consumer's subscription.
   *
   * @throws BlipException.QueueFull if there is no memory for it
   */
  public void addFilter(ConsumerState consumer, String filter) {
    registry.addFilter(consumer, filter);
  }

  /**
   * Removes a filter from a consumer's subscription, and forgets the unsettled messages that only
   * this filter matches.
   *
   * @return whether the subscription had the filter
   */
  public boolean removeFilter(ConsumerState consumer, String filter) {
    return registry.locked(() -> subscriptions.removeFilter(consumer.subscription(), filter));
  }

  /** Returns the filters that were added to a named subscription; none if it does not exist. */
  public Set<String> filters(String name) {
    return subscriptions.named("", name).map(subscriptions::filters).orElse(Set.of());
  }

  /**
   * Deletes a named subscription with its backlog; returns false if there is none.
   *
   * @param pattern its topic or pattern; empty for a subscription with added filters
   */
  public boolean deleteGroup(String pattern, String name) {
    return registry.deleteGroup(pattern, name);
  }

  /** Returns the durable table of that name, for state other than queued messages. */
  public Table table(String name) {
    return registry.tables().table(name);
  }

  /** Returns the retained messages of all topics. */
  public RetainedStore retained() {
    return registry.tables().retained();
  }

  /**
   * The options of a topic.
   *
   * @throws BlipException.TopicNotFound if it does not exist
   */
  public TopicOptions options(String topic) {
    return topics.require(topic).options();
  }

  /**
   * Returns a topic that is reserved for the broker, and creates it if it is missing. Checks no
   * permission.
   */
  public BrokerTopic ownTopic(String name) {
    return registry.ownTopic(name);
  }

  /** Schedules a timeout to fire once, on the timer thread. */
  public void schedule(Timeout timeout, Duration delay) {
    timers.wheel().schedule(timeout, services.nanos() + delay.toNanos());
  }

  /** Cancels a timeout; returns false if it has already fired. */
  public boolean cancel(Timeout timeout) {
    return timers.wheel().cancel(timeout);
  }

  /** Whether there is a topic of that name. */
  public boolean hasTopic(String name) {
    return topics.entry(name) != null;
  }

  /** Returns the topic of that name in its present form; wakes nothing. */
  public Optional<TopicEntry> findEntry(String name) {
    return Optional.ofNullable(topics.entry(name));
  }

  /** Returns the topic of that name; creates none. */
  public Optional<BrokerTopic> findTopic(String name) {
    return Optional.ofNullable(topics.find(name));
  }

  /** Returns the pattern topic that stores a name or is going to, or null. Wakes no topic. */
  public @Nullable BrokerTopic claimingPattern(String name) {
    BrokerTopic pattern = topics.patterns().matching(name);
    return pattern == null || topics.awake(name).filter(own -> own.heir() == null).isPresent()
        ? null
        : pattern;
  }

  /** Returns the pattern topic that stores a name, unless the name has a topic of its own. */
  public Optional<BrokerTopic> findPatternOf(String name) {
    return Optional.ofNullable(topics.patternOf(name));
  }

  /** Returns the subscriptions that read a topic, by its name or through a pattern. */
  public Set<Subscription> readers(String topic) {
    return Set.copyOf(subscriptions.reading(topic));
  }

  /** Returns the engine's clocks, so that protocols measure time as it does. */
  public Environment environment() {
    return services.environment();
  }

  /** Returns when this broker was opened, by the wall clock. */
  public Instant opened() {
    return opened;
  }

  /** Returns the clock that is used for stored timestamps and for computing their age. */
  public EngineClock clock() {
    return services.clock();
  }

  /** Deletes the messages before an offset of a topic with one partition. Does not wait. */
  public void trim(BrokerTopic topic, long before) {
    registry.locked(() -> {
      var partition = topic.partitions().getFirst();
      if (!topic.deleted() && before > partition.purged()) {
        partition.dropUnread(before);
        topics.purge(topic, List.of(before));
      }
      return topic;
    });
  }

  /** Makes a stream keep every entry until it is trimmed, unless it has a retention of its own. */
  public void keepUntilTrimmed(BrokerTopic stream) {
    registry.locked(() -> {
      if (!stream.deleted() && !stream.retentionConfigured()) {
        topics.alter(stream, StreamRetention.unlimited(stream.options()));
      }
      return stream;
    });
  }

  /** Applies {@link #keepUntilTrimmed(BrokerTopic)} to the matching topics that are awake. */
  public void keepUntilTrimmed(Predicate<BrokerTopic> streams) {
    topics.all().stream().filter(streams).forEach(this::keepUntilTrimmed);
  }

  /** Returns the group with this name on a topic or pattern. */
  public Optional<Subscription> findGroup(String pattern, String group) {
    return subscriptions.named(pattern, group);
  }

  /** Whether a topic or pattern has a named subscription with this name. */
  public boolean hasGroup(String pattern, String group) {
    return subscriptions.named(pattern, group).isPresent();
  }

  /** Returns the memory budget, which the protocols charge for sessions and buffers. */
  public MemoryBudget budget() {
    return services.budget();
  }

  // ---- administration

  /**
   * Returns the administration for the broker's own code, which may do everything and is not
   * audited. Changes of topics and groups do not wait for the log, so an event loop may make them.
   * Use {@link #afterRecorded(String, RecordedListener)} to learn when they are stored.
   */
  public Administration admin() {
    return admin;
  }

  /** Returns the administration for a caller. Its changes are audited, and wait for the log. */
  public Administration admin(Caller caller) {
    return admin.as(caller);
  }

  /** Returns the recurring jobs, for the broker's own code. Changes wait for the log. */
  public Schedules schedules() {
    return admin.schedules();
  }

  /**
   * Calls the listener once the log has stored the topic's latest change, or at once if it already
   * has. On a full disk, creating a topic fails. Altering and deleting succeed, and the log records
   * them later.
   */
  public void afterRecorded(String topic, RecordedListener listener) {
    registry.afterRecorded(topic, listener);
  }

  /** Calls the listener once the log has stored the group's latest change. */
  public void afterRecorded(String pattern, String group, RecordedListener listener) {
    registry.afterRecorded(pattern, group, listener);
  }

  /** Calls the listener once the log has stored a consumer's new group and its start position. */
  public void afterRecorded(ConsumerState consumer, RecordedListener listener) {
    registry.afterRecorded(consumer, listener);
  }

  /** Returns the number of pending dead letters of every group that has had some. May wait. */
  public List<PendingDeadLetters.Count> pendingDeadLetters() {
    return registry.deadLetters().counts();
  }

  /** Returns the number of a group's pending dead letters from one topic. */
  public long pendingDeadLetters(String topic, String group) {
    return registry.deadLetters().count(topic, group);
  }

  public Explainer explainer() {
    return explainer;
  }

  public BrokerStats stats() {
    TrafficCounters tally = services.tally();
    long published = topics.published();
    long inFlight = 0;
    for (Subscription subscription : subscriptions.all()) {
      inFlight += subscription.inFlight();
    }
    return new BrokerStats(
        topics.count(),
        subscriptions.size(),
        published,
        tally.delivered(),
        inFlight,
        tally.drops(),
        tally.rates(published, services.nanos()),
        registry.dedup().stats(),
        services.budget().usedBytes(),
        services.budget().limitBytes());
  }

  /** Returns the unsettled messages of all subscriptions; a message counts once for each. */
  public long lag() {
    return TotalLag.of(subscriptions.all());
  }

  /** Returns the unsettled messages of a named subscription; 0 if it does not exist. */
  public long lag(String pattern, String name) {
    return subscriptions.named(pattern, name).map(Subscription::lag).orElse(0L);
  }

  /**
   * Returns a page of topics, ordered by name.
   *
   * @param prefix the beginning of their names; system topics are listed only if it begins with $
   * @param after the last name of the previous page; empty for the first page
   */
  public List<TopicStats> topics(String prefix, String after, int most) {
    return new TopicListing(registry).page(prefix, after, most);
  }

  /** Returns cheaper statistics of the topics, for one answer. */
  public TopicSummaries summaries() {
    return new TopicSummaries(registry);
  }

  /** Returns the topics that do not rest as rows, of which there may be very many. */
  public List<TopicStats> awakeTopics() {
    return new TopicListing(registry).awake();
  }

  /** Returns the names of all topics but the system topics, in order. */
  public Stream<String> topicNames() {
    return topics
        .entries("", "")
        .map(TopicEntry::name)
        .filter(name -> !name.startsWith(TopicRegistry.SYSTEM));
  }

  /**
   * Returns the names of the groups and persistent sessions whose lag exceeds a number, by pattern.
   */
  public List<Map.Entry<String, String>> laggingBeyond(long messages) {
    return subscriptions.all().stream()
        .filter(one -> one.named() && one.lag() > messages)
        .map(one -> Map.entry(one.pattern(), one.name()))
        .toList();
  }

  /** Returns who holds the memory. Visits every topic and subscription. */
  public MemoryStats memoryStats() {
    return MemoryStats.of(registry);
  }

  /** Returns the activity of the last hour. */
  public ActivityHistory history() {
    return history;
  }

  /** The log's counters, all zero without one. */
  public LogStats logStats() {
    return services.log().map(MessageLog::stats).orElse(LogStats.NONE);
  }

  /**
   * Returns the topics and groups that recently kept segments from being deleted; a sample if there
   * are many.
   *
   * @param segments the numbers of the segments' first records
   */
  public Set<SegmentHolder> segmentHolders(Set<Long> segments) {
    return SegmentHolder.find(needs, segments);
  }

  /**
   * Returns a warning while new topics, groups and sessions are refused for lack of memory. Takes
   * no lock.
   */
  public Optional<String> stateProblem() {
    return services.budget().state().isRefusing()
        ? Optional.of(
            "the memory for topics, groups and sessions is full, so new ones are refused; see"
                + " blipmq explain")
        : Optional.empty();
  }

  /** Returns whether the log accepts appends; healthy if there is no log. */
  public MessageLog.Health logHealth() {
    return services.log().map(MessageLog::health).orElse(MessageLog.Health.OK);
  }

  /** Returns whether there is a log that stands still while the current thread waits. */
  public boolean logNeedsCurrentThread() {
    return services.log().filter(MessageLog::needsCurrentThread).isPresent();
  }

  /** Whether there is a log. */
  public boolean journaled() {
    return services.journaled();
  }

  /** Returns the highest durability that a publish can get from this broker. */
  public Durability mostDurable() {
    return services
        .log()
        .map(log ->
            log.durability() == Durability.REPLICATED ? Durability.REPLICATED : Durability.SYNCED)
        .orElse(Durability.MEMORY);
  }

  /** Returns the statistics of the journal replay at startup. */
  public Recovered recovered() {
    return recovered;
  }

  /** Checks the awake topics until the idle ones rest; for tests with a crowded environment. */
  public void restIdleTopics() {
    // A topic's youth, its last message and its last lookup each hold it for one round.
    for (int round = 0; round < 4; round++) {
      registry.expiry().round();
    }
  }

  /** Runs the timers that are due; for tests with a manual environment. */
  public void runTimers() {
    timers.wheel().advance(services.nanos());
  }

  /**
   * Refuses the publishes of embedded clients and schedules from now on. The engine still accepts
   * those that a protocol lets through, so that its workers can finish their jobs.
   */
  public void beginDrain() {
    draining = true;
  }

  /** Throws {@link BlipException.ShuttingDown} after {@link #beginDrain}. */
  public void refuseIfDraining() {
    refuseIfFailed();
    if (draining) {
      throw new BlipException.ShuttingDown("the broker is shutting down; connect again later");
    }
  }

  private BrokerTopic topicOfSchedule(String name) {
    refuseIfDraining();
    return registry.topic(name);
  }

  /** Refuses publishes from now on; deliveries continue and can be settled. */
  public void beginShutdown() {
    registry.beginShutdown();
  }

  /**
   * Throws {@link BlipException.StorageFailed} with the cause if an essential thread has failed.
   */
  public void refuseIfFailed() {
    registry.refuseIfFailed();
  }

  /** Sets an action that runs after an essential thread has failed. It must not block. */
  public void afterFailure(Runnable action) {
    afterFailure = action;
  }

  /** Returns the heartbeat of the timer's thread. */
  public Heartbeat timerHeartbeat() {
    return timers.heartbeat();
  }

  /**
   * Stops the broker if one of its threads runs out of memory in the middle of a change. This is
   * for an embedded broker, whose program may survive a full heap.
   */
  public void stopAtShortage() {
    stopsAtShortage = true;
  }

  /** Ends every consumer and refuses all calls, unless the broker can go on after the failure. */
  public void fail(Supervisor.Failure failure) {
    if (failure.essential() || stopsAtShortage) {
      timers.close();
      registry.fail(failure);
      afterFailure.run();
    }
  }

  /** Sets an action that each call of {@link #close} runs before it ends the subscriptions. */
  public void beforeClose(Runnable action) {
    beforeClose = action;
  }

  /** Ends every consumer, stores the settlements, and closes the log. Idempotent. */
  @Override
  public void close() {
    beforeClose.run();
    if (registry.end(
        new BlipException.ShuttingDown("the broker is shutting down; connect again later"))) {
      jumps.round();
      protocolState()
          .housekeeping(() -> subscriptions.all().forEach(one -> one.journal().stopped()));
      protocolState().housekeeping(() -> registry.dedup().stopServing(Table.NOBODY));
      services.unwritten().writeAll();
      registry.epochs().beginStop();
      boolean hadLight = topics.light().store().deleteAll();
      lastCheckpoint();
      services.log().ifPresent(log -> recordOffsets(log, hadLight));
      timers.close();
      registry.epochs().stop();
      services.log().ifPresent(MessageLog::close);
      services.unwritten().close();
    } else if (registry.hasFailed()) {
      services.log().ifPresent(MessageLog::close);
      services.unwritten().close();
    }
  }

  /**
   * Stops the engine at once, as a crash would, on a node that no longer leads its cluster.
   * Consumers end, no timer fires, nothing more is appended, and the log is closed without a
   * checkpoint. Any thread, also while the broker closes; idempotent.
   *
   * <p>Close all connections first. Callers that still wait for the log get a failure, though the
   * cluster may have their record.
   */
  public void abandon() {
    var reason = new BlipException.ShuttingDown("this node is no longer the leader; connect again");
    abandoned = true;
    state.ifPresent(log -> log.abandon(reason));
    timers.close();
    registry.end(reason);
    services.log().ifPresent(MessageLog::close);
  }

  /**
   * Keeps the next run from using the offsets of QoS 0 messages again. A group records those that
   * it has read, and would count the others as its backlog, so its topics are left out.
   */
  private void recordOffsets(MessageLog log, boolean hadLight) {
    if (log.durability() == Durability.REPLICATED
        || !log.health().healthy()
        || !maintenance.mayWrite()) {
      return;
    }
    if (hadLight) {
      topics.floors().checkpoint(floors -> log.append(floors, Durability.MEMORY, Table.NOBODY));
    }
    for (BrokerTopic topic : topics.all()) {
      if (!topic.name().startsWith("$")
          && subscriptions.readingWithCursors(topic.name()).stream()
              .noneMatch(Subscription::named)) {
        topic.partitions().forEach(partition -> partition.recovery().recordEnd(log));
      }
    }
  }

  /** Writes a checkpoint, so that the next startup has little to replay. */
  private void lastCheckpoint() {
    boolean worthIt =
        jumps.takeCheckpointRequest() || logStats().sinceCheckpointBytes() >= WORTH_A_CHECKPOINT;
    if (services.environment().manual() || !worthIt || !maintenance.mayWrite()) {
      return;
    }
    checkpoint.begin(true);
    long deadline = services.nanos() + CHECKPOINT_PATIENCE.toNanos();
    while (checkpoint.isUnderWay() && !abandoned && services.nanos() < deadline) {
      LockSupport.parkNanos(1_000_000);
    }
  }

  /** Runs {@link Subscription#checkInvariants} for all subscriptions. Call it between two steps. */
  public void checkInvariants() {
    subscriptions.all().forEach(Subscription::checkInvariants);
    TotalLag.checkInvariants(subscriptions.all());
    services.historyBudget().checkInvariants(topics.all(), topics.light().store().bytes());
  }

  // ---- for this package

  TopicRegistry topics() {
    return topics;
  }

  SubscriptionRegistry subscriptions() {
    return subscriptions;
  }

  EngineServices services() {
    return services;
  }

  EngineNeeds needs() {
    return needs;
  }

  Checkpoint checkpoint() {
    return checkpoint;
  }
}
