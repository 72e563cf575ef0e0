package io.blipmq.core.embedded;

import io.blipmq.api.Message;
import io.blipmq.api.OverflowPolicy;
import io.blipmq.api.QoS;
import io.blipmq.api.SubscribeOptions;
import io.blipmq.api.internal.LibraryThreads;
import io.blipmq.api.internal.Plural;
import io.blipmq.core.Broker;
import io.blipmq.core.delivery.ConsumerState;
import io.blipmq.core.delivery.Subscription;
import io.blipmq.core.topic.memory.Share;
import java.util.Collections;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.WeakHashMap;
import java.util.concurrent.locks.LockSupport;
import org.jspecify.annotations.Nullable;

/**
 * Slows a program's publishers down to its readers, if no journal can take their backlog. Any
 * thread.
 *
 * <p>Such a reader skips no QoS 1 message. A publisher waits while the reader is beyond its
 * <i>allowance</i>, at first its capacity, but only while the reader moves. After a second without
 * movement, the allowance doubles, so a reader that depends on the publisher cannot deadlock it.
 * The memory limit ends that growth.
 *
 * <p>No message depends on these counts, so they are estimates, and races on them are harmless. A
 * publish looks at the readers only by chance, in proportion to its size: a fixed stride could
 * always miss one of two alternating topics. A reader's lag is measured only when the publishes
 * since the last measurement may have used up its allowance.
 */
final class SlowReaders {
  private static final int SAMPLE_BYTES = 16 << 10;
  private static final long POLL_NANOS = 1_000_000;
  private static final long STANDSTILL_NANOS = 1_000_000_000;

  /** A reader that makes room for fewer messages in one poll would cause long waits in bursts. */
  private static final int SLOW_MESSAGES = 64;

  private static final int EXACT_PUBLISHES = 1_024;

  private final Broker broker;
  private final boolean enabled;
  private final Map<Subscription, Reader> readers =
      Collections.synchronizedMap(new WeakHashMap<>());

  /** How many more publishes all look at their readers, after a wait for a slow one. */
  private volatile int exactPublishes;

  /** The pace of one subscription. */
  static final class Reader {
    private volatile boolean moved;

    /** How many messages may be published before the lag is measured again. */
    private volatile long credit;

    /** How far the allowance has grown beyond the capacity. */
    private volatile long extra;

    /** Notes that a consumer has taken a message. */
    void moved() {
      if (!moved) {
        moved = true;
      }
    }
  }

  /** With {@code ofProgram} false, it leaves all subscriptions to the broker's own policy. */
  SlowReaders(Broker broker, boolean ofProgram) {
    this.broker = broker;
    this.enabled = ofProgram && !broker.journaled();
  }

  /** Notes a new consumer; returns null if its subscription has a policy that somebody chose. */
  @Nullable Reader joined(ConsumerState consumer, SubscribeOptions options) {
    Subscription subscription = consumer.subscription();
    if (enabled && consumer.isAlone()) {
      boolean chosen =
          options.overflow().isPresent()
              || subscription.settings().overflow() != OverflowPolicy.DROP_OLDEST
              || broker
                  .findTopic(subscription.pattern())
                  .or(() -> broker.findPatternOf(subscription.pattern()))
                  .flatMap(topic -> topic.options().overflow())
                  .isPresent();
      subscription.keepQos1(!chosen && options.qos() == QoS.AT_LEAST_ONCE);
    }
    return subscription.keepsQos1()
        ? readers.computeIfAbsent(subscription, absent -> new Reader())
        : null;
  }

  /** Waits, up to a deadline, for the readers of a topic that are too far behind. */
  void await(String topic, Message message, long deadlineNanos) throws InterruptedException {
    if (!enabled || message.qos() != QoS.AT_LEAST_ONCE) {
      return;
    }
    int bytes = message.memoryBytes();
    int exact = exactPublishes;
    if (exact > 0) {
      exactPublishes = exact - 1;
      check(topic, bytes, 1, deadlineNanos);
    } else if (broker.environment().random().nextInt(SAMPLE_BYTES) < bytes) {
      check(topic, bytes, Math.max(1, SAMPLE_BYTES / bytes), deadlineNanos);
    }
  }

  /** Counts a sample that stands for this many messages. */
  private void check(String topic, int bytes, int messages, long deadlineNanos)
      throws InterruptedException {
    if (LibraryThreads.isBrokerThread()) {
      return;
    }
    long beganNanos = nanos();
    long fitting = Math.max(1, broker.budget().bytes(Share.BUS_BACKLOG) / bytes);
    for (Subscription subscription : broker.readers(topic)) {
      Reader reader = subscription.keepsQos1() ? readers.get(subscription) : null;
      if (reader != null) {
        long base = Math.min(subscription.settings().capacity(), fitting);
        reader.credit = Math.min(reader.credit, base + reader.extra) - messages;
        if (reader.credit <= 0) {
          awaitRoom(subscription, reader, base, deadlineNanos - (nanos() - beganNanos));
        }
      }
    }
  }

  private void awaitRoom(Subscription subscription, Reader reader, long base, long maxNanos)
      throws InterruptedException {
    long lag = subscription.lag();
    if (lag < base) {
      reader.extra = 0;
    }
    long beganNanos = nanos();
    long movedNanos = beganNanos;
    boolean waited = false;
    for (long now = beganNanos; lag >= base + reader.extra && now - beganNanos < maxNanos; ) {
      if (now - movedNanos >= STANDSTILL_NANOS || !subscription.hasConsumers()) {
        reader.extra = 2 * lag - base;
        reader.credit = lag;
        return;
      }
      reader.moved = false;
      LockSupport.parkNanos(POLL_NANOS);
      if (Thread.interrupted()) {
        throw new InterruptedException("interrupted while waiting for " + name(subscription));
      }
      long before = lag;
      lag = subscription.lag();
      // The polls count as time too, because a test's clock may stand still.
      now = Math.max(nanos(), now + POLL_NANOS);
      movedNanos = reader.moved || lag < before ? now : movedNanos;
      waited = true;
    }
    long room = Math.max(0, base + reader.extra - lag);
    reader.credit = room;
    if (waited) {
      // A reader that moves again works its grown allowance off.
      reader.extra = Math.max(0, reader.extra - room);
      exactPublishes = room < SLOW_MESSAGES ? EXACT_PUBLISHES : 0;
    }
  }

  /** Adds the reader with the longest backlog to a refusal, if memory is nearly full. */
  String explain(String refusal) {
    if (!enabled || broker.budget().usedBytes() < broker.budget().limitBytes() / 2) {
      return refusal;
    }
    List<Subscription> all;
    synchronized (readers) {
      all = List.copyOf(readers.keySet());
    }
    return all.stream()
        .map(subscription -> Map.entry(subscription, subscription.lag()))
        .filter(lag -> lag.getValue() > 0)
        .max(Comparator.comparingLong(Map.Entry::getValue))
        .map(lag ->
            "%s has %s left to read; %s"
                .formatted(name(lag.getKey()), Plural.of(lag.getValue(), "message"), refusal))
        .orElse(refusal);
  }

  private long nanos() {
    return broker.environment().nanos().getAsLong();
  }

  private static String name(Subscription subscription) {
    return (subscription.named() ? "group " + subscription.name() : "a subscriber")
        + " of "
        + subscription.pattern();
  }
}
