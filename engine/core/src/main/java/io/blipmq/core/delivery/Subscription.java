package io.blipmq.core.delivery;

import io.blipmq.api.BlipException;
import io.blipmq.api.GroupSettings;
import io.blipmq.api.Message;
import io.blipmq.api.StartPosition;
import io.blipmq.api.SubscribeOptions;
import io.blipmq.core.delivery.attempt.AttemptStore;
import io.blipmq.core.delivery.status.AttemptTimes;
import io.blipmq.core.delivery.status.Progress;
import io.blipmq.core.port.RecordedListener;
import io.blipmq.core.port.Serials;
import io.blipmq.core.runtime.DeferringLock;
import io.blipmq.core.topic.BrokerTopic;
import io.blipmq.core.topic.DropReason;
import io.blipmq.core.topic.EngineServices;
import io.blipmq.core.topic.Partition;
import io.blipmq.core.topic.Publication;
import io.blipmq.core.topic.PublishListener;
import io.blipmq.core.topic.TopicRow;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.function.Function;
import java.util.function.Predicate;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * A subscription: cursors over the partitions of its topics, shared by its consumers. Any thread.
 *
 * <p>One lock guards all state. Calls to other components are deferred with {@link
 * DeferringLock#later} until the lock is free. {@link Dispatcher} decides which consumer to signal,
 * and {@link SubscriptionJournal} writes settlements to the journal.
 */
// style: the one owner of a subscription's parts, which have the rules
public final class Subscription {
  /** The memory charged for a sleeping cursor, in bytes. */
  public static final long CURSOR_BYTES = 200;

  /** The memory charged for a consumer and its state in the connection, in bytes. */
  public static final long CONSUMER_BYTES = 512;

  private volatile Identity identity;
  private final boolean named;
  private final EngineServices services;
  final DeadLetterPublisher deadLetters;
  public final DeferringLock lock = new DeferringLock(this::flush);
  final Dispatcher dispatcher;
  final DeliveryAdmission admission = new DeliveryAdmission(this);
  final WaitingSuspects suspects = new WaitingSuspects(this);
  private final BacklogScheduler backlogs;
  final Cursors cursors = new Cursors(this);
  public final RestingPositions resting;
  final Consumers consumers;
  private final Positions positions;
  private final SubscriptionJournal journal;

  final DeliveryRecorder deliveries = new DeliveryRecorder(this);
  final KeptLeases keptLeases = new KeptLeases(this);
  final StallTracker stalls;

  /** Null unless this subscription is a group of a topic or pattern. */
  public final @Nullable AttemptTimes times;

  private @Nullable FailureLog failureLog;

  /** The settings in force: {@code defaults}, overridden by {@code own}. */
  private volatile SubscriptionSettings settings;

  private SubscriptionSettings defaults;
  private boolean ownDeadline;
  private boolean ordersByName;
  private volatile boolean keepsLeases;
  private volatile GroupSettings own = GroupSettings.unchanged();

  final GroupFilter filter;

  /** Null unless its consumer is told of gaps. Set once, under the lock. */
  volatile @Nullable SubscriberState subscriber;

  /** Null until it joins a tail. */
  @Nullable TailMemberships tails;

  private volatile boolean sharesTails;

  /** When a returning consumer created this group because it was missing; else null. */
  private volatile @Nullable Long recreatedNanos;

  /** Whether the drop policies spare QoS 1 messages even without a journal. */
  private volatile boolean keepsQos1;

  private final Function<String, List<Partition>> topics;

  private List<Integer> partitions = List.of();

  /** A live view of its topic or pattern, or of the filters that its session has added. */
  private volatile Set<String> filters = Set.of();

  @Nullable BlipException ended;

  /** Creates a subscription without cursors and consumers. {@code topics} must take no lock. */
  public Subscription(
      Identity identity,
      SubscriptionSettings settings,
      EngineServices services,
      DeadLetterPublisher deadLetters,
      Function<String, List<Partition>> topics,
      RestingPositions.Rows rows) {
    this.topics = topics;
    this.resting = new RestingPositions(this, rows);
    this.identity = identity;
    this.dispatcher = new Dispatcher(this);
    this.named = identity.group().isPresent();
    this.defaults = settings.resolved(isGroup());
    this.settings = defaults;
    this.filter = new GroupFilter(identity.pattern(), MessageFilter.parse(identity.filter()));
    this.services = services;
    this.deadLetters = deadLetters;
    this.journal = new SubscriptionJournal(this);
    this.backlogs = new BacklogScheduler(services, lock);
    this.consumers = new Consumers(this);
    this.positions = new Positions(this);

    this.stalls = new StallTracker(this);
    this.times = isGroup() ? new AttemptTimes(services) : null;
  }

  public SubscriptionJournal journal() {
    return journal;
  }

  public Positions positions() {
    return positions;
  }

  public Identity identity() {
    return identity;
  }

  /** Returns the value that tells this group from every earlier and later one. */
  public long serial() {
    return identity.serial();
  }

  /** Returns the subscription's number in the journal, which a later one may reuse. */
  public int id() {
    return Serials.number(serial());
  }

  /** Returns the topic or pattern. */
  public String pattern() {
    return identity.pattern();
  }

  /** Returns the group's name, or {@code #} and a number. */
  public String name() {
    return identity.group().orElse("#" + serial());
  }

  /** Returns whether the subscription is a group. */
  public boolean named() {
    return named;
  }

  /** Unlike {@link #named}, this is false for a persistent MQTT session. */
  private boolean isGroup() {
    return named && !identity.pattern().isEmpty();
  }

  boolean ordersByName() {
    return ordersByName;
  }

  /** Returns whether this subscription's settlements are written to the journal. */
  boolean durable() {
    return journal.recorder != null;
  }

  public EngineServices services() {
    return services;
  }

  public SubscriptionSettings settings() {
    return settings;
  }

  /**
   * Returns the settings that were set on this subscription, without the defaults and the filter.
   */
  public GroupSettings ownSettings() {
    return own;
  }

  /** Returns this subscription's own settings, with the broker's defaults for the rest. */
  public GroupSettings settingsInForce() {
    SubscriptionSettings now = settings;
    String text = identity.filter();
    return (text.isEmpty() ? own : own.withFilter(text))
        .withAckDeadline(now.ackDeadline())
        .withMaxRetries(now.maxRetries())
        .withRetryBackoff(now.retryBackoff())
        .withMaxLostWorkers(now.maxLostWorkers());
  }

  /** Replaces this subscription's own settings; they apply at once. */
  public void alter(GroupSettings replacement) {
    lock.run(() -> {
      own = replacement;
      ownDeadline = replacement.ackDeadline().isPresent();
      keepsLeases = replacement.keepLeases().orElse(false);
      settings = defaults.with(replacement);
      if (ordersByName != replacement.orderByName().orElse(false)) {
        ordersByName = !ordersByName;
        cursors.all().stream().filter(Cursor::isAwake).forEach(one -> one.taken().orderChanged());
      }
      admission.limit(replacement);
    });
  }

  @Nullable AttemptStore attempts() {
    return journal.attempts;
  }

  /** Returns whether running jobs stay with their workers across a restart. */
  boolean keepsLeases() {
    return keepsLeases;
  }

  SubscriptionSettings defaults() {
    return defaults;
  }

  /** Applies the settings of the first consumer. The lock is held. */
  void useDefaults(SubscriptionSettings wanted) {
    defaults = wanted.resolved(isGroup());
    settings = defaults.with(own);
    cursors.all().forEach(Cursor::limitChanged);
  }

  /** Sets whether the drop policies spare QoS 1 messages even without a journal. */
  public void keepQos1(boolean keep) {
    keepsQos1 = keep;
  }

  public boolean keepsQos1() {
    return keepsQos1;
  }

  boolean hasEnded() {
    return ended != null;
  }

  boolean hasOwnDeadline() {
    return ownDeadline;
  }

  boolean countsLostWorkers() {
    return named() && settings.maxLostWorkers() > 0;
  }

  FailureLog failureLog() {
    if (failureLog == null) {
      failureLog = new FailureLog(this);
    }
    return failureLog;
  }

  // ---- consumers

  /**
   * Attaches a consumer. If it is the only one, its settings apply to the subscription.
   *
   * @throws BlipException.Conflict if it has a filter other than the subscription's
   */
  public ConsumerState attach(
      SubscribeOptions options, SubscriptionSettings wanted, Runnable signal) {
    return consumers.attach(options, wanted, signal);
  }

  /** Replaces the stored filter; it applies at once to the messages that were never delivered. */
  public void declareFilter(String text) {
    MessageFilter parsed = MessageFilter.parse(text);
    lock.run(() -> {
      identity = new Identity(serial(), pattern(), identity.group(), text);
      filter.declare(parsed);
    });
  }

  /** Notes and logs that this group was created by a consumer that had been reading it. */
  void recreated() {
    recreatedNanos = services.nanos();
    lock.run(() -> failureLog().recreated());
  }

  /** Returns the time since {@link #recreated}, if that was called. */
  public Optional<Duration> sinceRecreated() {
    return Optional.ofNullable(recreatedNanos)
        .map(then -> Duration.ofNanos(services.nanos() - then));
  }

  /** Returns the cursor for a partition, or null. Requires the lock. */
  public @Nullable Cursor cursor(String topic, int partition) {
    return cursors.of(topic, partition);
  }

  /** Returns the cursors. Requires the lock. */
  public List<Cursor> cursors() {
    return cursors.all();
  }

  /**
   * Returns the cursor for a partition, or null; makes one in place of a tail. Requires the lock.
   */
  public @Nullable Cursor cursor(Partition partition) {
    TailMemberships.Pair pair = pair(partition);
    return pair == null ? cursors.of(partition) : pair.cursor();
  }

  /** Returns the cursor id of a partition; 0 if it does not read it. Requires the lock. */
  int cursorId(String topic, int index) {
    List<Partition> all = tails == null ? List.of() : partitionsOf(topic);
    TailMemberships.Pair pair = index >= 0 && index < all.size() ? pair(all.get(index)) : null;
    if (pair != null && !pair.member().hasCursor(pair.source())) {
      return pair.id();
    }
    Cursor cursor = cursors.of(topic, index);
    return cursor == null ? 0 : cursor.id();
  }

  /** Returns the partitions that store a name, whether or not it reads them. */
  List<Partition> partitionsOf(String topic) {
    return topics.apply(topic);
  }

  /** Returns the partitions of awake topics that it reads. Requires the lock. */
  public Stream<Partition> partitions() {
    return Stream.concat(
        cursors.all().stream().map(Cursor::partition),
        pairsWithoutCursors().map(pair -> pair.source().partition()));
  }

  /** Returns how many partitions of awake topics it reads. */
  public int partitionCount() {
    return lock.call(
        () -> cursors.all().size() + members().stream().mapToInt(TailMember::withoutCursor).sum());
  }

  // ---- tails

  /** Allows it to read tails. It must have no group, and deliver in the order of arrival. */
  public void shareTails() {
    sharesTails = true;
  }

  public boolean sharesTails() {
    return sharesTails;
  }

  List<TailMember> members() {
    return tails == null ? List.of() : tails.members;
  }

  TailMemberships.@Nullable Pair pair(Partition partition) {
    return tails == null || ended != null ? null : tails.find(partition);
  }

  Stream<TailMemberships.Pair> pairsWithoutCursors() {
    return tails == null || ended != null ? Stream.empty() : tails.withoutCursors();
  }

  boolean isIdInTail(int id) {
    return members().stream().anyMatch(member -> member.cursors.hasId(id));
  }

  @Nullable TailWindow window() {
    return tails == null ? null : tails.window;
  }

  /** See {@link TailMemberships#expand}. */
  void expandTails() {
    if (tails != null) {
      tails.expand();
    }
  }

  void returnIdleCursors() {
    if (tails != null) {
      tails.returnIdle();
    }
  }

  // ---- state

  /** Returns whether it reads only some names of a pattern topic. */
  public boolean filtersNames() {
    return lock.call(cursors::filtersNames);
  }

  public boolean hasConsumers() {
    return lock.call(() -> !consumers.all().isEmpty());
  }

  void polled(boolean byRequests) {
    stalls.polled = byRequests;
  }

  BacklogScheduler backlogs() {
    return backlogs;
  }

  /** Checks whether a cursor is ready, after it has moved or its messages have changed. */
  void checkReady(Cursor cursor) {
    dispatcher.checkReady(cursor);
    SubscriberState state = subscriber;
    if (state != null) {
      state.signalIfAtEnd(cursor);
    }
  }

  public boolean isPaused() {
    return lock.call(admission::isPaused);
  }

  /** Pauses or resumes delivery to all consumers. */
  public void pause(boolean pause) {
    lock.run(() -> {
      admission.pause(pause);
      if (!pause) {
        dispatcher.signalAll();
      }
    });
  }

  long backoffNanos(int failures) {
    return settings.backoffNanos(failures, services.environment().random().nextDouble());
  }

  boolean wants(Cursor cursor, Message message) {
    return wants(cursor.readsDeadLetters(), message);
  }

  boolean wants(boolean deadLetter, Message message) {
    if (message.headers().size() > 0) {
      String only = message.headers().getOrNull(Publication.ONLY_FOR);
      if (only != null && !only.equals(DeadLetters.owner(this)) && !deadLetter) {
        return false;
      }
    }
    return filter.test(message);
  }

  /** Calls the listener once the journal has stored all settlements so far; maybe at once. */
  public void afterRecorded(RecordedListener listener) {
    lock.run(() -> {
      if (journal.isRecorded(listener)) {
        lock.later(listener::recorded);
      }
    });
  }

  Set<String> filters() {
    return filters;
  }

  /** Notes that its filters, of which it keeps the view, have gained or lost one. */
  public void filterChanged(Set<String> all, String filter) {
    filters = all;
    lock.run(() -> {
      if (ended == null) {
        cursors.filterChanged(filter, all.contains(filter));
      }
    });
  }

  /** Restricts the topics that are added later to these partitions; an empty list means all. */
  public void only(List<Integer> numbers) {
    lock.run(() -> partitions = numbers);
  }

  /**
   * Adds a cursor for each partition of a topic, at a start position unless it reads it already.
   */
  public void addTopic(BrokerTopic topic, StartPosition start) {
    addTopic(topic, start, false);
  }

  /** Adds a topic that is being created. A replay does the same, so no record is needed. */
  public void addNewTopic(BrokerTopic topic) {
    addTopic(topic, new StartPosition.Earliest(), true);
  }

  private void addTopic(BrokerTopic topic, StartPosition start, boolean isNew) {
    lock.run(() -> {
      for (Partition partition : topic.partitions()) {
        Cursor known = cursor(partition);
        if (known != null) {
          known.temporary = false;
        } else if (ended == null
            && (partitions.isEmpty() || partitions.contains(partition.index()))) {
          Cursor cursor = cursors.add(partition, start);
          journal.added(cursor, isNew);
          partition.follow(cursor, settings.holdsPublishersBack());
          cursor.followed();
          dispatcher.add(cursor);
          // A new topic's first message usually follows at once.
          if (!isNew || consumers.all().isEmpty()) {
            cursor.sleep();
          }
        }
      }
    });
  }

  /** Removes the cursors of a topic, and forgets their messages in flight. */
  public void removeTopic(BrokerTopic topic) {
    for (Cursor cursor : lock.call(() -> cursors.of(topic))) {
      // Stop the polling first, because unfollowing lets the cursor's chunks leave memory.
      lock.run(() -> dispatcher.forget(cursor));
      cursor.partition().unfollow(cursor);
      topicDeleted(cursor);
    }
  }

  void topicDeleted(Cursor cursor) {
    lock.run(() -> {
      if (cursor.returned) {
        return;
      }
      SubscriberState state = subscriber;
      if (state != null) {
        state.gaps.topicDeleted(cursor);
      }
      cursors.remove(cursor);
      cursor.forget();
      dispatcher.forget(cursor);
      consumers.all().forEach(consumer -> consumer.cursorGone(cursor));
      journal.forget(cursor);
      resting.forget(cursor);
    });
  }

  /** Ends the subscription: releases its cursors, and gives its consumers the reason. */
  public void end(BlipException reason) {
    List<ConsumerState> attached = new ArrayList<>();
    List<Cursor> followed = new ArrayList<>();
    lock.run(() -> {
      ended = reason;
      admission.limit(GroupSettings.unchanged());
      attached.addAll(consumers.all());
      followed.addAll(cursors.all());
      followed.forEach(BacklogPosition::skipRejected);
    });
    attached.forEach(consumer -> consumers.detach(consumer, reason));
    followed.forEach(cursor -> cursor.partition().unfollow(cursor));
    lock.run(() -> {
      followed.forEach(Cursor::forget);
      cursors.release();
    });
  }

  // ---- progress

  /** Notes that a consumer has settled a message, so the subscription is not stalled. */
  void answered() {
    stalls.end();
  }

  /** Returns the lag, and how long this subscription has been stalled or without consumers. */
  public Progress progress() {
    return lock.call(() ->
        stalls.progress(cursors.lag(), consumers.all().stream().map(one -> one.inFlight).toList()));
  }

  /** Returns why no consumer gets a message now; empty if a message is ready for one. */
  public Optional<Refusal> refusal() {
    return lock.call(() -> Optional.ofNullable(admission.ofAll(consumers.all())));
  }

  /** Returns whether the whole lag is ended messages that a limit keeps from being dropped. */
  public boolean holdsBackOnlyEnded() {
    return lock.call(admission::holdsBackOnlyEnded);
  }

  /** Counts the unsettled messages as dropped, before the subscription is ended for its memory. */
  public void countLagAsDropped() {
    lock.run(() -> {
      cursors.visitAll(one -> one.counters().countDropped(DropReason.MEMORY, one.lag()));
      if (tails != null) {
        tails
            .behind()
            .map(pair -> PairFigures.of(pair, 0))
            .forEach(one -> one.counters().countDropped(DropReason.MEMORY, one.position().lag()));
        tails.members.forEach(
            one -> services.tally().dropped(DropReason.MEMORY, one.unreadLight()));
      }
    });
  }

  /** Returns how many attempts have failed since the broker started. */
  public long failedAttempts() {
    return lock.call(() -> stalls.failed);
  }

  /** Returns how many attempts have succeeded since the broker started. */
  public long successfulAttempts() {
    return lock.call(() -> stalls.succeeded);
  }

  /** Returns the status of each consumer. */
  public List<ConsumerState.Status> consumers() {
    return lock.call(() ->
        consumers.all().stream()
            .filter(one -> !one.unclaimed || one.inFlight.size() > 0)
            .map(ConsumerState::status)
            .toList());
  }

  /** Returns whether messages that are given up on go to a dead-letter topic. */
  public boolean keepsDeadLetters() {
    return settings.deadLetters();
  }

  /** Returns how many deliveries are not settled. */
  public long inFlight() {
    return lock.call(() -> consumers.all().stream().mapToLong(one -> one.inFlight.size()).sum());
  }

  /** Returns how many messages are not settled, including those in flight. */
  public long lag() {
    return lock.call(cursors::lag);
  }

  /** Returns whether a group or a persistent session has unsettled messages in such a topic. */
  public boolean hasLagIn(Predicate<String> wanted) {
    return lock.call(() ->
        cursors().stream().anyMatch(one -> one.lag() > 0 && wanted.test(one.topic()))
            || resting.rows(true).map(TopicRow::name).anyMatch(wanted));
  }

  /**
   * Throws {@link AssertionError} if an entry is not where its state says. For simulations: it does
   * not take the lock, whose release would write to the journal, so no other thread may run.
   */
  public void checkInvariants() {
    new EntryInvariants().check(this);
    members().forEach(TailMember::checkInvariants);
    resting.checkInvariants();
  }

  private void flush() {
    journal.flush();
    admission.signalIfLifted();
    if (tails != null && lock.isHeldOnce()) {
      tails.returnIdle();
    }
    cursors.awake.trim();
    resting.check();
    consumers.checkPrefetch();
  }

  /**
   * Identifies a subscription.
   *
   * @param serial see {@link Serials}
   * @param pattern the topic or pattern
   * @param group the name, if it has one
   * @param filter the stored filter: the one that it was created with, or last declared
   * @param passive whether it loses messages rather than make a publisher wait or fail
   */
  public record Identity(
      long serial, String pattern, Optional<String> group, String filter, boolean passive) {
    /** Identifies a subscription that is not passive. */
    public Identity(long serial, String pattern, Optional<String> group, String filter) {
      this(serial, pattern, group, filter, false);
    }
  }

  /** Publishes to a dead-letter topic. Called without locks. */
  public interface DeadLetterPublisher {
    /** Publishes a dead letter, creating the topic if needed. The listener gets the result. */
    void send(String topic, Message letter, PublishListener listener);
  }
}
