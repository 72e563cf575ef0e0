package io.blipmq.core.registry;

import io.blipmq.api.BlipException;
import io.blipmq.api.Message;
import io.blipmq.api.OverflowPolicy;
import io.blipmq.api.QoS;
import io.blipmq.api.StartPosition;
import io.blipmq.api.SubscribeOptions;
import io.blipmq.api.TopicName;
import io.blipmq.api.TopicOptions;
import io.blipmq.api.internal.Patterns;
import io.blipmq.api.internal.Printable;
import io.blipmq.api.internal.Supervisor;
import io.blipmq.api.internal.Warnings;
import io.blipmq.core.delivery.ConsumerState;
import io.blipmq.core.delivery.DeadLetters;
import io.blipmq.core.delivery.Rewind;
import io.blipmq.core.delivery.Subscription;
import io.blipmq.core.delivery.SubscriptionSettings;
import io.blipmq.core.delivery.attempt.AttemptStore;
import io.blipmq.core.port.LogRecord.TopicOrigin;
import io.blipmq.core.port.RecordedListener;
import io.blipmq.core.registry.SubscriptionRegistry.Manner;
import io.blipmq.core.runtime.Callbacks;
import io.blipmq.core.runtime.DeferringLock;
import io.blipmq.core.topic.BrokerTopic;
import io.blipmq.core.topic.EngineServices;
import io.blipmq.core.topic.IdDeduplication;
import io.blipmq.core.topic.ProducerDeduplication;
import io.blipmq.core.topic.Publication;
import io.blipmq.core.topic.PublishListener;
import io.blipmq.core.topic.RemovedTokenLog;
import io.blipmq.core.topic.TopicRules;
import io.blipmq.core.topic.delay.DelayedMessages;
import io.blipmq.core.topic.table.Tables;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.locks.ReentrantLock;
import java.util.function.Consumer;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * The topics and subscriptions of a broker, and the state that is stored beside them. Any thread;
 * nothing here waits for the log.
 *
 * <p>The registry lock orders the creation and deletion of topics and subscriptions, so that a
 * pattern sees every topic exactly once. Publishing and delivering do not take it.
 */
// style: every change under the registry lock begins here
public final class Registry {
  private static final long RECLAIM_PATIENCE_MILLIS = 100;

  private final RegistryConfig config;
  private final EngineServices services;
  private final Optional<RetryingLog> state;
  private final Runnable creatingTopic;
  private final DelayedMessages delayed;
  private final IdDeduplication dedup;
  private final ProducerDeduplication producers;
  private final Tables tables;
  private final PendingDeadLetters deadLetters;
  private final TopicRegistry topics;
  private final SubscriptionRegistry subscriptions;
  private final PassiveReaders passiveReaders;
  private final TopicExpiry expiry;
  private final Handovers handovers;
  private final CrowdedNames crowdedNames = new CrowdedNames(this);
  private final PresenceFeed presence = new PresenceFeed(this);
  private final MemoryReclaimer reclaimer;
  private final ReentrantLock registryLock = new ReentrantLock();
  private final AtomicBoolean closed = new AtomicBoolean();
  private volatile boolean shuttingDown;
  private volatile Supervisor.@Nullable Failure failure;

  /**
   * Creates an empty registry.
   *
   * @param creatingTopic runs before each topic is created
   */
  public Registry(
      RegistryConfig config,
      EngineServices services,
      Optional<RetryingLog> state,
      Runnable creatingTopic) {
    this.config = config;
    this.services = services;
    this.state = state;
    this.creatingTopic = creatingTopic;
    this.delayed = new DelayedMessages(services);
    this.dedup = new IdDeduplication(services, config.dedupWindow());
    this.producers = new ProducerDeduplication(services);
    this.tables = new Tables(services);
    this.deadLetters = new PendingDeadLetters(this);
    this.topics =
        new TopicRegistry(
            this,
            state,
            new TopicRules(
                services,
                producers,
                dedup,
                delayed,
                config.history(),
                config.deadLetters(),
                deadLetters,
                config.defaultTtl().toMillis(),
                config.sizeLimit(),
                tables.retained(),
                new RemovedTokenLog(services::nanos),
                this::isShuttingDown,
                name -> topics().entry(name) != null || topics().patterns().matching(name) != null,
                name -> locked(() -> firstUse(name, mayCreate(name)))));
    this.subscriptions =
        new SubscriptionRegistry(
            topics, services, state, this::sendDeadLetter, tables.table(AttemptStore.TABLE));
    this.passiveReaders = new PassiveReaders(subscriptions, services.budget());
    this.reclaimer = new MemoryReclaimer(this);
    this.expiry = new TopicExpiry(this, config, state);
    this.handovers = new Handovers(this);
  }

  public RegistryConfig config() {
    return config;
  }

  public EngineServices services() {
    return services;
  }

  public TopicRegistry topics() {
    return topics;
  }

  public SubscriptionRegistry subscriptions() {
    return subscriptions;
  }

  public PresenceFeed presence() {
    return presence;
  }

  public MemoryReclaimer reclaimer() {
    return reclaimer;
  }

  CrowdedNames crowdedNames() {
    return crowdedNames;
  }

  PassiveReaders passiveReaders() {
    return passiveReaders;
  }

  public TopicExpiry expiry() {
    return expiry;
  }

  public Handovers handovers() {
    return handovers;
  }

  public Optional<LoneStart> loneStart() {
    return state.map(RetryingLog::loneStart);
  }

  public Epochs epochs() {
    return topics.epochs();
  }

  public DelayedMessages delayed() {
    return delayed;
  }

  public IdDeduplication dedup() {
    return dedup;
  }

  public ProducerDeduplication producers() {
    return producers;
  }

  public PendingDeadLetters deadLetters() {
    return deadLetters;
  }

  public Tables tables() {
    return tables;
  }

  // ---- topics

  /**
   * Returns the topic to publish to, which may be a pattern topic; creates it if it is missing and
   * that is allowed.
   */
  public BrokerTopic topic(String name) {
    refusePublishToOwn(name);
    BrokerTopic topic = withoutLock(name);
    return topic != null ? topic : firstUse(name, config.createTopics());
  }

  /** Like {@link #topic}, but returns null if a QoS 0 message may go to a light topic. */
  public @Nullable BrokerTopic topicUnlessLight(String name) {
    refusePublishToOwn(name);
    BrokerTopic topic = withoutLock(name);
    return topic != null || (topics.light().isInUse() && topics.patterns().matching(name) == null)
        ? topic
        : firstUse(name, config.createTopics());
  }

  /** Returns the topic to publish to, unless finding it needs the registry lock. */
  private @Nullable BrokerTopic withoutLock(String name) {
    BrokerTopic topic = topics.awake(name).orElse(null);
    if (topic != null) {
      return topic.isPattern() || topic.isOutdated() ? null : topic;
    }
    BrokerTopic pattern = topics.patternOf(name);
    if (pattern != null) {
      TopicName.check(name);
    }
    return pattern;
  }

  private static void refusePublishToOwn(String name) {
    if (name.startsWith("$")) {
      throw new BlipException.NotPermitted(
          "topic "
              + name
              + " is reserved for the broker; publish to a name that does not begin with $");
    }
  }

  /** Throws if a message could never be published to a topic. Creates nothing. */
  public void checkPublish(String topic, Message message) {
    refusePublishToOwn(topic);
    if (!config.createTopics() && topics.patterns().matching(topic) == null) {
      firstUse(topic, false);
    }
    if (!config.sizeLimit().allows(message)) {
      throw new BlipException.TooLarge(config.sizeLimit().refusal(message));
    }
  }

  /** Returns a topic that is reserved for the broker; creates it if it is missing. */
  public BrokerTopic ownTopic(String name) {
    BrokerTopic topic = topics.find(name);
    return topic != null ? topic : firstUse(name, true);
  }

  private BrokerTopic firstUse(String name, boolean create) {
    TopicName.check(name);
    if (!create && topics.patterns().matching(name) == null) {
      if (topics.find(name) == null && !name.startsWith("$")) {
        throw new BlipException.TopicNotFound(
            "there is no topic " + name + "; create it, or see auto_create_topics");
      }
      return topics.require(name);
    }
    return locked(() -> {
      BrokerTopic pattern = topics.patterns().matching(name);
      if (pattern != null) {
        return handovers.topicFor(name, pattern);
      }
      BrokerTopic topic = create ? topics.findToPublish(name) : topics.require(name);
      return topic != null ? topic : make(name, TopicOptions.defaults(), TopicOrigin.IMPLICIT);
    });
  }

  /** Whether a publish may create the topic. Only the broker creates its reserved topics. */
  boolean mayCreate(String name) {
    return config.createTopics() || name.startsWith("$");
  }

  /** Creates a topic. Under the registry lock. */
  public BrokerTopic make(String name, TopicOptions options, TopicOrigin origin) {
    refuseIfClosed();
    if (origin == TopicOrigin.DECLARED) {
      new PatternRules(this).checkDeclaration(name);
    }
    creatingTopic.run();
    return expiry.withRoomForTopic(
        name,
        options.partitions(),
        () -> {
          if (origin == TopicOrigin.IMPLICIT) {
            crowdedNames.check(name);
          }
          BrokerTopic created = topics.create(name, options, origin);
          if (created.isPattern()) {
            services.observers().declared(name);
          }
          return created;
        });
  }

  // ---- subscriptions

  /** Attaches a consumer without credit; creates its subscription if that is missing. */
  public ConsumerState subscribe(
      String pattern, Optional<String> group, SubscribeOptions options, Runnable ready) {
    return subscribe(pattern, group, options, ready, new Manner(false, false));
  }

  /** Like {@link #subscribe}, for a consumer without a group that will deliver by arrival. */
  public ConsumerState follow(String pattern, SubscribeOptions options, Runnable ready) {
    return subscribe(pattern, Optional.empty(), options, ready, new Manner(false, true));
  }

  /**
   * Attaches a consumer that never makes a publisher wait or fail; see {@link PassiveReaders}.
   *
   * @param evicted told if the broker ends the consumer to free memory; any thread, must not block
   */
  public ConsumerState subscribePassively(
      String pattern,
      SubscribeOptions options,
      Runnable ready,
      boolean byArrival,
      Consumer<BlipException> evicted) {
    SubscribeOptions lossy =
        options.withQos(QoS.AT_MOST_ONCE).withOverflow(OverflowPolicy.DROP_OLDEST);
    return locked(() -> {
      ConsumerState consumer =
          subscribe(pattern, Optional.empty(), lossy, ready, new Manner(true, byArrival));
      passiveReaders.add(consumer.subscription(), evicted);
      return consumer;
    });
  }

  /** Ends passive readers if messages need their memory. Gives up if the lock stays busy. */
  void reclaimFromPassiveReaders() {
    if (services.budget().state().hasLentTooMuch()) {
      reclaim(passiveReaders::makeRoomForMessages);
    }
  }

  /** Frees some memory of light topics, and returns how much. Gives up if the lock stays busy. */
  long reclaimFromLightTopics() {
    LightStore store = topics.light().store();
    long[] freed = {0};
    // The holder of the lock may be waking one of them.
    if (store.size() > 0 && !registryLock.isHeldByCurrentThread()) {
      reclaim(() -> freed[0] = store.giveWay());
    }
    return freed[0];
  }

  private void reclaim(Runnable action) {
    try {
      // A publisher may hold a lock that the holder of the registry lock is waiting for.
      if (registryLock.tryLock(RECLAIM_PATIENCE_MILLIS, TimeUnit.MILLISECONDS)) {
        Callbacks.unlockAfter(
            registryLock,
            () -> {
              action.run();
              return true;
            });
      }
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
    }
  }

  private ConsumerState subscribe(
      String pattern,
      Optional<String> group,
      SubscribeOptions options,
      Runnable ready,
      Manner manner) {
    return locked(() -> {
      if (DeadLetters.isResending(pattern, group.orElse(""))) {
        // That group rests with its topic.
        var ignored = topics.find(pattern);
      }
      Optional<Subscription> existing = group.flatMap(name -> subscriptions.named(pattern, name));
      refuseNewConsumer(existing);
      SubscriptionSettings settings =
          topics.settings(pattern, config.subscriptions()).with(options);
      refuseWrongPriority(pattern, options);
      refuseWrongPartitions(pattern, options);
      Subscription subscription =
          existing.orElseGet(() -> createSubscription(pattern, group, options, settings, manner));
      ConsumerState consumer = subscription.attach(options, settings, ready);
      subscriptions.alter(subscription, options);
      if (group.isEmpty() && TopicName.isPattern(pattern)) {
        options
            .start()
            .filter(Rewind::isPast)
            .ifPresent(start -> subscription.resting.rewind(Rewind.to(start), () -> {}));
      }
      return consumer;
    });
  }

  /**
   * Creates a subscription. A topic's first reader is admitted even if the memory for state is
   * full, because a topic can be deleted once it has been read.
   */
  private Subscription createSubscription(
      String pattern,
      Optional<String> group,
      SubscribeOptions options,
      SubscriptionSettings settings,
      Manner manner) {
    Supplier<Subscription> create =
        () -> {
          makeTopic(pattern, group.isPresent(), options);
          boolean atLatest =
              options.start().filter(StartPosition.Latest.class::isInstance).isPresent();
          if (!pattern.isEmpty() && group.isPresent() && !atLatest) {
            topics.light().wakeAll(pattern);
          }
          return subscriptions.create(pattern, group, options, settings, manner);
        };
    boolean unread = topics.awaitsReader(pattern);
    return expiry.withRoomToRead(
        pattern, unread ? () -> services.budget().state().overdraw(create) : create);
  }

  /** Keeps the topics of a subscription awake, so that each has a cursor id. Under the lock. */
  public void needCursorIds(Subscription subscription) {
    subscriptions.tails().needIds(subscription);
  }

  /**
   * Creates the topic for a group. An unnamed subscription waits for the topic instead, so a
   * misspelt name leaves nothing behind.
   */
  private void makeTopic(String pattern, boolean group, SubscribeOptions options) {
    boolean own = pattern.startsWith("$") && !pattern.startsWith(DeadLetters.PREFIX);
    boolean mayCreate = config.createTopics() && !own;
    boolean named = !pattern.isEmpty() && !Patterns.hasWildcard(pattern);
    if (named && (group || !mayCreate) && topics.patterns().matching(pattern) == null) {
      firstUse(pattern, mayCreate);
      refuseWrongPartitions(pattern, options);
    }
  }

  private void refuseWrongPriority(String pattern, SubscribeOptions options) {
    boolean sharesPartitions = options.group().isPresent() && !options.partitions().isEmpty();
    if (options.hasPublicationOrder() && (sharesPartitions || !options.priority().isEmpty())) {
      throw new BlipException.InvalidRequest(
          "the order of publication excludes priorities, and chosen partitions in a group;"
              + " omit one of the options");
    }
    for (String topic : options.priority()) {
      if (!TopicName.matches(pattern, topic)) {
        throw new BlipException.InvalidRequest(
            "the priority names the topic "
                + topic
                + ", which "
                + pattern
                + " does not match; subscribe to a pattern that matches all of them");
      }
      BrokerTopic storing = topics.patternOf(topic);
      if (storing != null) {
        throw new BlipException.InvalidRequest(
            "the priority names %s, but topic %s stores all its names in one order; give each priority a topic of its own"
                .formatted(topic, storing.name()));
      }
    }
  }

  private void refuseWrongPartitions(String pattern, SubscribeOptions options) {
    BrokerTopic topic = topics.findStoring(pattern);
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
              + ", numbered from 0");
    }
  }

  /** Detaches a consumer; an unnamed subscription ends with it. */
  public void unsubscribe(ConsumerState consumer) {
    consumer.close();
    Subscription subscription = consumer.subscription();
    if (!subscription.named()) {
      locked(() -> {
        subscriptions.remove(subscription);
        passiveReaders.remove(subscription);
        return subscription;
      });
      subscription.end(new BlipException.Closed("this consumer has been closed"));
    }
  }

  /** Adds a filter to the subscription of a consumer. */
  public void addFilter(ConsumerState consumer, String filter) {
    TopicName.checkPattern(filter);
    locked(() ->
        expiry.withRoomToRead(
            filter,
            () -> {
              subscriptions.addFilter(consumer.subscription(), filter);
              return filter;
            }));
  }

  /** Ends a named subscription; returns false if there is none. */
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

  // ---- the log

  /** Calls the listener once the log has stored the topic's latest change. */
  public void afterRecorded(String topic, RecordedListener listener) {
    afterRecorded(RetryingLog.Subject.topic(topic), listener);
  }

  /** Calls the listener once the log has stored the group's latest change. */
  public void afterRecorded(String pattern, String group, RecordedListener listener) {
    afterRecorded(new RetryingLog.Subject(pattern, Optional.of(group)), listener);
  }

  /** Calls the listener once the log has stored a consumer's new group and its start position. */
  public void afterRecorded(ConsumerState consumer, RecordedListener listener) {
    state.ifPresentOrElse(log -> log.afterRecorded(consumer, listener), listener::recorded);
  }

  private void afterRecorded(RetryingLog.Subject subject, RecordedListener listener) {
    state.ifPresentOrElse(log -> log.afterRecorded(subject, listener), listener::recorded);
  }

  // ---- locking and shutdown

  /** Refuses publishes from now on. */
  public void beginShutdown() {
    shuttingDown = true;
  }

  public boolean isShuttingDown() {
    return shuttingDown;
  }

  /** Ends every consumer; returns false if the broker has already ended. */
  public boolean end(BlipException reason) {
    shuttingDown = true;
    if (!closed.compareAndSet(false, true)) {
      return false;
    }
    // Take the lock, because a consumer that passed the check may be about to attach.
    List<Subscription> all = locked(() -> List.copyOf(subscriptions.all()));
    all.forEach(subscription -> subscription.end(reason));
    services.logRoom().close();
    return true;
  }

  /**
   * Ends every consumer, and refuses all calls, because an essential thread has failed. Can be
   * repeated.
   */
  public void fail(Supervisor.Failure cause) {
    failure = cause;
    shuttingDown = true;
    closed.set(true);
    BlipException reason = refusal(cause);
    Warnings.warn(
        Registry.class, "event=broker_failed reason=" + Printable.value(cause.describe()));
    DeferringLock.runAll(
        locked(() ->
            subscriptions.all().stream().<Runnable>map(one -> () -> one.end(reason)).toList()));
  }

  public boolean hasFailed() {
    return failure != null;
  }

  /** Throws after {@link #fail}. */
  public void refuseIfFailed() {
    Supervisor.Failure cause = failure;
    if (cause != null) {
      throw refusal(cause);
    }
  }

  private static BlipException refusal(Supervisor.Failure failure) {
    var refusal =
        new BlipException.StorageFailed(
            "the broker has stopped, because "
                + failure.describe()
                + "; close it and open it again");
    refusal.initCause(failure.cause());
    return refusal;
  }

  /** Runs an action under the registry lock. */
  public <T extends @Nullable Object> T locked(Supplier<T> action) {
    registryLock.lock();
    return Callbacks.unlockAfter(registryLock, action);
  }

  /** Like {@link #locked}, but does nothing if any thread holds the lock, even this one. */
  void ifUnlocked(Supplier<Boolean> action) {
    if (!registryLock.isHeldByCurrentThread() && registryLock.tryLock()) {
      Callbacks.unlockAfter(registryLock, action);
    }
  }

  boolean isClosed() {
    return closed.get();
  }

  /**
   * Refuses a consumer if memory is short. A group without consumers may always have one: its
   * unsettled messages may be what fills the memory.
   */
  private void refuseNewConsumer(Optional<Subscription> existing) {
    refuseIfClosed();
    if (existing.isEmpty() || existing.get().hasConsumers()) {
      services.budget().state().checkConsumer(Subscription.CONSUMER_BYTES);
    }
  }

  /** Throws if the broker is closed. */
  public void refuseIfClosed() {
    refuseIfFailed();
    if (closed.get()) {
      throw new BlipException.ShuttingDown("the broker is closed; open it again");
    }
  }

  /** Creates the shared topic for a letter unless some topic stores the letter's name already. */
  private void sendDeadLetter(String shared, Message letter, PublishListener listener) {
    String name = Objects.requireNonNull(letter.nameOrNull());
    try {
      TopicName.check(name);
      BrokerTopic topic =
          locked(() ->
              shared.equals(name)
                      || topics.entry(name) != null
                      || topics.patterns().matching(name) != null
                  ? firstUse(name, true)
                  : make(shared, TopicOptions.defaults(), TopicOrigin.IMPLICIT));
      topic.publish(Publication.of(List.of(topic.label(name, letter))), listener);
    } catch (BlipException e) {
      listener.refused(e.code(), String.valueOf(e.getMessage()));
    }
  }
}
