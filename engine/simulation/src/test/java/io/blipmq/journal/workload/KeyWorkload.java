package io.blipmq.journal.workload;

import io.blipmq.api.Message;
import io.blipmq.core.admin.LocalCaller;
import io.blipmq.core.keyspace.KeyAccess;
import io.blipmq.core.keyspace.Publisher;
import io.blipmq.core.registry.RecordedFuture;
import io.blipmq.core.topic.BrokerTopic;
import io.blipmq.journal.SimulationActions;
import io.blipmq.journal.SimulationTrace;
import io.blipmq.journal.SimulationWorkload;
import io.blipmq.journal.SimulationWorld;
import java.util.ArrayList;
import java.util.List;
import java.util.Random;
import java.util.function.Consumer;
import java.util.function.Supplier;

/**
 * A Redis key whose values are unique numbers. Its client waits for each answer, so the model is
 * exact. After a lost answer, the key may hold the values from before or after that command; the
 * client checks that, and moves on to a new key.
 */
abstract class KeyWorkload implements SimulationWorkload, Publisher {
  final SimulationWorld world;
  final Random random;
  final List<String> values = new ArrayList<>();
  private final String prefix;
  private List<String> before = List.of();
  private boolean inDoubt;
  private int generation;
  private int numbers;
  private long dueMillis = Long.MAX_VALUE;

  KeyWorkload(SimulationWorld world, Random random, String prefix) {
    this.world = world;
    this.random = random;
    this.prefix = prefix;
  }

  /** Reads all values from the broker. */
  abstract List<String> read();

  /** Forgets the key's contents. */
  void clear() {
    values.clear();
    dueMillis = Long.MAX_VALUE;
  }

  final String key() {
    return prefix + generation;
  }

  final Message newValue() {
    return Message.builder(Integer.toString(++numbers))
        .createdMillis(world.time().wallMillis())
        .build();
  }

  @Override
  public void addActions(SimulationActions actions) {
    actions.always(2, command(this::compare));
    if (!world.time().jumping()) {
      actions.add(1, command(this::changeExpiry));
    }
  }

  /** Wraps a command, which changes the model first and then waits for the broker. */
  final Runnable command(Runnable body) {
    return () -> {
      if (inDoubt) {
        world.deleteTopic(key());
        generation++;
        clear();
      }
      expire();
      before = List.copyOf(values);
      inDoubt = true;
      body.run();
      inDoubt = !world.hasRoom();
      SimulationTrace.say("%s holds %s", key(), values);
    };
  }

  /** Applies the expiry time to the model. */
  void expire() {
    if (world.time().millis() >= dueMillis) {
      clear();
    }
  }

  private void changeExpiry() {
    KeyAccess key = world.keyspace().key(LocalCaller.BROKER, key());
    if (values.isEmpty()) {
      return;
    }
    long due =
        random.nextInt(4) == 0
            ? Long.MAX_VALUE
            : world.time().millis() + 1 + random.nextInt(30_000);
    SimulationTrace.say("%s expires at %d", key(), due);
    dueMillis = Math.min(dueMillis, due);
    if (due != Long.MAX_VALUE) {
      world.awaitRecorded(done -> key.expireAt(due, done));
    } else if (key.dueMillis() != KeyAccess.NEVER) {
      world.awaitRecorded(key::persist);
    }
    dueMillis = due;
  }

  private void compare() {
    List<String> found = read();
    world.check(found.equals(values), "%s holds %s instead of %s", key(), found, values);
  }

  /** Runs a removal, and waits for each of its records. */
  final void awaitAll(Consumer<Supplier<RecordedFuture>> removal) {
    List<RecordedFuture> records = new ArrayList<>();
    removal.accept(() -> {
      records.add(new RecordedFuture());
      return records.getLast();
    });
    records.forEach(world::await);
  }

  @Override
  public void restarted(boolean lossy) {
    if (lossy) {
      inDoubt = true;
      dueMillis = 0;
    } else if (!inDoubt) {
      command(this::compare).run();
    } else if (world.time().millis() < dueMillis) {
      List<String> found = read();
      List<String> kept = values.stream().filter(before::contains).toList();
      world.check(
          found.containsAll(kept), "%s holds %s, and has lost some of %s", key(), found, kept);
    }
  }

  @Override
  public final void finish() {
    world.call(command(this::compare));
    for (int i = 0; i <= generation; i++) {
      world.deleteTopic(prefix + i);
    }
  }

  @Override
  public final void checkPublish(String topic) {}

  @Override
  public final BrokerTopic topicToPublish(String topic) {
    return world.broker().topic(topic);
  }
}
