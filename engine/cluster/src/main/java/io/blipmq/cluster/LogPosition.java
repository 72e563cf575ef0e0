package io.blipmq.cluster;

/**
 * The position of an entry in the Raft log.
 *
 * @param term the term of the leader that proposed it, from 1
 * @param index its number, from 1
 */
public record LogPosition(long term, long index) {
  /** Before the first entry. */
  public static final LogPosition NONE = new LogPosition(0, 0);
}
