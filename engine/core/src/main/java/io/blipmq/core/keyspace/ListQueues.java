package io.blipmq.core.keyspace;

import io.blipmq.api.BlipException;
import io.blipmq.api.Message;
import io.blipmq.api.StartPosition;
import io.blipmq.core.Broker;
import io.blipmq.core.access.BrokerAccess;
import io.blipmq.core.access.GroupAccess;
import io.blipmq.core.access.LeaseHolders;
import io.blipmq.core.access.TopicList;
import io.blipmq.core.delivery.DeadLetters;
import io.blipmq.core.delivery.Leases;
import io.blipmq.core.port.LogRecord.TopicOrigin;
import io.blipmq.core.registry.PatternRules;
import io.blipmq.core.runtime.Timeout;
import io.blipmq.core.topic.BrokerTopic;
import io.blipmq.core.topic.table.Table;
import java.time.Duration;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicBoolean;
import org.jspecify.annotations.Nullable;

/**
 * Finds, creates and removes the lists of a keyspace. Any thread; sweeps on the timers' thread.
 *
 * <p>A list that began empty is removed when it is idle and empty again. The sweep purges what has
 * been popped and deletes the group; the engine then expires the topic. So a message that arrives
 * in between stays in the topic, and the next group finds it.
 */
final class ListQueues extends Timeout {
  static final String GROUP = PatternRules.REDIS_GROUP;

  /** For each list, a payload with some of the letters below. */
  private static final String TABLE = PatternRules.REDIS_LISTS;

  private static final String NEWEST_FIRST = "L";
  private static final String TEMPORARY = "T";

  /** Somebody else has created its group. */
  private static final String FOREIGN = "F";

  private static final Duration SWEEP = Duration.ofSeconds(5);
  private static final int IDLE_SWEEPS = 12;
  private static final int MAX_REMOVALS = 5_000;

  private final Keyspace keys;
  private final Views views;
  private final Broker broker;
  private final BrokerAccess access;
  private final Table table;
  private final Table sides;
  private final Map<String, ListQueue> queues = new ConcurrentHashMap<>();
  private final AtomicBoolean sweeping = new AtomicBoolean();
  private volatile boolean closed;

  ListQueues(Keyspace keys, Views views) {
    this.keys = keys;
    this.views = views;
    this.broker = keys.broker;
    this.access = keys.engine;
    this.table = broker.table(TABLE);
    this.sides = broker.table("redis/sides");
  }

  /**
   * Opens the stored lists at the start. Otherwise a message of another protocol would count as
   * pushed to the same end as the last Redis push.
   */
  List<ListQueue> recover() {
    Set<Long> groups = new HashSet<>();
    for (String name : table.entries().keySet()) {
      ListQueue queue = find(name);
      if (queue == null) {
        table.remove(name, Table.NOBODY);
      } else {
        groups.add(queue.group.id());
      }
    }
    TopicList.keepSides(sides, groups);
    return List.copyOf(queues.values());
  }

  /** Returns the list if it is open. Takes no lock. */
  @Nullable ListQueue known(String name) {
    ListQueue queue = queues.get(name);
    return queue != null && queue.group.exists() ? queue : null;
  }

  /** Returns the list of a topic; null if the topic is none. */
  @Nullable ListQueue find(String name) {
    ListQueue queue = known(name);
    if (queue != null || !broker.hasGroup(name, GROUP)) {
      return queue;
    }
    return broker.findTopic(name).map(this::open).orElse(null);
  }

  /** Makes a topic a list, unless it is one. */
  ListQueue open(BrokerTopic topic) {
    ListQueue queue = create(Keyspace.ofOneKey(topic));
    keys.announce(topic.name());
    return queue;
  }

  private synchronized ListQueue create(BrokerTopic found) {
    String name = found.name();
    ListQueue queue = known(name);
    if (queue != null) {
      return queue;
    }
    forget(name);
    if (sweeping.compareAndSet(false, true)) {
      broker.schedule(this, SWEEP);
    }
    if (!broker.hasGroup(name, GROUP)) {
      boolean temporary = found.origin() == TopicOrigin.IMPLICIT && !Keyspace.hasHistory(found);
      table.put(name, Message.of(temporary ? TEMPORARY : ""), Table.NOBODY);
    } else if (table.get(name) == null) {
      table.putBack(name, Message.of(FOREIGN), Table.NOBODY);
    }
    GroupAccess group = access.openGroup(name, GROUP, new StartPosition.Earliest());
    BrokerTopic topic = broker.findTopic(name).orElse(found);
    Leases leases =
        group.leases(new Leases.Terms(LeaseHolders.REDIS, keys.ackDeadline, views::revoke));
    TopicList list = TopicList.open(topic, group, leases, sides, broker.budget());
    queue = new ListQueue(topic, group, leases, list);
    queue.newestFirst = has(name, NEWEST_FIRST);
    queues.put(name, queue);
    return queue;
  }

  /** Notes the side of a push, if the list is empty. */
  void pushing(ListQueue queue, boolean left) {
    if (queue.newestFirst != left && queue.group.waiting() == 0) {
      String name = queue.topic.name();
      Message before = table.get(name);
      String others = before == null ? "" : before.text().replace(NEWEST_FIRST, "");
      String flags = others + (left ? NEWEST_FIRST : "");
      table.put(name, Message.of(flags), Table.NOBODY);
      queue.newestFirst = left;
    }
  }

  private boolean has(String name, String flag) {
    Message flags = table.get(name);
    return flags != null && flags.text().contains(flag);
  }

  /**
   * Removes an empty list, if it leaves nothing behind that somebody else may need. Values that
   * Redis clients have popped do not count. Returns whether it did.
   */
  synchronized boolean remove(ListQueue queue) {
    String name = queue.topic.name();
    long end = queue.list.end();
    if (queue.group.lag() > queue.leases.count()) {
      return false;
    }
    if (isTemporary(queue) && !queue.list.isNeededBy(broker.readers(name), end)) {
      broker.trim(queue.topic, end);
    } else if (has(name, FOREIGN) || Keyspace.hasHistory(queue.topic)) {
      return false;
    }
    broker.deleteGroup(name, GROUP);
    forget(name);
    return true;
  }

  private boolean isTemporary(ListQueue queue) {
    return has(queue.topic.name(), TEMPORARY) && queue.topic.origin() == TopicOrigin.IMPLICIT;
  }

  /** Forgets a list whose group is gone. */
  synchronized void forget(String name) {
    ListQueue queue = queues.get(name);
    if (queue != null && !queue.group.exists()) {
      queues.remove(name);
      queue.list.tidy();
      table.remove(name, Table.NOBODY);
    }
  }

  /** Returns the values of views to their lists, and ends the sweeps. */
  void close() {
    closed = true;
    broker.cancel(this);
    views.close();
    queues.values().forEach(queue -> queue.leases.detachIdle());
    sweep(0);
  }

  @Override
  protected void fire() {
    if (!closed) {
      try {
        views.expire(keys.ackDeadline);
        sweep(MAX_REMOVALS);
      } finally {
        broker.schedule(this, SWEEP);
      }
    }
  }

  private void sweep(int maxRemovals) {
    int removals = 0;
    for (ListQueue queue : queues.values()) {
      try {
        if (queue.group.exists()) {
          queue.list.tidy();
          removals += removals < maxRemovals && isAbandoned(queue) && remove(queue) ? 1 : 0;
        } else {
          forget(queue.topic.name());
        }
      } catch (BlipException e) {
        // The list was deleted meanwhile, or the journal is full. The next sweep tries again.
      }
    }
  }

  private boolean isAbandoned(ListQueue queue) {
    queue.idleSweeps = queue.used ? 0 : queue.idleSweeps + 1;
    queue.used = false;
    if (queue.idleSweeps < (broker.budget().state().isShort() ? 1 : IDLE_SWEEPS)) {
      return false;
    }
    queue.leases.detachIdle();
    return isTemporary(queue)
        && queue.topic.publishers().count() == 0
        && !queue.group.hasConsumers()
        && !queue.list.isNeededBy(broker.readers(queue.topic.name()), queue.list.end())
        // Dead letters can be resent only to a group that exists.
        && !broker.hasTopic(DeadLetters.topic(queue.topic.name(), GROUP));
  }
}
