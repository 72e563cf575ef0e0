package io.blipmq.core.keyspace;

import io.blipmq.core.delivery.Lease;
import io.blipmq.core.topic.memory.MemoryBudget;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.SequencedSet;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.LongSupplier;
import java.util.function.Predicate;

/**
 * The keys that show values in flight, each from left to right. A view exists while it has an
 * element. Any thread; nothing calls a subscription under its lock.
 */
final class Views {
  private static final int ELEMENT_BYTES = 160;

  /** Held by a transaction while it reads values and removes them. */
  final Object draining = new Object();

  private final MemoryBudget budget;
  private final LongSupplier nanos;
  private final Map<String, SequencedSet<Element>> views = new ConcurrentHashMap<>();

  Views(MemoryBudget budget, LongSupplier nanos) {
    this.budget = budget;
    this.nanos = nanos;
  }

  boolean has(String name) {
    return views.containsKey(name);
  }

  List<String> names() {
    return List.copyOf(views.keySet());
  }

  /** Returns the names of the views that show values of a list. */
  synchronized List<String> showing(ListQueue queue) {
    return views.entrySet().stream()
        .filter(view -> view.getValue().stream().anyMatch(one -> one.queue.equals(queue)))
        .map(Map.Entry::getKey)
        .toList();
  }

  synchronized int size(String name) {
    SequencedSet<Element> view = views.get(name);
    return view == null ? 0 : view.size();
  }

  synchronized List<Element> elements(String name) {
    SequencedSet<Element> view = views.get(name);
    return view == null ? List.of() : List.copyOf(view);
  }

  /** Adds an element, unless the engine has taken it back. */
  synchronized void add(String name, Element element, boolean left) {
    element.lease.attach(element);
    if (element.lease.needsSettling() && !element.lease.isHeld()) {
      return;
    }
    SequencedSet<Element> view = views.computeIfAbsent(name, absent -> new LinkedHashSet<>());
    if (left) {
      view.addFirst(element);
    } else {
      view.addLast(element);
    }
    element.view = name;
    element.shownNanos = nanos.getAsLong();
    budget.take(bytes(name, element));
  }

  /** Removes and returns up to {@code count} elements from one side. */
  List<Element> take(String name, boolean left, long count) {
    return take(name, left, count, element -> true);
  }

  /** Removes and returns up to {@code count} matching elements from one side. */
  synchronized List<Element> take(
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
    return Collections.unmodifiableList(taken);
  }

  /** Removes the element of a lease that the engine has taken back. */
  synchronized void revoke(Lease lease) {
    if (lease.attachment() instanceof Element element) {
      remove(element);
    }
  }

  /** Drops old messages at QoS 0, for which the engine has no deadline. */
  void expire(Duration age) {
    long now = nanos.getAsLong();
    Predicate<Element> old =
        one ->
            !one.lease.needsSettling()
                && Duration.ofNanos(now - one.shownNanos).compareTo(age) >= 0;
    views.keySet().forEach(name -> take(name, true, Long.MAX_VALUE, old));
  }

  /** Returns all values to their lists, unless their groups keep leases. */
  void close() {
    views.keySet().stream()
        .flatMap(name -> take(name, true, Long.MAX_VALUE).stream())
        .filter(element -> !element.queue.leases.areKept())
        .forEach(Element::giveBack);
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

  /** Returns an element's memory. The engine already counts a message that is in flight. */
  private static long bytes(String name, Element element) {
    return ELEMENT_BYTES
        + MemoryBudget.textBytes(name)
        + (element.lease.needsSettling() ? 0 : element.message().memoryBytes());
  }
}
