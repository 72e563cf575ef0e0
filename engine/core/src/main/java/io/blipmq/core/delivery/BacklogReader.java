package io.blipmq.core.delivery;

import io.blipmq.api.BlipException;
import io.blipmq.core.port.LogPage;
import io.blipmq.core.port.MessageLog;
import io.blipmq.core.runtime.Timeout;
import io.blipmq.core.topic.Chunk;
import io.blipmq.core.topic.EngineServices;
import io.blipmq.core.topic.MemoryBudget;
import io.blipmq.core.topic.Partition;
import io.blipmq.core.topic.ReadPosition;
import java.util.Objects;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/**
 * Reads from the log for a cursor that is too far behind for memory, one page at a time and one
 * page ahead, until it reaches the chunks in memory. Guarded by the subscription's lock, which the
 * log's thread takes to hand over a page. Its timer retries after a failed read.
 *
 * <p>All pages together may take an eighth of the memory limit. A page's memory is charged when it
 * is requested, corrected when it arrives, and released when the cursor has passed it. Once pages
 * use their whole budget, no page is read ahead.
 *
 * <p>A page has at least one message, however large. So once pages use twice their budget, a reader
 * without a page waits, and a reader whose cursor has not moved for a second releases its pages.
 *
 * <p>The cursors of a merge by arrival all need their next message at once. The more of them are
 * behind, the smaller their pages are, and a reader frees its turn (its slot in {@link
 * BacklogScheduler}) as soon as its page arrives. A reader that releases its pages keeps the number
 * of its next message.
 */
final class BacklogReader extends Timeout implements MessageLog.PageListener {

  private static final int SMALLEST_PAGE = 16 << 10;
  private static final int SMALLEST_MERGED_PAGE = 1 << 10;

  /** The readers of one merge aim to use 1/MERGE_SHARE of the page budget. */
  private static final int MERGE_SHARE = 4;

  private static final int LARGEST_PAGE = 1 << 20;
  private static final long RETRY_NANOS = 1_000_000_000;

  /** No reader waits for memory while pages take less than this, however small the limit is. */
  private static final long MIN_CROWDED_BYTES = 4 << 20;

  private static final long CROWDED_RETRY_NANOS = 50_000_000;

  /** Stands for an arrival number when no message can be read now. */
  static final long UNREADABLE = -1;

  private final Cursor cursor;
  private final BacklogScheduler scheduler;
  private final EngineServices services;
  private final Partition partition;

  /** Whether this reader is queued in {@link BacklogScheduler}, waiting to read. */
  boolean queued;

  /** The arrival number of the next message, if its page was released to free memory. */
  long shelvedArrival = UNREADABLE;

  private @Nullable Page current;
  private @Nullable Page ahead;

  /** Where the next page begins: its first offset, and its {@link #place} in the log. */
  private long next;

  private long place;

  /** The bytes charged for the requested page; 0 if none is requested. */
  private int asked;

  /** Whether the requested page is no longer the one that the cursor needs. */
  private boolean stale;

  private boolean closed;
  private boolean failing;

  /** The cursor's position when the timer last fired. */
  private long restingAt = -1;

  private record Page(Chunk chunks, long nextOffset, int charged) {}

  BacklogReader(Cursor cursor, long from) {
    this.cursor = cursor;
    this.scheduler = cursor.subscription.backlogs();
    this.services = scheduler.services;
    this.partition = cursor.partition();
    this.next = from;
  }

  /** Returns whether this reader has reached the chunks in memory, or is no longer needed. */
  boolean isClosed() {
    return closed;
  }

  /**
   * Moves a walker from the end of its page to the next page, or to the chunks in memory.
   *
   * @return false if neither is available; the cursor then becomes ready when a page arrives
   */
  boolean goOn(ChunkWalker walker) {
    shelvedArrival = UNREADABLE;
    Page read = current;
    if (read != null) {
      walker.offset = Math.max(walker.offset, read.nextOffset);
    }
    walker.offset = cursor.settled().firstUnsettled(walker.offset);
    Optional<ReadPosition> memory = partition.placeInMemory(walker.offset);
    if (memory.isPresent()) {
      close();
      walker.jump(Objects.requireNonNull(memory.get().chunk()), memory.get().offset());
      return true;
    }
    drop(read);
    current = ahead;
    ahead = null;
    Page page = current;
    if (page != null) {
      walker.jump(page.chunks, walker.offset);
      if (!scheduler.isWanted()) {
        ask();
      }
      return true;
    }
    walker.jump(Chunk.none(), walker.offset);
    if (asked == 0) {
      next = Math.max(next, walker.offset);
      scheduler.leave(this);
      scheduler.want(this);
    }
    return false;
  }

  boolean reads(String topic) {
    return partition.topic().name().equals(topic);
  }

  boolean holdsPages() {
    return current != null || ahead != null;
  }

  /** Whether the cursor has nothing to deliver until the requested page arrives. */
  boolean awaitsPage() {
    return asked > 0 && current == null && ahead == null && !failing;
  }

  /** Queues this reader in {@link BacklogScheduler}, unless it has or has requested a page. */
  void want() {
    if (asked == 0 && ahead == null) {
      scheduler.want(this);
    }
  }

  /** Requests the next page, if there is one and no request is pending. */
  void ask() {
    if (closed || asked > 0 || ahead != null || !scheduler.has(this)) {
      return;
    }
    next = cursor.settled().firstUnsettled(next);
    long end = partition.endInLog(next);
    if (next >= end) {
      scheduler.leave(this);
      whenFree(() -> cursor.subscription.look(cursor));
      return;
    }
    MemoryBudget pages = services.pages();
    long free = Math.max(0, pages.limitBytes() - pages.usedBytes());
    if (free == 0 && current != null) {
      return;
    }
    if (waitsForMemory()) {
      return;
    }
    int bytes = Math.clamp(free / 8, SMALLEST_PAGE, LARGEST_PAGE);
    if (cursor.head != null) {
      long share = pages.limitBytes() / MERGE_SHARE / scheduler.readers();
      bytes = Math.clamp(share, SMALLEST_MERGED_PAGE, bytes);
    }
    charge(bytes);
    asked = bytes;
    partition.read(next, end, place, bytes, this);
  }

  @Override
  public void read(LogPage page) {
    whenFree(() -> arrived(page));
  }

  @Override
  public void failed(BlipException reason) {
    whenFree(() -> refused(reason));
  }

  private void refused(BlipException reason) {
    cursor.subscription.dispatcher.pageSettled();
    charge(-asked);
    asked = 0;
    stale = false;
    if (closed) {
      return;
    }
    if (!failing) {
      failing = true;
      cursor.counters().logUnreadable(next, reason);
    }
    services.timers().schedule(this, services.nanos() + RETRY_NANOS);
  }

  private void arrived(LogPage page) {
    cursor.subscription.dispatcher.pageSettled();
    int charged = asked;
    asked = 0;
    failing = false;
    if (closed || stale || !scheduler.has(this)) {
      stale = false;
      charge(-charged);
      ask();
      return;
    }
    charge(-charged);
    if (waitsForMemory()) {
      return;
    }
    next = page.nextOffset();
    place = page.place();
    // Charge the real size: small messages take more memory than log space, and a large one may
    // exceed the requested size.
    int taken = memoryBytes(page);
    charge(taken);
    watch();
    ahead = new Page(partition.chunks(page), page.nextOffset(), taken);
    if (cursor.head != null) {
      scheduler.hold(this);
    }
    cursor.subscription.look(cursor);
  }

  /**
   * Runs an action under the lock, but only after any current poll has ended. The log may answer a
   * read at once, in the middle of a poll.
   */
  private void whenFree(Runnable action) {
    scheduler.lock.later(() -> scheduler.lock.run(action));
  }

  private static int memoryBytes(LogPage page) {
    int bytes = 0;
    for (int i = 0; i < page.size(); i++) {
      bytes += page.message(i).memoryBytes();
    }
    return bytes;
  }

  @Override
  protected void fire() {
    scheduler.lock.run(() -> {
      MemoryBudget pages = services.pages();
      boolean holds = !closed && sharesMemory() && holdsPages();
      boolean idle = holds && asked == 0 && cursor.position() == restingAt;
      restingAt = cursor.position();
      if (idle && pages.usedBytes() > pages.limitBytes()) {
        if (cursor.head == null) {
          dropPages();
        } else {
          cursor.backlog().shelve();
        }
        // If the cursor is still ready, its page is not requested again until the next poll.
        cursor.subscription.look(cursor);
        return;
      }
      if (holds) {
        watch();
      }
      ask();
    });
  }

  private void watch() {
    if (sharesMemory()) {
      services.timers().schedule(this, services.nanos() + RETRY_NANOS);
    }
  }

  /** Returns whether other readers' pages leave no memory; if so, the timer retries later. */
  private boolean waitsForMemory() {
    // A merge that holds a page cannot use it until it has read its other cursors.
    if (!isOverBudget() || (cursor.head != null && scheduler.holdsAny())) {
      return false;
    }
    services.timers().schedule(this, services.nanos() + CROWDED_RETRY_NANOS);
    return true;
  }

  /** Whether it waits for memory and gives memory up; the merge of an MQTT session does not. */
  private boolean sharesMemory() {
    Subscription subscription = cursor.subscription;
    return cursor.head == null
        || subscription.subscriber != null
        || !subscription.pattern().isEmpty();
  }

  private boolean isOverBudget() {
    MemoryBudget pages = services.pages();
    return sharesMemory()
        && pages.usedBytes() >= Math.max(2 * pages.limitBytes(), MIN_CROWDED_BYTES);
  }

  /** Releases the pages because there is no consumer, and queues to continue from here later. */
  void rest() {
    dropPages();
    scheduler.want(this);
  }

  /** Returns whether pages exceed their budget by far, or this subscription holds many of them. */
  boolean isCrowded() {
    MemoryBudget pages = services.pages();
    return isOverBudget() || (scheduler.holdsMany() && pages.usedBytes() > pages.limitBytes());
  }

  /** Releases the pages until the message with this arrival number is the next to be delivered. */
  void shelve(long arrival) {
    dropPages();
    shelvedArrival = arrival;
  }

  private void dropPages() {
    cursor.backlog().rest();
    drop(current);
    drop(ahead);
    current = null;
    ahead = null;
    next = cursor.position();
    place = 0;
    stale = asked > 0;
    scheduler.leave(this);
  }

  /** Stops reading; a requested page is dropped when it arrives. */
  void close() {
    closed = true;
    drop(current);
    drop(ahead);
    current = null;
    ahead = null;
    services.timers().cancel(this);
    scheduler.leave(this);
  }

  private void drop(@Nullable Page page) {
    if (page != null) {
      charge(-page.charged);
    }
  }

  private void charge(int bytes) {
    services.pages().take(bytes);
    services.budget().take(bytes);
  }
}
