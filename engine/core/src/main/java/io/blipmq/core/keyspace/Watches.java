package io.blipmq.core.keyspace;

import io.blipmq.api.OverflowPolicy;
import io.blipmq.api.QoS;
import io.blipmq.api.SubscribeOptions;
import io.blipmq.api.internal.GuardedBy;
import io.blipmq.core.Broker;
import io.blipmq.core.delivery.ConsumerState;
import io.blipmq.core.port.Blocking;
import java.util.ArrayList;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicBoolean;
import org.jspecify.annotations.Nullable;

/**
 * Notifies blocked clients of the next message on topics that may not exist yet. One subscription
 * has a filter for each topic. It refuses every message, so that all stay unread. Any thread.
 */
final class Watches {
  private static final SubscribeOptions OPTIONS =
      SubscribeOptions.unnamed().withQos(QoS.AT_MOST_ONCE).withOverflow(OverflowPolicy.DROP_OLDEST);

  private final Broker broker;
  private final Map<String, Set<Runnable>> byTopic = new ConcurrentHashMap<>();
  private final AtomicBoolean scheduled = new AtomicBoolean();

  @GuardedBy("this")
  private @Nullable ConsumerState watcher;

  Watches(Broker broker) {
    this.broker = broker;
  }

  synchronized void add(String topic, Runnable arrived) {
    ConsumerState current = watcher;
    if (current == null) {
      current = broker.subscribeToFilters(Optional.empty(), OPTIONS, this::signalled);
      current.peer(() -> "blocked Redis clients");
      current.addCredit(1, 0);
      watcher = current;
    }
    if (!byTopic.containsKey(topic)) {
      broker.addFilter(current, topic);
    }
    byTopic.computeIfAbsent(topic, absent -> new LinkedHashSet<>()).add(arrived);
  }

  synchronized void remove(String topic, Runnable arrived) {
    Set<Runnable> waiting = byTopic.get(topic);
    if (waiting != null && waiting.remove(arrived) && waiting.isEmpty()) {
      end(topic);
    }
  }

  /** Tells the watches of a topic now, in the order in which they were added. */
  void announce(String topic) {
    if (byTopic.containsKey(topic)) {
      synchronized (this) {
        end(topic).forEach(Runnable::run);
      }
    }
  }

  @GuardedBy("this")
  private Set<Runnable> end(String topic) {
    if (watcher != null) {
      broker.removeFilter(watcher, topic);
    }
    Set<Runnable> waiting = byTopic.remove(topic);
    return waiting == null ? Set.of() : waiting;
  }

  /** Notifies on another thread, because the caller may hold the engine's locks. */
  private void signalled() {
    if (scheduled.compareAndSet(false, true)) {
      Blocking.start(this::tell);
    }
  }

  private synchronized void tell() {
    scheduled.set(false);
    List<String> found = new ArrayList<>(1);
    while (watcher != null) {
      watcher.poll((cursor, offset, attempt, qos, message) -> !found.add(cursor.topic()), 1);
      if (found.isEmpty()) {
        return;
      }
      found.forEach(topic -> end(topic).forEach(Runnable::run));
      found.clear();
    }
  }

  synchronized void close() {
    if (watcher != null) {
      broker.unsubscribe(watcher);
      watcher = null;
    }
  }
}
