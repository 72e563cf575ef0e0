package io.blipmq.core.keyspace;

import io.blipmq.api.BlipException;
import io.blipmq.api.Message;
import io.blipmq.core.Broker;
import io.blipmq.core.access.GroupAccess;
import io.blipmq.core.topic.table.Table;

/**
 * Records how far a group has delivered to Redis clients. After a restart, XACK settles entries
 * below that offset, and leaves those that nobody can have received. Guarded by the group's lock.
 *
 * <p>Reads do not wait for the record. If a crash loses it, the entry is only delivered again.
 */
final class DeliveredMark {
  /** Rows as in {@link CreatedGroups#TABLE}, with the offset in a header. */
  static final String TABLE = "redis/delivered";

  private static final String END = "end";

  private final Table table;
  private final GroupAccess group;
  private final String key;
  private long end;
  private long endBeforeRestart;

  /** A Redis group without a row is from an older release, and may have delivered every entry. */
  DeliveredMark(Broker broker, GroupAccess group, long streamEnd) {
    this.table = broker.table(TABLE);
    this.group = group;
    this.key = Long.toString(group.id());
    Message row = table.get(key);
    if (row != null) {
      end = Math.min(streamEnd, Long.parseLong(row.headers().get(END).orElseThrow()));
    } else if (CreatedGroups.isRemembered(broker, group)) {
      store(streamEnd);
    }
    endBeforeRestart = end;
  }

  boolean coversBeforeRestart(long offset) {
    return offset < endBeforeRestart;
  }

  void raise(long deliveredEnd) {
    if (deliveredEnd > end) {
      store(deliveredEnd);
    }
  }

  /** Notes that the group has no delivered entries that are unsettled. */
  void reset() {
    endBeforeRestart = 0;
    store(0);
  }

  private void store(long offset) {
    end = offset;
    try {
      table.put(
          key, CreatedGroups.row(group).header(END, Long.toString(offset)).build(), Table.NOBODY);
    } catch (BlipException.QueueFull e) {
      // Reading frees memory, so the read must succeed. The next one stores the mark.
    }
  }
}
