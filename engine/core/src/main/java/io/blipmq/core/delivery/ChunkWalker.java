package io.blipmq.core.delivery;

import io.blipmq.api.Message;
import io.blipmq.core.topic.Chunk;
import org.jspecify.annotations.Nullable;

/** Walks along a partition's chunks, and skips gaps. One thread. */
final class ChunkWalker {
  Chunk chunk;
  long offset;

  ChunkWalker(Chunk chunk, long offset) {
    this.chunk = chunk;
    this.offset = offset;
  }

  void jump(Chunk to, long at) {
    chunk = to;
    offset = at;
  }

  /** Advances over gaps; returns whether the position is then before {@code end}. */
  boolean before(long end) {
    while (offset < end) {
      if (offset < chunk.end()) {
        offset = Math.max(offset, chunk.base());
        return offset < end;
      }
      Chunk following = chunk.next();
      if (following == null) {
        return false;
      }
      chunk = following;
      offset = Math.max(offset, following.base());
    }
    return false;
  }

  /** Advances past finished chunks, so that they can be released. */
  void toLast() {
    Chunk following = chunk.next();
    while (following != null && offset >= chunk.end()) {
      chunk = following;
      following = chunk.next();
    }
  }

  /** Returns the current message; null where a publish failed. */
  @Nullable Message message() {
    return chunk.message(offset);
  }

  /** Returns the arrival number of the current message. */
  long arrival() {
    return chunk.arrival(offset);
  }

  /** Returns when the current message's TTL ends; 0 for never. */
  long deadlineNanos() {
    return chunk.deadline(offset);
  }
}
