package io.blipmq.core.topic;

import io.blipmq.api.Retention;
import io.blipmq.api.WhenFull;
import io.blipmq.core.topic.memory.MemoryBudget;
import io.blipmq.core.topic.memory.MemoryPressure;
import io.blipmq.core.topic.memory.Share;
import java.util.List;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/**
 * Decides whether a partition has room for more messages, by its topic's retention and by the lag
 * of the readers that block publishers. Guarded by the partition's lock.
 *
 * <p>If a full topic blocks or refuses publishers, only the messages after the slowest reader count
 * against its limit; without readers, those after the position of the last one that left. So
 * retention never evicts an unread message: as long as every append is admitted here, {@code next -
 * retention} does not pass that reader.
 *
 * <p>A passive reader is never the slowest. While there is no other reader, the passive one that is
 * furthest ahead makes room.
 *
 * <p>It uses the readers' positions instead of their settlements, which are guarded by the
 * subscription's lock that a partition must not take. Credit bounds the difference.
 */
final class Backpressure {
  /** With this many readers, a publish looks for the slowest only if the topic seems full. */
  private static final int MANY_READERS = 8;

  private final BrokerTopic topic;
  private final ChunkChain chain;
  private final History history;
  private final PartitionMemory memory;
  private final List<PartitionReader> readers;
  private final @Nullable NameIndex names;
  private boolean limited;
  private boolean limitedByReader;

  /** The number of readers that are not passive. */
  private int activeReaders;

  /** Offsets below this one can be assigned without checking the readers that block publishers. */
  private long roomBelow;

  /** The position of the last reader when it left, and the bytes before that position. */
  private long consumed;

  private long consumedBytes;

  /** The like for the slowest reader when it was last looked for; -1 if that is outdated. */
  private long slowest = -1;

  private long slowestBytes;

  Backpressure(
      BrokerTopic topic,
      ChunkChain chain,
      History history,
      PartitionMemory memory,
      List<PartitionReader> readers,
      @Nullable NameIndex names) {
    this.topic = topic;
    this.names = names;
    this.chain = chain;
    this.history = history;
    this.memory = memory;
    this.readers = readers;
    this.limited = topicHoldsBack();
  }

  /** Whether the topic or any reader limits publishers, or ever did. */
  boolean isLimited() {
    return limited;
  }

  /** Whether the topic limits publishers now, or a reader ever did. */
  boolean mayHoldBack() {
    return topicHoldsBack() || limitedByReader;
  }

  boolean topicHoldsBack() {
    return topic.options().whenFull() != WhenFull.EVICT_OLDEST;
  }

  /** Whether publishers wait when the topic is full; otherwise they are refused. */
  boolean publishersWait() {
    return topic.options().whenFull() == WhenFull.BLOCK;
  }

  /** Whether the cached limit shows that this many messages fit. */
  boolean hasCachedRoom(int messages) {
    return chain.next() + messages <= roomBelow && !topicHoldsBack();
  }

  /** Whether a publication exceeds the topic's whole retention. */
  boolean neverFits(int messages, long bytes) {
    Retention most = topic.retention();
    return topicHoldsBack()
        && ((most.messages() > 0 && messages > most.messages())
            || (most.bytes() > 0 && bytes > most.bytes()));
  }

  /** Whether the topic's retention has room for a publication. */
  boolean fitsRetention(int messages, long bytes, long visible) {
    if (fits(messages, bytes)) {
      return true;
    }
    history.trim(visible, chain.bytes(), topic);
    return fits(messages, bytes);
  }

  private boolean fits(int messages, long bytes) {
    if (!topicHoldsBack()) {
      return true;
    }
    if (slowest >= 0 && readers.size() >= MANY_READERS && fitsAfterSlowest(messages, bytes)) {
      return true;
    }
    PartitionReader last = last();
    if (last == null) {
      readers.forEach(this::noteConsumed);
    }
    slowest = Math.max(last == null ? consumed : position(last), history.firstKept());
    slowestBytes = bytesBefore(last);
    if (last != null && topic.isPattern() && readers.stream().allMatch(Backpressure::skipsSome)) {
      long unclaimed = firstUnclaimed();
      if (unclaimed < slowest) {
        slowest = unclaimed;
        slowestBytes = Math.max(history.bytesBeforeKept(), history.bytesBefore(unclaimed));
      }
    }
    return fitsAfterSlowest(messages, bytes);
  }

  private static boolean skipsSome(PartitionReader reader) {
    return reader.isPassive() || reader.matches != null;
  }

  /** The readers of some names make no room at the cost of a name that none of them reads. */
  private long firstUnclaimed() {
    return Objects.requireNonNull(names).firstUnclaimed(Math.max(consumed, history.firstKept()));
  }

  private boolean fitsAfterSlowest(int messages, long bytes) {
    RetainedQuota values = topic.retained();
    long count = chain.next() - slowest + (values == null ? 0 : values.valuesPerPartition());
    long size = chain.bytes() - slowestBytes + (values == null ? 0 : values.bytesPerPartition());
    Retention most = topic.retention();
    return (most.messages() == 0 || count + messages <= most.messages())
        && (most.bytes() == 0 || size + bytes <= most.bytes());
  }

  /** Returns a reader's position, or the first offset after it that has one of its names. */
  private long position(PartitionReader reader) {
    NameMatches matches = reader.matches;
    return matches == null
        ? reader.position()
        : Math.min(chain.next(), matches.next(reader.position()));
  }

  private void noteConsumed(PartitionReader passive) {
    if (passive.matches == null && position(passive) > consumed) {
      consumed = position(passive);
      consumedBytes = bytesRead(passive);
    }
  }

  /** Keeps unread QoS 0 messages from holding journaled ones in memory. */
  void setQos0Aside(long visible, MemoryPressure pressure) {
    PartitionReader last = topicHoldsBack() ? last() : null;
    if (last != null) {
      memory.setAside(Math.min(visible, position(last)), visible, pressure);
    }
  }

  /**
   * Returns the offset from which the history must stay in memory, at most {@code visible}. A topic
   * that holds publishers back keeps its unread messages, and the log has none with QoS 0.
   */
  long heldInMemoryFrom(long visible, EngineServices services) {
    PartitionReader last = topicHoldsBack() ? last() : null;
    if (last == null || position(last) >= visible) {
      return visible;
    }
    long from = Math.max(position(last), memory.setAsideEnd());
    for (Chunk chunk = history.head();
        chunk != null && chunk.droppableBefore < chain.droppable();
        chunk = chunk.next) {
      if (mayHaveQos0(chunk) && hasUnexpiredQos0(chunk, from, services.nanos())) {
        return Math.min(visible, chunk.base);
      }
    }
    return visible;
  }

  /** A batch that spans several chunks is counted only in the last of them. */
  private static boolean mayHaveQos0(Chunk chunk) {
    Chunk next = chunk.next;
    return next == null
        || next.droppableBefore > chunk.droppableBefore
        || (chunk.end > chunk.base && chunk.isAtMostOnce(chunk.end - 1));
  }

  private boolean hasUnexpiredQos0(Chunk chunk, long from, long nowNanos) {
    long end = Math.min(chunk.end, chain.next());
    for (long offset = Math.max(from, chunk.base); offset < end; offset++) {
      long deadline = chunk.deadline(offset);
      if (chunk.isAtMostOnce(offset) && (deadline == 0 || nowNanos < deadline)) {
        return true;
      }
    }
    return false;
  }

  /** Returns whether a reader in this chunk would miss a message if it switched to the log. */
  boolean awaitsQos0(Chunk first, long position, long nowNanos) {
    for (Chunk chunk = first;
        chunk != null && chunk.droppableBefore < chain.droppable();
        chunk = chunk.next()) {
      if (hasUnexpiredQos0(chunk, position, nowNanos)) {
        return true;
      }
    }
    return false;
  }

  /**
   * Whether memory is nearly full, and more than a backlog's share of it holds unread messages that
   * cannot give way. The topic then counts as full, which leaves room for the others. {@link
   * SharedPages} do not count, because they are about to give way.
   */
  boolean crowdsOutOthers(EngineServices services, long visible) {
    MemoryBudget budget = services.budget();
    long mark = budget.bytes(Share.NEARLY_FULL);
    if (!topicHoldsBack()
        || budget.usedBytes() <= mark
        || budget.usedBytes() - services.reads().shared().usedBytes() <= mark) {
      return false;
    }
    long held = heldInMemoryFrom(visible, services);
    long inChain =
        held < visible
            ? chain.bytes() - Math.max(history.bytesBefore(held), bytesBefore(last()))
            : 0;
    return inChain + memory.setAsideBytes() > budget.backlogShareBytes();
  }

  /** The reader that is furthest behind, without the passive ones; null if there is none. */
  @Nullable PartitionReader last() {
    PartitionReader last = null;
    long least = Long.MAX_VALUE;
    for (PartitionReader reader : readers) {
      long position = reader.isPassive() ? Long.MAX_VALUE : position(reader);
      if (position < least) {
        last = reader;
        least = position;
      }
    }
    return last;
  }

  private long bytesBefore(@Nullable PartitionReader last) {
    return Math.max(history.bytesBeforeKept(), last == null ? consumedBytes : bytesRead(last));
  }

  /** The bytes before a reader's position; slightly less if that position is only in the log. */
  private long bytesRead(PartitionReader reader) {
    long position = position(reader);
    Chunk chunk = reader.chunk();
    return chunk == null || (topic.isPattern() && position > chunk.end)
        ? history.bytesBefore(position)
        : chunk.bytesAt(position);
  }

  /**
   * Returns a reader that has no room for this many messages, or null. If there is none, it caches
   * the limit, so that publishers rarely read the fields that readers write.
   *
   * @param unit whether a reader that has caught up accepts more than its capacity, because the
   *     messages would otherwise never fit
   */
  @Nullable PartitionReader fullReader(int messages, boolean unit) {
    if (readers.size() >= MANY_READERS && chain.next() + messages <= roomBelow) {
      return null;
    }
    long room = Long.MAX_VALUE;
    for (PartitionReader reader : readers) {
      long limit = reader.publisherLimit();
      long position = reader.position();
      long behind = chain.next() - position;
      if ((behind > 0 || !unit) && limit - behind < messages) {
        return reader;
      }
      room = limit == Long.MAX_VALUE ? room : Math.min(room, position + limit);
    }
    roomBelow = room;
    return null;
  }

  /**
   * Invalidates the cached limit; {@code limits} says whether the changed reader limits publishers.
   */
  void changed(boolean limits) {
    limited |= limits;
    limitedByReader |= limits;
    roomBelow = 0;
    slowest = -1;
  }

  void retentionChanged() {
    limited |= topicHoldsBack();
  }

  /** Notes that a reader has been added. */
  void joined(PartitionReader reader) {
    activeReaders += reader.isPassive() ? 0 : 1;
  }

  /** Notes that a reader has been removed, and remembers the position of the last one. */
  void left(PartitionReader reader) {
    activeReaders -= reader.isPassive() ? 0 : 1;
    if (activeReaders > 0) {
      return;
    }
    if (reader.isPassive()) {
      noteConsumed(reader);
    } else if (reader.matches != null && firstUnclaimed() < position(reader)) {
      consumed = firstUnclaimed();
      consumedBytes = history.bytesBefore(consumed);
    } else {
      consumed = position(reader);
      consumedBytes = bytesRead(reader);
    }
  }
}
