package io.blipmq.core.access;

import io.blipmq.api.BlipException;
import io.blipmq.api.Durability;
import io.blipmq.api.GroupSettings;
import io.blipmq.api.Message;
import io.blipmq.api.StartPosition;
import io.blipmq.api.SubscribeOptions;
import io.blipmq.api.TopicName;
import io.blipmq.api.internal.MistakeLog;
import io.blipmq.core.admin.Administration;
import io.blipmq.core.admin.AuditEvent;
import io.blipmq.core.admin.Caller;
import io.blipmq.core.delivery.ConsumerState;
import io.blipmq.core.delivery.Disposition;
import io.blipmq.core.delivery.Subscription;
import io.blipmq.core.port.LogRecord.TopicOrigin;
import io.blipmq.core.port.MessageLog;
import io.blipmq.core.port.RecordedListener;
import io.blipmq.core.registry.LightTopics;
import io.blipmq.core.registry.LoneStart;
import io.blipmq.core.registry.Registry;
import io.blipmq.core.topic.BrokerTopic;
import io.blipmq.core.topic.Publication;
import io.blipmq.core.topic.PublishListener;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.function.Predicate;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * A view of the broker that checks one caller's permissions. Each method throws {@link
 * BlipException.NotPermitted} before it changes or shows anything that those permissions do not
 * cover. Any thread.
 */
public final class BrokerAccess {
  /** Maps name to id for the topics that were declared before they became Redis streams. */
  public static final String DECLARED_STREAMS = "declared-streams";

  private final Registry registry;
  private final Administration admin;
  private final Caller caller;
  private final Attacher attacher;
  private final SubscribeCheck check;

  /**
   * Creates the access of a caller.
   *
   * @param admin the broker's own administration, which checks nothing and does not wait
   */
  public BrokerAccess(Registry registry, Administration admin, Caller caller, MistakeLog mistakes) {
    this.registry = registry;
    this.admin = admin;
    this.caller = caller;
    this.attacher = new Attacher(registry, caller);
    this.check = new SubscribeCheck(registry, mistakes);
  }

  // ---- publishing

  /** Returns a topic to publish to; creates it if it is missing and the broker allows that. */
  public BrokerTopic topicToPublish(String topic) {
    caller.checkPublish(topic);
    admin.mirrored().checkPublish(topic);
    return registry.topic(topic);
  }

  /**
   * Like {@link #topicToPublish}, for a QoS 0 message without a confirmation. Returns null if the
   * message should go to {@link PublishBatcher#addLight}.
   */
  public @Nullable BrokerTopic topicUnlessLight(String topic) {
    caller.checkPublish(topic);
    admin.mirrored().checkPublish(topic);
    return registry.topicUnlessLight(topic);
  }

  /** Returns the pattern topic that stores a name, if the caller may publish to that name. */
  public Optional<String> patternToPublish(String name) {
    return Optional.ofNullable(caller.mayPublish(name) ? registry.topics().patternOf(name) : null)
        .map(BrokerTopic::name);
  }

  LightTopics lightTopics() {
    return registry.topics().light();
  }

  /** Publishes messages as one record to a topic's first partition. */
  public void publish(String topic, List<Message> messages, PublishListener listener) {
    BrokerTopic target = topicToPublish(topic);
    target.publish(
        target.partitions().getFirst(), Publication.of(target.label(topic, messages)), listener);
  }

  // ---- reading

  /** Returns a topic to read; creates it if it is missing and the broker allows that. */
  public BrokerTopic topicToRead(String topic) {
    caller.checkSubscribe(topic);
    return registry.topic(topic);
  }

  /**
   * Attaches a consumer without credit; creates its subscription if that is missing.
   *
   * @param ready runs when a poll may find messages; runs on any thread, and must not block
   */
  public ConsumerState subscribe(String pattern, SubscribeOptions asked, Runnable ready) {
    SubscribeOptions options = attacher.permitted(pattern, asked);
    TopicName.checkPattern(pattern);
    return check.attach(
        pattern, options, () -> attacher.attach(pattern, options.group(), options, ready));
  }

  /**
   * Attaches a subscriber without a group and without credit. One topic or pattern is read as by
   * {@link #subscribe}, and several as by {@link #subscribeToFilter}.
   *
   * @param after a bookmark to resume after, which replaces the start position
   * @param ready runs when a poll may find something; runs on any thread, and must not block
   */
  public Subscriber follow(
      List<String> patterns, SubscribeOptions options, Optional<String> after, Runnable ready) {
    var request = new Subscriber.Request(List.copyOf(patterns), options, after, true);
    Subscriber subscriber = Subscriber.open(registry, caller, request, ready);
    patterns.forEach(check::checkWildcards);
    return subscriber;
  }

  /** Like {@link #follow}, for a client that keeps a state for each cursor id. */
  public Subscriber followByCursors(
      List<String> patterns, SubscribeOptions options, Optional<String> after, Runnable ready) {
    return registry.locked(() -> {
      Subscriber subscriber = follow(patterns, options, after, ready);
      registry.needCursorIds(subscriber.consumer().subscription());
      return subscriber;
    });
  }

  /** Like {@link #follow}, for a subscriber that cannot be cut off, and so has no bookmarks. */
  public Subscriber followLocally(String pattern, SubscribeOptions options, Runnable ready) {
    var request = new Subscriber.Request(List.of(pattern), options, Optional.empty(), false);
    Subscriber subscriber = Subscriber.open(registry, caller, request, ready);
    check.checkWildcards(pattern);
    return subscriber;
  }

  /** Like {@link #subscribe}, but has no group, creates no topic and outlives deleted topics. */
  public ConsumerState subscribeToFilter(String filter, SubscribeOptions options, Runnable ready) {
    caller.checkSubscribe(filter);
    ConsumerState consumer = attacher.attach("", Optional.empty(), options, ready);
    try {
      attacher.addFilter(consumer, filter);
    } catch (BlipException e) {
      registry.unsubscribe(consumer);
      throw e;
    }
    return consumer;
  }

  /** Returns the caller's access to sets of filters and retained messages. */
  public FilterAccess filters() {
    return new FilterAccess(registry, caller);
  }

  /** Returns a topic's messages by offset, for reading without a group. */
  public TopicLog log(BrokerTopic topic) {
    caller.checkSubscribe(topic.name());
    return new TopicLog(registry, topic);
  }

  // ---- groups

  /** Returns a group of exactly this topic. */
  public Optional<GroupAccess> findGroup(String topic, String name) {
    caller.checkGroup(topic, name);
    return registry.subscriptions().named(topic, name).flatMap(this::access);
  }

  /** Returns the caller's groups that subscribe to this topic by name, not through a pattern. */
  public List<GroupAccess> groups(String topic) {
    caller.checkSubscribe(topic);
    return registry.subscriptions().of(topic).stream()
        .filter(group -> group.named() && caller.mayUseGroup(group.name()))
        .flatMap(group -> access(group).stream())
        .toList();
  }

  /**
   * Returns a group; creates it and its topic if they are missing.
   *
   * @param start where a new group begins
   */
  public GroupAccess openGroup(String topic, String name, StartPosition start) {
    return findGroup(topic, name).orElseGet(() -> createGroup(topic, name, start));
  }

  private GroupAccess createGroup(String topic, String name, StartPosition start) {
    TopicName.check(topic);
    SubscribeOptions options = SubscribeOptions.group(name).from(start);
    ConsumerState first = attacher.attach(topic, options.group(), options, () -> {});
    first.close();
    return access(first.subscription())
        .orElseThrow(() -> new BlipException.TopicNotFound("topic " + topic + " was deleted"));
  }

  private Optional<GroupAccess> access(Subscription group) {
    return Optional.ofNullable(registry.topics().find(group.pattern()))
        .map(topic -> new GroupAccess(registry, group, topic.partitions().getFirst()));
  }

  /**
   * Creates a group if it is missing, and changes its settings. An empty filter removes an existing
   * group's filter only if the request has no settings.
   *
   * @param options the group's name, and where a new group begins
   * @param filter the group's new filter; absent to keep the stored one
   * @param recorded told when the journal has the changes
   */
  public void putGroup(
      String pattern,
      SubscribeOptions options,
      Optional<String> filter,
      GroupSettings changes,
      RecordedListener recorded) {
    String name = options.group().orElseThrow();
    caller.checkGroup(pattern, name);
    Optional<Subscription> existing = registry.subscriptions().named(pattern, name);
    GroupSettings before = existing.map(Subscription::ownSettings).orElse(null);
    boolean hasSettings = !changes.toMap().isEmpty();
    Map<String, ?> detail =
        hasSettings
            ? Map.of("group", name, "settings", changes.toMap().toString())
            : Map.of("group", name);
    var event = new AuditEvent(before == null ? "group.created" : "group.altered", pattern, detail);
    String stored = existing.map(group -> group.identity().filter()).orElse("");
    Optional<String> declared = filter.filter(text -> !text.isEmpty() || !hasSettings);
    GroupSettings all = declared.map(changes::withFilter).orElse(changes);
    boolean changed =
        before == null
            || !declared.orElse(stored).equals(stored)
            || !before.with(changes).equals(before);
    RecordedListener listener = changed ? new Audited(caller, event, recorded) : recorded;
    if (before != null && hasSettings && declared.isEmpty()) {
      admin.alterGroup(pattern, name, changes);
      registry.afterRecorded(pattern, name, listener);
      return;
    }
    // A group's first consumer creates it with its filter.
    SubscribeOptions first = options.withFilter(before == null ? declared.orElse("") : "");
    ConsumerState consumer =
        attacher.attach(TopicName.checkPattern(pattern), options.group(), first, () -> {});
    try {
      admin.alterGroup(pattern, name, all);
      registry.afterRecorded(consumer, listener);
    } finally {
      registry.unsubscribe(consumer);
    }
  }

  /**
   * Moves the subscription of one of the caller's consumers, whose permission was checked when it
   * subscribed. The move of a group is audited, because other consumers may share the group.
   */
  public void seek(ConsumerState consumer, StartPosition to) {
    consumer.seek(to);
    Subscription group = consumer.subscription();
    if (group.named()) {
      Map<String, ?> detail = Map.of("group", group.name(), "from", to.text());
      var event = new AuditEvent("group.moved", group.pattern(), detail);
      consumer.afterRecorded(Completion.of(failure -> caller.audit(event, failure)));
    }
  }

  // ---- receipts

  /**
   * Begins a request for the messages of a topic or pattern; creates the group if it is missing.
   *
   * @param worker identifies the client process, so that its loss counts against its messages; may
   *     be empty
   * @param ready runs when a take may find messages or the group has ended; runs on any thread, and
   *     must not block
   * @throws BlipException.QueueFull if too many requests have unsettled messages
   * @throws BlipException.Conflict if the request has a filter other than its group's
   */
  public Fetch fetch(
      Receipts receipts, String pattern, SubscribeOptions asked, String worker, Runnable ready) {
    SubscribeOptions options = attacher.permitted(pattern, asked);
    if (options.group().isPresent()) {
      receipts.refuseIfFull();
      receipts.open(registry);
    }
    Supplier<ConsumerState> attach =
        () -> attacher.attach(TopicName.checkPattern(pattern), options.group(), options, () -> {});
    ConsumerState consumer = check.attach(pattern, options, () -> registry.locked(attach));
    return new Fetch(registry, receipts, consumer, options, worker, ready);
  }

  /**
   * Applies a disposition to deliveries from a topic or pattern. The future completes, on any
   * thread, when the journal has the changes; it fails with a {@link BlipException} if the journal
   * refuses.
   */
  public CompletableFuture<Receipts.Result> settle(
      Receipts receipts, String pattern, List<Receipt> deliveries, Disposition disposition) {
    caller.checkSubscribe(pattern);
    receipts.open(registry);
    return new ReceiptBatch(registry, caller, receipts, pattern, disposition).run(deliveries);
  }

  // ---- removing

  /**
   * Returns whether the caller may destroy a topic's messages. That takes the permission to manage,
   * unless the caller may publish and read there and the topic belongs to its protocol: all groups
   * that read it are the protocol's own and the caller may use them, and a declared topic has at
   * least one.
   *
   * @param ownGroup whether the topic's group of that name belongs to the caller's protocol
   */
  public boolean mayDestroy(String topic, Predicate<String> ownGroup) {
    if (caller.mayManage()) {
      return true;
    }
    if (!caller.mayPublish(topic) || !caller.mayRead(topic)) {
      return false;
    }
    List<Subscription> groups =
        registry.subscriptions().reading(topic).stream().filter(Subscription::named).toList();
    if (groups.isEmpty()) {
      BrokerTopic found = registry.topics().find(topic);
      return found == null || !isDeclared(found);
    }
    return groups.stream()
        .allMatch(group ->
            group.pattern().equals(topic)
                && ownGroup.test(group.name())
                && caller.mayUseGroup(group.name()));
  }

  /**
   * Returns whether somebody has declared a topic. Stamping a topic declares it too, so a stream
   * counts only if it was declared before.
   */
  public boolean isDeclared(BrokerTopic topic) {
    if (topic.partitions().getFirst().stampedFrom() == Long.MAX_VALUE) {
      return topic.origin() == TopicOrigin.DECLARED;
    }
    Message id = registry.tables().table(DECLARED_STREAMS).get(topic.name());
    return id != null && id.text().equals(Long.toString(topic.serial()));
  }

  /** Throws unless {@link #mayDestroy}. */
  public void checkDestroy(String topic, Predicate<String> ownGroup) {
    if (!mayDestroy(topic, ownGroup)) {
      caller.checkManage();
    }
  }

  /**
   * Deletes a topic with its groups, if the caller {@link #mayDestroy} it.
   *
   * @param recorded called once the journal has stored the deletion
   * @return false if there is no such topic; the listener is then not called
   */
  public boolean deleteTopic(String topic, Predicate<String> ownGroup, RecordedListener recorded) {
    checkDestroy(topic, ownGroup);
    try {
      admin.delete(topic);
    } catch (BlipException.TopicNotFound e) {
      return false;
    }
    var event = new AuditEvent("topic.deleted", topic, Map.of());
    registry.afterRecorded(topic, new Audited(caller, event, recorded));
    return true;
  }

  /** Like {@link #deleteTopic}, for one group. A caller may also delete a group that it owns. */
  public boolean deleteGroup(
      String topic, String name, Predicate<String> ownGroup, RecordedListener recorded) {
    caller.checkGroup(name);
    if (!caller.ownsGroup(topic, name)) {
      checkDestroy(topic, ownGroup);
    }
    if (!registry.deleteGroup(topic, name)) {
      return false;
    }
    var event = new AuditEvent("group.deleted", topic, Map.of("group", name));
    registry.afterRecorded(topic, name, new Audited(caller, event, recorded));
    return true;
  }

  /** Returns whether no client has changed anything since a {@link LoneStart}. */
  public boolean isJournalUntouched() {
    return registry.loneStart().filter(LoneStart::isUntouched).isPresent();
  }

  /** Tells the listener once the journal has stored every record that was appended before. */
  public void afterStored(Completion stored) {
    registry
        .services()
        .log()
        .ifPresentOrElse(
            log -> log.append(MessageLog.BARRIER, Durability.MEMORY, stored), stored::recorded);
  }

  /** Audits the removal of a topic's oldest messages, and tells the listener once it is stored. */
  public void afterPurged(String topic, long messages, RecordedListener recorded) {
    var event = new AuditEvent("topic.purged", topic, Map.of("messages", messages));
    registry.afterRecorded(topic, messages > 0 ? new Audited(caller, event, recorded) : recorded);
  }

  /** Adds a change to the audit trail once the journal has stored or refused it. */
  private record Audited(Caller caller, AuditEvent event, RecordedListener next)
      implements RecordedListener {
    @Override
    public void recorded() {
      caller.audit(event, null);
      next.recorded();
    }

    @Override
    public void failed(BlipException reason) {
      caller.audit(event, reason);
      next.failed(reason);
    }
  }
}
