package io.blipmq.journal.segment;

import io.blipmq.api.internal.BrokerTables;
import io.blipmq.core.port.LogRecord;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * The records that have defined topics and groups, or revoked API keys, since the last checkpoint.
 * The log has each of them only once. Messages mean nothing without the former, and losing a
 * revocation would let a key in again. Immutable; {@link DefinitionCopy} stores them.
 */
public final class Definitions {
  public static final Definitions NONE = new Definitions(null, null, 0);

  /** Records beyond this size have no copy until the next checkpoint repeats them. */
  static final int MAX_BYTES = 128 << 10;

  /** Revocations have room of their own, so that many new topics cannot crowd them out. */
  private static final int MAX_BYTES_WITH_REVOCATIONS = 4 * MAX_BYTES;

  /** A record, and its id in the log. */
  public record Entry(long id, LogRecord record) {}

  private final @Nullable Definitions earlier;
  private final @Nullable Entry last;
  private final long bytes;

  private Definitions(@Nullable Definitions earlier, @Nullable Entry last, long bytes) {
    this.earlier = earlier;
    this.last = last;
    this.bytes = bytes;
  }

  /** Returns these definitions followed by a record, if it is one. */
  Definitions with(LogRecord record, long id, long recordBytes) {
    boolean defines =
        record instanceof LogRecord.TopicCreated
            || record instanceof LogRecord.TopicAltered
            || record instanceof LogRecord.TopicPurged
            || record instanceof LogRecord.TopicDeleted
            || record instanceof LogRecord.SubscriptionOpened
            || record instanceof LogRecord.SubscriptionAltered
            || record instanceof LogRecord.SubscriptionPaused
            || record instanceof LogRecord.SubscriptionClosed
            || record instanceof LogRecord.MessageFilterChanged
            || record instanceof LogRecord.FilterAdded
            || record instanceof LogRecord.FilterRemoved;
    boolean revokes =
        record instanceof LogRecord.TableRemoved removal
            && removal.table().equals(BrokerTables.API_KEYS);
    return (defines && bytes < MAX_BYTES) || (revokes && bytes < MAX_BYTES_WITH_REVOCATIONS)
        ? new Definitions(this, new Entry(id, record), bytes + recordBytes)
        : this;
  }

  /** Returns the records in the order of the log. */
  public List<Entry> entries() {
    List<Entry> entries = new ArrayList<>();
    for (Definitions at = this; at != null && at.last != null; at = at.earlier) {
      entries.add(at.last);
    }
    return entries.reversed();
  }
}
