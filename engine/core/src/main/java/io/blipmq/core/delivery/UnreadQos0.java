package io.blipmq.core.delivery;

import io.blipmq.api.Message;
import io.blipmq.core.delivery.tail.TailEntry;
import io.blipmq.core.topic.Chunk;
import io.blipmq.core.topic.Partition;
import io.blipmq.core.topic.memory.MemoryPressure;
import java.util.Collection;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/**
 * The few QoS 0 messages of a partition that wait for absent or stalled readers, and so keep its
 * topic from being deleted. Requires the registry lock, which keeps an absent reader from
 * returning.
 *
 * @param readers all subscriptions that read the partition
 * @param stalled whether a reader that has consumers is so far behind that it counts as absent
 */
public record UnreadQos0(
    Partition partition, Collection<Subscription> readers, Predicate<Subscription> stalled) {
  /** A longer backlog is worth more than the memory of its topic. */
  private static final int MAX_MESSAGES = 64;

  /** Returns whether there are such messages, and no other message is unsettled. */
  public boolean isAllThatWaits() {
    boolean any = false;
    for (Subscription reader : readers) {
      if (reader.lock.call(() -> mayDrop(reader))) {
        any = true;
      } else if (!reader.lock.call(() -> isCaughtUp(reader))) {
        return false;
      }
    }
    return any;
  }

  /** Returns whether all readers that would lose messages are among these. */
  public boolean waitOnlyFor(Collection<Subscription> some) {
    return readers.stream()
        .allMatch(reader -> some.contains(reader) || !reader.lock.call(() -> mayDrop(reader)));
  }

  /** Drops the messages, and counts them as dropped for lack of memory. */
  public void drop() {
    for (Subscription reader : readers) {
      reader.lock.run(() -> {
        if (mayDrop(reader)) {
          reader.cursors.require(partition).visit(UnreadQos0::evict);
        }
      });
    }
  }

  private static void evict(Cursor cursor) {
    long end = cursor.partition.visible();
    for (long before = -1; before < cursor.position && cursor.position < end; ) {
      before = cursor.position;
      cursor.backlog().leaveMemory(MemoryPressure.OUT);
    }
    cursor.subscription.checkReady(cursor);
  }

  private boolean isCaughtUp(Subscription reader) {
    Cursor cursor = reader.cursors.of(partition);
    if (cursor != null) {
      return cursor.lag() == 0;
    }
    PairFigures figures = PairFigures.of(reader, partition, reader.services().millis());
    return figures == null || figures.position().lag() == 0;
  }

  private boolean mayDrop(Subscription reader) {
    if (reader.hasConsumers() ? !stalled.test(reader) : !reader.durable()) {
      return false;
    }
    Cursor cursor = reader.cursors.of(partition);
    if (cursor != null) {
      return !cursor.holdsPublishersBack()
          && hasOnlyQos0From(cursor.chunk, cursor.position)
          && (!cursor.isAwake() || cursor.taken().count() == 0);
    }
    TailMemberships.Pair pair = reader.pair(partition);
    if (pair == null || !pair.member().memberships.window.of(pair.id()).isEmpty()) {
      return false;
    }
    long position = pair.position();
    TailEntry first = pair.member().firstUnread(pair.source());
    return first != null && hasOnlyQos0From(first.chunk, position);
  }

  private boolean hasOnlyQos0From(@Nullable Chunk chunk, long position) {
    long end = partition.visible();
    if (chunk == null || position >= end || end - position > MAX_MESSAGES) {
      return false;
    }
    for (var ahead = new ChunkWalker(chunk, position); ahead.before(end); ahead.offset++) {
      Message message = ahead.message();
      if (message != null && !partition.droppable(message)) {
        return false;
      }
    }
    return true;
  }
}
