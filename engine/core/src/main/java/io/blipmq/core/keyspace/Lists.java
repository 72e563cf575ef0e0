package io.blipmq.core.keyspace;

import io.blipmq.api.BlipException;
import io.blipmq.core.access.ListSlice;
import io.blipmq.core.admin.Caller;
import io.blipmq.core.delivery.Lease;
import io.blipmq.core.delivery.Subscription;
import io.blipmq.core.port.LogRecord.TopicOrigin;
import io.blipmq.core.port.RecordedListener;
import io.blipmq.core.topic.BrokerTopic;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * The keys that are lists or views. Each public method checks its caller's permissions. Any thread.
 */
public final class Lists {
  final Keyspace keys;
  final Views views;
  final ListQueues queues;
  final WorkLists work = new WorkLists(this);

  /** Whether every destination of a move is a list, and never a view. */
  final boolean exact;

  /** The views that are becoming lists. */
  private final Map<String, CompletableFuture<Optional<BlipException>>> storing =
      new ConcurrentHashMap<>();

  /** Completes when the views of groups that keep their leases are back after the start. */
  private volatile CompletableFuture<?> restored = CompletableFuture.completedFuture(true);

  Lists(Keyspace keys, boolean exact) {
    this.keys = keys;
    this.exact = exact;
    this.views = new Views(keys.broker.budget(), keys.broker.environment().nanos());
    this.queues = new ListQueues(keys, views);
  }

  /** Opens the stored lists. */
  void recover() {
    CompletableFuture<?> shown =
        CompletableFuture.allOf(
            queues.recover().stream()
                .filter(queue -> queue.leases.areKept())
                .map(queue -> queue.leases.restored().thenRun(() -> restoreViews(queue)))
                .toArray(CompletableFuture<?>[]::new));
    restored = exact ? shown.thenRun(this::storeViews) : shown;
  }

  /** Turns the views that were kept through a restart into lists, since no move is retried. */
  private void storeViews() {
    for (String view : views.names()) {
      var ignored = store(view);
    }
  }

  /** Repeats the moves in the order of their offsets. The owner of a pop's lease is empty. */
  private void restoreViews(ListQueue queue) {
    for (Lease lease : queue.leases.list(null, 0, Integer.MAX_VALUE)) {
      Element element = new Element(queue, lease);
      String owner = lease.owner();
      if (owner.isEmpty() || !isVacant(owner.substring(1))) {
        element.giveBack();
      } else {
        views.add(owner.substring(1), element, owner.startsWith(ListMove.LEFT));
      }
    }
  }

  /**
   * Returns the list or view of a key, which need not exist, for a caller that may read it.
   *
   * @throws Postponed while views are being restored, or the key is becoming a list
   */
  public ListAccess readable(Caller caller, String key) {
    caller.checkSubscribe(key);
    prepare(key);
    return new ListAccess(this, caller, key);
  }

  /**
   * Returns how many values pops would get, for a caller that may publish to the key or read it.
   */
  public long length(Caller caller, String key) {
    Keyspace.checkVisible(caller, key);
    prepare(key);
    return length(key);
  }

  /** Returns whether a worker's list still holds a job that a blocking move has put there. */
  public boolean hasRunningJobs() {
    return work.hasRunningJobs();
  }

  /** Returns whether groups read a key's topic, but none of them makes it a list. */
  public boolean hasOnlyOtherGroups(Caller caller, String key) {
    Keyspace.checkVisible(caller, key);
    return !isList(key)
        && keys.broker.hasTopic(key)
        && keys.broker.readers(key).stream().anyMatch(Subscription::named);
  }

  /** Returns whether a key has values, for a client that wants to push only then. */
  public boolean hasValues(Publisher publisher, String key) {
    publisher.checkPublish(key);
    prepare(key);
    return length(key) > 0;
  }

  /**
   * Returns the list to push to, and creates it if it is missing.
   *
   * @throws Postponed until a view has become a list
   */
  public ListQueue toPush(Publisher publisher, String key, boolean left) {
    prepare(key);
    if (views.has(key)) {
      publisher.checkPublish(key);
      throw new Postponed(store(key));
    }
    ListQueue queue = queues.known(key);
    if (queue != null && queue.replacesView) {
      publisher.checkPublish(key);
      synchronized (queue) {
        queue.replacesView = false;
      }
    }
    return queueToPush(publisher, key, left);
  }

  /** Returns whether the key is a view, or a list with values. */
  boolean holds(String key) {
    if (views.has(key) || storing.containsKey(key)) {
      return true;
    }
    ListQueue queue = isList(key) && !isStream(key) ? queues.find(key) : null;
    return queue != null && (queue.rotating.get() > 0 || queue.group.waiting() > 0);
  }

  /** Returns whether the key's topic serves as a list, even if that is empty. */
  boolean isList(String key) {
    return keys.broker.hasGroup(key, ListQueues.GROUP);
  }

  /** Returns whether a key has no topic, or only the purged topic that a removed list leaves. */
  boolean isVacant(String key) {
    BrokerTopic topic = keys.find(key);
    return topic == null
        || (topic.origin() == TopicOrigin.IMPLICIT
            && !topic.isSubscribed()
            && topic.endOffset(0) > 0
            && topic.endOffset(0) == topic.partitions().getFirst().purged());
  }

  /** Removes what is left of an empty list, before its key becomes a stream. */
  void vacate(String key) {
    ListQueue queue = isStream(key) ? null : queues.find(key);
    if (queue == null) {
      return;
    }
    for (String view : views.showing(queue)) {
      throw new Postponed(store(view));
    }
    if (!queues.remove(queue)) {
      throw new WrongType();
    }
  }

  /**
   * Saves the values that have been moved from a list to views, which its deletion would destroy.
   * If that fails, as on a full disk, the deletion goes ahead.
   *
   * @throws Postponed until they are stored
   */
  void beforeDeleting(String key) {
    awaitStored(key);
    ListQueue queue = queues.known(key);
    if (queue != null && queue.leases.count() > 0 && !queue.viewsUnstorable) {
      for (String view : views.showing(queue)) {
        throw new Postponed(
            store(view)
                .thenApply(failure -> {
                  queue.viewsUnstorable = failure.isPresent();
                  ListQueue stored = queues.known(view);
                  if (stored != null) {
                    stored.replacesView = true;
                  }
                  return Optional.empty();
                }));
      }
    }
  }

  void close() {
    queues.close();
  }

  /** Acknowledges all elements of a view; returns false if the key is none. */
  boolean deleteView(String key, Supplier<RecordedListener> recorded) {
    return acknowledge(views.take(key, true, Long.MAX_VALUE), recorded) > 0;
  }

  /** Acknowledges elements, and returns how many there are. */
  static int acknowledge(List<Element> elements, Supplier<RecordedListener> recorded) {
    Element.acknowledge(elements);
    elements.stream()
        .map(element -> element.queue.group)
        .distinct()
        .forEach(group -> group.afterRecorded(recorded.get()));
    return elements.size();
  }

  boolean isStream(String key) {
    return keys.streams().holds(key);
  }

  /** Throws {@link WrongType} if the key is a stream. */
  void checkType(String key) {
    if (isStream(key)) {
      throw new WrongType();
    }
  }

  /** Adds a value in flight to a view, and wakes the clients that wait for that key. */
  void show(String view, Element element, boolean left) {
    views.add(view, element, left);
    keys.announce(view);
  }

  /** Makes a view a list. If that fails, it stays a view. */
  CompletableFuture<Optional<BlipException>> store(String name) {
    var stored = new CompletableFuture<Optional<BlipException>>();
    var earlier = storing.putIfAbsent(name, stored);
    if (earlier != null) {
      return earlier;
    }
    Runnable done = () -> storing.remove(name);
    try {
      ListQueue target = queues.open(keys.broker.topic(name));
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
      stored.complete(Optional.of(e));
    }
    return stored;
  }

  /** Brings a key up to date at the start of a command, which it may postpone. */
  void prepare(String key) {
    keys.refuseInPattern(key);
    awaitStored(key);
    keys.expirations.expireIfDue(key);
  }

  /** Postpones a command while views are being restored, or its key is becoming a list. */
  void awaitStored(String key) {
    if (!restored.isDone()) {
      throw new Postponed(restored.handle((done, failure) -> Optional.empty()));
    }
    var stored = storing.isEmpty() ? null : storing.get(key);
    if (stored != null) {
      throw new Postponed(stored.thenApply(failure -> Optional.empty()));
    }
  }

  /** Returns the list to push to; creates it if it is missing. */
  ListQueue queueToPush(Publisher publisher, String key, boolean left) {
    ListQueue queue = queues.known(key);
    if (queue == null) {
      publisher.checkPublish(key);
      keys.claimForList(key);
    }
    BrokerTopic topic = publisher.topicToPublish(key);
    queue = used(queue == null || !queue.topic.equals(topic) ? queues.open(topic) : queue);
    queue.list.checkPush();
    queues.pushing(queue, left);
    keys.expirations.clearIfEmpty(key);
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
  @Nullable ListQueue queueToPop(String key, boolean evenIfEmpty) {
    ListQueue queue = queues.known(key);
    if (queue != null) {
      return used(queue);
    }
    checkType(key);
    BrokerTopic topic = keys.find(key);
    return topic != null && (evenIfEmpty || isList(key) || Keyspace.hasHistory(topic))
        ? queues.open(topic)
        : null;
  }

  /** Returns how many values pops would get. */
  long length(String key) {
    checkType(key);
    if (views.has(key)) {
      return views.size(key);
    }
    ListQueue queue = queues.find(key);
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
  Values values(String key, boolean toRemove) {
    checkType(key);
    BrokerTopic topic = keys.find(key);
    if (topic == null || views.has(key)) {
      return new Values.OfView(views, key, views.elements(key));
    }
    if (topic.partitions().size() > 1) {
      throw new BlipException.InvalidRequest(
          "this topic has several partitions, so its messages have no index; pop them instead");
    }
    ListQueue queue = toRemove ? queueToPop(key, false) : queues.find(key);
    if (toRemove && queue == null) {
      // The topic was empty. A value that has come since could be shown, but not removed.
      return new Values.OfView(views, key, List.of());
    }
    return new Values.OfList(
        queue, queue == null ? ListSlice.of(topic) : used(queue).list.values(queue.newestFirst));
  }
}
