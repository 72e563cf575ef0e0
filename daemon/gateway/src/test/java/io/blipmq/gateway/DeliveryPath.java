package io.blipmq.gateway;

import io.blipmq.core.port.TailLimits;

/** The two ways in which the engine serves a pattern, here for any number of topics. */
enum DeliveryPath {
  CURSORS,
  SHARED_TAIL;

  TailLimits limits() {
    return this == CURSORS ? TailLimits.OFF : new TailLimits(0, Long.MAX_VALUE);
  }
}
