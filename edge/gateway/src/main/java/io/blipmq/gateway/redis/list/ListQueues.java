package io.blipmq.gateway.redis.list;

import io.blipmq.api.BlipException;
import io.blipmq.api.Message;
import io.blipmq.api.StartPosition;
import io.blipmq.api.SubscribeOptions;
import io.blipmq.core.Broker;
import io.blipmq.core.port.LogRecord.TopicOrigin;
import io.blipmq.core.subscription.ConsumerState;
import io.blipmq.core.subscription.DeadLetters;
import io.blipmq.core.subscription.Subscription;
import io.blipmq.core.table.Table;
import io.blipmq.core.timer.Timeout;
import io.blipmq.core.topic.BrokerTopic;
import io.blipmq.gateway.redis.command.Keyspace;
import java.time.Duration;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicBoolean;
import org.jspecify.annotations.Nullable;

/**
 * Finds, creates and removes the lists of a gateway. Any thread; sweeps on the timers' thread.
 *
 * <p>A list that began empty goes when it is idle and empty again. The sweep purges what has been
 * popped and deletes the group; the engine then expires the topic. So a message that arrives in
 * between stays in the topic, and the next group finds it.
 */
final class ListQueues extends Timeout {
  static final String GROUP = "redis";

  /** For each list, a payload with some of the letters below. */
  private static final String TABLE = "redis/lists";

  private static final String NEWEST_FIRST = "L";
  private static final String TEMPORARY = "T";

  private static final Duration SWEEP = Duration.ofSeconds(5);
  private static final int IDLE_SWEEPS = 12;
  private static final int MAX_REMOVALS = 5_000;

  private static final SubscribeOptions OPTIONS =
      SubscribeOptions.group(GROUP).from(new StartPosition.Earliest());

  final Waiters waiters = new Waiters();
  final Views views;

  private final Keyspace keys;
  private final Broker broker;
  private final Table table;
  private final Map<String, ListQueue> queues = new ConcurrentHashMap<>();
  private final AtomicBoolean sweeping = new AtomicBoolean();
  private volatile boolean closed;

  ListQueues(Keyspace keys) {
    this.keys = keys;
    this.broker = keys.broker();
    this.table = broker.table(TABLE);
    this.views = new Views(broker.budget(), waiters);
    if (!table.entries().isEmpty()) {
      startSweeping();
    }
  }

  @Nullable Subscription group(String topic) {
    return broker.findGroup(topic, GROUP).orElse(null);
  }

  /** The list, if it has been used before and is still there. */
  @Nullable ListQueue known(String topic) {
    ListQueue queue = queues.get(topic);
    if (queue == null || !queue.group.equals(group(topic))) {
      return null;
    }
    if (!queue.used) {
      queue.used = true;
    }
    return queue;
  }

  /** Makes a topic a list, unless it is one. */
  synchronized ListQueue open(BrokerTopic topic) {
    String name = topic.name();
    ListQueue queue = known(name);
    if (queue != null) {
      return queue;
    }
    startSweeping();
    Subscription group = group(name);
    if (group == null) {
      boolean temporary = topic.origin() == TopicOrigin.IMPLICIT && !Keyspace.hasHistory(topic);
      table.put(name, Message.of(temporary ? TEMPORARY : ""), Table.NOBODY);
      ConsumerState first = subscribe(name, true, () -> {});
      first.close();
      group = first.subscription();
    }
    queue = new ListQueue(this, broker.topic(name), group, has(name, NEWEST_FIRST));
    queues.put(name, queue);
    return queue;
  }

  ConsumerState attach(ListQueue queue) {
    String name = queue.topic.name();
    boolean deadline = queue.group.ownSettings().ackDeadline().isEmpty();
    if (queue.group.equals(group(name))) {
      ConsumerState consumer = subscribe(name, deadline, queue::signalled);
      if (consumer.subscription().equals(queue.group)) {
        consumer.peer(() -> "Redis clients");
        return consumer;
      }
      consumer.close();
    }
    throw new BlipException.SubscriptionNotFound("list " + name + " has been deleted");
  }

  private ConsumerState subscribe(String name, boolean deadline, Runnable ready) {
    var options = deadline ? OPTIONS.withAckDeadline(keys.ackDeadline()) : OPTIONS;
    return broker.subscribe(name, options, ready);
  }

  /** Notes the side of a push, if the list is empty. */
  void pushing(ListQueue queue, boolean left) {
    if (queue.newestFirst != left && queue.group.waiting() == 0) {
      String name = queue.topic.name();
      String flags = (has(name, TEMPORARY) ? TEMPORARY : "") + (left ? NEWEST_FIRST : "");
      table.put(name, Message.of(flags), Table.NOBODY);
      queue.newestFirst = left;
    }
  }

  private boolean has(String name, String flag) {
    Message flags = table.get(name);
    return flags != null && flags.text().contains(flag);
  }

  /** Removes a list if it began empty, is empty, and has no other reader; says whether it did. */
  synchronized boolean remove(ListQueue queue) {
    String name = queue.topic.name();
    long end = queue.topic.partitions().getFirst().visible();
    if (queue.group.lag() > 0
        || !has(name, TEMPORARY)
        || queue.topic.origin() != TopicOrigin.IMPLICIT
        || broker.readers(name).stream()
            .anyMatch(one -> !one.equals(queue.group) && mayNeed(one, queue.topic, end))) {
      return false;
    }
    broker.trim(queue.topic, end);
    broker.deleteGroup(name, GROUP);
    forget(name);
    return true;
  }

  private static boolean mayNeed(Subscription reader, BrokerTopic topic, long end) {
    return reader.pattern().equals(topic.name())
        || (reader.position(topic.partitions().getFirst()) >= 0
            && reader.committed(topic.partitions().getFirst()) < end);
  }

  /** Forgets a list whose group is gone. */
  synchronized void forget(String name) {
    if (group(name) == null) {
      queues.remove(name);
      table.remove(name, Table.NOBODY);
    }
  }

  private void startSweeping() {
    if (sweeping.compareAndSet(false, true)) {
      broker.schedule(this, SWEEP);
    }
  }

  /** Gives back what is in views, and ends the sweeps. */
  void close() {
    closed = true;
    broker.cancel(this);
    queues.values().forEach(queue -> queue.detach(true));
    views.expire(Duration.ZERO);
  }

  @Override
  protected void fire() {
    if (closed) {
      return;
    }
    try {
      sweep();
    } catch (BlipException e) {
      // A list was deleted meanwhile, or the journal is full. The next sweep goes on.
    } finally {
      broker.schedule(this, SWEEP);
    }
  }

  private void sweep() {
    views.expire(keys.ackDeadline());
    for (String name : table.entries().keySet()) {
      if (group(name) == null) {
        forget(name);
      } else if (!queues.containsKey(name)) {
        broker.findTopic(name).ifPresent(this::open);
      }
    }
    int removals = 0;
    for (ListQueue queue : queues.values()) {
      if (removals < MAX_REMOVALS && sweep(queue)) {
        removals++;
      }
    }
  }

  private boolean sweep(ListQueue queue) {
    String name = queue.topic.name();
    if (group(name) == null) {
      forget(name);
      return false;
    }
    queue.idleSweeps = queue.used || waiters.has(name) ? 0 : queue.idleSweeps + 1;
    queue.used = false;
    if (queue.idleSweeps < (broker.budget().isStateShort() ? 1 : IDLE_SWEEPS)) {
      return false;
    }
    queue.detach(false);
    return queue.topic.publishers().count() == 0
        && !queue.group.hasConsumers()
        // Dead letters can be resent only to a group that exists.
        && !broker.hasTopic(DeadLetters.topic(name, GROUP))
        && remove(queue);
  }
}
