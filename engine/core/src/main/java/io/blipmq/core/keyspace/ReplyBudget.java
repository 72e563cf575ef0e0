package io.blipmq.core.keyspace;

/** The memory that is left for the entries of one reply. One thread at a time. */
public final class ReplyBudget {
  private final long maxBytes;
  private long bytes;

  public ReplyBudget(long maxBytes) {
    this.maxBytes = maxBytes;
  }

  /** Whether no further entry may be added; the last one may exceed the limit. */
  public boolean isFull() {
    return bytes >= maxBytes;
  }

  /** Adds an entry unless the budget is full; returns whether it has. */
  public boolean tryAdd(long entryBytes) {
    boolean fits = !isFull();
    bytes += fits ? entryBytes : 0;
    return fits;
  }

  void add(long entryBytes) {
    bytes += entryBytes;
  }
}
