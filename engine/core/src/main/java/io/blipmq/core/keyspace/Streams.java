package io.blipmq.core.keyspace;

import io.blipmq.api.BlipException;
import io.blipmq.api.GroupSettings;
import io.blipmq.api.Message;
import io.blipmq.api.spi.Logger;
import io.blipmq.core.Broker;
import io.blipmq.core.access.BrokerAccess;
import io.blipmq.core.access.TopicLog;
import io.blipmq.core.admin.Caller;
import io.blipmq.core.port.RecordedListener;
import io.blipmq.core.runtime.Timeout;
import io.blipmq.core.topic.BrokerTopic;
import io.blipmq.core.topic.table.DeletedRanges;
import io.blipmq.core.topic.table.Table;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicLong;
import org.jspecify.annotations.Nullable;

/** Finds and creates streams. Methods that take a caller check its permissions. Any thread. */
public final class Streams {
  private static final Logger LOG = Logger.of(Streams.class);

  /**
   * The row that holds the version of the stored streams; no topic has this name. A node that does
   * not know the row removes it, so the streams which that node creates are converted too.
   */
  static final String VERSION_ROW = "#";

  private static final Duration SWEEP_INTERVAL = Duration.ofSeconds(1);
  private static final GroupSettings DEFAULT_DEADLINE =
      GroupSettings.of(Map.of("ack_deadline_ms", ""));

  /** The memory of all consumer names. */
  final AtomicLong consumerBytes = new AtomicLong();

  final Keyspace keys;
  private final Broker broker;
  private final Map<String, Stream> byTopic = new ConcurrentHashMap<>();
  private final Sweep sweep = new Sweep();
  private volatile boolean closed;

  Streams(Keyspace keys) {
    this.keys = keys;
    this.broker = keys.broker;
  }

  /** Loads the state of earlier runs from the broker's tables, and removes obsolete rows. */
  void recover() {
    keepStoredStreams();
    dropStoredDefaults();
    DeletedEntries.removeOrphans(
        broker.table(DeletedRanges.TABLE),
        topic -> broker.findTopic(topic).map(found -> of(found).topic().serial()).orElse(-1L));
    for (String name : List.of(CreatedGroups.TABLE, DeliveredMark.TABLE)) {
      Table groups = broker.table(name);
      groups
          .entries()
          .forEach((number, row) -> {
            if (!isGroup(number, row)) {
              groups.remove(number, Table.NOBODY);
            }
          });
    }
  }

  /**
   * Gives the streams of an older journal the retention that an append gives them now. Such a
   * journal does not say which timestamped topics are streams, so all of them keep their messages.
   */
  private void keepStoredStreams() {
    Table declared = broker.table(BrokerAccess.DECLARED_STREAMS);
    if (broker.journaled() && declared.get(VERSION_ROW) == null) {
      broker.keepUntilTrimmed(topic -> isStream(topic) && topic.partitions().size() == 1);
      declared.putBack(VERSION_ROW, Message.of("2"), Table.NOBODY);
    }
  }

  /**
   * An older release stored the default deadline as each group's own. Removes it where it still
   * equals the default, so that later changes apply. Such groups have no {@link DeliveredMark} yet.
   */
  private void dropStoredDefaults() {
    broker
        .table(CreatedGroups.TABLE)
        .entries()
        .forEach((number, row) -> {
          if (broker.table(DeliveredMark.TABLE).get(number) == null) {
            keys.engine
                .findGroup(row.text(), row.key().orElseThrow())
                .filter(group ->
                    group.ownSettings().ackDeadline().equals(Optional.of(keys.ackDeadline)))
                .ifPresent(group ->
                    broker.admin().alterGroup(group.topic(), group.name(), DEFAULT_DEADLINE));
          }
        });
  }

  private boolean isGroup(String number, Message row) {
    return broker
        .findTopic(row.text())
        .map(topic -> of(topic).group(row.key().orElseThrow()))
        .filter(group -> Long.toString(group.engine().id()).equals(number))
        .isPresent();
  }

  /** Returns whether the key is a stream. Cheap. */
  boolean holds(String key) {
    BrokerTopic topic = keys.find(key);
    return topic != null && isStream(topic);
  }

  private static boolean isStream(BrokerTopic topic) {
    return TopicLog.isStamped(topic);
  }

  /** Returns whether this group was created for the stream. */
  boolean ownsGroup(String key, String group) {
    return keys.engine
        .findGroup(key, group)
        .filter(found -> CreatedGroups.isRemembered(broker, found))
        .isPresent();
  }

  void deleted(String key) {
    Stream stream = byTopic.get(key);
    if (stream != null) {
      sweep(stream);
    }
  }

  boolean isClosed() {
    return closed;
  }

  void close() {
    closed = true;
    broker.cancel(sweep);
    byTopic.values().forEach(Stream::close);
  }

  /** Throws {@link WrongType} if the key is a list. */
  void checkType(String key) {
    if (keys.lists().holds(key)) {
      throw new WrongType();
    }
  }

  // ---- reading

  /**
   * Returns the stream of a key, or null. Any topic that is not a list can be read as a stream.
   *
   * @throws WrongType if the key is a list, or has several partitions
   */
  public @Nullable Stream find(Caller caller, String key) {
    caller.checkSubscribe(key);
    return find(key);
  }

  private @Nullable Stream find(String key) {
    keys.refuseInPattern(key);
    keys.expirations.tryExpire(key);
    BrokerTopic topic = keys.find(key);
    if (topic == null || !isStream(topic)) {
      checkType(key);
      // An empty list does not exist for Redis clients, though its topic may.
      if (topic == null || broker.hasGroup(key, ListQueues.GROUP)) {
        return null;
      }
    }
    return of(checked(topic));
  }

  /**
   * Returns a group of a key's stream; null if there is no such stream or group.
   *
   * @throws Postponed until the leases that were kept through a restart have been read
   */
  public @Nullable Group findGroup(Caller caller, String key, String name) {
    caller.checkGroup(key, name);
    Stream stream = find(key);
    Group group = stream == null ? null : stream.group(name);
    return group == null ? null : group.whenRestored();
  }

  /**
   * Watches a key that has no stream yet. Call {@link #find(Caller, String)} again afterwards,
   * since an entry may have come just before.
   *
   * @param arrived run once, when a message comes; by any thread, must not block
   * @return ends the watch
   */
  public Runnable watch(Caller caller, String key, Runnable arrived) {
    caller.checkSubscribe(key);
    return keys.watch(key, arrived);
  }

  // ---- appending

  /**
   * Returns the topic that takes a key's entries, and keeps them until they are trimmed.
   *
   * @param creates whether a missing stream is created; if not, the result for it is null
   * @throws Postponed if the command must run again later
   */
  public @Nullable BrokerTopic toAppend(Publisher publisher, String key, boolean creates) {
    keys.expirations.expireIfDue(key);
    if (!holds(key)) {
      publisher.checkPublish(key);
      if (!creates && find(key) == null) {
        return null;
      }
      create(key);
    }
    // If the topic was deleted meanwhile, this creates it again.
    BrokerTopic topic = stamped(publisher.topicToPublish(key));
    if (!topic.retentionConfigured()) {
      broker.keepUntilTrimmed(topic);
    }
    return topic;
  }

  /** Returns whether an append to a topic should be followed by {@link #trimAfterAppend}. */
  public boolean isTrimDue(BrokerTopic topic, TrimRule rule) {
    return rule.isDue(of(topic));
  }

  /**
   * Trims a stream after an append, if the caller may destroy its entries. The append has its
   * outcome, so a refusal is only logged, once for each stream. May read from the journal.
   *
   * @param end the offset after the appended entry, or the stream's end if the append was refused
   */
  public void trimAfterAppend(Caller caller, BrokerTopic topic, TrimRule rule, long end) {
    Stream stream = of(topic);
    try {
      long before = rule.offset(stream, end);
      if (before <= stream.reader().first()) {
        return;
      }
      String key = topic.name();
      BrokerAccess access = broker.access(caller);
      if (access.mayDestroy(key, keys.ownGroups(key))) {
        stream.trim(before);
      } else if (stream.noteSkippedTrim()) {
        LOG.warn(
            "event=stream_trim_skipped topic={} reason=\"the client may add entries but not remove"
                + " them; give its key the permission to manage\"",
            key);
      }
    } catch (BlipException e) {
      // The next append trims instead.
    }
  }

  // ---- removing

  /** Checks that the caller may destroy a key's entries. Returns null if it has no stream. */
  public @Nullable StreamEraser eraser(Caller caller, String key) {
    BrokerAccess access = broker.access(caller);
    access.checkDestroy(key, keys.ownGroups(key));
    Stream stream = find(key);
    return stream == null ? null : new StreamEraser(this, access, stream);
  }

  /**
   * Deletes a group, if the caller may destroy the stream's entries.
   *
   * @return false if there is no such group; the listener is then not called
   */
  public boolean deleteGroup(Caller caller, Stream stream, String name, RecordedListener recorded) {
    String key = stream.topic().name();
    boolean deleted = broker.access(caller).deleteGroup(key, name, keys.ownGroups(key), recorded);
    stream.refresh(name);
    return deleted;
  }

  // ---- creating

  /** The topic of a key as a stream; created if it is missing. */
  BrokerTopic create(String key) {
    BrokerTopic topic = keys.find(key);
    if (topic != null && isStream(topic)) {
      return topic;
    }
    keys.refuseInPattern(key);
    keys.claimForStream(key);
    return stamped(broker.topic(key));
  }

  /**
   * Returns the stream for a new group, and creates a missing topic. Only a caller that may publish
   * or manage stamps the topic, because it then refuses pushes and stamps its messages for good.
   *
   * @throws Postponed if the command must run again later
   */
  public Stream openForGroup(Caller caller, String key, String group) {
    caller.checkGroup(key, group);
    keys.expirations.expireIfDue(key);
    if (holds(key) || caller.mayPublish(key) || caller.mayManage()) {
      return of(create(key));
    }
    if (broker.hasGroup(key, ListQueues.GROUP)) {
      caller.checkPublish(key);
    }
    return of(checked(broker.topic(key)));
  }

  private static BrokerTopic stamped(BrokerTopic topic) {
    return isStream(topic) ? topic : checked(topic).stampMessages();
  }

  private static BrokerTopic checked(BrokerTopic topic) {
    if (Keyspace.ofOneKey(topic).partitions().size() > 1) {
      throw WrongType.partitioned(topic);
    }
    return topic;
  }

  Stream of(BrokerTopic topic) {
    Stream known = byTopic.get(topic.name());
    return known != null && known.topic().equals(topic) ? known : open(topic);
  }

  private synchronized Stream open(BrokerTopic topic) {
    Stream known = byTopic.get(topic.name());
    if (known != null && known.topic().equals(topic)) {
      return known;
    }
    Stream stream = new Stream(this, topic);
    if (!topic.deleted()) {
      if (known != null) {
        sweep(known);
      }
      byTopic.put(topic.name(), stream);
      broker.budget().state().take(Stream.BYTES);
      sweep.schedule();
    }
    return stream;
  }

  private void sweep(Stream stream) {
    boolean deleted = stream.topic().deleted();
    stream.sweep();
    if (deleted && byTopic.remove(stream.topic().name(), stream)) {
      broker.budget().state().take(-Stream.BYTES);
    }
  }

  /** Runs each second while there are streams. */
  private final class Sweep extends Timeout {
    private final AtomicBoolean due = new AtomicBoolean();

    void schedule() {
      if (!closed && !byTopic.isEmpty() && due.compareAndSet(false, true)) {
        broker.schedule(this, SWEEP_INTERVAL);
      }
    }

    @Override
    protected void fire() {
      due.set(false);
      schedule();
      byTopic.values().forEach(Streams.this::sweep);
    }
  }
}
