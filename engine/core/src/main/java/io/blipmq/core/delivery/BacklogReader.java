package io.blipmq.core.delivery;

import io.blipmq.api.BlipException;
import io.blipmq.api.Message;
import io.blipmq.core.port.LogPage;
import io.blipmq.core.runtime.Timeout;
import io.blipmq.core.topic.Chunk;
import io.blipmq.core.topic.EngineServices;
import io.blipmq.core.topic.LogReads;
import io.blipmq.core.topic.PageRequest;
import io.blipmq.core.topic.Partition;
import io.blipmq.core.topic.ReadPosition;
import io.blipmq.core.topic.SharedPages;
import io.blipmq.core.topic.memory.PageBudget;
import java.util.Objects;
import java.util.Optional;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/**
 * Reads from the log for a cursor that is too far behind for memory, one page at a time and one
 * page ahead, until it reaches the chunks in memory. Guarded by the subscription's lock, which the
 * log's thread takes to hand over a page. Its timer retries after a failed read.
 *
 * <p>A page is charged to the {@link PageBudget} when it is requested, corrected when it arrives,
 * and released when the cursor has passed it. Once pages use their whole budget, no page is read
 * ahead, and a reader whose cursor has not moved for a second releases its pages.
 *
 * <p>A page ends with a whole message, so a request is also charged for the largest message of the
 * previous page. A page that exceeds its charge and finds no room is dropped. The reader then knows
 * its size, and waits for that memory before it reads again.
 *
 * <p>A page from {@link SharedPages} arrives within the call that asks for it, which may be a poll
 * or the work of another cursor. It can therefore be newer than anything that the caller has read.
 *
 * <p>The cursors of a merge by arrival all need their next message at once. The more of them are
 * behind, the smaller their pages are, and a reader frees its turn (its slot in {@link
 * BacklogScheduler}) as soon as its page arrives. A reader that releases its pages keeps the number
 * of its next message. It starts again with small pages, which grow only as it uses them up, so the
 * work that is thrown away stays in proportion to the messages delivered.
 */
final class BacklogReader extends Timeout implements PageBudget.Waiter {

  private static final int SMALLEST_PAGE = 16 << 10;
  private static final int SMALLEST_MERGED_PAGE = 1 << 10;

  /** The readers of one merge aim to use 1/MERGE_SHARE of the free page budget. */
  private static final int MERGE_SHARE = 4;

  private static final int LARGEST_PAGE = 1 << 20;
  private static final long RETRY_NANOS = 1_000_000_000;

  /** Stands for an arrival number when no message can be read now. */
  static final long UNREADABLE = -1;

  private final Cursor cursor;
  private final BacklogScheduler scheduler;
  private final EngineServices services;
  private final Partition partition;

  final BacklogHead head;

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

  /** The memory of the largest message in the last page that arrived. */
  private int largestBytes;

  /** Limits the next page, after pages were released unread. */
  private int windowBytes = LARGEST_PAGE;

  /** The queue in which this reader waits for memory; null if it does not. */
  private PageBudget.@Nullable Queue waitingIn;

  /** Whether a shared page was found, and the cursor has not been checked since. */
  private boolean unannounced;

  private boolean closed;
  private boolean failing;

  /** The cursor's position when the timer last fired. */
  private long restingAt = -1;

  private record Page(Chunk chunks, long nextOffset, int charged) {
    boolean has(long offset) {
      Chunk chunk = chunks;
      while (chunk != null && chunk.end() <= offset) {
        chunk = chunk.next();
      }
      return chunk != null && chunk.base() <= offset && chunk.has(offset);
    }
  }

  BacklogReader(Cursor cursor, long from, BacklogHead head) {
    this.cursor = cursor;
    this.head = head;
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
      windowBytes = Math.min(2 * windowBytes, LARGEST_PAGE);
      if (unackedBytes() == 0) {
        // A consumer at QoS 0 never settles, but holds nothing either.
        scheduler.settled(1);
      }
    }
    walker.offset = cursor.settled().firstUnsettled(walker.offset);
    Optional<ReadPosition> memory = partition.placeInMemory(walker.offset);
    if (memory.isPresent()) {
      close();
      walker.jump(Objects.requireNonNull(memory.get().chunk()), memory.get().offset());
      return true;
    }
    drop(read);
    current = null;
    if (ahead == null) {
      walker.jump(Chunk.none(), walker.offset);
      if (asked == 0) {
        next = Math.max(next, walker.offset);
        if (!queued) {
          scheduler.leave(this);
          scheduler.want(this);
        }
      }
    }
    Page page = ahead;
    if (page == null) {
      return false;
    }
    current = page;
    ahead = null;
    walker.jump(page.chunks, walker.offset);
    if (!scheduler.isWanted()) {
      ask();
    }
    return true;
  }

  boolean reads(String topic) {
    return partition.topic().name().equals(topic);
  }

  /** Derives the deadlines of the selected messages on its pages again. */
  void renewDeadlines(Predicate<Message> which) {
    if (current != null) {
      partition.topic().renewDeadlines(current.chunks, which);
    }
    if (ahead != null) {
      partition.topic().renewDeadlines(ahead.chunks, which);
    }
  }

  boolean holdsPages() {
    return current != null || ahead != null;
  }

  boolean has(long offset) {
    return (current != null && current.has(offset)) || (ahead != null && ahead.has(offset));
  }

  /** Whether the cursor has nothing to deliver until the requested page arrives. */
  boolean awaitsPage() {
    return current == null && (unannounced || (asked > 0 && ahead == null && !failing));
  }

  /** Queues this reader in {@link BacklogScheduler}, unless it has or has requested a page. */
  void want() {
    if (asked == 0 && ahead == null) {
      scheduler.want(this);
    }
  }

  /** Requests the next page, if there is one and no request is pending. */
  void ask() {
    ask(false);
  }

  private void ask(boolean admitted) {
    if (closed || asked > 0 || ahead != null || !scheduler.has(this)) {
      return;
    }
    // With shared pages, all queued readers can ask within one call, so a cursor sleeps again.
    next = cursor.inspect(awake -> awake.settled().firstUnsettled(next));
    long end = partition.endInLog(next);
    if (next >= end) {
      if (holdsPages()) {
        scheduler.hold(this);
      } else {
        scheduler.leave(this);
      }
      scheduler.whenFree(() -> cursor.subscription.checkReady(cursor));
      return;
    }
    PageBudget pages = services.pages();
    PageBudget.Queue queue = memoryQueue();
    boolean allowed = admitted || pages.admits(queue);
    if (allowed || !queue.equals(waitingIn)) {
      stopWaiting();
    }
    if (current != null && (!allowed || pages.freeBytes() == 0)) {
      return;
    }
    if (!allowed) {
      waitingIn = queue;
      scheduler.awaitsMemory = true;
      pages.await(this, queue, largestBytes);
      return;
    }
    int bytes = Math.min(windowBytes, shareOf(pages.freeBytes()));
    bytes = Math.min(bytes, services.environment().limit(LARGEST_PAGE));
    var request = new PageRequest(partition, next, end, place, bytes, true);
    LogReads reads = services.reads();
    LogPage shared = reads.shared().find(request);
    if (shared == null) {
      asked = bytes + largestBytes;
      charge(asked);
      reads.whenDone(
          reads.read(request),
          page -> scheduler.whenFree(() -> arrived(page)),
          reason -> scheduler.whenFree(() -> refused(reason)));
    } else {
      failing = false;
      unannounced = true;
      keep(shared, measure(shared));
      // One announcement can find the next reader's page; with whenFree they would all nest.
      scheduler.lock.leave(this::announce);
    }
  }

  private void announce() {
    cursor.subscription.dispatcher.pageSettled();
    if (unannounced) {
      unannounced = false;
      if (!closed) {
        cursor.visit(cursor.subscription::checkReady);
      }
    }
  }

  /** Returns the size of a page. A share of what is free leaves room for any number of readers. */
  private int shareOf(long freeBytes) {
    int bytes = Math.clamp(freeBytes / 8, SMALLEST_PAGE, LARGEST_PAGE);
    if (cursor.head == null) {
      return bytes;
    }
    long merged = Math.max(SMALLEST_PAGE, freeBytes / MERGE_SHARE);
    return Math.clamp(merged / scheduler.readers(), SMALLEST_MERGED_PAGE, bytes);
  }

  private PageBudget.Queue memoryQueue() {
    return scheduler.memoryQueue(unackedBytes(), largestBytes >= SMALLEST_PAGE);
  }

  private long unackedBytes() {
    return cursor.subscription.admission.share.bytes();
  }

  private void stopWaiting() {
    if (waitingIn != null) {
      services.pages().cancel(this, waitingIn);
      waitingIn = null;
    }
  }

  @Override
  public void admitted() {
    scheduler.lock.run(() -> ask(true));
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
    int taken = measure(page);
    if (taken > charged && !services.pages().hasRoom(memoryQueue())) {
      ask();
      return;
    }
    keep(page, taken);
    cursor.subscription.checkReady(cursor);
  }

  /** Returns the memory of a page, and notes its largest message. */
  private int measure(LogPage page) {
    int taken = 0;
    largestBytes = 0;
    for (int i = 0; i < page.size(); i++) {
      int bytes = page.message(i).memoryBytes();
      taken += bytes;
      largestBytes = Math.max(largestBytes, bytes);
    }
    return taken;
  }

  private void keep(LogPage page, int taken) {
    next = page.nextOffset();
    place = page.place();
    charge(taken);
    watch();
    ahead = new Page(partition.chunks(page), page.nextOffset(), taken);
    if (cursor.head != null || (next >= partition.visible() && scheduler.mayHoldMore())) {
      scheduler.hold(this);
    }
  }

  @Override
  protected void fire() {
    scheduler.lock.run(() -> {
      boolean holds = !closed && holdsPages();
      boolean idle = holds && asked == 0 && cursor.position() == restingAt;
      restingAt = cursor.position();
      if (idle && services.pages().isContended()) {
        if (cursor.head == null) {
          dropPages();
        } else {
          cursor.backlog().shelve();
        }
        // If the cursor is still ready, its page is not requested again until the next poll.
        cursor.subscription.checkReady(cursor);
        return;
      }
      if (holds) {
        watch();
      }
      ask();
    });
  }

  private void watch() {
    services.timers().schedule(this, services.nanos() + RETRY_NANOS);
  }

  /** Releases the pages because there is no consumer, and queues to continue from here later. */
  void rest() {
    dropPages();
    scheduler.want(this);
  }

  /** Continues at the cursor's position, which has advanced on a page of {@link BacklogHead}. */
  void overtaken() {
    shelvedArrival = UNREADABLE;
    if (holdsPages() || asked > 0) {
      rest();
    } else {
      cursor.backlog().rest();
      next = Math.max(next, cursor.position());
    }
  }

  /** Returns whether pages exceed their budget by far, or this subscription holds many of them. */
  boolean isCrowded() {
    PageBudget pages = services.pages();
    return pages.isExhausted() || (scheduler.holdsMany() && pages.freeBytes() == 0);
  }

  /** Releases the pages until the message with this arrival number is the next to be delivered. */
  void shelve(long arrival) {
    dropPages();
    shelvedArrival = arrival;
    // Enough for that message, and for the one that tells when the cursor is due again.
    windowBytes = Math.min(largestBytes + 1, LARGEST_PAGE);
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
    stopWaiting();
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
    stopWaiting();
    scheduler.leave(this);
  }

  private void drop(@Nullable Page page) {
    if (page != null) {
      charge(-page.charged);
    }
  }

  private void charge(int bytes) {
    services.pages().take(bytes);
  }
}
