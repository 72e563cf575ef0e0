package io.blipmq.core.keyspace;

import io.blipmq.api.StartPosition;
import io.blipmq.api.internal.GuardedBy;
import io.blipmq.core.Broker;
import io.blipmq.core.access.BrokerAccess;
import io.blipmq.core.access.Completion;
import io.blipmq.core.access.GroupAccess;
import io.blipmq.core.access.TopicLog;
import io.blipmq.core.admin.Caller;
import io.blipmq.core.port.RecordedListener;
import io.blipmq.core.topic.BrokerTopic;
import io.blipmq.core.topic.table.DeletedRanges;
import io.blipmq.core.topic.table.DeletedRanges.Range;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * One topic that is used as a stream, kept until the topic is deleted. Its public methods need only
 * the permission to read. Any thread; its lock orders deletions, trimming, and the creation of
 * groups.
 */
public final class Stream {
  /** The memory charged for a stream in addition to its topic, in bytes. */
  static final int BYTES = 512;

  private static final long APPROXIMATE_TRIM_NANOS = 1_000_000_000;

  /** A position in a stream: an ID, and the first offset after it. */
  private record Start(StreamId after, long offset) {}

  private final Streams streams;
  private final Broker broker;
  private final BrokerAccess engine;
  private final TopicLog log;
  private final DeletedEntries deleted;
  private final EntryReader reader;
  private final Map<String, Group> groups = new ConcurrentHashMap<>();

  @GuardedBy("this")
  private long nextTrimNanos;

  @GuardedBy("this")
  private boolean skippedTrim;

  Stream(Streams streams, BrokerTopic topic) {
    this.streams = streams;
    this.broker = streams.keys.broker;
    this.engine = streams.keys.engine;
    this.log = engine.log(topic);
    this.deleted = new DeletedEntries(broker.table(DeletedRanges.TABLE), topic);
    this.reader = new EntryReader(log, deleted);
    this.nextTrimNanos = broker.environment().nanos().getAsLong();
  }

  BrokerTopic topic() {
    return log.topic();
  }

  /** Returns the serial of its topic. A stream that is deleted and created again has another. */
  public long id() {
    return topic().serial();
  }

  public EntryReader reader() {
    return reader;
  }

  // ---- entries

  public synchronized long length() {
    long first = reader.first();
    return Math.max(0, reader.end() - first - deleted.countFrom(first));
  }

  /**
   * Returns the offset of the last {@code count} entries before {@code end}, skipping deleted ones.
   */
  synchronized long offsetOfLast(long count, long end) {
    long at = end;
    long left = count;
    Range gap = deleted.atOrBefore(at - 1);
    while (gap != null && at - gap.to() < left) {
      left -= Math.max(0, at - gap.to());
      at = gap.from();
      gap = deleted.atOrBefore(at - 1);
    }
    return at - left;
  }

  /** Removes the entries before an offset; returns how many there were. */
  synchronized long trim(long before) {
    long first = reader.first();
    if (before <= first) {
      return 0;
    }
    long count = before - first - deleted.countFrom(first) + deleted.countFrom(before);
    purge(before);
    return count;
  }

  private void purge(long before) {
    Range hidden = deleted.around(before);
    long end = hidden == null ? before : hidden.to();
    broker.trim(topic(), end);
    deleted.forgetBefore(end);
  }

  /** Notes that an append was not permitted to trim; returns true the first time. */
  synchronized boolean noteSkippedTrim() {
    boolean first = !skippedTrim;
    skippedTrim = true;
    return first;
  }

  /** Returns true at most once a second. */
  synchronized boolean isTrimDue() {
    long now = broker.environment().nanos().getAsLong();
    boolean due = now - nextTrimNanos >= 0;
    nextTrimNanos = due ? now + APPROXIMATE_TRIM_NANOS : nextTrimNanos;
    return due;
  }

  /**
   * Hides existing entries, and settles them in all groups.
   *
   * @param recorded supplies the listener for the change, unless the result is 0
   * @return how many were not already deleted
   */
  synchronized int delete(List<StreamId> ids, Supplier<Completion> recorded) {
    StreamId max = StreamId.MIN;
    int count = 0;
    for (StreamId id : ids) {
      long offset = id.sequence();
      if (offset >= log.purged() && deleted.around(offset) == null) {
        delete(offset);
        max = id.isAfter(max) ? id : max;
        count++;
      }
    }
    if (count > 0) {
      deleted.record(max, recorded.get());
    }
    return count;
  }

  private void delete(long offset) {
    log.markRead(offset, offset + 1);
    boolean oldest = offset == log.purged() || offset == oldestNeeded(offset);
    if (oldest) {
      purge(offset + 1);
    } else {
      deleted.add(offset);
    }
    groups.values().forEach(group -> group.deleted(offset));
    log.discard(offset);
  }

  /**
   * The oldest offset that can be read, or that a group has not settled. Groups are only asked if
   * the result can be as high as {@code atLeast}.
   */
  private long oldestNeeded(long atLeast) {
    long oldest = reader.first();
    return oldest >= atLeast ? log.committed(oldest) : oldest;
  }

  // ---- groups

  /** Returns a group that the caller may use; null if there is none. */
  public @Nullable Group group(Caller caller, String name) {
    caller.checkGroup(name);
    return group(name);
  }

  /** The group of that name in the engine; null if there is none. */
  @Nullable Group group(String name) {
    Group known = groups.get(name);
    GroupAccess found = engine.findGroup(topic().name(), name).orElse(null);
    return known != null && known.engine().equals(found) ? known : refresh(name);
  }

  /** Replaces the cached group of a name if the engine has deleted or recreated it. */
  synchronized @Nullable Group refresh(String name) {
    Group known = groups.get(name);
    GroupAccess found =
        topic().deleted() ? null : engine.findGroup(topic().name(), name).orElse(null);
    if (known != null && !known.engine().equals(found)) {
      groups.remove(name);
      known.close();
      CreatedGroups.forget(broker, known.engine());
    }
    return found == null
        ? null
        : groups.computeIfAbsent(name, ignored -> new Group(streams, reader, found));
  }

  /** Returns those of the {@link #groups()} that the caller may use. */
  public List<Group> groups(Caller caller) {
    return groups().stream().filter(group -> caller.mayUseGroup(group.name())).toList();
  }

  /** Returns the groups of exactly this topic, from every protocol. */
  List<Group> groups() {
    return engine.groups(topic().name()).stream()
        .flatMap(one -> java.util.stream.Stream.ofNullable(group(one.name())))
        .toList();
  }

  /**
   * Creates a group. May read from the journal.
   *
   * @param after the ID after which it begins; null for the end of the stream
   * @return false if the group exists; the listener is then not called
   */
  public boolean createGroup(String name, @Nullable StreamId after, RecordedListener recorded) {
    return createGroupAt(name, start(after), recorded);
  }

  private Start start(@Nullable StreamId id) {
    long end = reader.end();
    return id == null ? new Start(reader.lastIdBefore(end), end) : new Start(id, reader.after(id));
  }

  private synchronized boolean createGroupAt(String name, Start start, RecordedListener recorded) {
    if (broker.hasGroup(topic().name(), name)) {
      return false;
    }
    GroupAccess created =
        engine.openGroup(topic().name(), name, new StartPosition.Offset(start.offset()));
    Group group = refresh(name);
    if (group != null) {
      CreatedGroups.remember(broker, created);
      moved(group, start.after());
    }
    created.afterRecorded(recorded);
    return true;
  }

  /** Moves a group as {@link #createGroup} places it. The group forgets its pending entries. */
  public void seek(Group group, @Nullable StreamId after, RecordedListener recorded) {
    Start start = start(after);
    synchronized (this) {
      group.seek(start.offset());
      moved(group, start.after());
    }
    group.afterRecorded(recorded);
  }

  private void moved(Group group, StreamId after) {
    group.startsAfter(after);
    deleted.all().forEach(gap -> group.engine().discard(gap.from(), gap.to()));
  }

  // ---- upkeep

  /** Releases deleted groups, unused consumer names, and ranges that are no longer needed. */
  synchronized void sweep() {
    for (String name : groups.keySet()) {
      Group group = refresh(name);
      if (group != null) {
        group.sweep();
      }
    }
    if (topic().deleted()) {
      deleted.clear();
    } else if (deleted.atOrBefore(reader.first() - 1) != null) {
      deleted.forgetBefore(oldestNeeded(0));
    }
  }

  /** Returns its groups' pending entries to the engine, because the keyspace is closing. */
  void close() {
    groups.values().forEach(Group::close);
  }
}
