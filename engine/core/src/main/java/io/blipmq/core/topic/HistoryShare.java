package io.blipmq.core.topic;

import io.blipmq.api.WhenFull;
import io.blipmq.core.port.Blocking;

/**
 * Keeps a partition's history in memory within its share of the {@link HistoryBudget}, and decides
 * whether its messages go into the {@link HistoryRing}. Guarded by the partition's lock.
 *
 * <p>The share does not apply to messages that somebody relies on: those of a topic that has a
 * retention or holds publishers back, results that wait for a full journal, and without a journal,
 * fresh results and unread QoS 1 messages. Readers keep their backlogs, whatever the history loses.
 */
final class HistoryShare {
  /** The ring is for partitions that get at most this fraction of the published bytes. */
  private static final int MANY_PARTITIONS = 8;

  /** A partition with fewer messages does not pay for the entries of its {@link RingSlots}. */
  private static final int MIN_RING_MESSAGES = 16;

  /** The collector copies a history below this size quickly. */
  private static final int MIN_RING_BYTES = 2 << 20;

  private final Partition partition;
  private final ChunkChain chain;
  private final History history;

  /** The last report, and the bytes published until then, here and everywhere. */
  private long reportedBytes;

  private long demandBytes;
  private long ownBytes;
  private long allBytes;

  HistoryShare(Partition partition, ChunkChain chain, History history) {
    this.partition = partition;
    this.chain = chain;
    this.history = history;
  }

  /**
   * Shortens the history, and reports it.
   *
   * @param growing whether a publisher has just begun a chunk
   */
  void apply(boolean growing) {
    EngineServices services = partition.services();
    HistoryBudget budget = services.historyBudget();
    if (!isShared()) {
      chain.keepAsObjects();
      leave();
      return;
    }
    long appended = Math.max(0, chain.bytes() - ownBytes);
    long end = sharedEnd();
    long share = budget.shareBytes();
    if (growing || budget.isExceeded()) {
      shorten(end, growing ? share - Math.min(appended, share / 2) : share, growing);
    }
    long bytes = Math.max(0, end - history.head().bytesBefore);
    chain.limitChunkBytes(Math.min(share, Math.max(bytes, budget.equalShareBytes())) / 2);
    long demand = appended > 0 ? 2 * bytes : bytes;
    if (demand == demandBytes && bytes == reportedBytes && appended == 0) {
      return;
    }
    long all = budget.report(demandBytes, demand, bytes - reportedBytes, appended);
    if (appended > 0) {
      chain.useRing(suitsRing(appended, all - allBytes) ? services.historyRing() : null);
      allBytes = all;
    }
    reportedBytes = bytes;
    demandBytes = demand;
    ownBytes = chain.bytes();
  }

  private boolean isShared() {
    BrokerTopic topic = partition.topic();
    return !partition.isRemoved()
        && !history.exact()
        && topic.options().whenFull() == WhenFull.EVICT_OLDEST
        && !(partition.services().journaled()
            ? partition.services().unwritten().watches(topic)
            : topic.hasFreshResults());
  }

  /** Returns the partition's bytes before the first chunk that the share must not remove. */
  private long sharedEnd() {
    if (partition.services().journaled()) {
      return chain.bytes();
    }
    ReadMarks read = partition.eviction().currentMarks();
    for (Chunk chunk = history.head(); chunk != null; chunk = chunk.next) {
      if (chunk.loggable && !read.contains(chunk.base, Math.min(chunk.end, chain.next()))) {
        return chunk.bytesBefore;
      }
    }
    return chain.bytes();
  }

  /** The newest messages leave only while all histories together exceed the limit. */
  private void shorten(long end, long mostBytes, boolean growing) {
    boolean exceeded = partition.services().historyBudget().isExceeded();
    if (!growing && end == chain.bytes() && end - chain.tail().bytesBefore > mostBytes) {
      chain.divide();
      Blocking.reached(HistoryBudget.Path.EMPTIED_BEYOND_LIMIT);
    }
    Chunk first = history.head();
    long held = end - first.bytesBefore > mostBytes ? partition.heldInMemoryFrom() : -1;
    for (Chunk next = first.next;
        next != null
            && end - first.bytesBefore > mostBytes
            && next.bytesBefore <= end
            && next.base <= held
            && (exceeded || next != chain.tail());
        next = first.next) {
      first = next;
    }
    if (first != history.head()) {
      history.leaveMemoryBefore(first);
      Blocking.reached(HistoryBudget.Path.SHORTENED_TO_SHARE);
    }
  }

  /** The history of a lone busy partition dies young, so copying it would gain nothing. */
  private boolean suitsRing(long appended, long everywhere) {
    EngineServices services = partition.services();
    return services.historyRing().isEnabled()
        && chain.count() >= services.environment().limit(MIN_RING_MESSAGES)
        && everywhere >= appended * services.environment().limit(MANY_PARTITIONS)
        && services.historyBudget().usedBytes() >= services.environment().limit(MIN_RING_BYTES);
  }

  /** Takes back its report. */
  void leave() {
    if (demandBytes > 0) {
      partition.services().historyBudget().report(demandBytes, 0, -reportedBytes, 0);
    }
    reportedBytes = 0;
    demandBytes = 0;
    ownBytes = chain.bytes();
  }

  long reportedBytes() {
    return reportedBytes;
  }
}
