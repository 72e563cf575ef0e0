package io.blipmq.core.topic;

import io.blipmq.api.Retention;
import io.blipmq.api.WhenFull;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * Whether a partition has room for more: what its topic may hold, and how far behind the readers
 * are that hold publishers back. Guarded by the partition's lock.
 *
 * <p>In a topic that holds publishers back when it is full, what counts is what lies between the
 * reader that is furthest behind and the end; without a reader, what the last one had read does not
 * count. So the retention evicts nothing that someone has still to read: as long as everything is
 * admitted here, {@code next - retention} is not beyond that reader.
 *
 * <p>It goes by the readers' positions, not by what they have settled: that is behind the
 * subscription's lock, which a partition must not take. Credit bounds the difference.
 */
final class Backpressure {
  private final BrokerTopic topic;
  private final ChunkChain chain;
  private final History history;
  private final List<PartitionReader> readers;
  private boolean limited;

  /** Offsets below may be given out without asking the readers that hold publishers back. */
  private long roomBelow;

  /** What the last reader had read when it left, and the bytes of that. */
  private long consumed;

  private long consumedBytes;

  Backpressure(
      BrokerTopic topic, ChunkChain chain, History history, List<PartitionReader> readers) {
    this.topic = topic;
    this.chain = chain;
    this.history = history;
    this.readers = readers;
    this.limited = topicHoldsBack();
  }

  /** Whether anything holds publishers back, or ever did. */
  boolean isLimited() {
    return limited;
  }

  private boolean topicHoldsBack() {
    return topic.options().whenFull() != WhenFull.EVICT_OLDEST;
  }

  /** Whether publishers wait for room in the topic, or are refused. */
  boolean publishersWait() {
    return topic.options().whenFull() == WhenFull.BLOCK;
  }

  /** Whether there is room for so many for sure, without asking anybody. */
  boolean isThere(int messages) {
    return chain.next() + messages <= roomBelow && !topicHoldsBack();
  }

  /** Whether so much is more than the topic ever has room for. */
  boolean neverFits(int messages, long bytes) {
    Retention most = topic.retention();
    return topicHoldsBack()
        && ((most.messages() > 0 && messages > most.messages())
            || (most.bytes() > 0 && bytes > most.bytes()));
  }

  /** Whether the topic may hold so much more. */
  boolean inTopic(int messages, long bytes, long visible) {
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
    PartitionReader last = last();
    long floor = Math.max(last == null ? consumed : last.position(), history.firstKept());
    Retention most = topic.retention();
    return (most.messages() == 0 || chain.next() - floor + messages <= most.messages())
        && (most.bytes() == 0 || chain.bytes() - bytesBefore(last) + bytes <= most.bytes());
  }

  /** The reader that is furthest behind; null if there is none. */
  @Nullable PartitionReader last() {
    PartitionReader last = null;
    for (PartitionReader reader : readers) {
      if (last == null || reader.position() < last.position()) {
        last = reader;
      }
    }
    return last;
  }

  private long bytesBefore(@Nullable PartitionReader last) {
    return Math.max(history.bytesBeforeKept(), last == null ? consumedBytes : bytesRead(last));
  }

  /** Bytes of what lies before a reader, or a little less where that is in the log. */
  private long bytesRead(PartitionReader reader) {
    long position = reader.position();
    Chunk chunk = reader.chunk();
    return chunk == null ? history.bytesBefore(position) : chunk.bytesAt(position);
  }

  /**
   * The reader that has no room for so many messages, or null; then they and those that fit behind
   * them need not ask again, so that publishers seldom read what readers write.
   *
   * @param unit whether a reader that has read everything takes more than it has room for, because
   *     the messages would never fit
   */
  @Nullable PartitionReader fullReader(int messages, boolean unit) {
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

  /** The limits of readers have changed; what is there now holds publishers back if so. */
  void changed(boolean limits) {
    limited |= limits;
    roomBelow = 0;
  }

  /** The topic's retention has changed. */
  void retentionChanged() {
    limited |= topicHoldsBack();
  }

  /** A reader is about to leave. */
  void leaves(PartitionReader reader) {
    if (readers.size() == 1 && readers.contains(reader)) {
      consumed = reader.position();
      consumedBytes = bytesRead(reader);
    }
  }
}
