package io.blipmq.journal.workload;

import io.blipmq.api.GroupSettings;
import io.blipmq.api.QoS;
import io.blipmq.api.StartPosition;
import io.blipmq.api.SubscribeOptions;
import io.blipmq.core.delivery.ConsumerState;
import io.blipmq.core.delivery.Disposition;
import io.blipmq.journal.SimulationTrace;
import io.blipmq.journal.SimulationWorld;
import java.util.ArrayList;
import java.util.Collection;
import java.util.HashSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.TreeSet;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * A group, or a persistent session whose filters change. It must get every stored event of its
 * names until it has settled it, and none whose settlement is recorded. A session gets nothing that
 * was stored before it subscribed to the name. Some groups keep each name in order, and so get no
 * event before they have settled the earlier ones of its name.
 */
final class NameGroup extends NameReader {
  /** Empty for a session. */
  private final String pattern;

  private final SubscribeOptions options;
  private final Set<String> filters = new TreeSet<>();
  private final List<Delivery> held = new ArrayList<>();
  private final Set<Integer> seen = new HashSet<>();
  private final Set<Integer> unsettled = new TreeSet<>();

  /** The events that must not come any more, and those that must not after a restart either. */
  private final Set<Integer> settled = new HashSet<>();

  private final Set<Integer> recorded = new HashSet<>();

  private @Nullable ConsumerState consumer;

  /** Whether the journal certainly has the reader as the model knows it. */
  private boolean certain;

  private boolean ordersByName;

  /** The events that have failed, which happens once at most. */
  private final Set<Integer> failed = new HashSet<>();

  private record Delivery(int cursor, long offset, int attempt, QoS qos, NamedEvent event) {}

  NameGroup(
      SimulationWorld world, String pattern, SubscribeOptions options, List<NamedEvent> events) {
    super(world, options.group().orElseThrow(), events);
    this.pattern = pattern;
    this.options = options;
  }

  boolean isSession() {
    return pattern.isEmpty();
  }

  @Override
  Collection<String> filters() {
    return filters;
  }

  /** A reader whose last change may be lost starts anew. */
  private ConsumerState attach() {
    if (!certain) {
      delete();
    }
    ConsumerState attached = consumer;
    if (attached == null) {
      SimulationTrace.say("%s of '%s' connects", name, pattern);
      Runnable ready = () -> signaled = true;
      attached =
          isSession()
              ? world
                  .broker()
                  .subscribeToFilters(Optional.of(name), SubscribeOptions.unnamed(), ready)
              : world.broker().subscribe(pattern, options, ready);
      attached.addCredit(Integer.MAX_VALUE, 0);
      consumer = attached;
      signaled = true;
    }
    if (!certain) {
      ordersByName =
          !isSession() && world.life() % 2 == 0 && !options.hasPublicationOrder() && orderByName();
      record(attached);
      if (!isSession()) {
        filters.add(pattern);
      }
    }
    return attached;
  }

  private boolean orderByName() {
    GroupSettings ordered = GroupSettings.unchanged().withOrderByName(true);
    return PatternWorkload.unlessNodeIsUnknown(
        world, () -> world.broker().admin().alterGroup(pattern, name, ordered));
  }

  private void record(ConsumerState attached) {
    world.awaitRecorded(attached::afterRecorded);
    world.sync();
    certain = true;
  }

  @Override
  int read(int max) {
    ConsumerState attached = attach();
    if (!signaled || max == 0) {
      return 0;
    }
    signaled = false;
    List<Delivery> all = new ArrayList<>();
    attached.poll(
        (cursor, offset, attempt, qos, message) ->
            all.add(new Delivery(cursor.id(), offset, attempt, qos, identify(cursor, message))),
        max);
    signaled |= all.size() == max;
    all.forEach(this::take);
    // A message that is held too often would become a dead letter.
    if (all.stream().anyMatch(one -> one.attempt > 1)) {
      settle();
    }
    return all.size();
  }

  private void take(Delivery delivery) {
    NamedEvent event = delivery.event;
    world.check(!settled.contains(event.number), "%s gets %s, which is not due", name, event);
    if (ordersByName && event.logged) {
      List<NamedEvent> open =
          unsettled.stream()
              .map(events::get)
              .filter(
                  one -> one.number < event.number && one.name.equals(event.name) && one.isStored())
              .toList();
      world.check(open.isEmpty(), "%s gets %s before it has settled %s", name, event, open);
    }
    // History from before the group may be only in memory.
    if (delivery.qos == QoS.AT_LEAST_ONCE && awaited.contains(event.number)) {
      unsettled.add(event.number);
    }
    if (seen.add(event.number)) {
      checkOrder(event);
    }
    if (delivery.qos == QoS.AT_LEAST_ONCE) {
      awaited.remove(event.number);
      held.add(delivery);
    } else {
      settled.add(event.number);
    }
  }

  @Override
  void settle() {
    ConsumerState attached = consumer;
    for (Delivery one : held) {
      if (attached != null
          && attached.settle(one.cursor, one.offset, one.offset, Disposition.ACCEPT) == 0) {
        SimulationTrace.say("%s settles %s", name, one.event);
        unsettled.remove(one.event.number);
        settled.add(one.event.number);
      }
    }
    held.clear();
  }

  /** Fails a message, which must come again. */
  void failOne() {
    if (consumer != null && !held.isEmpty() && failed.add(held.getFirst().event.number)) {
      Delivery one = held.removeFirst();
      SimulationTrace.say("%s fails %s", name, one.event);
      consumer.settle(one.cursor, one.offset, one.offset, Disposition.retry(500, ""));
    }
  }

  void recordSettled() {
    record(attach());
    if (world.hasRoom()) {
      recorded.addAll(settled);
    }
  }

  /** Adds a filter to a session, or removes it. */
  void toggle(String filter) {
    ConsumerState attached = attach();
    boolean adds = !filters.contains(filter);
    SimulationTrace.say("%s %s %s", name, adds ? "adds" : "removes", filter);
    certain = false;
    List<Integer> earlier = new ArrayList<>();
    if (adds) {
      events.stream()
          .filter(one -> one.confirmed && one.logged && !reads(one.name))
          .forEach(one -> earlier.add(one.number));
      world.broker().addFilter(attached, filter);
      filters.add(filter);
    } else {
      world.broker().removeFilter(attached, filter);
      filters.remove(filter);
      awaited.removeIf(number -> !reads(events.get(number).name));
      unsettled.removeIf(number -> !reads(events.get(number).name));
    }
    record(attached);
    settled.addAll(earlier);
    recorded.addAll(earlier);
  }

  @Override
  void replay(boolean kept) {
    ConsumerState attached = attach();
    SimulationTrace.say("%s seeks back", name);
    certain = false;
    forget();
    attached.seek(new StartPosition.Earliest());
    record(attached);
    if (kept && world.hasRoom()) {
      awaitHistory();
    }
  }

  @Override
  List<NamedEvent> outstanding() {
    return Stream.concat(
            super.outstanding().stream(),
            unsettled.stream().map(events::get).filter(NamedEvent::isStored))
        .toList();
  }

  @Override
  void lacks(List<NamedEvent> missing) {
    world.check(false, "%s does not get %s", name, missing);
  }

  @Override
  void disconnect() {
    if (consumer != null) {
      SimulationTrace.say("%s disconnects", name);
      world.broker().unsubscribe(consumer);
    }
    consumer = null;
    held.clear();
  }

  @Override
  void restarted() {
    consumer = null;
    held.clear();
    settled.retainAll(recorded);
  }

  private void forget() {
    held.clear();
    seen.clear();
    latest.clear();
    settled.clear();
    recorded.clear();
  }

  @Override
  void delete() {
    SimulationTrace.say("%s is deleted", name);
    certain = false;
    consumer = null;
    forget();
    filters.clear();
    awaited.clear();
    unsettled.clear();
    world.broker().deleteGroup(pattern, name);
  }
}
