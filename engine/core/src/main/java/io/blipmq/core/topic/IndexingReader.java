package io.blipmq.core.topic;

import io.blipmq.api.Message;
import io.blipmq.core.topic.arrival.ArrivalClock;

/**
 * A reader that indexes each publication as it is stored, on behalf of many subscriptions. The
 * partition calls these methods, {@link #needs} and {@link #isCaughtUp} under its lock, so they may
 * take only the {@link ArrivalClock#indexLock}. It calls {@link #wake} after every append.
 */
public abstract class IndexingReader extends PartitionReader {
  /** Whether the topic has a retention of its own. The partition sets it. */
  protected volatile boolean hasRetention;

  /** Called once, with the offset of the first publication that it will be told of. */
  protected abstract void begin(long offset);

  /**
   * Called under the index lock, before the messages are put into {@code chunk} or its successors.
   */
  protected abstract void stored(
      Chunk chunk, long offset, Message first, int count, long arrival, boolean journaled);

  /** Called when the journal has a publication, before its publisher is told. */
  protected abstract void confirmed(long arrival);

  /** Called when the journal has refused a publication. The next one gets {@code nextOffset}. */
  protected abstract void refused(long arrival, long nextOffset);

  /** See {@link PartitionPrefetch}. Any thread. */
  protected abstract long prefetch();

  /** Returns the index, which it shares with the readers of other partitions. */
  public abstract Object index();

  @Override
  protected final long publisherLimit() {
    return Long.MAX_VALUE;
  }

  @Override
  protected final boolean publishersWait() {
    return false;
  }
}
