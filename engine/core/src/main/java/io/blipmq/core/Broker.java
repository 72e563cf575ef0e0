package io.blipmq.core;

import io.blipmq.api.BlipException;
import io.blipmq.api.BrokerStats;
import io.blipmq.api.Durability;
import io.blipmq.api.GroupSettings;
import io.blipmq.api.Message;
import io.blipmq.api.Retention;
import io.blipmq.api.Schedules;
import io.blipmq.api.SubscribeOptions;
import io.blipmq.api.TopicName;
import io.blipmq.api.TopicOptions;
import io.blipmq.api.TopicStats;
import io.blipmq.api.Topics;
import io.blipmq.core.explain.EngineView;
import io.blipmq.core.explain.Explainer;
import io.blipmq.core.explain.ScheduleCheck;
import io.blipmq.core.port.Environment;
import io.blipmq.core.port.LogRecord.TopicOrigin;
import io.blipmq.core.port.LogSnapshot;
import io.blipmq.core.port.LogStats;
import io.blipmq.core.port.MessageLog;
import io.blipmq.core.schedule.Scheduler;
import io.blipmq.core.subscription.AttemptStore;
import io.blipmq.core.subscription.ConsumerState;
import io.blipmq.core.subscription.DeadLetters;
import io.blipmq.core.subscription.Subscription;
import io.blipmq.core.subscription.SubscriptionSettings;
import io.blipmq.core.table.Table;
import io.blipmq.core.table.TableRetainer;
import io.blipmq.core.table.Tables;
import io.blipmq.core.timer.Timeout;
import io.blipmq.core.timer.TimerThread;
import io.blipmq.core.topic.ArrivalClock;
import io.blipmq.core.topic.BrokerTopic;
import io.blipmq.core.topic.DelayedMessages;
import io.blipmq.core.topic.EngineServices;
import io.blipmq.core.topic.IdDeduplication;
import io.blipmq.core.topic.MemoryBudget;
import io.blipmq.core.topic.ProducerDeduplication;
import io.blipmq.core.topic.Publication;
import io.blipmq.core.topic.SizeLimit;
import io.blipmq.core.topic.TopicRules;
import io.blipmq.core.topic.TrafficCounters;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicReference;
import java.util.concurrent.locks.LockSupport;
import java.util.concurrent.locks.ReentrantLock;
import java.util.function.Supplier;

// style: the engine's one face to the protocols; what it does is elsewhere
/**
 * The engine: topics, subscriptions and messages, without bytes on a wire. Any thread; nothing here
 * blocks on a disk, but {@link #open} and {@link #close}.
 *
 * <p>The registry lock orders the making and deleting of topics and subscriptions, so that a
 * pattern sees every topic exactly once. Publishing and delivering do not take it.
 */
public final class Broker implements AutoCloseable {
  /** What a partition keeps in memory for late subscribers at the most, unless it is told to. */
  private static final long MOST_HISTORY_BYTES = 4 << 20;

  private static final Duration CHECKPOINT_PATIENCE = Duration.ofSeconds(20);

  /** What may be left for the next start to read beyond the last checkpoint, in bytes. */
  private static final long WORTH_A_CHECKPOINT = 4 << 20;

  private final BrokerConfig config;
  private final EngineServices services;
  private final TimerThread timers;
  private final DelayedMessages delayed;
  private final IdDeduplication dedup;
  private final TopicRegistry topics;
  private final SubscriptionRegistry subscriptions;
  private final ReentrantLock registryLock = new ReentrantLock();
  private final ReentrantLock deadLetterLock = new ReentrantLock();
  private final Maintenance maintenance;
  private final ActivityHistory history = new ActivityHistory();
  private final EngineNeeds needs;
  private final Checkpoint checkpoint;
  private final Explainer explainer;
  private final Recovered recovered;
  private final Tables tables;
  private final Scheduler scheduler;
  private final TopicExpiry expiry;
  private final Optional<RetryingLog> state;
  private final AtomicBoolean closed = new AtomicBoolean();
  private volatile boolean shuttingDown;
  private volatile boolean abandoned;

  /** What the journal held at the start: records, messages among them, and how long it took. */
  public record Recovered(long records, long messages, Duration took) {}

  private Broker(BrokerConfig config, Optional<MessageLog> log, Environment environment) {
    this.config = config;
    this.timers = new TimerThread(environment.nanos(), environment.manual());
    this.maintenance = new Maintenance(this, config.historyAge());
    this.state = log.map(one -> new RetryingLog(one, timers.wheel(), environment.nanos()));
    this.services =
        new EngineServices(
            environment,
            timers.wheel(),
            state.map(one -> one),
            new MemoryBudget(config.memoryLimitBytes()),
            new MemoryBudget(config.memoryLimitBytes() / 8),
            new AtomicReference<>(List.of()),
            new TrafficCounters(0, environment.nanos().getAsLong()),
            new ArrivalClock(environment.wall().millis()),
            maintenance::reclaim);
    this.delayed = new DelayedMessages(services);
    this.dedup = new IdDeduplication(services, config.dedupWindow());
    ProducerDeduplication producers = new ProducerDeduplication(services);
    long share = Math.max(1, config.memoryLimitBytes() / 32);
    long historyBytes = Math.min(share, MOST_HISTORY_BYTES);
    this.tables = new Tables(services);
    this.topics =
        new TopicRegistry(
            this,
            state,
            new TopicRules(
                services,
                producers,
                dedup,
                delayed,
                new Retention(config.historyMessages(), historyBytes, Duration.ZERO),
                new Retention(config.maxDeadLetters(), log.isPresent() ? 0 : share, Duration.ZERO),
                config.defaultTtl().toMillis(),
                sizeLimit(),
                new TableRetainer(tables.table(Tables.RETAINED)),
                this::isShuttingDown,
                name -> locked(() -> firstUse(name, mayCreate(name)))));
    this.subscriptions =
        new SubscriptionRegistry(
            topics, services, state, this::sendDeadLetter, tables.table(AttemptStore.TABLE));
    this.needs = new EngineNeeds(topics, subscriptions, services.pins());
    this.explainer =
        new Explainer(
            new EngineView(
                topics.all(),
                topics::count,
                subscriptions.all(),
                topics::require,
                subscriptions::reading,
                services,
                needs));

    this.expiry = new TopicExpiry(this, config, state);
    this.scheduler = new Scheduler(services, tables, this::topic);
    var kept = new Recovery.KeptState(producers, dedup, tables, scheduler);
    this.checkpoint = new Checkpoint(this, kept);
    this.recovered = recover(kept);
    start();
  }

  private void start() {
    explainer.add(new ScheduleCheck(scheduler, services));
    expiry.start();
    if (recovered.records() > 0) {
      maintenance.start();
    }
    scheduler.start();
  }

  /**
   * Opens a broker and reads its log, if it has one; the broker closes the log with itself.
   *
   * @throws BlipException.StorageFailed if the log can't be read
   */
  public static Broker open(
      BrokerConfig config, Optional<MessageLog> log, Environment environment) {
    return new Broker(config, log, environment);
  }

  private Recovered recover(Recovery.KeptState kept) {
    if (services.log().isEmpty()) {
      return new Recovered(0, 0, Duration.ZERO);
    }
    long before = services.nanos();
    Recovery recovery =
        new Recovery(services, topics, subscriptions, config.subscriptions(), delayed, kept);
    services.log().get().replay(recovery);
    recovery.finish();
    checkpoint.recovered(recovery.lastCheckpoint());
    return new Recovered(
        recovery.records(), recovery.messages(), Duration.ofNanos(services.nanos() - before));
  }

  // ---- topics

  /**
   * The topic to publish to, made if it is missing and the broker is configured so.
   *
   * @throws BlipException.TopicNotFound if it is not
   * @throws BlipException.NotPermitted if the name begins with {@code $}: those are the broker's
   *     own
   */
  public BrokerTopic topic(String name) {
    BrokerTopic topic = topics.find(name);
    refusePublishToOwn(name);
    return topic != null ? topic : firstUse(name, config.createTopics());
  }

  private static void refusePublishToOwn(String name) {
    if (name.startsWith("$")) {
      throw new BlipException.NotPermitted(
          "topic " + name + " is the broker's own; publish to a name that does not begin with $");
    }
  }

  /** Throws if a message could never be published to a topic. Creates nothing. */
  void checkPublish(String topic, Message message) {
    refusePublishToOwn(topic);
    if (!config.createTopics()) {
      firstUse(topic, false);
    }
    if (!sizeLimit().allows(message)) {
      throw new BlipException.TooLarge(sizeLimit().refusal(message));
    }
  }

  /** How large a message may be, for callers that keep one before they publish it. */
  public SizeLimit sizeLimit() {
    return new SizeLimit(config.maxMessageBytes());
  }

  private BrokerTopic firstUse(String name, boolean create) {
    TopicName.check(name);
    if (!create) {
      if (topics.find(name) == null && !name.startsWith("$")) {
        throw new BlipException.TopicNotFound(
            "there is no topic " + name + "; create it, or see auto_create_topics");
      }
      return topics.require(name);
    }
    return locked(() -> {
      BrokerTopic topic = topics.find(name);
      return topic != null ? topic : make(name, TopicOptions.defaults(), TopicOrigin.IMPLICIT);
    });
  }

  /** Whether a publish creates the topic; only the broker itself publishes to its own. */
  boolean mayCreate(String name) {
    return config.createTopics() || name.startsWith("$");
  }

  BrokerTopic make(String name, TopicOptions options, TopicOrigin origin) {
    refuseIfClosed();
    maintenance.start();
    return expiry.withRoom(() -> topics.create(name, options, origin));
  }

  // ---- subscribing

  /**
   * Attaches a consumer without credit.
   *
   * @param ready run when a poll may find something, or the consumer has ended; by any thread, must
   *     not block, and is not run again before the next poll
   */
  public ConsumerState subscribe(String pattern, SubscribeOptions options, Runnable ready) {
    return subscribe(TopicName.checkPattern(pattern), options.group(), options, ready);
  }

  /**
   * Attaches a consumer without credit to the subscription of that name whose filters {@link
   * #addFilter} adds, or to a new one without any. What several of its filters match is delivered
   * once; it needs no topics to be there, and makes none.
   *
   * @param name any text; empty for a subscription that ends with its consumer
   * @param ready as for {@link #subscribe}
   */
  public ConsumerState subscribeToFilters(
      Optional<String> name, SubscribeOptions options, Runnable ready) {
    return subscribe("", name, options, ready);
  }

  private ConsumerState subscribe(
      String pattern, Optional<String> group, SubscribeOptions options, Runnable ready) {
    return locked(() -> {
      Optional<Subscription> existing = group.flatMap(name -> subscriptions.named(pattern, name));
      refuseNewConsumer(existing);
      SubscriptionSettings settings =
          topics.settings(pattern, config.subscriptions()).with(options);
      refuseWrongPriority(pattern, options);
      refuseWrongPartitions(pattern, options);
      Subscription subscription =
          existing.orElseGet(() -> createSubscription(pattern, group, options, settings));
      ConsumerState consumer = subscription.attach(options, settings, ready);
      subscriptions.alter(subscription, GroupSettings.of(options));
      return consumer;
    });
  }

  /** A topic's first reader comes in although state is full: reading is what lets topics go. */
  private Subscription createSubscription(
      String pattern,
      Optional<String> group,
      SubscribeOptions options,
      SubscriptionSettings settings) {
    Supplier<Subscription> create =
        () -> {
          makeTopic(pattern, group.isPresent(), options);
          wake(pattern);
          return subscriptions.create(pattern, group, options, settings);
        };
    boolean unread = topics.awaitsReader(pattern);
    return expiry.withRoomToSpare(unread ? () -> budget().overdraw(create) : create);
  }

  /** Wakes the dormant topics that a new subscription will read. */
  private void wake(String pattern) {
    topics.checkWake(pattern);
    topics.wake(pattern);
  }

  /** Whether a new subscription with these options could make publishers wait or fail. */
  public boolean holdsPublishersBack(String pattern, SubscribeOptions options) {
    return topics.settings(pattern, config.subscriptions()).with(options).holdsPublishersBack();
  }

  /** Without a group it waits for the topic's first message, and a misspelt name leaves nothing. */
  private void makeTopic(String pattern, boolean group, SubscribeOptions options) {
    boolean own = pattern.startsWith("$") && !pattern.startsWith(DeadLetters.PREFIX);
    boolean mayCreate = config.createTopics() && !own;
    boolean named = !pattern.isEmpty() && !TopicName.isPattern(pattern);
    if (named && (group || !mayCreate)) {
      firstUse(pattern, mayCreate);
      refuseWrongPartitions(pattern, options);
    }
  }

  private static void refuseWrongPriority(String pattern, SubscribeOptions options) {
    for (String topic : options.priority()) {
      if (!TopicName.matches(pattern, topic)) {
        throw new BlipException.InvalidRequest(
            "the priority names the topic "
                + topic
                + ", which "
                + pattern
                + " does not match; subscribe to a pattern that matches all of them");
      }
    }
  }

  private void refuseWrongPartitions(String pattern, SubscribeOptions options) {
    BrokerTopic topic = topics.find(pattern);
    if (topic == null || options.partitions().isEmpty()) {
      return;
    }
    int last = options.partitions().getLast();
    if (last >= topic.partitions().size()) {
      throw new BlipException.InvalidRequest(
          "topic "
              + pattern
              + " has no partition "
              + last
              + "; it has "
              + topic.partitions().size()
              + ", from 0");
    }
  }

  /** Detaches a consumer; an unnamed subscription ends with it. */
  public void unsubscribe(ConsumerState consumer) {
    consumer.close();
    Subscription subscription = consumer.subscription();
    if (!subscription.named()) {
      locked(() -> {
        subscriptions.remove(subscription);
        return subscription;
      });
      subscription.end(new BlipException.Closed("this consumer has been closed"));
    }
  }

  /**
   * From now on the subscription of a consumer gets what matches a filter, too.
   *
   * @throws BlipException.QueueFull if there is no memory for it
   */
  public void addFilter(ConsumerState consumer, String filter) {
    TopicName.checkPattern(filter);
    locked(() ->
        expiry.withRoomToSpare(() -> {
          if (TopicExpiry.mayReadHistory(consumer.subscription())) {
            wake(filter);
          }
          subscriptions.addFilter(consumer.subscription(), filter);
          return filter;
        }));
  }

  /**
   * From now on it does not get what only that filter matches; unsettled messages of it are
   * forgotten.
   *
   * @return whether it had the filter
   */
  public boolean removeFilter(ConsumerState consumer, String filter) {
    return locked(() -> subscriptions.removeFilter(consumer.subscription(), filter));
  }

  /** The filters that were added to the subscription of that name; none if it does not exist. */
  public Set<String> filters(String name) {
    return subscriptions.named("", name).map(subscriptions::filters).orElse(Set.of());
  }

  /**
   * Ends the named subscription to a topic or pattern, with what waits in it; false if there is
   * none.
   *
   * @param pattern empty for one whose filters were added
   */
  public boolean deleteGroup(String pattern, String name) {
    Optional<Subscription> found =
        locked(() -> {
          Optional<Subscription> named = subscriptions.named(pattern, name);
          named.ifPresent(subscriptions::remove);
          return named;
        });
    String of = pattern.isEmpty() ? "" : " of " + pattern;
    found.ifPresent(one ->
        one.end(
            new BlipException.SubscriptionNotFound("subscription " + name + of + " was deleted")));
    return found.isPresent();
  }

  /** The durable table of that name, for what is no message on its way. */
  public Table table(String name) {
    return tables.table(name);
  }

  /**
   * The options of a topic.
   *
   * @throws BlipException.TopicNotFound if it does not exist
   */
  public TopicOptions options(String topic) {
    return topics.require(topic).options();
  }

  /** A topic of the broker's own, made if it is missing; for callers that speak for the broker. */
  public BrokerTopic ownTopic(String name) {
    BrokerTopic topic = topics.find(name);
    return topic != null ? topic : firstUse(name, true);
  }

  /** Schedules a timeout to fire once, on the timers' thread. */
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

  /** Returns the topic of that name; creates none. */
  public Optional<BrokerTopic> findTopic(String name) {
    return Optional.ofNullable(topics.find(name));
  }

  /** Returns the subscriptions that read a topic, by its name or by a pattern. */
  public Set<Subscription> readers(String topic) {
    return Set.copyOf(subscriptions.reading(topic));
  }

  /** Returns the engine's clocks, so that protocols measure time as it does. */
  public Environment environment() {
    return services.environment();
  }

  /** Deletes the messages before an offset of a topic with one partition. Does not wait. */
  public void trim(BrokerTopic topic, long before) {
    locked(() -> {
      var partition = topic.partitions().getFirst();
      if (!topic.deleted() && before > partition.purged()) {
        partition.dropUnread(before);
        topics.purge(topic, List.of(before));
      }
      return topic;
    });
  }

  /** Returns the group of that name of a topic or pattern. */
  public Optional<Subscription> findGroup(String pattern, String group) {
    return subscriptions.named(pattern, group);
  }

  /** Whether there is a named subscription of that name to a topic or pattern. */
  public boolean hasGroup(String pattern, String group) {
    return subscriptions.named(pattern, group).isPresent();
  }

  /** The memory limit, for sessions and buffers of the protocols. */
  public MemoryBudget budget() {
    return services.budget();
  }

  // ---- administration

  /**
   * Creates, changes, lists and deletes topics and subscriptions. Does not wait for the log: report
   * a change as done {@link #afterRecorded(String, ConsumerState.RecordedListener)}.
   */
  public Topics admin() {
    return new Administration(this);
  }

  /**
   * The same, but a method that changes something returns when the log has it: for threads that may
   * wait, not for event loops and callbacks.
   */
  public Topics blockingAdmin() {
    return new BlockingAdministration(this);
  }

  /** The recurring jobs. Changes wait for the log: not for event loops and callbacks. */
  public Schedules schedules() {
    return new BlockingSchedules(this, scheduler);
  }

  /** What operators do to messages and groups. Does not wait for the log either. */
  public Operations operations() {
    return new Operations(this);
  }

  /**
   * Calls the listener when the log has the last change of a topic; at once if it already has. On a
   * full disk, creating a topic fails. Altering and deleting succeed, and the log records them
   * later.
   */
  public void afterRecorded(String topic, ConsumerState.RecordedListener listener) {
    afterRecorded(RetryingLog.Subject.topic(topic), listener);
  }

  /** The same for the last change of a group. */
  public void afterRecorded(String pattern, String group, ConsumerState.RecordedListener listener) {
    afterRecorded(new RetryingLog.Subject(pattern, Optional.of(group)), listener);
  }

  /** The same for a consumer's group, if that is new, and where it starts. */
  public void afterRecorded(ConsumerState consumer, ConsumerState.RecordedListener listener) {
    state.ifPresentOrElse(log -> log.afterRecorded(consumer, listener), listener::recorded);
  }

  private void afterRecorded(RetryingLog.Subject subject, ConsumerState.RecordedListener listener) {
    state.ifPresentOrElse(log -> log.afterRecorded(subject, listener), listener::recorded);
  }

  /** Says why something does not work. */
  public Explainer explainer() {
    return explainer;
  }

  /** What the broker has done and holds. */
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
        dedup.stats(),
        services.budget().usedBytes(),
        services.budget().limitBytes());
  }

  /** Messages that subscriptions have not settled, each counted by every subscription. */
  public long lag() {
    long lag = 0;
    for (Subscription subscription : subscriptions.all()) {
      lag += subscription.lag();
    }
    return lag;
  }

  /** The same of one named subscription; 0 if there is none. */
  public long lag(String pattern, String name) {
    return subscriptions.named(pattern, name).map(Subscription::lag).orElse(0L);
  }

  /**
   * The first topics behind a name, in the order of the names; figures are made for these alone.
   *
   * @param prefix what their names begin with; only one with a $ has the topics that the broker
   *     speaks by
   * @param after the name that they come behind; empty for the first ones
   */
  public List<TopicStats> topics(String prefix, String after, int most) {
    return new Administration(this).list(prefix, after, most);
  }

  /** The topics with most messages in and out in the last seconds, these first. */
  public List<TopicStats> busiestTopics(String prefix, int most) {
    return new Administration(this).busiest(prefix, most);
  }

  /** What it did in the last hour. */
  public ActivityHistory history() {
    return history;
  }

  /** The log's counters, all zero without one. */
  public LogStats logStats() {
    return services.log().map(MessageLog::stats).orElse(LogStats.NONE);
  }

  /**
   * Who holds back segments of the log, as it was a moment ago; a part of them, if many do.
   *
   * @param segments by the numbers of their first records
   */
  public Set<SegmentHolder> segmentHolders(Set<Long> segments) {
    return needs.holders(segments);
  }

  /** Says so while new topics, groups and sessions are refused for lack of memory. No lock. */
  public Optional<String> stateProblem() {
    return services.budget().isStateFull()
        ? Optional.of(
            "the memory for topics, groups and sessions is full, so new ones are refused; see"
                + " blipmq explain")
        : Optional.empty();
  }

  /** Whether the log takes appends; fine without one. */
  public MessageLog.Health logHealth() {
    return services.log().map(MessageLog::health).orElse(MessageLog.Health.OK);
  }

  /**
   * A copy of the journal, for a backup: {@link MessageLog#snapshot}.
   *
   * @throws BlipException.InvalidRequest if there is no journal
   */
  public LogSnapshot snapshot() {
    return services
        .log()
        .orElseThrow(() ->
            new BlipException.InvalidRequest(
                "this broker has no journal, and so nothing that could be backed up"))
        .snapshot();
  }

  /** Whether there is a log. */
  public boolean journaled() {
    return services.journaled();
  }

  /** The most that a confirmation can be worth here. */
  public Durability mostDurable() {
    return services
        .log()
        .map(log ->
            log.durability() == Durability.REPLICATED ? Durability.REPLICATED : Durability.SYNCED)
        .orElse(Durability.MEMORY);
  }

  /** What the journal held at the start. */
  public Recovered recovered() {
    return recovered;
  }

  /** Runs the timers that are due; for environments that are manual. */
  public void runTimers() {
    timers.wheel().advance(services.nanos());
  }

  /** From now on publishes are refused; deliveries go on and can be settled. */
  public void beginShutdown() {
    shuttingDown = true;
  }

  /** Ends every consumer, writes down what was settled, and closes the log. Idempotent. */
  @Override
  public void close() {
    if (end(new BlipException.ShuttingDown("the broker is shutting down; connect again later"))) {
      lastCheckpoint();
      timers.close();
      services.log().ifPresent(MessageLog::close);
    }
  }

  /**
   * Ends the engine at once, as a crash would: for a node that does not lead its cluster any more.
   * Consumers end, no timer fires, nothing more is appended, and the log is closed without a
   * checkpoint. Any thread, also while the broker closes; idempotent.
   *
   * <p>Close all connections first. Whoever still waits for the log is told that it failed, though
   * the cluster may have the record.
   */
  public void abandon() {
    var reason = new BlipException.ShuttingDown("this node does not lead any more; connect again");
    abandoned = true;
    state.ifPresent(log -> log.abandon(reason));
    timers.close();
    end(reason);
    services.log().ifPresent(MessageLog::close);
  }

  /** Ends every consumer; false if that has been done. */
  private boolean end(BlipException reason) {
    shuttingDown = true;
    if (!closed.compareAndSet(false, true)) {
      return false;
    }
    // Under the lock, for one that was not refused may be about to be attached.
    List<Subscription> all = locked(() -> List.copyOf(subscriptions.all()));
    all.forEach(subscription -> subscription.end(reason));
    return true;
  }

  /** So that the next start has little to read. */
  private void lastCheckpoint() {
    if (services.environment().manual() || logStats().sinceCheckpointBytes() < WORTH_A_CHECKPOINT) {
      return;
    }
    checkpoint.begin(true);
    long deadline = services.nanos() + CHECKPOINT_PATIENCE.toNanos();
    while (checkpoint.isUnderWay() && !abandoned && services.nanos() < deadline) {
      LockSupport.parkNanos(1_000_000);
    }
  }

  // ---- for this package

  TopicRegistry topics() {
    return topics;
  }

  SubscriptionRegistry subscriptions() {
    return subscriptions;
  }

  TopicExpiry expiry() {
    return expiry;
  }

  boolean isShuttingDown() {
    return shuttingDown;
  }

  DelayedMessages delayed() {
    return delayed;
  }

  IdDeduplication dedup() {
    return dedup;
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

  /** Held by whoever deals with dead letters. */
  ReentrantLock deadLetterLock() {
    return deadLetterLock;
  }

  <T> T locked(Supplier<T> action) {
    registryLock.lock();
    try {
      return action.get();
    } finally {
      registryLock.unlock();
    }
  }

  /**
   * Refuses a consumer if memory is short. A group without consumers may always have one: its
   * unsettled messages may be what fills the memory.
   */
  void refuseNewConsumer(Optional<Subscription> existing) {
    refuseIfClosed();
    if (existing.isEmpty() || existing.get().hasConsumers()) {
      services.budget().checkConsumer(Subscription.CONSUMER_BYTES);
    }
  }

  void refuseIfClosed() {
    if (closed.get()) {
      throw new BlipException.ShuttingDown("the broker is closed; open it again");
    }
  }

  private void sendDeadLetter(
      String name, Message letter, io.blipmq.core.topic.PublishListener listener) {
    try {
      firstUse(name, true).publish(Publication.of(List.of(letter)), listener);
    } catch (BlipException e) {
      listener.refused(e.code(), String.valueOf(e.getMessage()));
    }
  }
}
