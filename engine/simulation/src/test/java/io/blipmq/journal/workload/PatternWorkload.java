package io.blipmq.journal.workload;

import io.blipmq.api.BlipException;
import io.blipmq.api.Durability;
import io.blipmq.api.ErrorCode;
import io.blipmq.api.Message;
import io.blipmq.api.QoS;
import io.blipmq.api.Routing;
import io.blipmq.api.SubscribeOptions;
import io.blipmq.api.TopicOptions;
import io.blipmq.core.port.Blocking;
import io.blipmq.core.topic.BrokerTopic;
import io.blipmq.core.topic.Publication;
import io.blipmq.journal.SimulationActions;
import io.blipmq.journal.SimulationTrace;
import io.blipmq.journal.SimulationWorkload;
import io.blipmq.journal.SimulationWorld;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * A pattern topic is declared over busy topics, takes their names, is deleted, and is declared
 * again. Groups, a session and subscribers read all of its names, some, or one: see {@link
 * NameReader}. Retained values and deduplication ids must outlast a handover.
 */
public final class PatternWorkload implements SimulationWorkload {
  /** The rare paths. */
  public enum Path {
    NAME_PASSED_ON,
    PATTERN_DELETED
  }

  /** Ends the text of a message that repeats a deduplication id. */
  static final String DUPLICATE = "again";

  private static final String PATTERN = "p/+/+";
  private static final String ONE = "p/a/0";

  /** Floods go to this name, which only the readers of the whole pattern have. */
  private static final String FLOODED = "p/z/z";

  /** The pattern does not match this name. */
  private static final String OUTSIDE = "p/a";

  private static final List<String> FILTERS =
      List.of(ONE, "p/b/1", OUTSIDE, "p/a/#", "p/+/0", PATTERN, "p/#");
  private static final int MAX_EVENTS = 1_000;
  private static final int BUSY_ROUNDS = 10;

  /** Messages with an id have a number that this divides, if the history has ids at all. */
  private static final int ID_STEP = 4;

  /** The error of an age. */
  private static final long MARGIN_MILLIS = 2_000;

  private final SimulationWorld world;
  private final Random random;
  private final List<String> names = new ArrayList<>(List.of(ONE, OUTSIDE));
  private final List<NamedEvent> events = new ArrayList<>();
  private final List<NameReader> readers = new ArrayList<>();
  private final List<NameGroup> groups = new ArrayList<>();
  private final List<NameSubscriber> subscribers = new ArrayList<>();
  private final NameGroup session;
  private final boolean hasIds;
  private final boolean hasQos0;

  /** The number of the event that each name certainly retains. */
  private final Map<String, Integer> values = new TreeMap<>();

  /** The names that had topics of their own after the last step. */
  private final Set<String> withTopics = new TreeSet<>();

  /** The ids of the events before this one may have gone with a pattern topic, or in a shortage. */
  private int firstHeldId;

  /** Whether a shortage may have cost history. */
  private boolean troubled;

  public PatternWorkload(SimulationWorld world, Random random) {
    this.world = world;
    this.random = random;
    for (int i = random.nextInt(OrderWorkload.reachesRows(world) ? 24 : 5); i >= 0; i--) {
      names.add("p/" + (i % 2 == 0 ? "b/" + i / 2 : "a/" + (1 + i / 2)));
    }
    hasIds = random.nextBoolean();
    hasQos0 = random.nextBoolean();
    session = new NameGroup(world, "", SubscribeOptions.group("device"), events);
    groups.add(session);
    for (String filter : List.of(ONE, "p/a/#", any(List.of(PATTERN, "p/#")))) {
      SubscribeOptions options = SubscribeOptions.group("group" + groups.size());
      if (random.nextBoolean()) {
        groups.add(
            new NameGroup(
                world,
                filter,
                random.nextInt(3) == 0 ? options.withPublicationOrder() : options,
                events));
      }
      if (random.nextInt(3) == 0) {
        List<String> patterns =
            filter.equals(ONE) && hasIds ? List.of(ONE, "p/b/0") : List.of(filter);
        subscribers.add(new NameSubscriber(world, "viewer" + subscribers.size(), patterns, events));
      }
    }
    readers.addAll(groups);
    readers.addAll(subscribers);
  }

  @Override
  public void addActions(SimulationActions actions) {
    actions.always(8, watched(this::publishSome));
    actions.always(2, watched(this::declare));
    actions.always(8, watched(() -> any(readers).read(1 + random.nextInt(8))));
    actions.always(4, () -> any(readers).settle());
    actions.always(2, watched(() -> session.toggle(any(FILTERS))));
    actions.always(1, watched(() -> any(readers).catchUp()));
    actions.always(1, watched(this::handOver));
    actions.add(2, watched(this::flood));
    actions.add(2, watched(this::retain));
    actions.add(2, watched(this::publishAgain));
    actions.add(2, watched(() -> any(readers).disconnect()));
    actions.add(1, watched(() -> any(readers).replay(keepsAll())));
    actions.add(1, watched(() -> any(groups).recordSettled()));
    actions.add(1, watched(() -> any(groups).delete()));
    actions.add(1, watched(this::deletePattern));
    actions.add(1, watched(this::keepBusy));
    actions.add(2, watched(() -> any(groups).failOne()));
  }

  /** A broker may end within an action, and then no {@link #afterStep} follows. */
  private Runnable watched(Runnable action) {
    return () -> {
      try {
        action.run();
      } finally {
        if (world.isNow(world.life())) {
          observe();
        }
      }
    };
  }

  private <T> T any(List<T> all) {
    return all.get(random.nextInt(all.size()));
  }

  private boolean keepsAll() {
    return !troubled && world.hasRoom() && world.keepsHistory() && !world.time().jumping();
  }

  private boolean isInPattern(String name) {
    return !name.equals(OUTSIDE)
        && world.broker().hasTopic(PATTERN)
        && !world.broker().hasTopic(name);
  }

  // ---- the operator

  /** Makes a change, unless a cluster has not heard from all its nodes yet; returns whether. */
  static boolean unlessNodeIsUnknown(SimulationWorld world, Runnable change) {
    try {
      change.run();
      return true;
    } catch (BlipException.Conflict e) {
      if (world.broker().mostDurable() != Durability.REPLICATED
          || !String.valueOf(e.getMessage()).contains("upgrade and start every node")) {
        throw e;
      }
      return false;
    }
  }

  /** Returns whether the pattern topic exists afterward. */
  private boolean declare() {
    if (world.broker().hasTopic(PATTERN)) {
      return true;
    }
    TopicOptions options = TopicOptions.defaults().withPartitions(random.nextInt(3) == 0 ? 3 : 1);
    SimulationTrace.say("declare %s with %d partitions", PATTERN, options.partitions());
    return unlessNodeIsUnknown(world, () -> world.broker().admin().create(PATTERN, options));
  }

  private void deletePattern() {
    if (!world.broker().hasTopic(PATTERN) || random.nextInt(3) > 0) {
      return;
    }
    for (NamedEvent event : events) {
      if (!event.deleted && isInPattern(event.name)) {
        event.deleted = true;
        event.deletedInLife = world.life();
      }
      event.inPattern = false;
    }
    values.keySet().removeIf(this::isInPattern);
    firstHeldId = events.size();
    subscribers.forEach(NameSubscriber::allowGap);
    world.deleteTopic(PATTERN);
    Blocking.reached(Path.PATTERN_DELETED);
  }

  /** Once all readers have finished a topic, its name must pass on without anybody's help. */
  private void handOver() {
    if (!declare()) {
      return;
    }
    String name = any(names);
    NamedEvent last = publish(name, true, 0, _ -> {});
    boolean hadRoom = true;
    for (NameReader reader : readers) {
      hadRoom &= reader.catchUp();
      observe();
    }
    world.passSeconds();
    observe();
    if (hasIds) {
      publishAgain(last);
    } else if (hadRoom
        && world.hasRoom()
        && last.confirmed
        && !name.equals(OUTSIDE)
        && groups.stream().anyMatch(one -> !one.isSession() && one.reads(name))) {
      // A topic that has come to rest passes its name on with the next publish.
      world.check(
          world.broker().topic(name).isPattern(), "%s keeps its name, though it is finished", name);
    }
  }

  /** The readers keep up with a topic, but always hold a message, so its publisher is paused. */
  private void keepBusy() {
    String name = any(names);
    if (hasIds || name.equals(OUTSIDE) || !world.broker().hasTopic(name) || !declare()) {
      return;
    }
    for (int round = 0; round < BUSY_ROUNDS && !isInPattern(name); round++) {
      NamedEvent event = publish(name, true, 0, _ -> {});
      if (!world.runUntil(() -> event.confirmed || event.refused) && world.hasRoom()) {
        publish(name, !hasQos0, 0, _ -> {});
      }
      for (NameReader reader : readers) {
        reader.settle();
        reader.read(100);
      }
      world.advance(Duration.ofSeconds(1));
      observe();
    }
  }

  // ---- publishers

  private void publishSome() {
    for (int left = random.nextInt(5); left >= 0 && events.size() < MAX_EVENTS; left--) {
      publish(any(names), !hasQos0 || random.nextInt(3) > 0, random.nextInt(40), _ -> {});
    }
  }

  private void flood() {
    boolean logged = !hasQos0 || random.nextBoolean();
    for (int left = random.nextInt(12); left >= 0 && events.size() < MAX_EVENTS; left--) {
      publish(FLOODED, logged, 1_500, _ -> {});
    }
  }

  private void retain() {
    String name = any(names);
    values.remove(name);
    NamedEvent event = publish(name, true, 0, Message.Builder::retained);
    if (world.runUntil(() -> event.confirmed || event.refused) && event.confirmed) {
      values.put(name, event.number);
    }
  }

  private NamedEvent publish(
      String name, boolean logged, int fillerBytes, Consumer<Message.Builder> more) {
    var event = new NamedEvent(events.size(), name, logged, world.time().millis());
    BrokerTopic topic = world.broker().topic(name);
    SimulationTrace.say("publish %s to %s", event, topic.name());
    event.inPattern = topic.isPattern();
    events.add(event);
    observe();
    readers.forEach(reader -> reader.published(event));
    Message.Builder message = message(event, "x".repeat(fillerBytes));
    more.accept(message);
    send(topic, event, message.build(), refusal -> answered(event, refusal));
    return event;
  }

  private void answered(NamedEvent event, @Nullable ErrorCode refusal) {
    SimulationTrace.say("%s is %s", event, refusal == null ? "confirmed" : refusal);
    event.confirmed = refusal == null;
    event.refused = refusal != null;
  }

  private boolean hasId(NamedEvent event) {
    return hasIds && event.logged && event.number % ID_STEP == 0;
  }

  private Message.Builder message(NamedEvent event, String text) {
    Message.Builder message =
        Message.builder(event.number + " " + text)
            .qos(event.logged ? QoS.AT_LEAST_ONCE : QoS.AT_MOST_ONCE)
            .createdMillis(world.time().wallMillis());
    // All names use the same ids.
    long before =
        events.stream().limit(event.number).filter(e -> e.name.equals(event.name)).count();
    return hasId(event) ? message.dedupId("id " + before) : message;
  }

  private void send(
      BrokerTopic topic, NamedEvent event, Message message, Consumer<@Nullable ErrorCode> answer) {
    topic.publish(
        new Publication(
            List.of(topic.label(event.name, message)),
            event.logged ? Durability.SYNCED : Durability.MEMORY,
            Publication.DEADLINE_NANOS,
            0,
            0,
            Routing.byKey()),
        world.listener((_, refusal) -> answer.accept(refusal)));
  }

  private void publishAgain() {
    events.stream().skip(Math.max(0, events.size() - 12)).forEach(this::publishAgain);
  }

  private void publishAgain(NamedEvent event) {
    Duration age = Duration.ofMillis(world.time().millis() - event.sentMillis + MARGIN_MILLIS);
    if (hasId(event)
        && event.confirmed
        && event.number >= firstHeldId
        && age.compareTo(SimulationWorld.DEDUP_WINDOW) < 0
        && !world.time().changedSince(event.sentMillis)) {
      BrokerTopic topic = world.broker().topic(event.name);
      SimulationTrace.say("publish %s again, to %s", event, topic.name());
      send(topic, event, message(event, DUPLICATE).build(), _ -> {});
    }
  }

  // ---- checks

  @Override
  public void restarted(boolean lossy) {
    readers.forEach(NameReader::restarted);
    observe();
  }

  private void observe() {
    troubled |= !world.hasRoom();
    if (!world.hasRoom()) {
      firstHeldId = events.size();
    }
    if (!keepsAll()) {
      subscribers.forEach(one -> one.allowLoss(null));
    }
    for (String name : names) {
      observe(name);
    }
    observe(FLOODED);
  }

  private void observe(String name) {
    if (world.broker().hasTopic(name)) {
      withTopics.add(name);
    } else if (withTopics.remove(name) && isInPattern(name)) {
      SimulationTrace.say("%s has passed its name on", name);
      subscribers.forEach(one -> one.handedOver(name));
      Blocking.reached(Path.NAME_PASSED_ON);
    }
  }

  @Override
  public void afterStep() {
    observe();
    values.forEach((name, number) -> {
      Message kept = world.broker().retained().value(name).confirmed();
      world.check(
          kept != null && NamedEvent.numberOf(kept) == number,
          "%s retains %s instead of event %d",
          name,
          kept,
          number);
    });
  }

  @Override
  public void finish() {
    for (NameReader reader : readers) {
      world.call(watched(reader::catchUp));
      reader.delete();
    }
    deleteLeftovers();
  }

  @Override
  public void deleteLeftovers() {
    world.deleteTopic(PATTERN);
  }
}
