package io.blipmq.core.keyspace;

import io.blipmq.core.delivery.Lease;
import org.jspecify.annotations.Nullable;

/**
 * A row of a group's pending list, as it was when it was read.
 *
 * @param lease null once XDEL has settled the entry; Redis lists it until it is acknowledged
 */
record Pending(
    StreamId id, String owner, long deliveredMillis, long deliveries, @Nullable Lease lease) {
  long offset() {
    return id.sequence();
  }
}
