package io.blipmq.gateway.redis.list;

import io.blipmq.api.Message;
import io.blipmq.core.topic.MemoryBudget;
import java.nio.ByteBuffer;
import java.time.Duration;
import java.util.ArrayList;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.SequencedSet;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Predicate;

/**
 * The keys that LMOVE has moved messages to and that are no topics, each from left to right. A view
 * exists while it has an element. Any thread.
 */
final class Views {
  private static final int ELEMENT_BYTES = 320;

  private final MemoryBudget budget;
  private final Waiters waiters;
  private final Map<String, SequencedSet<Element>> views = new ConcurrentHashMap<>();

  Views(MemoryBudget budget, Waiters waiters) {
    this.budget = budget;
    this.waiters = waiters;
  }

  boolean has(String name) {
    return views.containsKey(name);
  }

  List<String> names() {
    return List.copyOf(views.keySet());
  }

  synchronized int size(String name) {
    SequencedSet<Element> view = views.get(name);
    return view == null ? 0 : view.size();
  }

  synchronized List<Message> messages(String name) {
    SequencedSet<Element> view = views.get(name);
    return view == null ? List.of() : view.stream().map(element -> element.message).toList();
  }

  synchronized void add(String name, Element element, boolean left) {
    if (element.revoked) {
      return;
    }
    SequencedSet<Element> view = views.computeIfAbsent(name, absent -> new LinkedHashSet<>());
    if (left) {
      view.addFirst(element);
    } else {
      view.addLast(element);
    }
    element.view = name;
    element.shownNanos = System.nanoTime();
    budget.take(bytes(name, element));
    waiters.wakeFirst(name);
  }

  /** Removes up to so many elements from one side. */
  List<Element> take(String name, boolean left, long count) {
    return take(name, left, count, element -> true);
  }

  /** The same for those with that payload. */
  List<Element> take(String name, boolean left, long count, byte[] payload) {
    ByteBuffer wanted = ByteBuffer.wrap(payload);
    return take(name, left, count, element -> element.message.buffer().equals(wanted));
  }

  private synchronized List<Element> take(
      String name, boolean left, long count, Predicate<Element> wanted) {
    SequencedSet<Element> view = views.get(name);
    if (view == null) {
      return List.of();
    }
    List<Element> taken = new ArrayList<>();
    for (Element element : left ? view : view.reversed()) {
      if (taken.size() >= count) {
        break;
      }
      if (wanted.test(element)) {
        taken.add(element);
      }
    }
    taken.forEach(this::remove);
    return taken;
  }

  /** The engine has taken an element back. */
  synchronized void revoke(Element element) {
    element.revoked = true;
    remove(element);
  }

  /** Drops old messages at QoS 0, for which the engine has no deadline. */
  void expire(Duration age) {
    long now = System.nanoTime();
    for (String name : views.keySet()) {
      take(
          name,
          true,
          Long.MAX_VALUE,
          one -> !one.inFlight && Duration.ofNanos(now - one.shownNanos).compareTo(age) >= 0);
    }
  }

  private void remove(Element element) {
    String name = element.view;
    if (name != null) {
      element.view = null;
      budget.release(bytes(name, element));
      views.computeIfPresent(
          name, (same, view) -> view.remove(element) && view.isEmpty() ? null : view);
    }
  }

  /** The engine counts the messages that are in flight. */
  private static long bytes(String name, Element element) {
    return ELEMENT_BYTES
        + MemoryBudget.textBytes(name)
        + (element.inFlight ? 0 : element.message.memoryBytes());
  }
}
