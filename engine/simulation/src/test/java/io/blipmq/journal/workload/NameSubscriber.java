package io.blipmq.journal.workload;

import io.blipmq.api.Gap;
import io.blipmq.api.Message;
import io.blipmq.api.QoS;
import io.blipmq.api.StartPosition;
import io.blipmq.api.SubscribeOptions;
import io.blipmq.core.access.Subscriber;
import io.blipmq.core.access.SubscriberSink;
import io.blipmq.core.topic.DeliverySource;
import io.blipmq.journal.SimulationTrace;
import io.blipmq.journal.SimulationWorld;
import java.util.Collection;
import java.util.HashSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * A subscriber without a group that resumes by bookmark. It must get every stored event of its
 * names once. It may lack one only if the broker had cause to drop it, and must be told first.
 */
final class NameSubscriber extends NameReader implements SubscriberSink {
  private final List<String> patterns;

  /** The events that the broker may have dropped. */
  private final Set<Integer> droppable = new HashSet<>();

  /** The QoS 0 events of this connection, and of earlier ones, which a bookmark may not cover. */
  private final Set<Integer> unlogged = new HashSet<>();

  private final Set<Integer> repeatable = new HashSet<>();

  private SubscribeOptions options = SubscribeOptions.unnamed().withQos(QoS.AT_MOST_ONCE);
  private Optional<String> bookmark = Optional.empty();
  private @Nullable Subscriber subscriber;

  /** The last gap may stand for the events before this one. */
  private int toldBefore;

  private boolean mayHaveGap;

  NameSubscriber(
      SimulationWorld world, String name, List<String> patterns, List<NamedEvent> events) {
    super(world, name, events);
    this.patterns = patterns;
  }

  @Override
  Collection<String> filters() {
    return subscriber == null && bookmark.isEmpty() ? List.of() : patterns;
  }

  /** Allows the loss of the awaited events of a name, or of all if the name is null. */
  void allowLoss(@Nullable String topic) {
    mayHaveGap |= topic == null || reads(topic);
    awaited.stream()
        .filter(number -> topic == null || events.get(number).name.equals(topic))
        .forEach(droppable::add);
  }

  /** A topic that passes its name on waits only for the readers that are connected. */
  void handedOver(String topic) {
    if (subscriber == null) {
      allowLoss(topic);
    }
    allowGap();
  }

  void allowGap() {
    mayHaveGap = true;
  }

  private Subscriber connect() {
    Subscriber connected = subscriber;
    if (connected != null && connected.consumer().ended().isPresent()) {
      disconnect();
      connected = null;
    }
    if (connected == null) {
      SimulationTrace.say("%s of %s connects after %s", name, patterns, bookmark.isPresent());
      // Only a real broker syncs its start by itself.
      world.sync();
      connected = world.access().follow(patterns, options, bookmark, () -> signaled = true);
      connected.consumer().addCredit(Integer.MAX_VALUE, 0);
      subscriber = connected;
      signaled = true;
      repeatable.addAll(unlogged);
      unlogged.clear();
      keepBookmark();
    }
    return connected;
  }

  private void keepBookmark() {
    if (subscriber != null) {
      bookmark = subscriber.bookmark().or(() -> bookmark);
    }
  }

  @Override
  int read(int max) {
    Subscriber connected = connect();
    if (!signaled || max == 0) {
      return 0;
    }
    signaled = false;
    int taken = connected.poll(this, max);
    signaled |= taken == max;
    return taken;
  }

  /** Sends a heartbeat, which moves the bookmark past the messages of other names. */
  @Override
  void settle() {
    if (subscriber != null) {
      subscriber.advance();
      keepBookmark();
    }
  }

  @Override
  void lacks(List<NamedEvent> missing) {
    for (NamedEvent one : missing) {
      world.check(droppable.contains(one.number), "%s does not get %s", name, one);
      world.check(one.number < toldBefore, "%s is not told that it lacks %s", name, one);
    }
  }

  @Override
  void replay(boolean kept) {
    SimulationTrace.say("%s replays", name);
    delete();
    options = options.from(new StartPosition.Earliest());
    connect();
    if (kept && world.hasRoom()) {
      awaitHistory();
    }
  }

  @Override
  void disconnect() {
    if (subscriber != null) {
      SimulationTrace.say("%s disconnects", name);
      world.broker().unsubscribe(subscriber.consumer());
      subscriber = null;
    }
  }

  @Override
  void restarted() {
    subscriber = null;
    allowGap();
  }

  @Override
  void delete() {
    disconnect();
    bookmark = Optional.empty();
    awaited.clear();
    latest.clear();
    droppable.clear();
    unlogged.clear();
    repeatable.clear();
    toldBefore = 0;
  }

  @Override
  public boolean accept(DeliverySource cursor, long offset, int attempt, QoS qos, Message message) {
    NamedEvent event = identify(cursor, message);
    if (!repeatable.remove(event.number)) {
      checkOrder(event);
    }
    if (!event.logged) {
      unlogged.add(event.number);
    }
    keepBookmark();
    return true;
  }

  @Override
  public void gap(Gap gap) {
    SimulationTrace.say("%s is told: %s", name, gap);
    boolean mayLackQos0 = awaited.stream().anyMatch(number -> !events.get(number).logged);
    world.check(mayHaveGap || mayLackQos0, "%s has missed nothing, but is told: %s", name, gap);
    toldBefore = events.size();
    keepBookmark();
  }

  @Override
  public boolean retained(String topic, int partition, long offset, Message message) {
    throw new AssertionError(name + " has not asked for retained values");
  }

  @Override
  public void syncing() {}

  @Override
  public void synced() {}
}
