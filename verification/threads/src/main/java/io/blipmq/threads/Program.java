package io.blipmq.threads;

import io.blipmq.api.OverflowPolicy;
import io.blipmq.api.QoS;
import java.util.List;

/** An application that publishes to one topic and consumes it. Immutable. */
record Program(Route route, List<Style> readers, Behavior behavior, Load load, List<Upset> upsets) {
  private static final int DEFAULT_RETRIES = 3;

  /** How messages reach the consumer. */
  record Route(boolean remote, QoS qos, boolean grouped) {}

  /** How one reader takes messages from the consumer. */
  record Style(Way way, boolean typed, Pool pool, int concurrency) {}

  /** What is published; a capacity or prefetch of 0 stands for one that is never reached. */
  record Load(
      List<Send> publishers,
      int each,
      int keys,
      int capacity,
      OverflowPolicy policy,
      int prefetch) {
    int total() {
      return publishers.size() * each;
    }
  }

  enum Way {
    RECEIVE,
    BATCH,
    MATCHING,
    STREAM,
    FUTURE,
    CANCELED_FUTURE,
    CALLBACK,
    FLOW,
    LISTEN,
    ON_MESSAGE,
    SUBSCRIBE,
    SPRING;

    boolean ownsConsumer() {
      return this == SUBSCRIBE || this == SPRING;
    }

    boolean returnsListening() {
      return isListener() && this != SPRING;
    }

    boolean isListener() {
      return this == LISTEN || this == ON_MESSAGE || ownsConsumer();
    }
  }

  /** What the handler does. */
  enum Behavior {
    RETURNS,
    THROWS,
    BLOCKS,
    INTERRUPTS,
    PUBLISHES,
    DRAINS,
    CLOSES_READER,
    CLOSES_CONSUMER,
    UNSUBSCRIBES;

    boolean endsConsumer() {
      return this == CLOSES_CONSUMER || this == UNSUBSCRIBES;
    }
  }

  enum Send {
    BLOCKING,
    BY_NAME,
    ASYNC,
    BATCH,
    REQUEST,
    REQUEST_ONCE,
    REQUEST_ASYNC;

    boolean isRequest() {
      return this == REQUEST || this == REQUEST_ONCE || this == REQUEST_ASYNC;
    }
  }

  /** What another thread does while messages flow. */
  enum Upset {
    REPLACE_READER,
    CUT,
    DRAIN
  }

  boolean isReliable() {
    return route.qos() == QoS.AT_LEAST_ONCE;
  }

  boolean uses(Way way) {
    return readers.stream().anyMatch(style -> style.way() == way);
  }

  boolean cuts() {
    return upsets.contains(Upset.CUT);
  }

  boolean overflows() {
    return load.capacity() > 0 && !load.policy().holdsPublishersBack();
  }

  boolean breaksExecutor() {
    return readers.stream().anyMatch(style -> style.pool().breaks());
  }

  /**
   * Returns whether this program must run alone. It closes a listener on the executor's thread, and
   * before the first call, {@code close} waits there while any pool in the JVM has a busy worker.
   */
  boolean dependsOnOtherPools() {
    return readers.getFirst().way() == Way.LISTEN && readers.getFirst().pool() == Pool.SINGLE;
  }

  /** A failed Flow subscriber and a dropped task keep their messages until the consumer closes. */
  boolean replacesConsumer() {
    return behavior.endsConsumer()
        || (uses(Way.SUBSCRIBE) && behavior == Behavior.CLOSES_READER)
        || (breaksExecutor() && (uses(Way.FLOW) || readers.getFirst().pool() == Pool.STOPPED));
  }

  /** Returns whether messages may vanish that the broker does not count as dropped. */
  boolean mayLoseUncounted() {
    return (replacesConsumer() && !(route.grouped() && isReliable()))
        || (!isReliable() && (cuts() || breaksExecutor()))
        || (cuts() && overflows() && !route.grouped());
  }

  /** A gap comes ahead of a backlog that drops new messages, and of messages that did not match. */
  boolean reportsGapsEarly() {
    return load.policy() == OverflowPolicy.DROP_NEW || uses(Way.MATCHING);
  }

  boolean promisesGaps() {
    return !route.grouped() && !replacesConsumer() && !breaksExecutor();
  }

  /** Returns whether one reader at a time has the messages. A canceled reader may get one more. */
  boolean promisesOrder() {
    boolean replaced = behavior == Behavior.CLOSES_READER || upsets.contains(Upset.REPLACE_READER);
    return readers.size() == 1
        && !replacesConsumer()
        && !breaksExecutor()
        && !(replaced && uses(Way.FLOW));
  }

  boolean isSerial() {
    return promisesOrder() && readers.getFirst().concurrency() == 1;
  }

  boolean promisesOrderThroughRetries() {
    return promisesOrder() && !isSerial() && route.grouped() && !cuts();
  }

  /** Returns whether a handled message may come again, as a failed message's successors do. */
  boolean mayRepeat() {
    boolean fails = behavior == Behavior.THROWS || behavior == Behavior.INTERRUPTS;
    boolean oneListener = readers.size() == 1 && readers.getFirst().way().isListener();
    return isReliable()
        && (cuts()
            || replacesConsumer()
            || (route.grouped() && load.keys() > 0 && fails && !oneListener));
  }

  /** Returns whether one message fails every time, and must become a dead letter. */
  boolean hasPoison() {
    return behavior == Behavior.THROWS && !cuts() && !overflows() && !breaksExecutor();
  }

  /** Cuts and closed consumers use up attempts too. */
  int maxRetries() {
    if (uses(Way.SUBSCRIBE)) {
      return DEFAULT_RETRIES;
    }
    return hasPoison() ? 2 : 100;
  }
}
