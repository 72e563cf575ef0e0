package io.blipmq.core.registry;

import io.blipmq.api.BlipException;
import io.blipmq.api.GroupSettings;
import io.blipmq.api.StartPosition;
import io.blipmq.api.SubscribeOptions;
import io.blipmq.api.TopicName;
import io.blipmq.api.internal.Patterns;
import io.blipmq.core.delivery.DeadLetters;
import io.blipmq.core.delivery.SubscriberState;
import io.blipmq.core.delivery.Subscription;
import io.blipmq.core.delivery.SubscriptionSettings;
import io.blipmq.core.delivery.TailMemberships;
import io.blipmq.core.delivery.attempt.AttemptStore;
import io.blipmq.core.delivery.tail.Tail;
import io.blipmq.core.port.LogRecord;
import io.blipmq.core.port.Serials;
import io.blipmq.core.topic.BrokerTopic;
import io.blipmq.core.topic.EngineServices;
import io.blipmq.core.topic.PatternTopics;
import io.blipmq.core.topic.memory.MemoryBudget;
import io.blipmq.core.topic.table.Table;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Consumer;

/** The subscriptions of a broker. Changes are made under the broker's registry lock. */
// style: each change of a subscription beside its record and its replay
public final class SubscriptionRegistry {
  /** The memory of a subscription without its cursors and texts, in bytes. */
  private static final long SUBSCRIPTION_BYTES = 1_200;

  /** The memory of a group's timing histograms. It is not state, because none of it is stored. */
  private static final long TIMES_BYTES = 336;

  /** A filter is stored twice: as text, and parsed into parts. */
  private static final int FILTER_COPIES = 2;

  private record Name(String pattern, String group) {}

  /**
   * How a new subscription reads.
   *
   * @param passive see {@link PassiveReaders}
   * @param byArrival whether it will deliver in the order of arrival
   */
  record Manner(boolean passive, boolean byArrival) {}

  private final Map<Integer, Subscription> byId = new ConcurrentHashMap<>();
  private final Map<Name, Subscription> named = new ConcurrentHashMap<>();
  private final FilterIndex filters;
  private final TailRegistry tails;
  private final TopicRegistry topics;
  private final EngineServices services;
  private final Optional<RetryingLog> log;
  private final Subscription.DeadLetterPublisher deadLetters;
  private final Table attempts;
  private final SerialCounter serials;
  private final RemovalQueues removals;

  /** The arrival number that followed the last {@link #retainedCleared}. */
  private long lastClear;

  SubscriptionRegistry(
      TopicRegistry topics,
      EngineServices services,
      Optional<RetryingLog> log,
      Subscription.DeadLetterPublisher deadLetters,
      Table attempts) {
    this.attempts = attempts;
    this.topics = topics;
    this.serials = topics.numbering().subscriptions();
    this.services = services;
    this.log = log;
    this.filters = new FilterIndex(services.budget());
    this.tails = new TailRegistry(topics, filters, services);
    this.removals = new RemovalQueues(services.budget());
    this.deadLetters = deadLetters;
  }

  public Collection<Subscription> all() {
    return byId.values();
  }

  public int size() {
    return byId.size();
  }

  public Optional<Subscription> named(String pattern, String group) {
    return Optional.ofNullable(named.get(new Name(pattern, group)));
  }

  /** Returns the error for a missing group, with the pattern that the caller may have meant. */
  public BlipException noGroup(String pattern, String group) {
    String advice =
        reading(pattern).stream()
            .filter(one -> one.named() && one.name().equals(group) && !one.pattern().isEmpty())
            .map(one -> "that group reads the pattern " + one.pattern() + ", so name the pattern")
            .findFirst()
            .orElse("see the list of groups");
    return new BlipException.SubscriptionNotFound(
        "there is no group " + group + " of " + pattern + "; " + advice);
  }

  public Optional<Subscription> byId(int id) {
    return Optional.ofNullable(byId.get(id));
  }

  /**
   * Creates a subscription, and records it in the journal if it is named.
   *
   * @param pattern the topic or pattern; empty for a set of filters, which starts empty
   * @throws BlipException.QueueFull if there is no memory for it
   */
  Subscription create(
      String pattern,
      Optional<String> group,
      SubscribeOptions options,
      SubscriptionSettings settings,
      Manner manner) {
    boolean passive = manner.passive();
    long serial =
        serials.next(id -> byId.containsKey(id) || topics.deadLetters().restingGroups().has(id));
    if (group.isPresent()) {
      log.ifPresent(RetryingLog::refuseIfOwed);
    }
    var identity = new Subscription.Identity(serial, pattern, group, options.filter(), passive);
    boolean shares =
        group.isEmpty()
            && (pattern.isEmpty() || manner.byArrival())
            && TailRegistry.suits(options, settings);
    OptionalLong joining =
        shares
            ? tails.bytesToJoin(new Tail.Key(pattern, settings.capacity(), passive))
            : OptionalLong.empty();
    List<BrokerTopic> read = joining.isPresent() ? List.of() : readBy(pattern, group.orElse(""));
    long inRows =
        group.isPresent() && !pattern.isEmpty() ? topics.rowReaders().bytesToFollow(pattern) : 0;
    checkMemory(
        bytes(identity) + joining.orElse(0) + inRows,
        read,
        "a subscription of " + pattern,
        passive);
    Subscription subscription = add(identity, settings);
    record(subscription, opened(subscription));
    if (group.isEmpty()) {
      subscription.only(options.partitions());
    }
    if (shares) {
      subscription.shareTails();
    }
    if (joining.isPresent()) {
      tails.join(subscription, pattern);
    }
    StartPosition start = options.start().orElseGet(StartPosition.LastCommitted::new);
    addTopics(subscription, pattern, read, start);
    return subscription;
  }

  /**
   * Returns the topics of a subscription's own pattern. It ends with a topic that keeps its name.
   */
  private List<BrokerTopic> readBy(String pattern, String group) {
    List<BrokerTopic> all = topics.readBy(pattern);
    if (DeadLetters.isResending(pattern, group)) {
      return all.stream().filter(topic -> topic.name().equals(pattern)).toList();
    }
    return topics.keepsName(pattern) ? List.of(all.getFirst()) : all;
  }

  /** Adds some awake topics, and all resting ones that a pattern matches. */
  private void addTopics(
      Subscription subscription, String pattern, List<BrokerTopic> awake, StartPosition start) {
    awake.forEach(topic -> subscription.addTopic(topic, start));
    boolean tracksShared =
        DeadLetters.isResending(pattern, subscription.name()) && Patterns.hasWildcard(pattern);
    if (subscription.named() && !pattern.isEmpty() && !tracksShared) {
      topics.rowReaders().follow(subscription, pattern, start);
    }
  }

  private void checkMemory(long bytes, List<BrokerTopic> topics, String what, boolean passive) {
    long cursors = topics.stream().mapToLong(topic -> topic.partitions().size()).sum();
    services.budget().state().check(bytes + cursors * Subscription.CURSOR_BYTES, what, passive);
  }

  private static long bytes(Subscription.Identity identity) {
    return SUBSCRIPTION_BYTES
        + MemoryBudget.textBytes(identity.group().orElse(""))
        + FILTER_COPIES * MemoryBudget.textBytes(identity.filter());
  }

  private Subscription add(Subscription.Identity identity, SubscriptionSettings settings) {
    Subscription subscription =
        new Subscription(
            identity,
            settings,
            services,
            deadLetters,
            name -> topics.awakeStoring(name).map(BrokerTopic::partitions).orElse(List.of()),
            topics.rowReaders());
    subscription.journal().storeAttemptsIn(attempts);
    serials.reach(identity.serial());
    services.budget().state().take(bytes(identity), identity.passive());
    services.budget().take(subscription.times == null ? 0 : TIMES_BYTES);
    byId.put(subscription.id(), subscription);
    identity.group().ifPresent(name -> named.put(new Name(identity.pattern(), name), subscription));
    if (!identity.pattern().isEmpty()) {
      filters.add(subscription, identity.pattern());
    }
    return subscription;
  }

  public Set<String> filters(Subscription subscription) {
    return Set.copyOf(filters.of(subscription));
  }

  /**
   * Adds a filter to a subscription, and records that in the journal.
   *
   * @throws BlipException.QueueFull if there is no memory for it
   * @throws BlipException.StorageFull as for {@link TopicRegistry#create}
   */
  public void addFilter(Subscription subscription, String filter) {
    if (byId.get(subscription.id()) != subscription || filters.of(subscription).contains(filter)) {
      return;
    }
    OptionalLong joining = tails.bytesToJoin(subscription, filter);
    List<BrokerTopic> more = joining.isPresent() ? List.of() : unread(subscription, filter);
    checkMemory(
        FilterIndex.bytes(filter)
            + joining.orElse(0)
            + (subscription.named() ? topics.rowReaders().bytesToFollow(filter) : 0),
        more,
        "filter " + filter,
        subscription.identity().passive());
    if (subscription.named()) {
      log.ifPresent(RetryingLog::refuseIfOwed);
    }
    // Record the filter before its cursors, so that recovery knows it when it reads their records.
    record(subscription, new LogRecord.FilterAdded(subscription.id(), filter));
    follow(subscription, filter, more, new StartPosition.Latest());
    if (joining.isPresent()) {
      tails.join(subscription, filter);
    }
  }

  private void follow(
      Subscription subscription, String filter, List<BrokerTopic> more, StartPosition start) {
    filters.add(subscription, filter);
    addTopics(subscription, filter, more, start);
  }

  /** Returns the topics that match this filter and for which no other filter keeps cursors. */
  private List<BrokerTopic> unread(Subscription subscription, String filter) {
    return topics.readBy(filter).stream()
        .filter(topic -> !filters.readsWithCursors(subscription, topic.name()))
        .toList();
  }

  /**
   * Removes a filter from a subscription, and records that in the journal. Unsettled messages that
   * only this filter matched are forgotten.
   *
   * @return whether it had the filter
   */
  public boolean removeFilter(Subscription subscription, String filter) {
    if (filters.of(subscription).contains(filter)) {
      // The record comes first, because it stands in for the settlements that are dropped.
      record(subscription, new LogRecord.FilterRemoved(subscription.id(), filter));
    }
    return unfollow(subscription, filter);
  }

  private boolean unfollow(Subscription subscription, String filter) {
    boolean had = filters.remove(subscription, filter);
    if (had && !tails.leave(subscription, filter)) {
      topics.rowReaders().unfollow(subscription, topic -> filters.reads(subscription, topic));
      for (BrokerTopic topic : unread(subscription, filter)) {
        if (filters.reads(subscription, topic.name())) {
          TailMemberships.release(subscription, topic);
        } else {
          subscription.removeTopic(topic);
        }
      }
    }
    return had;
  }

  /** Removes a subscription, and records that in the journal; the caller ends it. */
  public void remove(Subscription subscription) {
    if (byId.get(subscription.id()) == subscription) {
      record(subscription, new LogRecord.SubscriptionClosed(subscription.id()));
      forget(subscription);
      serials.avoid(subscription.id());
    }
  }

  /** Pauses or resumes a subscription, and records that in the journal. */
  public void pause(Subscription subscription, boolean pause) {
    subscription.pause(pause);
    record(subscription, new LogRecord.SubscriptionPaused(subscription.id(), pause));
  }

  /** Changes a subscription's settings, and records them in the journal if they differ. */
  public void alter(Subscription subscription, GroupSettings changes) {
    changes.filter().ifPresent(filter -> declareFilter(subscription, filter));
    GroupSettings altered = subscription.ownSettings().with(GroupSettings.of(changes.toMap()));
    if (!altered.equals(subscription.ownSettings())) {
      subscription.alter(altered);
      record(subscription, altered(subscription));
    }
  }

  /** Applies the settings in a consumer's options. The jobs preset only fills unset settings. */
  void alter(Subscription subscription, SubscribeOptions options) {
    GroupSettings preset = options.isForJobs() ? GroupSettings.jobs() : GroupSettings.unchanged();
    alter(subscription, preset.with(subscription.ownSettings()).with(GroupSettings.of(options)));
  }

  /**
   * Replaces a group's message filter, and records it in the journal if it differs.
   *
   * @throws BlipException.QueueFull if there is no memory for it
   */
  private void declareFilter(Subscription group, String filter) {
    String before = group.identity().filter();
    if (filter.equals(before)) {
      return;
    }
    log.ifPresent(RetryingLog::refuseIfOwed);
    long more = FILTER_COPIES * (MemoryBudget.textBytes(filter) - MemoryBudget.textBytes(before));
    if (more > 0) {
      services.budget().state().check(more, "the filter of group " + group.name());
    }
    replaceFilter(group, filter);
    record(group, new LogRecord.MessageFilterChanged(group.id(), filter));
  }

  private void replaceFilter(Subscription group, String filter) {
    long before = bytes(group.identity());
    group.declareFilter(filter);
    services.budget().state().take(bytes(group.identity()) - before);
  }

  private static LogRecord altered(Subscription subscription) {
    return new LogRecord.SubscriptionAltered(subscription.id(), subscription.ownSettings().toMap());
  }

  private void record(Subscription subscription, LogRecord change) {
    if (subscription.named()) {
      log.ifPresent(state -> state.appendState(RetryingLog.Subject.group(subscription), change));
    }
  }

  /** Forgets a subscription that is known. */
  public void forget(Subscription subscription) {
    byId.remove(subscription.id());
    services
        .budget()
        .state()
        .take(-bytes(subscription.identity()), subscription.identity().passive());
    services.budget().release(subscription.times == null ? 0 : TIMES_BYTES);
    topics.rowReaders().unfollow(subscription, topic -> false);
    topics.walks().end(subscription);
    tails.forget(subscription);
    filters.forget(subscription);
    removals.forget(subscription);
    if (subscription.named()) {
      named.remove(new Name(subscription.pattern(), subscription.name()));
    }
  }

  /**
   * Appends a group and its settlements to a checkpoint; skips unnamed and deleted subscriptions.
   */
  public void checkpoint(Subscription subscription, Consumer<LogRecord> log) {
    if (subscription.named() && byId.get(subscription.id()) == subscription) {
      log.accept(opened(subscription));
      for (String filter : filters.of(subscription)) {
        if (!filter.equals(subscription.pattern())) {
          log.accept(new LogRecord.FilterAdded(subscription.id(), filter));
        }
      }
      if (subscription.isPaused()) {
        log.accept(new LogRecord.SubscriptionPaused(subscription.id(), true));
      }
      if (!subscription.ownSettings().toMap().isEmpty()) {
        log.accept(altered(subscription));
      }
      subscription.journal().checkpoint(log);
    }
  }

  private static LogRecord opened(Subscription subscription) {
    return new LogRecord.SubscriptionOpened(
        subscription.id(),
        subscription.pattern(),
        subscription.name(),
        subscription.identity().filter(),
        Serials.lap(subscription.serial()));
  }

  /** Returns the subscriptions that read a topic, by its name or by a pattern. */
  public Set<Subscription> reading(String topic) {
    return reading(topic, true);
  }

  /** Like {@link #reading}, without those that read it only through a tail. It has all groups. */
  public Set<Subscription> readingWithCursors(String topic) {
    return reading(topic, false);
  }

  private Set<Subscription> reading(String topic, boolean throughTails) {
    Set<Subscription> found = filters.reading(topic, throughTails);
    if (topic.startsWith(DeadLetters.PREFIX)) {
      found.removeIf(one ->
          DeadLetters.isResending(one.pattern(), one.name()) && !one.pattern().equals(topic));
    }
    if (Patterns.hasWildcard(topic)) {
      found.removeIf(one ->
          topics.keepsName(one.pattern())
              || (!TopicName.isPattern(one.pattern()) && PatternTopics.isReserved(one.pattern())));
    }
    return found;
  }

  TailRegistry tails() {
    return tails;
  }

  /** Returns the subscriptions that name this topic without a pattern; they are deleted with it. */
  public List<Subscription> of(String topic) {
    if (Patterns.hasWildcard(topic)) {
      return named(topic, DeadLetters.RESENDING).stream()
          .filter(_ -> topic.startsWith(DeadLetters.PREFIX))
          .toList();
    }
    return filters.hasWithCursors(topic)
        ? readingWithCursors(topic).stream().filter(one -> one.pattern().equals(topic)).toList()
        : List.of();
  }

  public RemovalQueues removals() {
    return removals;
  }

  /** Sends the retained values again to a topic's subscribers, because no message cleared it. */
  public void retainedCleared(String topic) {
    reading(topic).forEach(SubscriberState::rescan);
    lastClear = services.arrivals().next();
  }

  /** Returns whether this run has cleared a retained value after an arrival number. */
  public boolean clearedRetainedAfter(long number) {
    return lastClear > number;
  }

  // ---- recovery

  public void recover(LogRecord.MessageFilterChanged changed) {
    byId(changed.subscription()).ifPresent(group -> replaceFilter(group, changed.filter()));
  }

  public void recover(LogRecord.SubscriptionOpened opened, SubscriptionSettings defaults) {
    Subscription known = byId.get(opened.subscription());
    if (known != null) {
      // A checkpoint carries a change that was left out for an older cluster member.
      replaceFilter(known, opened.filter());
      return;
    }
    Subscription subscription =
        add(
            new Subscription.Identity(
                opened.serial(), opened.pattern(), Optional.of(opened.name()), opened.filter()),
            topics.settings(opened.pattern(), defaults));
    subscription.journal().recovering(true);
    addTopics(
        subscription,
        opened.pattern(),
        readBy(opened.pattern(), opened.name()),
        new StartPosition.Earliest());
  }

  public void recover(LogRecord.FilterAdded added) {
    String filter = added.filter();
    byId(added.subscription())
        .ifPresent(
            found -> follow(found, filter, unread(found, filter), new StartPosition.Earliest()));
  }

  public void recover(LogRecord.FilterRemoved removed) {
    byId(removed.subscription()).ifPresent(found -> unfollow(found, removed.filter()));
  }

  public void recover(LogRecord.SubscriptionAltered altered) {
    byId(altered.subscription())
        .ifPresent(found -> found.alter(GroupSettings.of(altered.settings())));
  }

  /** Ends recovery for all subscriptions. */
  public void recovered() {
    AttemptStore.forEachDelivery(
        attempts,
        (topic, partition, offset) ->
            topics.partition(topic, partition).ifPresent(found -> found.wasDelivered(offset)));
    all().forEach(subscription -> subscription.journal().reportDeliveries());
    all().forEach(subscription -> subscription.journal().recovering(false));
    AttemptStore.removeOrphans(
        attempts,
        serial -> byId(Serials.number(serial)).filter(one -> one.serial() == serial).isPresent());
  }
}
