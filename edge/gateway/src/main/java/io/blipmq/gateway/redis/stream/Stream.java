package io.blipmq.gateway.redis.stream;

import io.blipmq.api.StartPosition;
import io.blipmq.api.SubscribeOptions;
import io.blipmq.core.Broker;
import io.blipmq.core.port.MessageLog;
import io.blipmq.core.subscription.ConsumerState;
import io.blipmq.core.subscription.Subscription;
import io.blipmq.core.topic.AppendWatch;
import io.blipmq.core.topic.BrokerTopic;
import io.blipmq.core.topic.Partition;
import io.blipmq.gateway.redis.command.Keyspace;
import io.blipmq.gateway.redis.command.Wait;
import io.blipmq.gateway.redis.resp.RedisError;
import io.blipmq.gateway.redis.stream.DeletedEntries.Range;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import org.jspecify.annotations.Nullable;

/**
 * What the gateway keeps for one topic that Redis clients use as a stream, until the topic is
 * deleted. Any thread; its lock orders deletions, trimming, and the creation of groups.
 */
final class Stream {
  /** What a stream takes of the memory limit beside its topic, in bytes. */
  static final int BYTES = 512;

  private static final long APPROXIMATE_TRIM_NANOS = 1_000_000_000;

  private final Keyspace keys;
  private final Broker broker;
  private final Partition partition;
  private final DeletedEntries deleted;
  private final EntryReader reader;
  private final Map<String, Group> groups = new ConcurrentHashMap<>();
  private final Waiters tailing = new Waiters();
  private final AppendWatch watch = new AppendWatch(tailing::wakeAll);
  private long nextTrimNanos;

  Stream(Keyspace keys, BrokerTopic topic) {
    this.keys = keys;
    this.broker = keys.broker();
    this.partition = topic.partitions().getFirst();
    this.deleted = new DeletedEntries(broker.table(DeletedEntries.TABLE), topic);
    this.reader = new EntryReader(partition, deleted);
    this.nextTrimNanos = broker.environment().nanos().getAsLong();
  }

  BrokerTopic topic() {
    return partition.topic();
  }

  EntryReader reader() {
    return reader;
  }

  /** Wakes a read when a message comes at or behind an offset, or the topic is deleted. */
  void await(Wait read, long offset) {
    tailing.add(read);
    if (partition.await(watch, offset) || topic().deleted()) {
      read.wake();
    }
  }

  void stopWaiting(Wait read) {
    tailing.remove(read);
  }

  // ---- entries

  synchronized long length() {
    long first = reader.first();
    return Math.max(0, reader.end() - first - deleted.countFrom(first));
  }

  /** The offset from which on there are so many entries before another offset. */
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

  /** Returns true at most once a second. */
  synchronized boolean isTrimDue() {
    long now = broker.environment().nanos().getAsLong();
    boolean due = now - nextTrimNanos >= 0;
    nextTrimNanos = due ? now + APPROXIMATE_TRIM_NANOS : nextTrimNanos;
    return due;
  }

  /**
   * Hides entries that were found, and settles them in all groups.
   *
   * @param recorded told when the journal has it, unless the result is 0
   * @return how many were not deleted before
   */
  synchronized int delete(List<StreamId> ids, MessageLog.AppendListener recorded) {
    StreamId max = StreamId.MIN;
    int count = 0;
    for (StreamId id : ids) {
      long offset = id.sequence();
      if (offset >= partition.purged() && deleted.around(offset) == null) {
        delete(offset);
        max = id.isAfter(max) ? id : max;
        count++;
      }
    }
    if (count > 0) {
      deleted.record(max, recorded);
    }
    return count;
  }

  private void delete(long offset) {
    partition.markRead(offset, offset + 1);
    boolean oldest = offset == partition.purged() || offset == oldestNeeded(offset);
    if (oldest) {
      purge(offset + 1);
    } else {
      deleted.add(offset);
    }
    groups.values().forEach(group -> group.deleted(offset));
    broker.readers(topic().name()).forEach(group -> group.discard(partition, offset, offset + 1));
  }

  /**
   * The oldest offset that can be read, or that a group has not settled. Groups are only asked if
   * the result can be as high as {@code atLeast}.
   */
  private long oldestNeeded(long atLeast) {
    long oldest = reader.first();
    if (oldest >= atLeast) {
      for (Subscription group : broker.readers(topic().name())) {
        oldest = Math.min(oldest, group.committed(partition));
      }
    }
    return oldest;
  }

  // ---- groups

  /** The group of that name in the engine; null if there is none. */
  @Nullable Group group(String name) {
    Group known = groups.get(name);
    Subscription subscription = broker.findGroup(topic().name(), name).orElse(null);
    return known != null && known.subscription().equals(subscription) ? known : refresh(name);
  }

  /** Replaces what is kept for a name, if the engine has another group or none under it. */
  private synchronized @Nullable Group refresh(String name) {
    Group known = groups.get(name);
    Subscription subscription =
        topic().deleted() ? null : broker.findGroup(topic().name(), name).orElse(null);
    if (known != null && !known.subscription().equals(subscription)) {
      groups.remove(name);
      known.close();
      GroupNames.forget(broker, known.subscription());
    }
    return subscription == null
        ? null
        : groups.computeIfAbsent(name, ignored -> new Group(keys, reader, subscription));
  }

  /** The groups of exactly this topic, whoever made them. */
  List<Group> groups() {
    return broker.readers(topic().name()).stream()
        .filter(one -> one.named() && one.pattern().equals(topic().name()))
        .flatMap(one -> java.util.stream.Stream.ofNullable(group(one.name())))
        .toList();
  }

  /** Creates a group that goes on at an offset, which is the first one behind an ID. */
  synchronized void createGroup(
      String name, StreamId after, long offset, ConsumerState.RecordedListener recorded) {
    if (broker.hasGroup(topic().name(), name)) {
      throw new RedisError("BUSYGROUP Consumer Group name already exists");
    }
    var options =
        SubscribeOptions.group(name)
            .from(new StartPosition.Offset(offset))
            .withAckDeadline(keys.ackDeadline());
    ConsumerState first = broker.subscribe(topic().name(), options, () -> {});
    try {
      Group group = refresh(name);
      if (group != null) {
        GroupNames.remember(broker, group.subscription());
        moved(group, after);
      }
      broker.afterRecorded(first, recorded);
    } finally {
      broker.unsubscribe(first);
    }
  }

  /** Returns false if there is no such group. */
  synchronized boolean deleteGroup(String name) {
    Group group = groups.remove(name);
    if (group != null) {
      // First, or a read that attaches just now would create the group again.
      group.close();
      GroupNames.forget(broker, group.subscription());
    }
    return broker.deleteGroup(topic().name(), name);
  }

  /** Moves a group; it forgets its pending entries. */
  synchronized void seek(Group group, StreamId after, long offset) {
    group.seek(offset);
    moved(group, after);
  }

  private void moved(Group group, StreamId after) {
    group.startsAfter(after);
    deleted.all().forEach(gap -> group.subscription().discard(partition, gap.from(), gap.to()));
  }

  // ---- upkeep

  /** Lets go of what has ended or has not been used for long. */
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

  /** Gives back what its groups have in flight; the gateway is closing. */
  void close() {
    groups.values().forEach(Group::close);
  }
}
