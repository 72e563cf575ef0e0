package io.blipmq.gateway.mqtt;

import org.jspecify.annotations.Nullable;

/**
 * The latest routes of wide patterns, which all sessions with the same options share. Any thread:
 * routes are immutable, so a race only makes one twice.
 */
final class SharedRoutes {
  private static final int SLOTS = 1_024;

  /** Bounds the cache to about half a megabyte. */
  private static final int MAX_TOPIC_BYTES = 128;

  private final @Nullable Route[] slots = new Route[SLOTS];

  /** Returns a route with a sample's options, for a topic. */
  Route like(Route sample, String topic, boolean mayRead) {
    int slot = Math.floorMod(topic.hashCode(), SLOTS);
    Route route = slots[slot];
    if (route == null || !route.isLike(sample, topic, mayRead)) {
      route = sample.to(topic, mayRead);
      if (route.utf8().length <= MAX_TOPIC_BYTES && route.identifiers().length <= 1) {
        slots[slot] = route;
      }
    }
    return route;
  }
}
