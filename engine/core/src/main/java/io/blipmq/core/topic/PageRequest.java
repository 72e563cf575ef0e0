package io.blipmq.core.topic;

import io.blipmq.core.port.LogPage;

/**
 * Asks {@link LogReads} for a page of a partition.
 *
 * @param to the offset after the last one
 * @param place the log position that the previous page returned; 0 for none
 * @param maxBytes the page ends with the message that reaches this much memory
 * @param shared whether other cursors are likely to need the same page. Scattered reads would only
 *     displace the pages of a crowd.
 */
public record PageRequest(
    Partition partition, long from, long to, long place, int maxBytes, boolean shared) {

  /** Asks for the message at an offset. */
  public static PageRequest one(Partition partition, long offset) {
    return new PageRequest(partition, offset, offset + 1, 0, 1, false);
  }

  /** Returns the part of a page that answers this request. The page must cover the first offset. */
  LogPage partOf(LogPage page) {
    return page.slice(from, to, place, maxBytes);
  }
}
