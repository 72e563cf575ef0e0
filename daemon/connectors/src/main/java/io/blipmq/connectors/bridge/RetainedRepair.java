package io.blipmq.connectors.bridge;

import io.blipmq.api.BlipException;
import io.blipmq.api.BlipMQ;
import io.blipmq.api.Message;
import io.blipmq.api.Position;
import io.blipmq.api.QoS;
import io.blipmq.api.SubscribeOptions;
import io.blipmq.api.SubscriptionStats;
import io.blipmq.api.TopicName;
import io.blipmq.api.TopicStats;
import io.blipmq.api.internal.BrokerTables;
import io.blipmq.api.internal.Supervisor;
import io.blipmq.connectors.group.Waits;
import java.time.Duration;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.SequencedMap;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.Future;
import java.util.function.BiConsumer;
import org.jspecify.annotations.Nullable;

/**
 * Sends the retained values that the remote broker has missed. A value with QoS 0 stays in the
 * local broker's table, but a restart, an overflow or a broken link can take its message. Any
 * thread.
 *
 * <p>It compares the table with the {@link RetainedDigests} of the values that the remote broker
 * has confirmed. A difference is normal while the message is on its way. So a value is sent only
 * once the bridge's groups have passed it, which also keeps it behind the older messages of its
 * topic.
 *
 * <p>An operator can remove a local value without a message, and a bridge does not carry that. So a
 * missing value is cleared remotely only if a message may have been lost meanwhile.
 *
 * <p>A value that expires before it has crossed is cleared remotely, because the remote broker
 * still has the value that it replaced. A value that expires after it has crossed is only
 * forgotten, because the remote broker may have a newer one by then.
 */
final class RetainedRepair {
  /** The notes of the outgoing patterns. The text is "1" while the pattern's digests are kept. */
  static final String PATTERN_NOTE = "out ";

  private static final Duration CONNECTED_SCAN = Duration.ofSeconds(30);
  private static final Duration DISCONNECTED_SCAN = Duration.ofSeconds(5);
  private static final Duration IDLE_PAUSE = Duration.ofSeconds(1);
  private static final Duration BUSY_PAUSE = Duration.ofMillis(200);
  private static final int TOPICS_PER_RUN = 256;
  private static final int STORED_BYTES_PER_RUN = 64 << 10;
  private static final Message CLEARED =
      Message.builder("").header(BrokerTables.WAS_RETAINED, "1").build();

  private final BlipMQ local;
  private final BridgeOptions options;
  private final BridgeState state;
  private final RetainedDigests digests;

  /** The newest retained message of each topic that is in the bridge's hands. */
  private final Map<String, Incoming> underWay = new HashMap<>();

  /** The incoming topics whose local value the first copy has left out, until it has crossed. */
  private final Set<String> leftOut = new HashSet<>();

  /** The digests of the expired values that have left the local table since the last run. */
  private final Map<String, Long> swept = new ConcurrentHashMap<>();

  private final SequencedMap<String, Difference> differences = new LinkedHashMap<>();
  private @Nullable BiConsumer<String, Message> remote;

  /** Whether messages may have been lost since the last scan. */
  private boolean interrupted = true;

  private long nextScanNanos = System.nanoTime();
  private long storedNanos = System.nanoTime();

  /** A topic whose value the remote broker lacks. Each run takes it one step further. */
  private static final class Difference {
    /** The local value at the last run. */
    long digest = RetainedDigests.UNKNOWN;

    /** The ends of the topic's partitions, at a time when that value had been published. */
    final Map<Integer, Long> ends = new HashMap<>();

    boolean passed;
    boolean mayBeLost;
  }

  RetainedRepair(BlipMQ local, BridgeOptions options, BridgeState state) {
    this.local = local;
    this.options = options;
    this.state = state;
    this.digests = new RetainedDigests(state);
  }

  /** Works in the background until the end comes, if the local broker is in this process. */
  void start(Future<?> end) {
    if (!state.isKept()) {
      return;
    }
    open();
    Runnable unwatch =
        state.watchExpiry((topic, value) -> {
          if (isOutgoing(topic)) {
            swept.put(topic, RetainedDigests.of(value));
          }
        });
    Supervisor.startDuty(
        "blipmq-bridge-retained",
        () -> {
          while (!end.isDone()) {
            Waits.atMost(runOrPause(), end);
          }
          unwatch.run();
        });
  }

  private Duration runOrPause() {
    try {
      return run();
    } catch (BlipException e) {
      // The local broker is closing or failing, which also ends the connection and is reported.
      return IDLE_PAUSE;
    }
  }

  /** Reads the digests. For a pattern without any, nothing counts as missed so far. */
  private synchronized void open() {
    digests.load(this::isOutgoing);
    for (String former : state.names(PATTERN_NOTE)) {
      if (!options.out().contains(former)) {
        state.put(PATTERN_NOTE + former, "");
      }
    }
    for (String pattern : options.out()) {
      if (state.get(PATTERN_NOTE + pattern).isEmpty()) {
        state
            .retained()
            .forEach((topic, value) -> {
              if (TopicName.matches(pattern, topic) && digests.get(topic) == RetainedDigests.NONE) {
                digests.put(topic, RetainedDigests.of(value));
              }
            });
        digests.store(Long.MAX_VALUE);
        state.put(PATTERN_NOTE + pattern, "1");
      }
    }
    state.retained().forEach(this::noteExpiry);
  }

  /** Notes when a value ends, if it is the one that the remote broker has confirmed. */
  private void noteExpiry(String topic, Message value) {
    if (value.ttlMillis() > 0
        && value.size() > 0
        && digests.get(topic) == RetainedDigests.of(value)) {
      long ageMillis =
          Math.max(0, System.currentTimeMillis() - state.withTrueAge(value).receivedMillis());
      digests.expiresIn(topic, value.ttlMillis() - ageMillis);
    }
  }

  /**
   * Returns the confirmed digest, and forgets it once the local broker has removed the expired
   * value.
   */
  private long confirmed(String topic) {
    if (digests.hasExpired(topic) && !state.retained().containsKey(topic)) {
      digests.put(topic, RetainedDigests.NONE);
    }
    return digests.get(topic);
  }

  private boolean isOutgoing(String topic) {
    return options.out().stream().anyMatch(pattern -> TopicName.matches(pattern, topic));
  }

  /**
   * Returns whether the first copy sends a value, which is empty if the backlog has a retained
   * message. A value that has changed since the first start must not pass the backlog either: the
   * group delivers it, or else the repair does.
   *
   * @param incoming whether the bridge also receives the topic
   */
  synchronized boolean copies(String topic, Message value, boolean incoming) {
    boolean unchanged = value.size() > 0 && digests.get(topic) == RetainedDigests.of(value);
    Message now = state.retained().get(topic);
    if (!unchanged && incoming && now != null && !Forwarder.hasCrossed(now, options.name())) {
      leftOut.add(topic);
    }
    return unchanged;
  }

  /** Returns whether a topic has a local change that will replace the remote broker's value. */
  synchronized boolean isAhead(String topic) {
    return leftOut.contains(topic) || (isOutgoing(topic) && !isConfirmed(topic));
  }

  /**
   * Returns whether to ignore a retained message from an MQTT broker. That is so once for a topic
   * that the copy has left out: the subscription brings the value that the local one will replace.
   */
  synchronized boolean supersedes(String topic) {
    return leftOut.remove(topic);
  }

  private boolean isConfirmed(String topic) {
    return confirmed(topic) == RetainedDigests.of(state.retained().get(topic));
  }

  /** Returns an outgoing message that also records its outcome here. */
  Incoming track(Incoming one) {
    if (!one.isRetained() || !begins(one)) {
      return one;
    }
    return one.with(
        one.message(),
        () -> {
          ended(one, true);
          one.settled().run();
        },
        reason -> {
          // The remote broker has refused a QoS 1 message for good.
          ended(one, one.message().qos() == QoS.AT_LEAST_ONCE && !reason.equals(Incoming.EXPIRED));
          one.refused().accept(reason);
        });
  }

  private synchronized boolean begins(Incoming one) {
    // A copy of a retained message has the same header, but the broker does not retain it.
    if (digests.get(one.topic()) == RetainedDigests.NONE
        && !state.retained().containsKey(one.topic())) {
      return false;
    }
    underWay.put(one.topic(), one);
    digests.put(one.topic(), RetainedDigests.UNKNOWN);
    return true;
  }

  @SuppressWarnings("ReferenceEquality") // a redelivery is another attempt
  private synchronized void ended(Incoming one, boolean answered) {
    if (underWay.get(one.topic()) != one) {
      return;
    }
    underWay.remove(one.topic());
    if (answered) {
      digests.put(one.topic(), RetainedDigests.of(one.message()));
      noteExpiry(one.topic(), one.message());
      if (leftOut.contains(one.topic()) && isConfirmed(one.topic())) {
        leftOut.remove(one.topic());
      }
    } else {
      difference(one.topic()).mayBeLost = true;
    }
  }

  private Difference difference(String topic) {
    return differences.computeIfAbsent(topic, key -> new Difference());
  }

  /** Sends through the given function from now on. It must {@link #track} the messages. */
  synchronized void connected(BiConsumer<String, Message> send) {
    remote = send;
    nextScanNanos = System.nanoTime();
  }

  synchronized void disconnected() {
    remote = null;
    interrupted = true;
    underWay.clear();
  }

  /** Does the work that is due, and returns the pause before the next call. */
  private Duration run() {
    compareSwept();
    scanIfDue();
    synchronized (this) {
      for (int i = Math.min(differences.size(), TOPICS_PER_RUN); i > 0 && remote != null; i--) {
        Map.Entry<String, Difference> next = differences.pollFirstEntry();
        if (!resolve(next.getKey(), next.getValue(), remote)) {
          differences.put(next.getKey(), next.getValue());
        }
      }
      if (System.nanoTime() - storedNanos >= IDLE_PAUSE.toNanos()) {
        storedNanos = System.nanoTime();
        digests.store(STORED_BYTES_PER_RUN);
      }
      return differences.isEmpty() ? IDLE_PAUSE : BUSY_PAUSE;
    }
  }

  /** A scan alone would take a value that expired before it crossed for an operator's removal. */
  private void compareSwept() {
    swept.forEach((topic, digest) -> {
      compare(topic, digest, true, true);
      swept.remove(topic, digest);
    });
  }

  private void scanIfDue() {
    synchronized (this) {
      if (System.nanoTime() - nextScanNanos < 0) {
        return;
      }
      nextScanNanos =
          System.nanoTime() + (remote == null ? DISCONNECTED_SCAN : CONNECTED_SCAN).toNanos();
    }
    scan();
  }

  private void scan() {
    boolean mayBeLost;
    List<String> known;
    synchronized (this) {
      mayBeLost = interrupted;
      interrupted = remote == null;
      known = digests.topics();
    }
    known.stream()
        .filter(topic -> !state.retained().containsKey(topic))
        .forEach(topic -> compare(topic, RetainedDigests.NONE, false, mayBeLost));
    state
        .retained()
        .forEach((topic, value) -> {
          if (isOutgoing(topic)) {
            compare(topic, RetainedDigests.of(value), hasExpired(value), mayBeLost);
          }
        });
  }

  private boolean hasExpired(@Nullable Message value) {
    return value != null && value.ttlMillis() > 0 && state.hasExpired(state.withTrueAge(value));
  }

  /** Returns whether the remote broker has the local value, or none in place of an expired one. */
  private boolean agrees(String topic, long digest, boolean expired) {
    long confirmed = confirmed(topic);
    return confirmed == digest || (expired && confirmed == RetainedDigests.NONE);
  }

  private synchronized void compare(String topic, long digest, boolean expired, boolean mayBeLost) {
    if (!agrees(topic, digest, expired)) {
      difference(topic).mayBeLost |= mayBeLost || expired;
      if (digests.get(topic) == RetainedDigests.NONE) {
        // The value's message may still cross, even if the message that clears it is lost.
        digests.put(topic, RetainedDigests.UNKNOWN);
      }
    }
  }

  /** Takes the next step, and returns whether the difference is resolved. */
  private boolean resolve(String topic, Difference difference, BiConsumer<String, Message> send) {
    Message value = state.retained().get(topic);
    long digest = RetainedDigests.of(value);
    boolean expired = hasExpired(value);
    if (underWay.containsKey(topic) || swept.containsKey(topic)) {
      return false;
    } else if (agrees(topic, digest, expired)) {
      return true;
    } else if (digest != difference.digest) {
      difference.digest = digest;
      difference.ends.clear();
      difference.passed = false;
      return false;
    } else if (!difference.passed) {
      difference.passed = groupsHavePassed(topic, difference);
      return false;
    }
    if (value != null && !expired) {
      send.accept(topic, state.withTrueAge(value));
    } else if (expired || difference.mayBeLost) {
      send.accept(topic, CLEARED);
    } else {
      digests.put(topic, RetainedDigests.NONE);
      leftOut.remove(topic);
    }
    return true;
  }

  private boolean groupsHavePassed(String topic, Difference difference) {
    boolean passed = true;
    try {
      for (SubscriptionStats group : describeStoring(topic).subscriptions()) {
        if (group.name().equals(options.group()) && options.out().contains(group.pattern())) {
          difference.mayBeLost |= group.dropped() > 0;
          passed &= !group.paused();
          for (Position at : group.positions()) {
            passed &=
                at.committed() >= difference.ends.computeIfAbsent(at.partition(), key -> at.end());
          }
        }
      }
    } catch (BlipException.TopicNotFound e) {
      // No message waits in a topic that is gone.
    }
    return passed;
  }

  /** Describes a name's own topic, or else the pattern topic in which a reader of it would be. */
  private TopicStats describeStoring(String name) {
    try {
      return local.topics().describe(name);
    } catch (BlipException.TopicNotFound e) {
      try (var probe = local.subscribe(name, SubscribeOptions.unnamed().withPrefetch(0))) {
        Position any = probe.positions().stream().findAny().orElseThrow(() -> e);
        return local.topics().describe(any.topic());
      }
    }
  }

  /** Stores everything that the next start needs. */
  void close() {
    scan();
    synchronized (this) {
      try {
        digests.store(Long.MAX_VALUE);
      } catch (BlipException e) {
        // The local broker is closed already, and has the digests of the last run.
      }
    }
  }
}
