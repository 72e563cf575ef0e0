package io.blipmq.journal.workload;

import io.blipmq.api.BlipException;
import io.blipmq.api.Durability;
import io.blipmq.api.Message;
import io.blipmq.api.TopicOptions;
import io.blipmq.core.topic.MemoryEviction;
import io.blipmq.core.topic.Partition;
import io.blipmq.journal.PublisherClocks;
import io.blipmq.journal.SimulationTrace;
import io.blipmq.journal.SimulationWorld;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * A topic with one partition, of which the model knows every message. Each message is synced, so
 * only the one that a broker has not answered is ever in doubt.
 */
final class ModelTopic {
  /** The error of an age after jumps of the clock. */
  private static final int JUMP_SLACK_MILLIS = 2_000;

  /** A message, with the true time of its receipt and the bytes of those before it. */
  private record Sent(Message message, long millis, long bytesBefore) {}

  final String name;
  final TopicOptions options;
  final long first;

  private final SimulationWorld world;
  private final List<Sent> sent = new ArrayList<>();

  /** For the messages whose publish had to wait, when they were first known to be stored. */
  private final Map<Long, Long> storedMillis = new HashMap<>();

  private @Nullable Sent unanswered;
  private boolean refused;
  private int life;

  ModelTopic(SimulationWorld world, String name, TopicOptions options) {
    this.world = world;
    this.name = name;
    this.options = options;
    SimulationTrace.say("create %s: %s", name, options);
    world.broker().admin().create(name, options);
    first = partition().visible();
    life = world.life();
  }

  Partition partition() {
    return world.broker().topic(name).partitions().getFirst();
  }

  long end() {
    return first + sent.size();
  }

  /** Publishes a message that was created some time ago, and perhaps by a wrong clock. */
  void publish(int payloadBytes, int ttlMillis, int agoMillis) {
    Message message =
        Message.builder(new byte[payloadBytes])
            .createdMillis(PublisherClocks.createdMillis(world, end(), agoMillis))
            .ttlMillis(ttlMillis)
            .build();
    SimulationTrace.say("publish %s@%d, TTL %d, age %d", name, end(), ttlMillis, agoMillis);
    unanswered = new Sent(message, world.time().millis(), bytesBefore(end()));
    try {
      long offset = world.publish(world.broker().topic(name), message, Durability.SYNCED, _ -> {});
      world.check(offset == end(), "%s skips from offset %d to %d", name, end(), offset);
    } catch (BlipException e) {
      refused = !(e instanceof BlipException.TimedOut);
      throw e;
    }
    sent.add(unanswered);
    unanswered = null;
  }

  /**
   * Settles the doubt that an interrupted publish has left; returns false if that is impossible.
   */
  boolean resume() {
    boolean restarted = life != world.life();
    life = world.life();
    world.check(world.broker().hasTopic(name), "the declared topic %s is gone", name);
    if (refused) {
      return false;
    }
    if (unanswered != null && partition().visible() == end() + 1) {
      storedMillis.put(end(), world.time().millis());
      sent.add(unanswered);
    } else if (unanswered != null && !restarted) {
      throw new BlipException.TimedOut("a publish to " + name + " still has no answer");
    }
    unanswered = null;
    world.check(partition().visible() >= end(), "%s has lost messages before %d", name, end());
    return partition().visible() == end();
  }

  /**
   * Moves all messages out of memory, as a shortage would. Doing that often makes the chunks tiny,
   * so that a few hundred messages fill the index of the journal several times.
   */
  void leaveMemory() {
    leaveMemory(partition());
  }

  static void leaveMemory(Partition partition) {
    String name = partition.topic().name();
    MemoryEviction memory = partition.memoryEviction();
    for (MemoryEviction.Unread backlog : memory.usage().unread()) {
      while (memory.evict(backlog) >= 0) {
        SimulationTrace.say("a part of a backlog of %s leaves memory", name);
      }
    }
    while (memory.evictIdle() > 0) {
      SimulationTrace.say("a part of the history of %s leaves memory", name);
    }
  }

  /** Returns the bytes of the messages from an offset to the end. */
  long bytesFrom(long offset) {
    return bytesBefore(end()) - bytesBefore(offset);
  }

  private long bytesBefore(long offset) {
    return offset == first
        ? 0
        : get(offset - 1).bytesBefore + get(offset - 1).message.memoryBytes();
  }

  /** Returns the true time at which a message was received. */
  long millis(long offset) {
    return get(offset).millis;
  }

  /** Returns the latest time at which a message can have become visible, where its age begins. */
  long latestVisibleMillis(long offset) {
    return storedMillis.getOrDefault(offset, millis(offset));
  }

  /** Returns whether the broker may take a message for older than an age now. */
  boolean mayBeOlder(long offset, long ageMillis) {
    int slack = world.time().jumping() ? JUMP_SLACK_MILLIS : 1;
    return world.time().millis() + slack >= millis(offset) + ageMillis;
  }

  boolean mayHaveExpired(long offset) {
    long ttl = ttlMillis(offset);
    return ttl > 0 && mayBeOlder(offset, ttl);
  }

  /** A clock that jumps can make a stored message young again, so then nothing is certain. */
  boolean hadExpired(long offset, long atMillis) {
    long ttl = ttlMillis(offset);
    return ttl > 0 && !world.time().jumping() && atMillis > millis(offset) + ttl;
  }

  private long ttlMillis(long offset) {
    long own = get(offset).message.ttlMillis();
    return own > 0 ? own : options.defaultTtl().toMillis();
  }

  private Sent get(long offset) {
    return sent.get((int) (offset - first));
  }
}
