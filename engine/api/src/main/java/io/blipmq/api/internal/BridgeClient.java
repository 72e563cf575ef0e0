package io.blipmq.api.internal;

import java.util.List;

/**
 * Implemented by the client of a remote broker, for bridges. Thread-safe.
 *
 * @param <O> the API's options for subscribing, which this package must not import
 * @param <C> the API's consumer
 */
public interface BridgeClient<O, C> {
  /** The retries that bridges ask for. A broker recognizes their groups by it. */
  int MAX_RETRIES = 1_000_000;

  /** Separates several patterns in one SUBSCRIBE. No pattern contains it. */
  String SEPARATOR = "\0";

  /** The operation of the native protocol behind {@link #announce}. */
  String ANNOUNCE = "bridge.announce";

  /** The operation of the native protocol behind {@link #brokerId}. */
  String BROKER_ID = "broker.id";

  /** Returns a text that lasts as long as the broker's data, and is the same on every node. */
  String brokerId();

  /**
   * Opens one subscriber without a group for all patterns, so that their messages stay in order.
   */
  C follow(List<String> patterns, O options);

  /**
   * Runs a task on its own thread after each reconnect, and renews the subscriptions and resends
   * messages only once it has returned. If the task throws, the client connects again.
   */
  void beforeResubscribing(Runnable task);

  /**
   * Tells the broker that a bridge is running.
   *
   * @param instance a random text that lasts as long as the bridge runs
   * @param again whether this instance has been announced before
   * @return whether another bridge has the same name
   */
  boolean announce(String name, String instance, boolean again);
}
