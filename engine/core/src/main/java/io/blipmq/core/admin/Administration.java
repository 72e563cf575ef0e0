package io.blipmq.core.admin;

import io.blipmq.api.Admin;
import io.blipmq.api.Backup;
import io.blipmq.api.Bans;
import io.blipmq.api.BlipException;
import io.blipmq.api.BrowseOptions;
import io.blipmq.api.Cancellation;
import io.blipmq.api.ConnectionInfo;
import io.blipmq.api.DeadLetterSelection;
import io.blipmq.api.DeadLetterSummary;
import io.blipmq.api.DelayedMessage;
import io.blipmq.api.DelayedQuery;
import io.blipmq.api.Explanation;
import io.blipmq.api.GroupSettings;
import io.blipmq.api.JobId;
import io.blipmq.api.JobPage;
import io.blipmq.api.JobQuery;
import io.blipmq.api.JobStatus;
import io.blipmq.api.Message;
import io.blipmq.api.MessagePage;
import io.blipmq.api.Purge;
import io.blipmq.api.Schedule;
import io.blipmq.api.Schedules;
import io.blipmq.api.SeekPlan;
import io.blipmq.api.SessionInfo;
import io.blipmq.api.StartPosition;
import io.blipmq.api.SubscriptionStats;
import io.blipmq.api.TopicName;
import io.blipmq.api.TopicOptions;
import io.blipmq.api.TopicSettings;
import io.blipmq.api.TopicStats;
import io.blipmq.api.internal.BackupDownload;
import io.blipmq.api.internal.BridgeHost;
import io.blipmq.api.internal.MessageAges;
import io.blipmq.api.internal.RetainedSource;
import io.blipmq.api.spi.TopicPatch;
import io.blipmq.core.delivery.DeadLetters;
import io.blipmq.core.delivery.Subscription;
import io.blipmq.core.delivery.SubscriptionTotals;
import io.blipmq.core.explain.Explainer;
import io.blipmq.core.explain.GroupAttempts;
import io.blipmq.core.explain.Report;
import io.blipmq.core.port.LogRecord.TopicOrigin;
import io.blipmq.core.port.LogThread;
import io.blipmq.core.registry.ClusterLevel;
import io.blipmq.core.registry.PatternRules;
import io.blipmq.core.registry.RecordedFuture;
import io.blipmq.core.registry.Registry;
import io.blipmq.core.registry.StreamRetention;
import io.blipmq.core.search.Lookup;
import io.blipmq.core.topic.BrokerTopic;
import io.blipmq.core.topic.NumberedTopic;
import io.blipmq.core.topic.delay.DelayedMessages;
import io.blipmq.core.topic.memory.MemoryBudget;
import io.blipmq.core.topic.schedule.Scheduler;
import io.blipmq.core.topic.table.RetainedStore;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.Semaphore;
import java.util.concurrent.atomic.AtomicReference;
import java.util.concurrent.locks.ReentrantLock;
import java.util.function.BiPredicate;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.function.Predicate;
import java.util.function.UnaryOperator;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

// style: every operation in one place; the work that takes more than a few lines is elsewhere
/**
 * Every administrative operation, for one caller. An operation checks its permission, does its
 * work, waits for the log and is audited. The Java API, the native protocol and HTTP all call this
 * class. Immutable; for threads that may wait, unless it is {@linkplain #deferring deferring}.
 */
public final class Administration
    implements Admin, RetainedSource<Message>, MessageAges, BridgeHost<Message>, TopicPatch.Target {
  /** The most entries on one page of a list. */
  private static final int MAX_PAGE = 2_000;

  /** How many browse requests run at a time; each may hold a few MiB. */
  private static final int MAX_BROWSERS = 4;

  /** The state that is shared by the instances of all callers. */
  private record Shared(
      Scheduler scheduler,
      Explainer explainer,
      ReentrantLock deadLetterLock,
      Semaphore browsers,
      Map<String, Backups.Open> backups,
      MirroredTopics mirrored,
      AtomicReference<ClientDirectory> directory) {}

  private final Registry registry;
  private final Shared shared;
  private final Caller caller;
  private final @Nullable Consumer<PendingChange> deferred;

  /** Creates the broker's own administration, which does not wait for the log. */
  public Administration(Registry registry, Scheduler scheduler, Explainer explainer) {
    this(
        registry,
        new Shared(
            scheduler,
            explainer,
            new ReentrantLock(),
            new Semaphore(MAX_BROWSERS, true),
            new ConcurrentHashMap<>(),
            new MirroredTopics(),
            new AtomicReference<>(new ClientDirectory() {})),
        LocalCaller.BROKER,
        change -> {});
  }

  private Administration(
      Registry registry, Shared shared, Caller caller, @Nullable Consumer<PendingChange> deferred) {
    this.registry = registry;
    this.shared = shared;
    this.caller = caller;
    this.deferred = deferred;
  }

  /** Returns an instance for another caller; its operations wait until the log has stored them. */
  public Administration as(Caller other) {
    return new Administration(registry, shared, other, null);
  }

  /**
   * Returns an administration for an event loop. It passes each change of a topic, a group or one
   * delayed message to the consumer instead of waiting for the log. The other operations still
   * wait.
   */
  public Administration deferring(Consumer<PendingChange> changes) {
    return new Administration(registry, shared, caller, changes);
  }

  // ---- topics

  @Override
  public void create(String name, TopicOptions options) {
    beginChange();
    refuseOwn(name);
    boolean created =
        registry.locked(() -> {
          BrokerTopic existing = withOptions(name, options);
          if (existing == null) {
            registry.make(name, options, TopicOrigin.DECLARED);
          } else if (existing.origin() != TopicOrigin.DECLARED) {
            registry.topics().alter(existing, options);
          }
          return existing == null;
        });
    topicChanged(created, "topic.created", name, Map.of());
  }

  /** Returns the topics that {@link #create} would take over, or throws its refusal. */
  public Takeover previewCreate(String name, TopicOptions options) {
    caller.checkManage();
    refuseOwn(name);
    BrokerTopic existing = withOptions(name, options);
    if (existing == null || existing.heir() != null) {
      new PatternRules(registry).checkDeclaration(name);
    }
    return Takeover.of(registry, name);
  }

  /** Returns a topic, or null if there is none; throws if it has other options. */
  private @Nullable BrokerTopic withOptions(String name, TopicOptions options) {
    BrokerTopic topic = registry.topics().find(name);
    if (topic != null && !topic.options().equals(StreamRetention.applied(topic, options))) {
      throw new BlipException.Conflict(
          "topic %s already exists with different options: %s; alter it, or delete it first"
              .formatted(name, Previews.differences(topic.options(), options)));
    }
    return topic;
  }

  @Override
  public void alter(String name, TopicOptions options) {
    change(name, before -> options);
  }

  @Override
  public void patch(String topic, TopicPatch patch) {
    change(topic, patch::over);
  }

  /** Computes a topic's options from its current ones, with no other change in between. */
  public void change(String name, UnaryOperator<TopicOptions> change) {
    beginChange();
    refuseOwn(name);
    boolean changed =
        registry.locked(() -> {
          BrokerTopic topic = registry.topics().require(name);
          TopicOptions before = topic.options();
          TopicOptions options = change.apply(before);
          registry.topics().alter(topic, options);
          return !before.equals(topic.options());
        });
    topicChanged(changed, "topic.altered", name, Map.of());
  }

  /** Returns how many stored messages {@link #change} would delete at once. */
  public long previewChange(String name, UnaryOperator<TopicOptions> change) {
    caller.checkManage();
    refuseOwn(name);
    LogThread.checkMayWait();
    BrokerTopic topic = registry.topics().require(name);
    return new RetentionPreview(topic, change.apply(topic.options())).messages();
  }

  @Override
  public TopicSettings topicSettings(String topic) {
    caller.checkWatch();
    return registry.topics().require(topic).settings();
  }

  @Override
  public void alterTopic(String name, TopicSettings changes) {
    beginChange();
    refuseOwn(name);
    boolean changed =
        registry.locked(() -> {
          BrokerTopic topic = registry.topics().require(name);
          TopicSettings before = topic.settings();
          registry.topics().alter(topic, changes);
          return !before.equals(topic.settings());
        });
    topicChanged(changed, "topic.altered", name, Map.of("settings", changes.toMap().toString()));
  }

  @Override
  public void delete(String name) {
    delete(name, Optional.empty());
  }

  /** Deletes a topic, unless it has gained something since a {@link DeletionScope#token}. */
  public void delete(String name, Optional<String> expected) {
    beginChange();
    refuseOwnMessages(name);
    List<Subscription> ended =
        registry.locked(() -> {
          expected.ifPresent(token -> DeletionScope.ofTopic(registry, name).check(token));
          BrokerTopic topic = registry.topics().require(name);
          // The value goes first, so that the confirmation of the deletion covers it.
          if (clearRetained(topic)) {
            ClientAdministration.rescan(registry, name);
          }
          List<Subscription> own = registry.subscriptions().of(name);
          // The topic's record also ends its groups, so a crash cannot leave it without them.
          registry.topics().delete(topic);
          own.forEach(registry.subscriptions()::remove);
          return own;
        });
    var reason = new BlipException.TopicNotFound("topic " + name + " was deleted");
    ended.forEach(subscription -> subscription.end(reason));
    topicChanged(true, "topic.deleted", name, Map.of());
  }

  /** Removes the values of the names that a topic stores; returns whether a subscriber had any. */
  private boolean clearRetained(BrokerTopic topic) {
    RetainedStore values = registry.tables().retained();
    if (!topic.isPattern()) {
      return values.clear(topic.name());
    }
    boolean any = false;
    for (String name : DeletionScope.retainedNames(registry, topic).toList()) {
      any |= values.clear(name);
    }
    return any;
  }

  /** Returns what the deletion of a topic would take. */
  public DeletionScope scopeOfTopic(String name) {
    caller.checkManage();
    refuseOwnMessages(name);
    return DeletionScope.ofTopic(registry, name);
  }

  @Override
  public List<TopicStats> list() {
    caller.checkWatch();
    return new TopicListing(registry).page("", "", Integer.MAX_VALUE);
  }

  @Override
  public TopicStats describe(String name) {
    caller.checkWatch();
    return new TopicListing(registry).describe(name);
  }

  @Override
  public Purge purge(String topic, List<Long> upTo) {
    beginChange();
    refuseOwnMessages(topic);
    if (deferred == null) {
      BrokerTopic jobs = registry.topics().require(topic);
      new PurgedJobs(registry).beforePurge(jobs, Previews.purge(jobs, upTo).upTo());
    }
    Purge purge =
        registry.locked(() -> {
          BrokerTopic found = registry.topics().require(topic);
          Purge preview = Previews.purge(found, upTo);
          registry.topics().purge(found, preview.upTo());
          return preview;
        });
    topicChanged(purge.messages() > 0, "topic.purged", topic, Map.of("messages", purge.messages()));
    return purge;
  }

  @Override
  public Purge previewPurge(String topic, List<Long> upTo) {
    caller.checkManage();
    refuseOwnMessages(topic);
    return Previews.purge(registry.topics().require(topic), upTo);
  }

  /** Returns a number that tells a topic from earlier and later ones of the same name. */
  public long topicId(String topic) {
    caller.checkManage();
    refuseOwnMessages(topic);
    return registry.topics().require(topic).serial();
  }

  /** Returns a topic's {@link #topicId} without waking it; empty if it has no lasting number. */
  public Optional<Long> watchedTopicId(String topic) {
    caller.checkWatch();
    // A light topic gets a new number whenever it wakes.
    return registry.topics().entry(topic) instanceof NumberedTopic numbered
            && !(numbered instanceof BrokerTopic awake && awake.light() != null)
        ? Optional.of(numbered.serial())
        : Optional.empty();
  }

  @Override
  public MessagePage browse(String topic, BrowseOptions options) {
    caller.checkSubscribe(topic);
    LogThread.checkMayWait();
    var browser =
        new MessageBrowser(
            registry, shared.explainer().finder(), topic, options, caller.seesPayloads());
    shared.browsers().acquireUninterruptibly();
    try {
      return browser.page();
    } finally {
      shared.browsers().release();
    }
  }

  @Override
  public List<Map.Entry<String, Message>> retained(String pattern, String after, int max) {
    caller.checkSubscribe(TopicName.checkPattern(pattern));
    if (!caller.seesPayloads()) {
      throw new BlipException.NotPermitted("this login cannot see payloads (console.payloads)");
    }
    return registry.tables().retained().matching(pattern, after).limit(pageSize(max)).toList();
  }

  @Override
  public List<Map.Entry<String, Message>> retainedBefore(
      String group, String pattern, String after, int max) {
    List<Map.Entry<String, Message>> page = retained(pattern, after, max);
    Subscription reader = registry.subscriptions().named(pattern, group).orElse(null);
    if (reader == null) {
      return page;
    }
    LogThread.checkMayWait();
    return new RetainedBacklog(registry, reader.positions())
        .valuesBefore(page.stream().map(Map.Entry::getKey).toList());
  }

  @Override
  public Bans bans() {
    return new BanAdministration(registry, connected().directory(), caller);
  }

  /** Returns the operations on retained messages, sessions, connections and keys. */
  public ClientAdministration clients() {
    return new ClientAdministration(registry, caller);
  }

  @Override
  public long ageMillis(long sinceMillis) {
    return registry.services().clock().ageMillis(sinceMillis);
  }

  @Override
  public void reportLoss(String... patterns) {
    caller.checkManage();
    registry.topics().epochs().reportLoss(patterns);
  }

  @Override
  public void removeRetained(String topic) {
    clients().removeRetained(topic);
  }

  @Override
  public Runnable mirror(List<String> patterns) {
    caller.checkManage();
    return shared.mirrored().add(patterns);
  }

  /** Returns the topics that this broker copies from others. */
  public MirroredTopics mirrored() {
    return shared.mirrored();
  }

  @Override
  public long ttlMillis(String topic, Message message) {
    return registry
        .topics()
        .awakeStoring(topic)
        .map(one -> one.ttlMillis(message))
        .orElse(message.ttlMillis());
  }

  // ---- connections and sessions

  /** Sets where all callers find the connections and sessions. */
  public void findClientsIn(ClientDirectory directory) {
    caller.checkManage();
    shared.directory().set(directory);
  }

  private ConnectionAdministration connected() {
    ClientDirectory directory = Objects.requireNonNull(shared.directory().get());
    return new ConnectionAdministration(directory, clients(), caller);
  }

  @Override
  public List<ConnectionInfo> connections(String search, long after, int max) {
    return connected().connections(new ClientSearch(search), after, pageSize(max));
  }

  @Override
  public int closeConnections(String client, String principal) {
    return connected().close(client, principal);
  }

  @Override
  public List<SessionInfo> sessions(String search, String after, int max) {
    return connected().sessions(new ClientSearch(search), after, pageSize(max));
  }

  /** Returns the id of the session that {@link #deleteSession} would delete. */
  public Optional<String> sessionId(String client, String principal) {
    return connected().sessionId(client, principal);
  }

  @Override
  public boolean deleteSession(String client, String principal) {
    return connected().deleteSession(client, principal);
  }

  // ---- groups

  @Override
  public void deleteGroup(String topicOrPattern, String group) {
    checkDeleteGroup(topicOrPattern, group);
    if (deferred == null) {
      LogThread.checkMayWait();
    }
    if (!registry.deleteGroup(topicOrPattern, group)) {
      throw registry.subscriptions().noGroup(topicOrPattern, group);
    }
    groupChanged(true, "group.deleted", topicOrPattern, group, Map.of());
  }

  /** Returns what the deletion of a group would take. */
  public DeletionScope scopeOfGroup(String topicOrPattern, String group) {
    checkDeleteGroup(topicOrPattern, group);
    return DeletionScope.ofGroup(registry, group(topicOrPattern, group));
  }

  private void checkDeleteGroup(String pattern, String group) {
    caller.checkGroup(group);
    if (!caller.ownsGroup(pattern, group)) {
      caller.checkManage();
    }
  }

  /** Returns whether the caller may see a group's figures. */
  public boolean seesGroup(String pattern, String group) {
    return caller.mayWatch() || caller.mayCreateGroup(pattern, group);
  }

  private void checkSeesGroup(String pattern, String group) {
    if (!seesGroup(pattern, group)) {
      caller.checkWatch();
    }
  }

  /** Returns what the deletion of a persistent MQTT session would take. */
  public DeletionScope scopeOfSession(String client) {
    caller.checkManage();
    return registry
        .subscriptions()
        .named("", client)
        .map(session -> DeletionScope.ofGroup(registry, session))
        .orElseGet(DeletionScope::empty);
  }

  @Override
  public GroupSettings groupSettings(String topicOrPattern, String group) {
    if (!caller.mayWatch()) {
      caller.checkGroup(topicOrPattern, group);
    }
    return group(topicOrPattern, group).settingsInForce();
  }

  @Override
  public JobPage jobs(String topicOrPattern, String group, JobQuery query) {
    if (!caller.mayWatch()) {
      caller.checkGroup(topicOrPattern, group);
    }
    LogThread.checkMayWait();
    var listing = new JobListing(registry, caller, group(topicOrPattern, group));
    shared.browsers().acquireUninterruptibly();
    try {
      return listing.page(query);
    } finally {
      shared.browsers().release();
    }
  }

  /** Returns the counts and times of a group's attempts. */
  public GroupAttempts groupAttempts(String topicOrPattern, String group) {
    caller.checkWatch();
    return GroupAttempts.of(group(topicOrPattern, group));
  }

  /** Returns the status of a group; empty if there is no such group. */
  public Optional<GroupStatus> groupStatus(String topicOrPattern, String group) {
    checkSeesGroup(topicOrPattern, group);
    return registry
        .subscriptions()
        .named(topicOrPattern, group)
        .map(found -> new GroupStatus(found.settingsInForce(), found.progress()));
  }

  @Override
  public SubscriptionStats groupStats(String topicOrPattern, String group) {
    checkSeesGroup(topicOrPattern, group);
    return SubscriptionTotals.of(group(topicOrPattern, group)).stats();
  }

  @Override
  public List<SubscriptionStats> groups(String afterPattern, String afterGroup, int max) {
    BiPredicate<String, String> later =
        (pattern, group) ->
            pattern.equals(afterPattern)
                ? group.compareTo(afterGroup) > 0
                : pattern.compareTo(afterPattern) > 0;
    return groupTotals("", later).limit(pageSize(max)).map(GroupTotals::stats).toList();
  }

  /**
   * Lazily returns the totals of the wanted groups that the caller sees, by pattern and name.
   *
   * @param prefix of the group's pattern, or of a topic that it reads
   */
  public Stream<GroupTotals> groupTotals(String prefix, BiPredicate<String, String> wanted) {
    LogThread.checkMayWait();
    return GroupTotals.all(registry, prefix, wanted.and(this::seesGroup));
  }

  /** Lazily returns the totals of all groups and persistent MQTT sessions. */
  public Stream<SubscriptionStats> namedTotals() {
    caller.checkWatch();
    return GroupTotals.named(registry).map(one -> SubscriptionTotals.of(one).stats());
  }

  /**
   * Lazily returns the wanted topics with a prefix and their groups, sorted by name. The protocol
   * must hide the groups that the caller does not {@linkplain #seesGroup see}.
   */
  public Stream<TopicStats> groupsByTopic(String prefix, Predicate<String> wanted) {
    var listing = new TopicListing(registry);
    return listing
        .entries(prefix, "")
        .filter(entry -> wanted.test(entry.name()))
        .filter(entry -> caller.mayWatch() || caller.mayRead(entry.name()))
        .map(entry ->
            entry instanceof BrokerTopic topic
                ? TopicListing.stats(
                    topic, registry.subscriptions().readingWithCursors(topic.name()))
                : listing.stats(entry));
  }

  /** Needs only the permission to subscribe, because a consumer can change the same settings. */
  @Override
  public void alterGroup(String topicOrPattern, String group, GroupSettings changes) {
    beginChangeOfReader(topicOrPattern, group);
    if (changes.orderByName().orElse(false)) {
      ClusterLevel.require(registry, "the order by name");
    }
    boolean changed =
        registry.locked(() -> {
          Subscription found = group(topicOrPattern, group);
          GroupSettings before = found.ownSettings();
          Subscription.Identity identity = found.identity();
          registry.subscriptions().alter(found, changes);
          return !before.equals(found.ownSettings()) || !identity.equals(found.identity());
        });
    groupChanged(
        changed,
        "group.altered",
        topicOrPattern,
        group,
        Map.of(
            "settings",
            changes.toMap() + changes.filter().map(text -> " filter=" + text).orElse("")));
  }

  @Override
  public boolean pause(String topicOrPattern, String group) {
    return setPaused(topicOrPattern, group, true);
  }

  @Override
  public boolean resume(String topicOrPattern, String group) {
    return setPaused(topicOrPattern, group, false);
  }

  private boolean setPaused(String pattern, String group, boolean paused) {
    beginChange();
    caller.checkGroup(group);
    boolean changed =
        registry.locked(() -> {
          Subscription found = group(pattern, group);
          boolean before = found.isPaused();
          registry.subscriptions().pause(found, paused);
          return before != paused;
        });
    groupChanged(changed, paused ? "group.paused" : "group.resumed", pattern, group, Map.of());
    return changed;
  }

  @Override
  public void seek(String topicOrPattern, String group, StartPosition to) {
    move(
        topicOrPattern,
        group,
        found -> found.positions().seek(to),
        Map.of("group", group, "from", to.text()));
  }

  @Override
  public void seek(String topicOrPattern, String group, List<Long> positions) {
    positions.forEach(StartPosition.Offset::new); // throws if negative, before anything moves
    move(
        topicOrPattern,
        group,
        found ->
            registry.locked(() -> {
              PlannedPositions.seek(registry.topics(), found, positions);
              return found;
            }),
        Map.of("group", group, "positions", positions));
  }

  private void move(
      String pattern, String group, Consumer<Subscription> seek, Map<String, ?> detail) {
    beginChangeOfReader(pattern, group);
    Subscription found = group(pattern, group);
    seek.accept(found);
    RecordedFuture recorded = new RecordedFuture();
    found.afterRecorded(recorded);
    finish(recorded, true, new AuditEvent("group.moved", pattern, detail));
  }

  @Override
  public SeekPlan previewSeek(String topicOrPattern, String group, StartPosition to) {
    caller.checkGroup(topicOrPattern, group);
    LogThread.checkMayWait();
    return Previews.seek(registry.topics(), group(topicOrPattern, group), to);
  }

  private Subscription group(String pattern, String group) {
    return registry
        .subscriptions()
        .named(pattern, group)
        .orElseThrow(() -> registry.subscriptions().noGroup(pattern, group));
  }

  // ---- dead letters

  /** Returns the number of a group's pending dead letters from one topic. Does not wait. */
  public long pendingDeadLetters(String topic, String group) {
    checkSeesGroup(topic, group);
    return registry.deadLetters().count(topic, group);
  }

  @Override
  public List<DeadLetterSummary> deadLetters(String after, int max) {
    return deadLetterListing().byTopic(after, pageSize(max)).stream()
        .map(DeadLetterListing.Entry::summary)
        .toList();
  }

  /** Returns the lists of dead letters by topic and by group. */
  public DeadLetterListing deadLetterListing() {
    caller.checkWatch();
    LogThread.checkMayWait();
    return new DeadLetterListing(registry);
  }

  @Override
  public long countDeadLetters(String topicOrPattern, String group, DeadLetterSelection selection) {
    return countDeadLetters(topicOrPattern, group, selection, GroupDeadLetters.ALL);
  }

  /** Counts only the dead letters before a {@linkplain #nextDeadLetter bound}. */
  public long countDeadLetters(
      String pattern, String group, DeadLetterSelection selection, long upTo) {
    return letters(pattern, group, selection, upTo).count();
  }

  /** Returns a bound that spares a group's later dead letters; see {@link GroupDeadLetters}. */
  public long nextDeadLetter(String pattern, String group) {
    caller.checkManage();
    caller.checkGroup(group);
    LogThread.checkMayWait();
    return GroupDeadLetters.nextBound(registry, pattern, group);
  }

  @Override
  public long resendDeadLetters(String topicOrPattern, String group) {
    return resendDeadLetters(topicOrPattern, group, DeadLetterSelection.all());
  }

  @Override
  public long resendDeadLetters(
      String topicOrPattern, String group, DeadLetterSelection selection) {
    return resendDeadLetters(topicOrPattern, group, selection, GroupDeadLetters.ALL);
  }

  /** Counts the dead letters that a resend would take. Throws if the group is gone. */
  public long previewResend(
      String pattern, String group, DeadLetterSelection selection, long upTo) {
    return letters(pattern, group, selection, upTo).requireReaders().count();
  }

  /** Resends only the dead letters before a {@linkplain #nextDeadLetter bound}. */
  public long resendDeadLetters(
      String pattern, String group, DeadLetterSelection selection, long upTo) {
    return letters(pattern, group, selection, upTo)
        .resend(
            shared.deadLetterLock(),
            count -> counted("dead_letters.resent", pattern, "group", group, count));
  }

  @Override
  public long discardDeadLetters(
      String topicOrPattern, String group, DeadLetterSelection selection) {
    return discardDeadLetters(topicOrPattern, group, selection, GroupDeadLetters.ALL);
  }

  /** Discards only the dead letters before a {@linkplain #nextDeadLetter bound}. */
  public long discardDeadLetters(
      String pattern, String group, DeadLetterSelection selection, long upTo) {
    return letters(pattern, group, selection, upTo)
        .discard(
            shared.deadLetterLock(),
            count -> counted("dead_letters.discarded", pattern, "group", group, count));
  }

  private GroupDeadLetters letters(
      String pattern, String group, DeadLetterSelection selection, long upTo) {
    caller.checkManage();
    caller.checkGroup(group);
    LogThread.checkMayWait();
    return new GroupDeadLetters(registry, pattern, group, selection, upTo);
  }

  // ---- delayed messages and schedules

  @Override
  public List<DelayedMessage> delayed(DelayedQuery query) {
    caller.checkWatch();
    if (query.key().isPresent()
        && !caller.mayManage()
        && query.topic().filter(this::seesKeys).isEmpty()) {
      // Otherwise a search would reveal the keys that the list hides.
      caller.checkSubscribe(query.topic().orElse("#"));
    }
    query.topic().ifPresent(names -> NamedTopics.require(registry, names));
    String topic = query.topic().orElse("");
    long after = query.afterDue().toEpochMilli();
    return collect(
        registry
            .delayed()
            .list(topic, query.key().orElse(null), after, query.afterId(), pageSize(query.max()))
            .map(this::visiblePart));
  }

  /** Charges a page's payloads while they are read, because together they can exceed the heap. */
  private List<DelayedMessage> collect(Stream<DelayedMessage> messages) {
    MemoryBudget budget = registry.services().budget();
    List<DelayedMessage> page = new ArrayList<>();
    try {
      messages.forEach(one -> {
        int bytes = one.message().size();
        if (page.isEmpty() || budget.fitsMargin(bytes)) {
          budget.take(bytes);
        } else if (!registry.services().takeMemory(bytes)) {
          throw new BlipException.QueueFull(
              "this page of delayed messages does not fit in memory; ask for at most "
                  + page.size());
        }
        page.add(one);
      });
      return page;
    } finally {
      page.forEach(one -> budget.release(one.message().size()));
    }
  }

  private DelayedMessage visiblePart(DelayedMessages.Waiting waiting) {
    Message message = waiting.message();
    boolean reads = caller.mayRead(waiting.topic());
    if (!reads || !caller.seesPayloads()) {
      message = MessageBrowser.withoutPayload(message, seesKeys(waiting.topic()));
    }
    Instant due = Instant.ofEpochMilli(waiting.dueMillis());
    return DelayedMessage.of(waiting.id(), waiting.topic(), due, waiting.message().size(), message);
  }

  @Override
  public boolean deliverDelayed(long id) {
    return changeDelayed(id, "delayed.delivered", registry.delayed()::release);
  }

  @Override
  public boolean cancelDelayed(long id) {
    // An event loop cannot wait for the entry that remembers a job.
    return cancelDelayed(id, job -> deferred == null ? List.of(CanceledDelays.id(job)) : List.of());
  }

  private boolean cancelDelayed(long id, Function<DelayedMessages.Waiting, List<JobId>> ids) {
    try (var delays = new CanceledDelays(registry)) {
      boolean done =
          changeDelayed(
              id,
              "delayed.cancelled",
              (job, recorded) -> delays.cancel(job, ids.apply(job), recorded));
      delays.remember(false);
      return done;
    }
  }

  private boolean changeDelayed(
      long id, String action, BiPredicate<DelayedMessages.Waiting, RecordedFuture> change) {
    beginChange();
    DelayedMessages.Waiting found = registry.delayed().find(id).orElse(null);
    RecordedFuture recorded = new RecordedFuture();
    if (found == null || !change.test(found, recorded)) {
      return false;
    }
    // Describe the message, because its id means nothing once it is gone.
    Map<String, Object> detail = new HashMap<>();
    detail.put("topic", found.topic());
    detail.put("due", Instant.ofEpochMilli(found.dueMillis()));
    detail.put("bytes", found.message().size());
    found.message().key().ifPresent(key -> detail.put("message_key", key));
    finish(recorded, true, new AuditEvent(action, Long.toString(id), detail));
    return true;
  }

  @Override
  public long cancelDelayed(String topic, String key) {
    caller.checkManage();
    LogThread.checkMayWait();
    var _ = NamedTopics.require(registry, topic);
    try (var delays = new CanceledDelays(registry)) {
      return counted("delayed.cancelled", topic, "key", key, delays.cancelAll(topic, key));
    }
  }

  @Override
  public Schedules schedules() {
    return new ScheduleAdministration(registry, shared.scheduler(), caller);
  }

  /** Declares a schedule; throws {@link BlipException.Conflict} rather than replace another. */
  public void createSchedule(Schedule schedule) {
    var _ =
        new ScheduleAdministration(registry, shared.scheduler(), caller).declare(schedule, false);
  }

  // ---- explanations and backups

  @Override
  public Explanation explain() {
    return explained(Explainer::broker);
  }

  @Override
  public Explanation explain(String topic) {
    return explained(explainer -> explainer.topic(topic));
  }

  @Override
  public Explanation explain(String topicOrPattern, String group) {
    return explained(explainer -> explainer.group(topicOrPattern, group));
  }

  @Override
  public Explanation explainMessage(String topic, int partition, long offset) {
    return explained(explainer ->
        explainer.message(
            topic,
            partition,
            new StartPosition.Offset(offset).offset(),
            Optional.empty(),
            seesKeys(topic)));
  }

  /** Whether the caller may see the keys of a topic's messages; watching is not enough. */
  public boolean seesKeys(String topic) {
    return caller.mayManage() || NamedTopics.mayRead(caller, topic);
  }

  @Override
  public JobStatus jobStatus(String topic, String id, String group) {
    return lookups().status(new Lookup.OfJob(topic, id, group));
  }

  @Override
  public JobStatus awaitJob(String topic, String id, String group, Duration timeout)
      throws InterruptedException {
    // The timeout is real time, which a test's manual clock does not measure.
    if (!registry.services().environment().manual()) {
      try {
        return lookups().await(new Lookup.OfJob(topic, id, group), timeout);
      } catch (BlipException.QueueFull e) {
        // There is no memory for a watch, and polling needs none.
      }
    }
    return Admin.super.awaitJob(topic, id, group, timeout);
  }

  @Override
  public Cancellation cancelJob(String topic, String id, String group) {
    JobChange change = job(topic, id, group);
    return change.cancel(
        number -> cancelDelayed(number, job -> List.of(CanceledDelays.id(job), change.id())));
  }

  @Override
  public boolean retryJob(String topic, String id, String group) {
    return job(topic, id, group).retry(this::deliverDelayed);
  }

  @Override
  public Optional<String> newestJob(String topic, String key) {
    caller.checkSubscribe(topic);
    LogThread.checkMayWait();
    BrokerTopic jobs = NamedTopics.require(registry, topic);
    return new KeySearch(registry, shared.explainer().finder(), jobs, topic, key)
        .newestJob(caller.mayWatch())
        .map(JobId::text);
  }

  /** Deletes the messages with a key in a topic of results, and returns how many there were. */
  public long deleteResults(String topic, String key) {
    LogThread.checkMayWait();
    mirrored().checkPublish(topic);
    return ResultDeletion.delete(registry, shared.explainer().finder(), caller, topic, key);
  }

  private JobChange job(String topic, String id, String group) {
    return new JobChange(
        registry, shared.explainer().finder(), caller, topic, JobId.parse(id), group);
  }

  /** Returns the lookups of jobs and keys for this caller. */
  public Lookups lookups() {
    return new Lookups(registry, shared.explainer(), caller);
  }

  @Override
  public Explanation explainMemory() {
    return explained(Explainer::memory);
  }

  private Explanation explained(Function<Explainer, Report> question) {
    caller.checkWatch();
    LogThread.checkMayWait();
    Report report = question.apply(shared.explainer());
    List<Explanation.Finding> findings =
        report.findings().stream()
            .map(one ->
                Explanation.Finding.of(
                        one.code(), one.severity().text(), one.title(), one.why(), one.remedy())
                    .about(one.topic(), one.group()))
            .toList();
    return Explanation.of(findings, report.more(), report.checked());
  }

  @Override
  public Backup backup(Path folder) {
    LogThread.checkMayWait();
    BackupDownload done = BackupDownload.copy(backups(), folder);
    return done.result(Backup::of);
  }

  /** Returns the backups, for a caller who copies their files itself. */
  public Backups backups() {
    // A backup contains every message.
    caller.checkManage();
    caller.checkSubscribe("#");
    if (!caller.seesPayloads()) {
      throw new BlipException.NotPermitted(
          "this login cannot see payloads (console.payloads), and a backup contains"
              + " them; use the command line");
    }
    return new Backups(registry.services().log(), shared.backups(), () -> false);
  }

  // ---- steps that all changes share

  private void beginChange() {
    caller.checkManage();
    if (deferred == null) {
      LogThread.checkMayWait();
    }
  }

  private void beginChangeOfReader(String pattern, String group) {
    caller.checkGroup(pattern, group);
    if (deferred == null) {
      LogThread.checkMayWait();
    }
  }

  private void topicChanged(boolean changed, String action, String topic, Map<String, ?> detail) {
    RecordedFuture recorded = new RecordedFuture();
    registry.afterRecorded(topic, recorded);
    finish(recorded, changed, new AuditEvent(action, topic, detail));
  }

  private void groupChanged(
      boolean changed, String action, String pattern, String group, Map<String, ?> detail) {
    RecordedFuture recorded = new RecordedFuture();
    registry.afterRecorded(pattern, group, recorded);
    Map<String, Object> all = new HashMap<>(detail);
    all.put("group", group);
    finish(recorded, changed, new AuditEvent(action, pattern, all));
  }

  private void finish(RecordedFuture recorded, boolean changed, AuditEvent event) {
    var change =
        new PendingChange(recorded, caller, changed ? Optional.of(event) : Optional.empty());
    if (deferred == null) {
      change.finish();
    } else {
      deferred.accept(change);
    }
  }

  /** Audits an already stored change to {@code count} messages, and returns the count. */
  private long counted(String action, String topic, String name, String value, long count) {
    if (count > 0) {
      caller.audit(new AuditEvent(action, topic, Map.of(name, value, "count", count)), null);
    }
    return count;
  }

  private static int pageSize(int max) {
    if (max < 1) {
      throw new BlipException.InvalidRequest("a page of " + max + " entries; use 1 or more");
    }
    return Math.min(max, MAX_PAGE);
  }

  private static void refuseOwn(String name) {
    if (name.startsWith("$")) {
      throw new BlipException.NotPermitted(
          "topic " + name + " is reserved for the broker; use a name that does not begin with $");
    }
  }

  /** Refuses to delete the broker's own messages, such as the audit trail. */
  private static void refuseOwnMessages(String topic) {
    if (topic.startsWith("$") && !topic.startsWith(DeadLetters.PREFIX)) {
      throw new BlipException.NotPermitted(
          "topic " + topic + " is reserved for the broker, and its messages cannot be deleted");
    }
  }
}
