package io.blipmq.core.registry;

import io.blipmq.core.runtime.Timeout;
import io.blipmq.core.topic.BrokerTopic;
import io.blipmq.core.topic.EngineServices;
import io.blipmq.core.topic.Partition;
import io.blipmq.core.topic.TopicContents;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;

/**
 * Passes the names of automatic topics on to the pattern topic that matches them. Guarded by the
 * registry lock, which {@link #round} and the timer take.
 *
 * <p>A topic keeps its name until its readers have settled its messages, so nothing is lost or
 * reordered. A look at them does not count: some subscription must still read the topic. The first
 * attempt comes with its next publish: an idle topic keeps its history, and expires as usual. Later
 * attempts come once a second. The readers of a very busy topic may keep up and yet never be
 * finished, so its publishers are then paused for a moment.
 */
public final class Handovers extends Timeout {
  /** The readers must have kept up for this many rounds before the first pause. */
  private static final int ROUNDS_BEFORE_PAUSE = 4;

  /** The number doubles with each pause that fails, up to this one. */
  private static final int MAX_ROUNDS_BEFORE_PAUSE = 256;

  private static final long POLL_NANOS = 5_000_000;
  private static final long PAUSE_NANOS = 200_000_000;

  private final Registry registry;
  private final EngineServices services;
  private final Map<BrokerTopic, Attempts> waiting = new LinkedHashMap<>(0);
  private final Map<BrokerTopic, Long> pausedUntil = new LinkedHashMap<>(0);

  private static final class Attempts {
    long end;
    int roundsKeptUp;
    int roundsNeeded = ROUNDS_BEFORE_PAUSE;
  }

  Handovers(Registry registry) {
    this.registry = registry;
    this.services = registry.services();
  }

  /** Returns the topic for a publish to a name that a pattern topic matches. */
  BrokerTopic topicFor(String name, BrokerTopic pattern) {
    BrokerTopic own = registry.topics().findToPublish(name);
    if (own == null || own.heir() == null) {
      return own == null ? pattern : own;
    }
    if (own.beginLeaving() && !handOver(own)) {
      waiting.put(own, new Attempts());
    }
    return own.deleted() || partition(own).isClosed() ? pattern : own;
  }

  /** Tries again for each topic that could not pass its name on. Runs on the timer thread. */
  public void round() {
    for (BrokerTopic topic : registry.locked(() -> List.copyOf(waiting.keySet()))) {
      registry.locked(() -> retry(topic));
    }
  }

  private boolean retry(BrokerTopic topic) {
    Attempts attempts = waiting.get(topic);
    if (attempts == null || isOver(topic)) {
      return waiting.remove(topic, attempts);
    }
    Partition partition = partition(topic);
    boolean keptUp = partition.visible() > attempts.end && partition.isReadTo(attempts.end);
    attempts.end = partition.visible();
    attempts.roundsKeptUp = keptUp ? attempts.roundsKeptUp + 1 : 0;
    // With a stopped clock, the pause would never end.
    if (attempts.roundsKeptUp >= attempts.roundsNeeded
        && !topic.hasLiveDedupIds()
        && topic.delayed() == 0
        && !services.environment().stopped()) {
      attempts.roundsKeptUp = 0;
      attempts.roundsNeeded = Math.min(2 * attempts.roundsNeeded, MAX_ROUNDS_BEFORE_PAUSE);
      partition.pausePublishers();
      pausedUntil.put(topic, services.nanos() + PAUSE_NANOS);
      services.timers().schedule(this, services.nanos() + POLL_NANOS);
    }
    return false;
  }

  private boolean isOver(BrokerTopic topic) {
    return topic.deleted() || topic.heir() == null || handOver(topic);
  }

  @Override
  protected void fire() {
    registry.locked(() -> {
      for (BrokerTopic topic : new ArrayList<>(pausedUntil.keySet())) {
        if (isOver(topic) || services.nanos() >= pausedUntil.getOrDefault(topic, 0L)) {
          pausedUntil.remove(topic);
          partition(topic).resumePublishers();
        }
      }
      if (!pausedUntil.isEmpty()) {
        services.timers().schedule(this, services.nanos() + POLL_NANOS);
      }
      return this;
    });
  }

  private boolean handOver(BrokerTopic topic) {
    TopicRegistry topics = registry.topics();
    Partition partition = partition(topic);
    long end = partition.visible();
    if (!registry.expiry().mayRemoveNow() || topics.resting().isHeld(topic.name())) {
      return false;
    }
    TopicContents contents = partition.contents();
    if (contents == TopicContents.IN_USE
        || contents == TopicContents.UNREAD
        || partition.hasQos1WithoutReader()
        || !partition.closeForHeir(end)) {
      return false;
    }
    registry.tables().retained().moved(topic.name());
    // Until it leaves the registry, new publishers wait for the lock, and so for the queued ones.
    topics.retire(topic, end, partition::resumePublishers);
    registry.expiry().removed();
    return true;
  }

  /** An automatic topic has one partition. */
  private static Partition partition(BrokerTopic topic) {
    return topic.partitions().getFirst();
  }
}
