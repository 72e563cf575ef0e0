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

  /** Returns a route with a sample's options, for the topic that has this cursor id. */
  Route like(Route sample, int cursorId, String topic, boolean mayRead) {
    Route route = slots[cursorId % SLOTS];
    if (route == null || !route.isLike(sample, topic, mayRead)) {
      route = sample.to(topic, mayRead);
      if (route.utf8().length <= MAX_TOPIC_BYTES && route.identifiers().length <= 1) {
        slots[cursorId % SLOTS] = route;
      }
    }
    return route;
  }
}
