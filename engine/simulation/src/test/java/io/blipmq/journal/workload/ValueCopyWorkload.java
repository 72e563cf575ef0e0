package io.blipmq.journal.workload;

import io.blipmq.api.Durability;
import io.blipmq.api.Gap;
import io.blipmq.api.Message;
import io.blipmq.api.QoS;
import io.blipmq.api.Routing;
import io.blipmq.api.SubscribeOptions;
import io.blipmq.api.internal.BrokerTables;
import io.blipmq.core.access.PublishBatcher;
import io.blipmq.core.access.Subscriber;
import io.blipmq.core.access.SubscriberSink;
import io.blipmq.core.topic.DeliverySource;
import io.blipmq.core.topic.Publication;
import io.blipmq.core.topic.PublishListener;
import io.blipmq.journal.SimulationActions;
import io.blipmq.journal.SimulationTrace;
import io.blipmq.journal.SimulationWorkload;
import io.blipmq.journal.SimulationWorld;
import java.time.Duration;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Random;
import java.util.Set;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;

/**
 * A subscriber with removals, whose copy must equal the broker's retained values whenever it has
 * caught up. Values expire, are cleared and leave its filter, while it lags or is cut off.
 */
public final class ValueCopyWorkload
    implements SimulationWorkload, PublishBatcher.Owner, SubscriberSink {
  private static final List<String> TOPICS = List.of("copied/a", "copied/b", "copied/c");

  private final SimulationWorld world;
  private final Random random;
  private final boolean filters;
  private final Map<String, String> copy = new TreeMap<>();
  private final Set<String> doubtful = new HashSet<>();
  private Optional<String> bookmark = Optional.empty();
  private @Nullable Subscriber subscriber;
  private boolean signaled;
  private int published;

  public ValueCopyWorkload(SimulationWorld world, Random random) {
    this.world = world;
    this.random = random;
    this.filters = random.nextInt(4) > 0;
  }

  @Override
  public void addActions(SimulationActions actions) {
    actions.always(6, this::retain);
    actions.always(2, this::retainSeveral);
    actions.always(4, () -> read(1 + random.nextInt(4)));
    actions.add(1, this::cut);
    actions.add(1, () -> world.deleteTopic(anyTopic()));
    actions.always(2, this::catchUp);
  }

  private String anyTopic() {
    return TOPICS.get(random.nextInt(TOPICS.size()));
  }

  private void retain() {
    String topic = anyTopic();
    Message value = nextValue().retained().build();
    world
        .broker()
        .topic(topic)
        .publish(
            new Publication(List.of(value), Durability.MEMORY, 0, 0, 0, Routing.byKey()),
            listenerFor(topic, value));
  }

  /** Sends the values of one read, as an MQTT connection does. */
  private void retainSeveral() {
    String topic = anyTopic();
    var batcher = new PublishBatcher(this);
    batcher.options(Durability.MEMORY, 0, Routing.byKey());
    for (int left = random.nextInt(2, 5); left > 0; left--) {
      Message value = nextValue().header(BrokerTables.WAS_RETAINED, "1").build();
      batcher.addRetained(world.broker().topic(topic), value, listenerFor(topic, value));
    }
    batcher.flush();
  }

  private Message.Builder nextValue() {
    return Message.builder(random.nextInt(5) == 0 ? "" : "value " + published++)
        .key(random.nextInt(3) == 0 ? "out" : "in")
        .qos(random.nextInt(4) == 0 ? QoS.AT_MOST_ONCE : QoS.AT_LEAST_ONCE)
        .ttlMillis(random.nextBoolean() ? 0 : 1 + random.nextInt(3_000))
        .createdMillis(world.time().wallMillis());
  }

  @Override
  public PublishListener listenerFor(String topic, Message value) {
    SimulationTrace.say("retain '%s' in %s: %s", value.text(), topic, value);
    return world.listener((_, refusal) ->
        SimulationTrace.say("'%s' in %s is answered: %s", value.text(), topic, refusal));
  }

  @Override
  public void published() {}

  /** Polls only after a signal, so that a lost signal leaves the copy wrong. */
  private void read(int most) {
    if (subscriber == null) {
      SimulationTrace.say("the copy connects");
      var options =
          SubscribeOptions.unnamed()
              .withRemovals()
              .withQos(QoS.AT_MOST_ONCE)
              .withFilter(filters ? "key == 'in'" : "");
      subscriber =
          world.access().follow(List.of("copied/+"), options, bookmark, () -> signaled = true);
      subscriber.consumer().addCredit(Integer.MAX_VALUE, 0);
      signaled = true;
    }
    if (signaled) {
      signaled = false;
      boolean full = subscriber.poll(this, most) == most;
      signaled |= full;
      subscriber.advance();
      bookmark = subscriber.bookmark().or(() -> bookmark);
    }
  }

  private void cut() {
    if (subscriber != null) {
      world.broker().unsubscribe(subscriber.consumer());
      subscriber = null;
    }
  }

  private void catchUp() {
    if (!world.hasRoom()) {
      return;
    }
    world.sync();
    Map<String, Message> values;
    do {
      values = values();
      readAll();
      world.advance(Duration.ofMillis(100));
      readAll();
    } while (!values.equals(values()));
    for (String topic : TOPICS) {
      Message value = values.get(topic);
      String held = copy.get(topic);
      // A scan leaves out an expired value that the broker has yet to remove.
      boolean right =
          Objects.equals(held, value == null ? null : value.text())
              || (held == null && world.broker().retained().hasExpired(value));
      world.check(right || !world.hasRoom(), "the copy of %s is %s, not %s", topic, held, value);
    }
  }

  private void readAll() {
    do {
      read(Integer.MAX_VALUE);
    } while (world.runUntil(() -> signaled));
  }

  private Map<String, Message> values() {
    Map<String, Message> values = new TreeMap<>();
    for (String topic : TOPICS) {
      Message value = world.broker().retained().value(topic).confirmed();
      if (value != null && (!filters || "in".equals(value.keyOrNull()))) {
        values.put(topic, value);
      }
    }
    return values;
  }

  @Override
  public boolean accept(DeliverySource cursor, long offset, int attempt, QoS qos, Message message) {
    return retained(cursor.topic(), cursor.partitionIndex(), offset, message);
  }

  @Override
  public boolean retained(String topic, int partition, long offset, Message message) {
    SimulationTrace.say("the copy of %s gets '%s' at %d", topic, message.text(), offset);
    doubtful.remove(topic);
    copy.compute(topic, (_, _) -> message.size() == 0 ? null : message.text());
    return true;
  }

  @Override
  public void gap(Gap gap) {
    SimulationTrace.say("the copy is told: %s", gap);
  }

  @Override
  public void syncing() {
    SimulationTrace.say("the copy is syncing");
    doubtful.addAll(copy.keySet());
  }

  @Override
  public void synced() {
    SimulationTrace.say("the copy is in sync");
    copy.keySet().removeAll(doubtful);
    doubtful.clear();
  }

  @Override
  public void restarted(boolean lossy) {
    subscriber = null;
  }

  @Override
  public void finish() {
    world.afterShortage(this::catchUp);
    cut();
    TOPICS.forEach(world::deleteTopic);
  }
}
