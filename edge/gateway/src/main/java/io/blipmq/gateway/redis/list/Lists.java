package io.blipmq.gateway.redis.list;

import io.blipmq.api.BlipException;
import io.blipmq.core.access.ListSlice;
import io.blipmq.core.subscription.Lease;
import io.blipmq.core.table.Table;
import io.blipmq.core.topic.BrokerTopic;
import io.blipmq.gateway.redis.command.Client;
import io.blipmq.gateway.redis.command.Command;
import io.blipmq.gateway.redis.command.DataType;
import io.blipmq.gateway.redis.command.Key;
import io.blipmq.gateway.redis.command.Keyspace;
import io.blipmq.gateway.redis.command.Postponed;
import io.blipmq.gateway.redis.command.Recording;
import io.blipmq.gateway.redis.resp.RedisError;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import org.jspecify.annotations.Nullable;

/** The keys that are lists or views. One for each gateway; any thread. */
public final class Lists implements DataType {
  final Keyspace keys;
  final Views views;
  final ListQueues queues;

  /** Whether every destination of a move is a list, and never a view. */
  final boolean exact;

  /** The views that are becoming lists. */
  private final Map<String, CompletableFuture<Optional<RedisError>>> storing =
      new ConcurrentHashMap<>();

  /** Completes when the views of groups that keep their leases are back after the start. */
  private volatile CompletableFuture<?> restored = CompletableFuture.completedFuture(true);

  private Lists(Keyspace keys, boolean exact) {
    this.keys = keys;
    this.exact = exact;
    this.views = new Views(keys.broker().budget());
    this.queues = new ListQueues(keys, views);
  }

  /** Opens the stored lists. */
  public static Lists open(Keyspace keys, boolean exact) {
    Lists lists = new Lists(keys, exact);
    lists.restored =
        CompletableFuture.allOf(
            lists.queues.recover().stream()
                .filter(queue -> queue.leases.areKept())
                .map(queue -> queue.leases.restored().thenRun(() -> lists.restoreViews(queue)))
                .toArray(CompletableFuture<?>[]::new));
    return lists;
  }

  /** Repeats the moves in the order of their offsets. The owner of a pop's lease is empty. */
  private void restoreViews(ListQueue queue) {
    for (Lease lease : queue.leases.list(null, 0, Integer.MAX_VALUE)) {
      Element element = new Element(queue, lease);
      String owner = lease.owner();
      if (exact || owner.isEmpty() || keys.broker().hasTopic(owner.substring(1))) {
        element.giveBack();
      } else {
        views.add(owner.substring(1), element, owner.startsWith(Move.LEFT));
      }
    }
  }

  @Override
  public String name() {
    return "list";
  }

  @Override
  public List<Command> commands() {
    List<Command> all = new ArrayList<>(new ListCommands(this).all());
    all.addAll(new IndexCommands(this).all());
    return all;
  }

  @Override
  public boolean holds(Key key) {
    if (views.has(key.topic()) || storing.containsKey(key.topic())) {
      return true;
    }
    ListQueue queue = isList(key) && !isOtherType(key) ? queues.find(key.topic()) : null;
    return queue != null && queue.group.waiting() > 0;
  }

  /** Returns whether the key's topic serves as a list, even if that is empty. */
  public boolean isList(Key key) {
    return keys.broker().hasGroup(key.topic(), ListQueues.GROUP);
  }

  @Override
  public boolean ownsGroup(Key key, String group) {
    return group.equals(ListQueues.GROUP);
  }

  @Override
  public void vacate(Key key) {
    ListQueue queue = isOtherType(key) ? null : queues.find(key.topic());
    if (queue == null) {
      return;
    }
    for (String view : views.showing(queue)) {
      throw new Postponed(store(view));
    }
    if (!queues.remove(queue)) {
      throw RedisError.wrongType();
    }
  }

  /**
   * Saves the values that have been moved from a list to views, which its deletion would destroy.
   * If that fails, as on a full disk, the deletion goes ahead.
   *
   * @throws Postponed until they are stored
   */
  @Override
  public void beforeDeleting(Key key) {
    awaitStored(key);
    ListQueue queue = queues.known(key.topic());
    if (queue != null && queue.leases.count() > 0 && !queue.viewsUnstorable) {
      for (String view : views.showing(queue)) {
        throw new Postponed(
            store(view)
                .thenApply(failure -> {
                  queue.viewsUnstorable = failure.isPresent();
                  return Optional.empty();
                }));
      }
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

  /** Returns the topic names that the views would have. */
  public List<String> views() {
    return views.names();
  }

  /** Acknowledges all elements of a view; returns false if the key is none. */
  public boolean deleteView(Key key, Recording recording) {
    return acknowledge(views.take(key.topic(), true, Long.MAX_VALUE), recording) > 0;
  }

  /** Returns how many there are. */
  static int acknowledge(List<Element> elements, Recording recording) {
    Element.acknowledge(elements);
    elements.stream()
        .map(element -> element.queue.group)
        .distinct()
        .forEach(group -> group.afterRecorded(recording.next()));
    return elements.size();
  }

  boolean isOtherType(Key key) {
    for (DataType type : keys.types()) {
      if (!type.equals(this) && type.holds(key)) {
        return true;
      }
    }
    return false;
  }

  /** Adds a value in flight to a view, and wakes the clients that wait for that key. */
  void show(String view, Element element, boolean left) {
    views.add(view, element, left);
    keys.announce(view);
  }

  /** Makes a view a list. If that fails, it stays a view. */
  private CompletableFuture<Optional<RedisError>> store(String name) {
    var stored = new CompletableFuture<Optional<RedisError>>();
    var earlier = storing.putIfAbsent(name, stored);
    if (earlier != null) {
      return earlier;
    }
    Runnable done = () -> storing.remove(name);
    try {
      ListQueue target = queues.open(keys.broker().topic(name));
      List<Element> elements = views.take(name, true, Long.MAX_VALUE);
      if (!elements.isEmpty()) {
        new Transfer(
                elements,
                target,
                false,
                failure -> {
                  failure.ifPresent(error -> elements.forEach(one -> views.add(name, one, false)));
                  done.run();
                  stored.complete(failure);
                })
            .start();
        return stored;
      }
      done.run();
      stored.complete(Optional.empty());
    } catch (BlipException e) {
      done.run();
      stored.complete(Optional.of(RedisError.of(e)));
    }
    return stored;
  }

  /** Postpones a command while views are being restored, or its key is becoming a list. */
  void awaitStored(Key key) {
    if (!restored.isDone()) {
      throw new Postponed(restored.handle((done, failure) -> Optional.empty()));
    }
    var stored = storing.isEmpty() ? null : storing.get(key.topic());
    if (stored != null) {
      throw new Postponed(stored.thenApply(failure -> Optional.empty()));
    }
  }

  /** Makes a key a list if it is a view, and postpones the command until then. */
  public void storeIfView(Client client, Key key) {
    awaitStored(key);
    if (views.has(key.topic())) {
      client.access().publish(key.topic());
      throw new Postponed(store(key.topic()));
    }
  }

  /** Returns the list to push to; creates it if it is missing. */
  ListQueue queueToPush(Client client, Key key, boolean left) {
    ListQueue queue = queues.known(key.topic());
    if (queue == null) {
      client.access().publish(key.topic());
      keys.claim(key, this);
    }
    BrokerTopic topic = client.published(key);
    queue = used(queue == null || !queue.topic.equals(topic) ? queues.open(topic) : queue);
    queue.list.checkPush();
    queues.pushing(queue, left);
    // An empty list does not exist in Redis, so its time to live has ended with it.
    if (keys.expirations().has(key) && queue.group.waiting() == 0) {
      keys.expirations().clear(key, Table.NOBODY);
    }
    return queue;
  }

  private static ListQueue used(ListQueue queue) {
    if (!queue.used) {
      queue.used = true;
    }
    return queue;
  }

  /**
   * Returns the list to remove values from, or null. A topic of another protocol becomes one.
   *
   * @param evenIfEmpty whether an empty topic does so too
   */
  @Nullable ListQueue queueToPop(Key key, boolean evenIfEmpty) {
    ListQueue queue = queues.known(key.topic());
    if (queue != null) {
      return used(queue);
    }
    keys.check(key, this);
    BrokerTopic topic = keys.find(key);
    return topic != null && (evenIfEmpty || isList(key) || Keyspace.hasHistory(topic))
        ? queues.open(topic)
        : null;
  }

  /** Returns how many values pops would get. */
  long length(Key key) {
    keys.check(key, this);
    if (views.has(key.topic())) {
      return views.size(key.topic());
    }
    ListQueue queue = queues.find(key.topic());
    if (queue != null) {
      return queue.group.waiting();
    }
    BrokerTopic topic = keys.find(key);
    return topic == null
        ? 0
        : topic.partitions().stream().mapToLong(one -> one.visible() - one.firstKept()).sum();
  }

  /**
   * Returns the values of a key as they are now.
   *
   * @param toRemove whether some may be removed, which makes a topic of another protocol a list
   */
  Values values(Key key, boolean toRemove) {
    keys.check(key, this);
    BrokerTopic topic = keys.find(key);
    if (topic == null || views.has(key.topic())) {
      return new Values.OfView(views, key.topic(), views.elements(key.topic()));
    }
    if (topic.partitions().size() > 1) {
      throw new RedisError(
          "ERR this topic has several partitions, so its messages have no index; pop them instead");
    }
    ListQueue queue = toRemove ? queueToPop(key, false) : queues.find(key.topic());
    return new Values.OfList(
        queue, queue == null ? ListSlice.of(topic) : used(queue).list.values(queue.newestFirst));
  }
}
