package io.blipmq.journal.workload;

import io.blipmq.api.Message;
import io.blipmq.api.TopicName;
import io.blipmq.core.topic.DeliverySource;
import io.blipmq.journal.SimulationTrace;
import io.blipmq.journal.SimulationWorld;
import java.time.Duration;
import java.util.Collection;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.NavigableSet;
import java.util.TreeSet;

/**
 * A reader of the {@link PatternWorkload}. It polls only when it is signaled, so a lost wake-up
 * costs it a message. It must get only its own names, and each name in the order of publication.
 */
abstract sealed class NameReader permits NameGroup, NameSubscriber {
  /** It may have to wake every topic twice before it gets a message. */
  private static final int MAX_EMPTY_ROUNDS = 100;

  final SimulationWorld world;
  final String name;
  final List<NamedEvent> events;

  /** The events that it has yet to get, if they turn out to be stored. */
  final NavigableSet<Integer> awaited = new TreeSet<>();

  /** For each name, the latest event that it has got. */
  final Map<String, Integer> latest = new HashMap<>();

  boolean signaled;

  NameReader(SimulationWorld world, String name, List<NamedEvent> events) {
    this.world = world;
    this.name = name;
    this.events = events;
  }

  /** Returns the filters that are certainly in force. */
  abstract Collection<String> filters();

  /** Connects if necessary, and takes at most so many messages; returns how many came. */
  abstract int read(int max);

  abstract void disconnect();

  abstract void restarted();

  /** Begins again with the earliest message; {@code kept} says whether all history is there. */
  abstract void replay(boolean kept);

  /** Leaves the broker for good. */
  abstract void delete();

  /** Checks the stored events that have not come although they should have. */
  abstract void lacks(List<NamedEvent> missing);

  /** Settles the messages that it holds. */
  void settle() {}

  final boolean reads(String topic) {
    return filters().stream().anyMatch(filter -> TopicName.matches(filter, topic));
  }

  final void published(NamedEvent event) {
    if (reads(event.name)) {
      awaited.add(event.number);
    }
  }

  /** Expects the messages of its names that the pattern topic has. */
  final void awaitHistory() {
    events.stream().filter(one -> one.inPattern).forEach(this::published);
  }

  final NamedEvent identify(DeliverySource cursor, Message message) {
    NamedEvent event = events.get(NamedEvent.numberOf(message));
    SimulationTrace.say("%s gets %s from %s", name, event, cursor.topic());
    String shown = cursor.topicOf(message);
    world.check(shown.equals(event.name), "%s gets %s as %s", name, event, shown);
    world.check(reads(shown), "%s gets %s, but reads %s", name, event, filters());
    world.check(
        !message.text().endsWith(PatternWorkload.DUPLICATE),
        "%s gets a duplicate of %s",
        name,
        event);
    return event;
  }

  /** Checks the place of an event that it gets for the first time. */
  final void checkOrder(NamedEvent event) {
    int before = latest.getOrDefault(event.name, -1);
    // A QoS 0 event does not wait until a deletion is stored. If a crash then undoes the deletion,
    // the earlier events are back, and must still be delivered.
    boolean restored =
        before >= 0
            && !events.get(before).logged
            && event.deleted
            && event.deletedInLife < world.life();
    world.check(
        event.number > before || restored, "%s gets %s after event %d", name, event, before);
    latest.put(event.name, event.number);
    awaited.remove(event.number);
    passOver(
        stored(awaited.headSet(event.number)).stream()
            .filter(one -> one.name.equals(event.name))
            .toList());
  }

  private List<NamedEvent> stored(Collection<Integer> numbers) {
    return numbers.stream().map(events::get).filter(NamedEvent::isStored).toList();
  }

  private void passOver(List<NamedEvent> missing) {
    if (!missing.isEmpty()) {
      lacks(missing);
      missing.forEach(one -> awaited.remove(one.number));
    }
  }

  /** Returns the stored events that it has to get before it has caught up. */
  List<NamedEvent> outstanding() {
    return stored(awaited);
  }

  /** Reads everything, and checks that; returns false if the broker was short of room. */
  boolean catchUp() {
    read(0);
    boolean hadRoom =
        world.afterShortage(() -> {
          for (int quiet = 0; quiet < (outstanding().isEmpty() ? 2 : MAX_EMPTY_ROUNDS); ) {
            quiet = read(100) == 0 ? quiet + 1 : 0;
            settle();
            world.advance(Duration.ofMillis(60));
            world.runUntil(() -> false);
          }
        });
    if (hadRoom) {
      passOver(outstanding());
    }
    return hadRoom;
  }
}
