package io.blipmq.journal.workload;

import io.blipmq.api.Gap;
import io.blipmq.api.Message;
import io.blipmq.api.SubscribeOptions;
import io.blipmq.api.TopicName;
import io.blipmq.core.delivery.MessageFilter;
import io.blipmq.journal.SimulationTrace;
import io.blipmq.journal.SimulationWorld;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import org.jspecify.annotations.Nullable;

/**
 * What one subscriber has seen across its connections, and the promises to it:
 *
 * <ul>
 *   <li>It is told of a gap before it passes a confirmed message, and gets all that are stored.
 *   <li>It gets messages in the order of publishing, and none twice. Only a QoS 0 message that was
 *       sent while another one waited behind an unconfirmed message may follow a cut again.
 *   <li>It is told of a gap only if it has missed a message. After a crash or a removal, a
 *       <i>possible</i> gap is allowed too.
 *   <li>It is told of a mirror's loss before it gets a later message.
 *   <li>Its copy of the retained values equals the broker's.
 * </ul>
 */
final class ModelSubscriber {
  final String name;
  final List<String> patterns;
  final SubscribeOptions options;

  private final MessageFilter filter;
  private final SimulationWorld world;
  private final List<ModelMessage> published;

  /** The messages that it has yet to get, and those that it may get but is not owed. */
  private final Map<Integer, ModelMessage> owed = new TreeMap<>();

  private final Map<Integer, ModelMessage> optional = new TreeMap<>();

  /** History that was gone when a replay began. A later start may read it from the journal. */
  private final Set<Integer> evicted = new HashSet<>();

  private int firstLife;

  private final Set<Integer> got = new HashSet<>();

  /** The messages that may come again after the next cut, and those that may come again now. */
  private final Set<Integer> uncovered = new HashSet<>();

  private final Set<Integer> repeatable = new HashSet<>();

  /** The messages that had expired at a gap since it last caught up. */
  private final Set<Integer> expired = new HashSet<>();

  private final Map<String, Integer> lastByPartition = new HashMap<>();
  private final Map<String, Integer> values = new TreeMap<>();
  private final Set<String> seenSinceSyncing = new HashSet<>();
  private boolean synced;

  /** Every further message that is not delayed must have a higher id. */
  private int lastInOrder = -1;

  /** The last gap may stand for any message with a lower id. */
  private int toldBelow;

  /** The most certain gap since it last caught up, and whether the broker had cause for doubt. */
  private @Nullable Gap gap;

  private boolean mayDoubt;
  private boolean cameBack;

  /** The id of the first message after a mirror's loss of which it has not been told. */
  private int lostBefore = Integer.MAX_VALUE;

  ModelSubscriber(
      String name,
      List<String> patterns,
      SubscribeOptions options,
      SimulationWorld world,
      List<ModelMessage> published) {
    this.name = name;
    this.patterns = patterns;
    this.options = options;
    this.filter = MessageFilter.parse(options.filter());
    this.world = world;
    this.published = published;
  }

  boolean reads(String topic) {
    return patterns.stream().anyMatch(pattern -> TopicName.matches(pattern, topic));
  }

  private boolean reads(ModelMessage one) {
    return reads(one.topic)
        && filter.test(one.message)
        && (options.partitions().isEmpty() || options.partitions().contains(one.partition));
  }

  /** Begins with the stored messages that a replay is owed; none for a start at the latest. */
  void begin(Set<Integer> stored) {
    firstLife = world.life();
    for (ModelMessage one : published) {
      if (reads(one) && stored.contains(one.id)) {
        owed.put(one.id, one);
      } else if (reads(one) && mayStillAppear(one)) {
        optional.put(one.id, one);
      } else if (reads(one) && options.start().isPresent() && isJournaledHistory(one)) {
        evicted.add(one.id);
      }
    }
  }

  /** A configured retention, in contrast, removes its messages for good. */
  private static boolean isJournaledHistory(ModelMessage one) {
    return one.isJournaled() && one.confirmed && !one.topic.equals(SubscriberWorkload.SHORT);
  }

  /** QoS 0 messages are confirmed while they are still hidden behind unconfirmed ones. */
  private boolean mayStillAppear(ModelMessage one) {
    return one.isDelayed()
        || (options.start().isPresent() && one.message.ttlMillis() > 0)
        || published.subList(0, one.id + 1).stream()
            .anyMatch(it -> it.sharesPartitionWith(one) && !it.confirmed && !it.refused);
  }

  void published(ModelMessage one) {
    if (reads(one)) {
      owed.put(one.id, one);
    }
  }

  /** Notes an event after which the broker may be unable to tell whether something is missing. */
  void allowDoubt() {
    mayDoubt = true;
  }

  /** A loss before its start lies among its messages if an even earlier one is yet to appear. */
  void lostUpstreamEarlier(String topic, int publishedBefore) {
    mayDoubt |=
        reads(topic)
            && optional.values().stream()
                .anyMatch(one -> one.id < publishedBefore && !one.isDelayed());
  }

  void lostUpstream() {
    lostBefore = Math.min(lostBefore, published.size());
    allowDoubt();
  }

  // ---- what arrives

  /**
   * Takes a message.
   *
   * @param unmarked whether it has overtaken a QoS 0 message, so that no bookmark can cover it
   */
  void message(Message message, boolean unmarked) {
    ModelMessage one = published.get(ModelMessage.idOf(message));
    SimulationTrace.say("%s gets %s", name, one);

    world.check(one.id < lostBefore, "%s gets %s after an untold loss", name, one);
    if (unmarked && !one.isJournaled() && !options.hasPublicationOrder()) {
      uncovered.add(one.id);
    }
    if (repeatable.remove(one.id)) {
      return;
    }
    // A power cut can undo a release, and the next release is a new message.
    boolean releasedAgain = one.isDelayed() && one.doubtful;
    world.check(got.add(one.id) || releasedAgain, "%s gets %s again", name, one);
    boolean expected = owed.remove(one.id) != null || optional.remove(one.id) != null;
    expected |= world.life() > firstLife && evicted.remove(one.id);
    world.check(
        expected || (one.doubtful && reads(one)), "%s gets %s, which it has passed", name, one);
    // A crash can undo the removal that a gap has reported, and a clock that goes back the expiry.
    cameBack |= (one.doubtful && one.id < toldBelow) || expired.contains(one.id);
    if (!one.isDelayed()) {
      checkOrder(one);
    }
    noteValue(one.topic, message);
  }

  void reconnected() {
    repeatable.addAll(uncovered);
    uncovered.clear();
  }

  /** Notes a bookmark that claims to cover every delivery of this connection. */
  void covered() {
    uncovered.clear();
  }

  private void checkOrder(ModelMessage one) {
    Integer last = lastByPartition.put(one.topic + "/" + one.partition, one.id);
    int least = Math.max(lastInOrder, last == null ? -1 : last);
    world.check(one.id > least, "%s gets %s after message %d", name, one, least);
    // A QoS 0 message may overtake the unconfirmed messages of other partitions.
    if (one.isJournaled() || options.hasPublicationOrder()) {
      lastInOrder = one.id;
    }
    for (ModelMessage earlier : owed.values()) {
      if (earlier.id < one.id && !earlier.isDelayed() && earlier.sharesPartitionWith(one)) {
        checkTold(earlier);
      }
    }
  }

  private void checkTold(ModelMessage missed) {
    world.check(!missed.confirmed || missed.id < toldBelow, "%s misses %s untold", name, missed);
  }

  /** Notes the messages whose TTL has ended by either clock, when the broker sends a gap. */
  void gapSent() {
    for (ModelMessage one : published) {
      long ttl = one.message.ttlMillis();
      if (ttl > 0
          && (one.publishedMillis + ttl <= world.time().millis()
              || one.message.createdMillis() + ttl <= world.time().wallMillis())) {
        expired.add(one.id);
      }
    }
  }

  void gap(Gap told) {
    SimulationTrace.say("%s is told: %s", name, told);
    toldBelow = published.size();
    lostBefore = Integer.MAX_VALUE;
    gap = gap != null && gap.isCertain() ? gap : told;
  }

  void syncing() {
    SimulationTrace.say("%s is syncing", name);
    seenSinceSyncing.clear();
    synced = false;
  }

  void noteValue(String topic, Message message) {
    seenSinceSyncing.add(topic);
    if (message.size() == 0) {
      values.remove(topic);
    } else {
      values.put(topic, ModelMessage.idOf(message));
    }
  }

  void synced() {
    SimulationTrace.say("%s is in sync", name);
    values.keySet().retainAll(seenSinceSyncing);
    synced = true;
  }

  // ---- when nothing more arrives

  /**
   * Checks a subscriber that has read everything.
   *
   * @param stored the messages that the broker has
   * @param retained the id of each topic's retained value
   * @param released whether all delayed messages are due
   */
  void caughtUp(Set<Integer> stored, Map<String, Integer> retained, boolean released) {
    SimulationTrace.say("%s has caught up", name);
    world.check(lostBefore == Integer.MAX_VALUE, "%s is never told of a loss", name);
    for (ModelMessage missed : owed.values()) {
      world.check(
          !stored.contains(missed.id) || missed.doubtful || !missed.isJournaled(),
          "%s never gets %s, which is stored",
          name,
          missed);
      if (!missed.isDelayed() || (released && !missed.doubtful)) {
        checkTold(missed);
      }
    }
    // The broker cannot apply a filter to messages that it no longer has.
    mayDoubt |= !options.filter().isEmpty();
    // The bookmark of a repeatable message is that of a subscriber that never got it.
    mayDoubt |= repeatable.stream().anyMatch(id -> expired.contains(id) || !stored.contains(id));
    world.check(
        gap == null || (mayDoubt && !gap.isCertain()) || cameBack || mayHaveMissedAny(),
        "%s has missed nothing, but is told: %s",
        name,
        gap);
    if (options.hasRetained()) {
      Map<String, Integer> expected = new TreeMap<>(retained);
      expected.keySet().removeIf(topic -> !reads(topic));
      world.check(synced, "%s never has all retained values", name);
      world.check(values.equals(expected), "%s has %s, not %s", name, values, expected);
    }
    owed.values().removeIf(one -> !one.isDelayed());
    optional.values().removeIf(one -> !one.isDelayed());
    gap = null;
    evicted.clear();
    expired.clear();
    repeatable.clear();
    mayDoubt = false;
    cameBack = false;
  }

  private boolean mayHaveMissedAny() {
    Set<Integer> ids = new TreeSet<>(owed.keySet());
    ids.addAll(optional.keySet());
    long now = world.time().millis();
    return ids.stream().map(published::get).anyMatch(one -> one.mayBeMissed(now));
  }
}
