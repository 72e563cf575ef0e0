package io.blipmq.gateway.redis.stream;

/** The memory that is left for the entries of one reply. One thread at a time. */
final class ReplyBudget {
  private final long maxBytes;
  private long bytes;

  ReplyBudget(long maxBytes) {
    this.maxBytes = maxBytes;
  }

  /** Whether no further entry may be added; the last one may exceed the limit. */
  boolean isFull() {
    return bytes >= maxBytes;
  }

  void add(long entryBytes) {
    bytes += entryBytes;
  }
}
