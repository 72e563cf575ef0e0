package io.blipmq.core.keyspace;

import io.blipmq.api.BlipException;
import io.blipmq.api.Message;
import io.blipmq.api.TopicName;
import io.blipmq.core.Broker;
import io.blipmq.core.access.BrokerAccess;
import io.blipmq.core.admin.Caller;
import io.blipmq.core.admin.LocalCaller;
import io.blipmq.core.port.RecordedListener;
import io.blipmq.core.topic.BrokerTopic;
import io.blipmq.core.topic.table.Table;
import java.time.Duration;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Set;
import java.util.function.Predicate;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * The topics of a broker as keys that are lists or streams. A key is named by its topic. A broker
 * has at most one open keyspace. Any thread.
 */
public final class Keyspace {
  final Broker broker;

  /** Serves the state that all callers share. The public methods check their own callers. */
  final BrokerAccess engine;

  /** The ack deadline in groups that have none of their own. */
  final Duration ackDeadline;

  final Expirations expirations;
  private final Watches watches;
  private final Table declared;
  private final Lists lists;
  private final Streams streams;

  private Keyspace(Broker broker, Duration ackDeadline, boolean exact) {
    this.broker = broker;
    this.engine = broker.access(LocalCaller.BROKER);
    this.ackDeadline = ackDeadline;
    this.watches = new Watches(broker);
    this.declared = broker.table(BrokerAccess.DECLARED_STREAMS);
    this.expirations = new Expirations(this);
    this.lists = new Lists(this, exact);
    this.streams = new Streams(this);
  }

  /**
   * Loads the lists, streams and expiry times of earlier runs, and removes obsolete table rows.
   *
   * @param ackDeadline applies to leases in groups that have no deadline of their own
   * @param exact whether every move stores its value in a list, so that none is retried
   */
  public static Keyspace open(Broker broker, Duration ackDeadline, boolean exact) {
    Keyspace keys = new Keyspace(broker, ackDeadline, exact);
    broker.protocolState().housekeeping(keys::recover);
    return keys;
  }

  private void recover() {
    declared.entries().keySet().stream()
        .filter(name -> !name.equals(Streams.VERSION_ROW) && !broker.hasTopic(name))
        .forEach(name -> declared.remove(name, Table.NOBODY));
    lists.recover();
    streams.recover();
    expirations.recover();
  }

  public Lists lists() {
    return lists;
  }

  public Streams streams() {
    return streams;
  }

  /**
   * Returns a key of any type, which need not exist.
   *
   * @throws BlipException.NotPermitted unless the caller may publish to it or read it
   * @throws Postponed if the key has expired, and its deletion has to wait
   */
  public KeyAccess key(Caller caller, String key) {
    checkVisible(caller, key);
    refuseInPattern(key);
    expirations.expireIfDue(key);
    return new KeyAccess(this, caller, key);
  }

  /** Returns the topics and views that a caller may publish to or read. */
  public List<KeyAccess> keys(Caller caller) {
    Set<String> names = new LinkedHashSet<>();
    broker.topicNames().forEach(names::add);
    names.addAll(lists.views.names());
    names.forEach(expirations::tryExpire);
    return names.stream()
        .filter(name -> caller.mayRead(name) || caller.mayPublish(name))
        .filter(name -> !TopicName.isPattern(name) && patternOf(name) == null)
        .map(name -> new KeyAccess(this, caller, name))
        .toList();
  }

  /**
   * Deletes those of the keys that exist, and returns how many. Deletes none unless all may be
   * deleted.
   *
   * @param recorded supplies a listener for each change that goes to the journal
   * @throws Postponed if the deletion has to wait
   */
  public int delete(List<KeyAccess> named, Supplier<RecordedListener> recorded) {
    List<KeyAccess> existing = named.stream().filter(KeyAccess::exists).toList();
    existing.forEach(KeyAccess::checkDelete);
    existing.forEach(key -> lists.beforeDeleting(key.topic()));
    int deleted = 0;
    for (KeyAccess key : existing) {
      deleted += lists.deleteView(key.topic(), recorded) || key.deleteTopic(recorded.get()) ? 1 : 0;
    }
    return deleted;
  }

  public EarlierChanges earlierChanges() {
    return new EarlierChanges(this);
  }

  /** Stops all timers and consumers. Call it after the last command has ended. */
  public void close() {
    expirations.close();
    lists.close();
    streams.close();
    watches.close();
  }

  // ---- for lists and streams

  static void checkVisible(Caller caller, String key) {
    if (!caller.mayPublish(key)) {
      caller.checkSubscribe(key);
    }
  }

  /** Throws if a pattern topic has the key's name. */
  void refuseInPattern(String key) {
    BrokerTopic pattern = patternOf(key);
    if (pattern != null) {
      throw inPattern(pattern);
    }
  }

  /** A list that began during the declaration, or a view, can still be emptied. */
  private @Nullable BrokerTopic patternOf(String key) {
    BrokerTopic pattern = broker.claimingPattern(key);
    return pattern == null || lists.views.has(key) || (lists.isList(key) && broker.hasTopic(key))
        ? null
        : pattern;
  }

  /** Returns a topic that is to become a list or a stream; throws if it is a pattern topic. */
  static BrokerTopic ofOneKey(BrokerTopic topic) {
    if (topic.isPattern()) {
      throw inPattern(topic);
    }
    return topic;
  }

  private static BlipException inPattern(BrokerTopic pattern) {
    return new BlipException.InvalidRequest(
        "this key is a name in the pattern topic %s, but a list or stream needs a topic of its own; use another key"
            .formatted(pattern.name()));
  }

  /** Returns the key's topic, or null. */
  @Nullable BrokerTopic find(String key) {
    return broker.findTopic(key).orElse(null);
  }

  /** Returns whether a key is a list with values, a view or a stream. */
  boolean hasType(String key) {
    return lists.holds(key) || streams.holds(key);
  }

  /** Returns whether a topic has messages that a new group could read. */
  static boolean hasHistory(BrokerTopic topic) {
    return topic.partitions().stream().anyMatch(one -> one.firstKept() < one.visible());
  }

  /** Prepares a key to become a list. The caller has checked the permission to publish. */
  void claimForList(String key) {
    lists.checkType(key);
    expirations.clearIfEmpty(key);
  }

  /**
   * Prepares a key to become a stream, and removes the remains of an empty list. The caller has
   * checked the permission to publish.
   *
   * @throws Postponed if the command must run again later
   */
  void claimForStream(String key) {
    streams.checkType(key);
    lists.vacate(key);
    expirations.clearIfEmpty(key);
    // Every stream counts as declared, so a table lists those that were declared beforehand.
    BrokerTopic topic = find(key);
    if (topic != null && engine.isDeclared(topic)) {
      declared.put(topic.name(), Message.of(Long.toString(topic.serial())), Table.NOBODY);
    }
  }

  /** Returns a test for the groups of a key that were created as a list or for a stream. */
  Predicate<String> ownGroups(String key) {
    return group -> group.equals(ListQueues.GROUP) || streams.ownsGroup(key, group);
  }

  /** Releases the state of a key whose topic has been deleted. */
  void deleted(String key) {
    lists.queues.forget(key);
    streams.deleted(key);
  }

  /**
   * Watches for the next message of a key, without creating its topic or reading anything. Look at
   * the key again after this call, since a message may have come just before it.
   *
   * @param arrived run once, when a message comes; by any thread, must not block
   * @return ends the watch
   */
  Runnable watch(String key, Runnable arrived) {
    @SuppressWarnings("UnnecessaryMethodReference") // each watch needs an identity of its own
    Runnable own = arrived::run;
    watches.add(key, own);
    return () -> watches.remove(key, own);
  }

  /** Ends the watches of a key as if a message had come, because it has become a list or a view. */
  void announce(String key) {
    watches.announce(key);
  }
}
