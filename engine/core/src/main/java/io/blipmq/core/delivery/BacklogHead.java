package io.blipmq.core.delivery;

import io.blipmq.core.port.LogPage;
import io.blipmq.core.topic.Chunk;
import io.blipmq.core.topic.EngineServices;
import io.blipmq.core.topic.PacedReads;
import io.blipmq.core.topic.PacedReads.Kind;
import io.blipmq.core.topic.PageRequest;
import io.blipmq.core.topic.Partition;
import io.blipmq.core.topic.RowPosition;
import java.time.Duration;
import org.jspecify.annotations.Nullable;

/**
 * Watches the first unread message of a cursor that reads from the log, so that expired messages
 * leave and the backlog's age is known although no consumer polls. Guarded by the subscription's
 * lock, which the methods of {@link PacedReads.Task} take.
 *
 * <p>It notes the message's age and deadline whenever the message is at hand. It reads from the log
 * only if the cursor has moved since, or the deadline has passed. The notes only say when to read:
 * {@link Backlog} judges each message on the page, as it does for a consumer.
 *
 * <p>It never moves the cursor past damage. Those messages may still be repaired, or be read from
 * another node, before a consumer needs them.
 */
final class BacklogHead implements PacedReads.Task {
  private static final long UNKNOWN = -1;

  /** A page ends with a whole message, so this size reads exactly one. */
  private static final int ONE_MESSAGE = 1;

  private static final int SMALLEST_RUN_BYTES = 16 << 10;
  private static final int RUN_GROWTH = 4;

  /** A backlog of this many messages does not wait behind all the short ones after a start. */
  private static final int LONG_BACKLOG = 256;

  private static final long RETRY_NANOS = Duration.ofSeconds(30).toNanos();

  /** The system clock may be set forward, so a message from the future is checked this often. */
  private static final long MAX_AHEAD_MILLIS = Duration.ofMinutes(10).toMillis();

  private final Cursor cursor;

  /** The offset that the notes describe. */
  private long offset = UNKNOWN;

  private long visibleMillis;
  private long arrival;

  /** When to read the message again; 0 for never. */
  private long dueNanos;

  /** The topic's TTL when the notes were made. A new one also applies to messages in the log. */
  private Duration topicTtl = Duration.ZERO;

  private int pageBytes;

  /** Whether a read is queued or under way. */
  private boolean queued;

  BacklogHead(Cursor cursor) {
    this.cursor = cursor;
  }

  /**
   * Returns when the message became visible; 0 if unknown. After the cursor has moved, this is the
   * time of an earlier message until the next read.
   */
  long visibleMillis() {
    return visibleMillis;
  }

  /** Returns the message's arrival number, or that of an earlier message; 0 if unknown. */
  long arrival() {
    return arrival;
  }

  boolean isQueued() {
    return queued;
  }

  /** Returns the notes for a row, completed by what the row itself knows. */
  RowPosition.Head atRest(RowPosition.Head bound) {
    return new RowPosition.Head(
        offset == cursor.position,
        Math.max(arrival, bound.arrival()),
        visibleMillis == 0 ? bound.visibleMillis() : visibleMillis,
        dueNanos);
  }

  /** Takes the notes of a row. */
  void wake(RowPosition.Head notes) {
    visibleMillis = notes.visibleMillis();
    arrival = notes.arrival();
    readAgain(notes.seen() ? cursor.position : UNKNOWN, notes.dueNanos());
  }

  /** Notes the first unread message, which is in this chunk. */
  void note(Chunk chunk, long at) {
    arrival = chunk.arrival(at);
    visibleMillis = chunk.visibleMillis(at);
    long deadline = chunk.deadline(at);
    // In the log, a message that was stored before the clock was set back does not age yet.
    long aheadMillis =
        deadline == 0 ? 0 : Math.clamp(visibleMillis - services().millis(), 0, MAX_AHEAD_MILLIS);
    readAgain(at, deadline + aheadMillis * 1_000_000);
  }

  private void readAgain(long at, long whenNanos) {
    offset = at;
    dueNanos = whenNanos;
    topicTtl = cursor.brokerTopic().options().defaultTtl();
  }

  /** Queues a read if the message is unknown or has expired. Does not wake a sleeping cursor. */
  void check() {
    if (queued || !needsRead()) {
      return;
    }
    boolean due = offset == cursor.position;
    pageBytes = due ? SMALLEST_RUN_BYTES : ONE_MESSAGE;
    queue(due || cursor.unread() >= LONG_BACKLOG);
  }

  private boolean needsRead() {
    boolean outdated =
        offset != cursor.position
            || (dueNanos != 0 && services().clock().sweepNanos() >= dueNanos)
            || !topicTtl.equals(cursor.brokerTopic().options().defaultTtl());
    // The log keeps nothing for the group that tracks dead letters.
    return outdated
        && cursor.position < cursor.partition.visible()
        && !cursor.isDeadLetterDesk()
        && !(offset == cursor.position && CursorRecovery.awaitsHolder(cursor, offset));
  }

  private void queue(boolean urgent) {
    services().reads().paced().add(this, urgent ? Kind.URGENT_BACKLOG : Kind.OTHER_BACKLOG);
    queued = true;
  }

  @Override
  public @Nullable PageRequest request(int maxBytes) {
    return cursor.subscription.lock.call(() -> {
      queued = false;
      return cursor.hasEnded() ? null : cursor.inspect(awake -> prepare(maxBytes));
    });
  }

  private @Nullable PageRequest prepare(int maxBytes) {
    if (!cursor.backlog().isWatchedBy(this) || !needsRead()) {
      return null;
    }
    long from = cursor.position;
    long to = cursor.partition.endInLog(from);
    if (from == to) {
      cursor.backlog().enterMemory();
      cursor.subscription.checkReady(cursor);
      return null;
    }
    pageBytes = Math.min(pageBytes, services().environment().limit(maxBytes));
    queued = true;
    return new PageRequest(cursor.partition, from, to, 0, pageBytes, true);
  }

  @Override
  public void read(long from, LogPage page) {
    cursor
        .subscription
        .backlogs()
        .whenFree(() -> {
          queued = false;
          if (!cursor.hasEnded()) {
            cursor.visit(awake -> apply(from, page));
          }
        });
  }

  private void apply(long from, LogPage page) {
    long position = cursor.position;
    if (!cursor.backlog().isWatchedBy(this) || position < from) {
      return;
    }
    if (position >= page.nextOffset()) {
      // A retention may overtake every read.
      visibleMillis = page.size() == 0 ? visibleMillis : page.message(0).visibleMillis();
      return;
    }
    Partition partition = cursor.partition;
    Chunk chunks = partition.chunks(page);
    long end = Math.min(partition.firstLost(position, page.nextOffset()), firstRetired(from, page));
    if (end < page.nextOffset()) {
      chunks = partition.chunks(page.slice(from, end, 0, Integer.MAX_VALUE));
    }
    boolean found = cursor.backlog().passOverExpired(chunks, end);
    if (!found && end < page.nextOffset()) {
      readAgain(cursor.position, 0);
    } else if (!found && needsRead()) {
      pageBytes = Math.max(SMALLEST_RUN_BYTES, RUN_GROWTH * pageBytes);
      queue(true);
    }
    if (cursor.position > position) {
      cursor.subscription.checkReady(cursor);
    }
  }

  /**
   * Returns the first offset that a page lacks if the retention has passed it, or else the page's
   * end. The retention counts such messages itself.
   */
  private long firstRetired(long from, LogPage page) {
    int run = 0;
    while (run < page.size() && page.offset(run) == from + run) {
      run++;
    }
    return from + run < cursor.backlog().floor() ? from + run : page.nextOffset();
  }

  @Override
  public void failed() {
    cursor.subscription.lock.run(() -> {
      queued = false;
      readAgain(cursor.position, services().nanos() + RETRY_NANOS);
    });
  }

  private EngineServices services() {
    return cursor.subscription.services();
  }
}
