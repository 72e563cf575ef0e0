package io.blipmq.cluster;

import io.blipmq.core.port.LogSnapshot;
import java.util.function.LongConsumer;

/** Replaces this node's closed journal with another node's. One thread. */
interface JournalReceiver {
  /**
   * The terms of a copy.
   *
   * @param acceptsDamage whether damaged records are taken too
   * @param keepsOld whether the replaced files are set aside instead of deleted
   */
  record Terms(boolean acceptsDamage, boolean keepsOld) {}

  /**
   * Copies a snapshot, and reports the size of each piece.
   *
   * @return false if the copy was rejected for a damaged record; the old journal then remains
   * @throws io.blipmq.api.BlipException if either side fails; the old journal then remains
   */
  boolean receive(LogSnapshot source, Terms terms, LongConsumer copied);
}
