package io.blipmq.core.topic;

import org.jspecify.annotations.Nullable;

/**
 * A reader's position in a partition. The chunk's messages stay readable even if it is cut off.
 *
 * @param chunk the chunk to read next; null if the offset has to be read from the log
 * @param notBeforeMillis the reader skips messages until one was created at or after this time
 */
public record ReadPosition(@Nullable Chunk chunk, long offset, long notBeforeMillis) {
  public ReadPosition {
    if (chunk != null) {
      chunk.lend();
    }
  }
}
