package io.blipmq.core.keyspace;

import io.blipmq.api.Message;
import org.jspecify.annotations.Nullable;

/**
 * An entry of a stream.
 *
 * @param message null for a pending entry that has been deleted or trimmed
 */
public record Entry(StreamId id, @Nullable Message message) {

  long offset() {
    return id.sequence();
  }

  long memoryBytes() {
    return message == null ? 0 : message.memoryBytes();
  }
}
