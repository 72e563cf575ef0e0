package io.blipmq.core.delivery;

import io.blipmq.api.QoS;
import io.blipmq.core.topic.Chunk;
import io.blipmq.core.topic.Partition;
import io.blipmq.core.topic.ReadPosition;
import java.util.List;

/**
 * Turns the messages that a session left unacknowledged into positions in the journal. Any thread.
 *
 * <p>The cursors forget these messages and go back to the first of them, which is where a restart
 * would put them. Either all cursors go back or none, so that the messages return in their order of
 * arrival. A group is left alone, because it would forget its attempts; its messages become
 * positions when they wait for a retry.
 */
public record OfflineSession(Subscription subscription) {
  /**
   * Evicts the messages, and returns their bytes; 0 for any other kind of subscription.
   *
   * @param mayLose whether unread QoS 0 messages, which are behind the others, may be lost
   */
  public long evict(boolean mayLose) {
    if (!subscription.durable() || !subscription.pattern().isEmpty()) {
      return 0;
    }
    return subscription.lock.call(() -> {
      long before = heldBytes();
      holders(mayLose).forEach(this::rewind);
      return before - heldBytes();
    });
  }

  private long heldBytes() {
    return subscription.admission.share.bytes();
  }

  /** Returns the cursors that hold messages; none unless all of them can go back. */
  private List<Cursor> holders(boolean mayLose) {
    if (heldBytes() == 0 || subscription.hasConsumers() || subscription.hasEnded()) {
      return List.of();
    }
    List<Cursor> holders =
        subscription.cursors.awake.all().stream().filter(one -> one.taken().count() > 0).toList();
    return holders.stream().allMatch(one -> isJournaled(one) && (mayLose || !hasUnreadQos0(one)))
        ? holders
        : List.of();
  }

  /** A message with a TTL stays, because it is sent again even after it has expired. */
  private static boolean isJournaled(Cursor cursor) {
    List<UnackedMessage> entries = cursor.taken().delivered();
    return entries.size() == cursor.taken().count()
        && entries.stream()
            .allMatch(one ->
                one.state == EntryState.PENDING
                    && one.message.qos() == QoS.AT_LEAST_ONCE
                    && one.message.ttlMillis() == 0
                    && one.offset >= cursor.partition().retentionFloor());
  }

  private static boolean hasUnreadQos0(Cursor cursor) {
    Partition partition = cursor.partition();
    Chunk chunk = cursor.chunk();
    return chunk != null
        && cursor.position() < partition.visible()
        && partition.droppable() > chunk.droppableBefore();
  }

  private void rewind(Cursor cursor) {
    long first = cursor.taken().firstOffset();
    cursor.partition().noteRead(cursor);
    cursor.takenAhead(cursor.position() - 1);
    cursor.taken().clear();
    ReadPosition place = cursor.partition().resume(first);
    cursor.backlog().moveTo(place);
    subscription.checkReady(cursor);
  }
}
