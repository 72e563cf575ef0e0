package io.blipmq.core.topic.arrival;

/**
 * Bounds the memory-only messages that subscribers have got without a bookmark that covers them. A
 * gap is not certain if it may consist of such a message. Any thread.
 */
public class UnmarkedNumbers {
  /** The highest arrival number of such a message. */
  private long unmarked;

  /** The greatest distance from such a bookmark to its message. */
  private long lead;

  /** Notes a message that was delivered with a bookmark that reaches only {@code marked}. */
  public final synchronized void add(long number, long marked) {
    unmarked = Math.max(unmarked, number);
    lead = Math.max(lead, number - marked);
  }

  /** Returns whether {@link #add} may have been called with these numbers. */
  public final synchronized boolean mayHave(long number, long marked) {
    return number <= unmarked && number - marked <= lead;
  }

  public final void addTo(UnmarkedNumbers other) {
    long number;
    long marked;
    synchronized (this) {
      number = unmarked;
      marked = unmarked - lead;
    }
    other.add(number, marked);
  }
}
