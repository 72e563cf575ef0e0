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

  /** Adds an entry unless the budget is full; returns whether it has. */
  boolean tryAdd(long entryBytes) {
    boolean fits = !isFull();
    bytes += fits ? entryBytes : 0;
    return fits;
  }

  void add(long entryBytes) {
    bytes += entryBytes;
  }
}
