package io.blipmq.gateway.redis.list;

import io.blipmq.api.ErrorCode;
import io.blipmq.api.Message;
import io.blipmq.core.subscription.Subscription;
import io.blipmq.core.topic.BrokerTopic;
import io.blipmq.core.topic.Partition;
import io.blipmq.gateway.redis.command.Client;
import io.blipmq.gateway.redis.command.Command;
import io.blipmq.gateway.redis.command.DataType;
import io.blipmq.gateway.redis.command.Key;
import io.blipmq.gateway.redis.command.Keyspace;
import io.blipmq.gateway.redis.command.Recording;
import io.blipmq.gateway.redis.resp.RedisError;
import java.util.List;
import org.jspecify.annotations.Nullable;

/** The keys that are lists or views. One for each gateway; any thread. */
public final class Lists implements DataType {
  final Keyspace keys;
  final ListQueues queues;

  /** Whether every destination of a move is a list, and never a view. */
  final boolean exact;

  public Lists(Keyspace keys, boolean exact) {
    this.exact = exact;
    this.keys = keys;
    this.queues = new ListQueues(keys);
  }

  @Override
  public String name() {
    return "list";
  }

  @Override
  public List<Command> commands() {
    return new ListCommands(this).all();
  }

  @Override
  public boolean holds(Key key) {
    if (queues.views.has(key.topic())) {
      return true;
    }
    Subscription group = queues.group(key.topic());
    return group != null && !isOtherType(key) && group.waiting() > 0;
  }

  /** Whether the key's topic serves as a list, even if that is empty. */
  public boolean isList(Key key) {
    return queues.group(key.topic()) != null;
  }

  @Override
  public boolean ownsGroup(Key key, String group) {
    return group.equals(ListQueues.GROUP);
  }

  @Override
  public void vacate(Key key) {
    BrokerTopic topic = isList(key) && !isOtherType(key) ? keys.find(key) : null;
    if (topic != null && !queues.remove(queues.open(topic))) {
      throw RedisError.wrongType();
    }
  }

  @Override
  public void deleted(Key key) {
    queues.forget(key.topic());
  }

  @Override
  public void close() {
    queues.close();
  }

  /** The topic names that the views would have. */
  public List<String> views() {
    return queues.views.names();
  }

  /** Acknowledges all elements of a view; returns false if the key is none. */
  public boolean deleteView(Key key, Recording recording) {
    List<Element> elements = queues.views.take(key.topic(), true, Long.MAX_VALUE);
    acknowledge(elements, recording);
    return !elements.isEmpty();
  }

  static void acknowledge(List<Element> elements, Recording recording) {
    elements.forEach(Element::acknowledge);
    elements.stream()
        .map(element -> element.consumer)
        .distinct()
        .forEach(consumer -> consumer.afterRecorded(recording.next()));
  }

  boolean isOtherType(Key key) {
    for (DataType type : keys.types()) {
      if (!type.equals(this) && type.holds(key)) {
        return true;
      }
    }
    return false;
  }

  /** The list to push to, created if it is missing. */
  ListQueue queueToPush(Client client, Key key, boolean left) {
    ListQueue queue = queues.known(key.topic());
    if (queues.views.has(key.topic())) {
      client.access().publish(key.topic());
      throw RedisError.of(
          ErrorCode.CONFLICT,
          "this key shows the values that LMOVE has left in flight, and takes no pushes; push to"
              + " another key");
    }
    if (queue == null) {
      client.access().publish(key.topic());
      keys.claim(key, this);
    }
    BrokerTopic topic = client.published(key);
    queue = queue == null ? queues.open(topic) : queue;
    queues.pushing(queue, left);
    return queue;
  }

  /**
   * The list to pop from; null if there is none. A topic of another protocol becomes one.
   *
   * @param evenIfEmpty whether an empty topic does so too
   */
  @Nullable ListQueue queueToPop(Key key, boolean evenIfEmpty) {
    ListQueue queue = queues.known(key.topic());
    if (queue != null) {
      return queue;
    }
    keys.check(key, this);
    BrokerTopic topic = keys.find(key);
    return topic != null && (evenIfEmpty || isList(key) || Keyspace.hasHistory(topic))
        ? queues.open(topic)
        : null;
  }

  /** How many elements pops would get. */
  long length(Key key) {
    keys.check(key, this);
    if (queues.views.has(key.topic())) {
      return queues.views.size(key.topic());
    }
    Subscription group = queues.group(key.topic());
    if (group != null) {
      return group.waiting();
    }
    BrokerTopic topic = keys.find(key);
    return topic == null
        ? 0
        : topic.partitions().stream().mapToLong(one -> one.visible() - one.firstKept()).sum();
  }

  /** For threads that may wait. */
  List<Message> range(Key key, long start, long stop) {
    ListRange range = new ListRange(start, stop, keys.maxReplyBytes());
    BrokerTopic topic = keys.find(key);
    if (topic == null || queues.views.has(key.topic())) {
      return range.of(queues.views.messages(key.topic()));
    }
    if (topic.partitions().size() > 1) {
      throw new RedisError(
          "ERR this topic has several partitions, so its messages have no index; pop them instead");
    }
    Partition partition = topic.partitions().getFirst();
    if (!isList(key)) {
      return range.of(partition, List.of(partition.firstKept(), partition.visible()), false);
    }
    ListQueue queue = queues.open(topic);
    return range.of(partition, queue.group.waitingRanges(partition), queue.newestFirst);
  }
}
