package io.blipmq.core.subscription;

import io.blipmq.api.Message;
import io.blipmq.core.topic.Chunk;
import org.jspecify.annotations.Nullable;

/** Walks along a partition's chunks, and skips gaps. One thread. */
public final class ChunkWalker {
  public Chunk chunk;
  public long offset;

  public ChunkWalker(Chunk chunk, long offset) {
    this.chunk = chunk;
    this.offset = offset;
  }

  public void jump(Chunk to, long at) {
    chunk = to;
    offset = at;
  }

  /** Advances over gaps; returns whether the position is then before {@code end}. */
  public boolean before(long end) {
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
  public void toLast() {
    Chunk following = chunk.next();
    while (following != null && offset >= chunk.end()) {
      chunk = following;
      following = chunk.next();
    }
  }

  /** Returns the current message; null where a publish failed. */
  public @Nullable Message message() {
    return chunk.message(offset);
  }

  /** Returns the arrival number of the current message. */
  public long arrival() {
    return chunk.arrival(offset);
  }

  /** Returns when the current message's TTL ends; 0 for never. */
  public long deadlineNanos() {
    return chunk.deadline(offset);
  }
}
