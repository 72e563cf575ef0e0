package io.blipmq.api.internal.subscriber;

import io.blipmq.api.BlipException;
import io.blipmq.api.Delivery;
import io.blipmq.api.Gap;
import io.blipmq.api.Message;
import io.blipmq.api.QoS;
import io.blipmq.api.StartPosition;
import io.blipmq.api.SubscribeOptions;
import io.blipmq.api.internal.GuardedBy;
import io.blipmq.api.internal.LibraryThreads;
import io.blipmq.api.internal.Plural;
import io.blipmq.api.internal.WorkTracker;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Deque;
import java.util.Iterator;
import java.util.List;
import java.util.Queue;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.ReentrantLock;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

// style: one lock orders all ways to receive; a split would hide which thread wakes which
/**
 * Pairs a consumer's deliveries with its receivers, which are blocked threads and futures. A
 * subclass is the source: it adds to the buffer by itself, or when asked to {@link #fetch}.
 * Thread-safe.
 *
 * <p><b>Signals.</b> A {@link #signal} only marks work. The thread that gets the lock does that
 * work, and a thread that unlocks looks for a new mark, so none is lost and no poll is re-entered.
 * A blocked thread is only woken, and takes its delivery itself. A receiver that leaves marks work
 * for those that still wait, because the source signals only after a fetch that has found too
 * little.
 *
 * <p><b>Futures</b> are paired under the lock, and completed outside it. A paired future cannot be
 * canceled, so no delivery ever goes back into the buffer.
 *
 * <p><b>A gap</b> has its place among the deliveries, and is reported when a receiver reaches it:
 * on the thread of a blocking receiver, and otherwise on a new one. Other receivers wait meanwhile.
 */
public abstract class ReceiveQueue {
  /** Stands for the next of {@link #gaps} in the buffer. No topic has its name. */
  private static final Delivery GAP = new Delivery("", 0, -1, 0, Message.of(""));

  /** Keeps the place of the first scan's end among the deliveries, as a gap does. */
  private static final Gap SYNCED = Gap.possible("the retained values are complete");

  /** How many more deliveries a receiver with a predicate fetches in one step. */
  private static final int MATCH_BATCH = 64;

  protected final ReentrantLock lock = new ReentrantLock();

  @GuardedBy("lock")
  protected final Deque<Delivery> buffer = new ArrayDeque<>();

  @GuardedBy("lock")
  protected final Deque<Gap> gaps = new ArrayDeque<>(0);

  @GuardedBy("lock")
  private final Deque<Pending> futures = new ArrayDeque<>(1);

  /** Those with a predicate come first, because each of them must see every delivery. */
  @GuardedBy("lock")
  private final Deque<Blocked> blocked = new ArrayDeque<>(1);

  /** Calls that must wait until the lock is free, such as callbacks that a fetch has caused. */
  protected final Queue<Runnable> deferred = new ConcurrentLinkedQueue<>();

  private final @Nullable RetainedOrder order;
  private final GapReporter reporter;
  private final boolean grouped;
  private final MissingAckCheck ackCheck;
  private final long limit;
  private final CompletableFuture<Void> retainedTaken = new CompletableFuture<>();
  private volatile boolean marked;
  private volatile boolean forgoesBacklog;

  @GuardedBy("lock")
  private long taken;

  /** The thread that is reporting a gap. */
  @GuardedBy("lock")
  private @Nullable Thread reporting;

  @GuardedBy("lock")
  protected @Nullable BlipException ended;

  private record Blocked(CountDownLatch woken, boolean picks) {}

  protected ReceiveQueue(String pattern, SubscribeOptions options) {
    this.reporter = new GapReporter(pattern, options);
    this.grouped = options.group().isPresent();
    this.ackCheck = new MissingAckCheck(pattern, options);
    this.limit = options.limit();
    this.forgoesBacklog =
        options
            .start()
            .filter(at ->
                !(at instanceof StartPosition.Latest || at instanceof StartPosition.LastCommitted))
            .isPresent();
    this.order =
        options.hasRetained() && options.qos() == QoS.AT_LEAST_ONCE ? new RetainedOrder() : null;
  }

  // ---- the source

  /** Takes the lock for a signal. May fail only if its holder calls {@link #serve} afterward. */
  protected abstract boolean lockForSignal();

  /** Brings the buffer up to date before a receiver looks; returns false if receivers must wait. */
  @GuardedBy("lock")
  protected abstract boolean refresh();

  /** Runs the completion of a future, now or later. Called without the lock. */
  protected abstract void handOver(Delivery delivery, Runnable completion);

  /** Settles a delivery that no receiver may get. Called without the lock. */
  protected abstract void ack(Delivery delivery);

  /** Returns whether a delivery's time to live has ended in the buffer. */
  @GuardedBy("lock")
  protected boolean hasExpired(Delivery delivery) {
    return false;
  }

  /**
   * Adds what is available to the buffer; returns whether there was anything.
   *
   * @param lingers whether the receiver will ask again soon, and so needs no signal
   */
  @GuardedBy("lock")
  protected boolean fetch(int count, boolean lingers) {
    return false;
  }

  /** Returns why the source has ended, if it does not call {@link #end} itself. */
  protected @Nullable BlipException sourceEnd() {
    return null;
  }

  /** Called when a future has begun to wait. */
  @GuardedBy("lock")
  protected void futureAdded() {}

  /** Counts a delivery that has left the buffer for a receiver, and returns it. */
  @GuardedBy("lock")
  protected Delivery took(Delivery delivery) {
    if (ackCheck.took(delivery)) {
      deferred.add(ackCheck::warn);
    }
    if (++taken == limit) {
      discardAll(
          new BlipException.Closed(
              "this consumer has reached its limit of " + Plural.plain(limit, "message")));
    }
    return delivery;
  }

  /** Returns how many more deliveries the limit allows, beyond those in the buffer. */
  @GuardedBy("lock")
  protected final long allowed() {
    return limit - taken - buffer.size() + gaps.size();
  }

  @GuardedBy("lock")
  protected final int waitingFutures() {
    return futures.size();
  }

  protected static boolean isGap(@Nullable Delivery entry) {
    return entry != null && entry.storedIn().isEmpty();
  }

  /** Adds a gap after the buffered deliveries. Gaps in a row are one, so they cannot pile up. */
  @GuardedBy("lock")
  protected final void bufferGap(Gap gap) {
    if (isGap(buffer.peekLast()) && !SYNCED.equals(gaps.peekLast())) {
      Gap earlier = gaps.removeLast();
      gaps.add(earlier.isCertain() ? earlier : gap);
    } else if (ended == null) {
      gaps.add(gap);
      buffer.add(GAP);
    }
  }

  /** Adds a gap before the buffered deliveries, unless one is there. Does not signal. */
  public final void bufferGapFirst(Gap gap) {
    lock.lock();
    try {
      if (!buffer.isEmpty() && (!isGap(buffer.peek()) || SYNCED.equals(gaps.peek()))) {
        gaps.addFirst(gap);
        buffer.addFirst(GAP);
      }
    } finally {
      lock.unlock();
    }
  }

  /** Notes that the retained values are complete with the buffered deliveries. Does not signal. */
  public final void bufferSynced() {
    lock.lock();
    try {
      if (ended == null && !retainedTaken.isDone() && !gaps.contains(SYNCED)) {
        gaps.add(SYNCED);
        buffer.add(GAP);
      }
    } finally {
      lock.unlock();
    }
  }

  /** Returns a future that completes, under the lock, when a receiver reaches that place. */
  public final CompletableFuture<Void> retainedTaken() {
    return retainedTaken;
  }

  /** Returns whether a matching delivery is in the buffer. */
  public final boolean buffers(Predicate<Delivery> matching) {
    lock.lock();
    try {
      return buffer.stream().anyMatch(entry -> !isGap(entry) && matching.test(entry));
    } finally {
      lock.unlock();
      serveElsewhere();
    }
  }

  /** Leaves the marked work to another thread, because a future's callback may run for long. */
  private void serveElsewhere() {
    if (marked) {
      LibraryThreads.dispatch(this::serve);
    }
  }

  /** Returns the check for a program that never acknowledges. */
  public final MissingAckCheck ackCheck() {
    return ackCheck;
  }

  /** Fails all current and future receivers. Only the first reason counts. */
  public final void end(BlipException reason) {
    lock.lock();
    try {
      discardAll(reason);
    } finally {
      lock.unlock();
    }
    signal();
  }

  @GuardedBy("lock")
  private void discardAll(BlipException reason) {
    ended = ended == null ? reason : ended;
    gaps.clear();
    buffer.clear();
  }

  /** Notes deliveries that will not come again. */
  public final void acknowledged(Collection<Delivery> deliveries) {
    ackCheck.end();
    if (order != null) {
      deliveries.forEach(order::acknowledged);
    }
  }

  /** Notes a seek, after which older retained values are wanted. */
  protected final void sought() {
    forgoBacklog();
    if (order != null) {
      order.clear();
    }
  }

  /** Notes that no close is to wait for the backlog. */
  public final void forgoBacklog() {
    forgoesBacklog = true;
  }

  /** Returns whether the program has given up the backlog, or reads from an earlier position. */
  public final boolean forgoesBacklog() {
    return forgoesBacklog;
  }

  @GuardedBy("lock")
  private boolean admit(Delivery delivery) {
    if (hasExpired(delivery)) {
      deferred.add(() -> ack(delivery));
      if (!grouped) {
        gaps.addFirst(Gap.certain("their time to live ended"));
        buffer.addFirst(GAP);
      }
      return false;
    }
    if (order == null || order.admit(delivery)) {
      return true;
    }
    deferred.add(() -> ack(delivery));
    deferred.add(() -> order.skipped(delivery));
    return false;
  }

  // ---- receivers

  /** Takes the first delivery, or the first that matches; returns null on timeout. */
  public final @Nullable Delivery take(
      @Nullable Predicate<? super Delivery> matching, long timeoutNanos)
      throws InterruptedException {
    lock.lockInterruptibly();
    try {
      return await(matching == null ? 1 : MATCH_BATCH, matching, timeoutNanos);
    } finally {
      passOn();
      lock.unlock();
      serve();
    }
  }

  /** Takes 1 to {@code max} deliveries, waiting for the first; returns none on timeout. */
  public final List<Delivery> takeBatch(int max, long timeoutNanos) throws InterruptedException {
    lock.lockInterruptibly();
    try {
      Delivery first = await(max, null, timeoutNanos);
      if (first == null) {
        return new ArrayList<>(0);
      }
      List<Delivery> batch = new ArrayList<>(Math.min(max, buffer.size() + 1));
      batch.add(first);
      for (Delivery next; batch.size() < max && (next = buffer.peek()) != null; ) {
        if (isGap(next)) {
          if (!SYNCED.equals(gaps.peek())) {
            break;
          }
          buffer.remove();
          report(gaps.remove(), true);
        } else if (admit(buffer.remove())) {
          batch.add(took(next));
        }
      }
      return batch;
    } finally {
      passOn();
      lock.unlock();
      serve();
    }
  }

  /** Returns a future for the next delivery. Canceling it gives up its place in the queue. */
  public final CompletableFuture<Delivery> receiveAsync() {
    Pending future = new Pending();
    Runnable completion;
    lock.lock();
    try {
      futures.add(future);
      futureAdded();
      completion = pair();
    } finally {
      lock.unlock();
    }
    finish(completion);
    serve();
    return future;
  }

  /** Waits for a delivery and takes it, releasing the lock meanwhile; returns null on timeout. */
  @GuardedBy("lock")
  protected @Nullable Delivery await(
      int count, @Nullable Predicate<? super Delivery> matching, long timeoutNanos)
      throws InterruptedException {
    long nanos = timeoutNanos;
    Delivery found;
    while ((found = find(matching, true)) == null) {
      if (!fill(count, false)) {
        BlipException reason = endReason();
        if (reason != null) {
          throw reason.withMessage(String.valueOf(reason.getMessage()));
        }
        if (nanos <= 0) {
          return null;
        }
        nanos -= block(matching != null, nanos);
      } else if (matching != null) {
        // Other receivers may want what this one skips.
        passOn();
        block(true, 0);
      }
    }
    return found;
  }

  /** Waits for a signal without the lock; returns how much of the time that has used. */
  @GuardedBy("lock")
  protected long block(boolean picks, long nanos) throws InterruptedException {
    var receiver = new Blocked(new CountDownLatch(1), picks);
    if (picks) {
      blocked.addFirst(receiver);
    } else {
      blocked.addLast(receiver);
    }
    long began = System.nanoTime();
    lock.unlock();
    try {
      serve();
      return receiver.woken().await(nanos, TimeUnit.NANOSECONDS)
          ? System.nanoTime() - began
          : nanos;
    } finally {
      lock.lock();
      if (receiver.woken().getCount() > 0) {
        blocked.remove(receiver);
      }
    }
  }

  /** Takes a delivery without waiting, for a future or for a thread that spins. */
  @GuardedBy("lock")
  protected final @Nullable Delivery poll(int count, boolean spinning) {
    Delivery found;
    do {
      found = find(null, spinning);
    } while (found == null && fill(count, spinning));
    return found;
  }

  /** Takes a delivery from the buffer, after reporting the gaps before it. */
  @GuardedBy("lock")
  private @Nullable Delivery find(
      @Nullable Predicate<? super Delivery> matching, boolean ownThread) {
    while (!buffer.isEmpty() && !awaitsReport() && refresh()) {
      Delivery entry = matching == null ? buffer.poll() : removeGapOrMatch(matching);
      if (entry == null) {
        return null;
      } else if (isGap(entry)) {
        report(gaps.remove(), ownThread && !LibraryThreads.isBrokerThread());
      } else if (admit(entry)) {
        return took(entry);
      }
    }
    return null;
  }

  @GuardedBy("lock")
  private @Nullable Delivery removeGapOrMatch(Predicate<? super Delivery> matching) {
    for (Iterator<Delivery> each = buffer.iterator(); each.hasNext(); ) {
      Delivery entry = each.next();
      if (isGap(entry) || matching.test(entry)) {
        each.remove();
        return entry;
      }
    }
    return null;
  }

  @GuardedBy("lock")
  private boolean fill(int count, boolean lingers) {
    if (lock.getHoldCount() > 1) {
      marked = true;
      return false;
    }
    return ended == null && !awaitsReport() && allowed() > 0 && fetch(count, lingers);
  }

  @GuardedBy("lock")
  private @Nullable BlipException endReason() {
    return ended != null || awaitsReport() ? ended : sourceEnd();
  }

  // ---- gaps

  @GuardedBy("lock")
  private boolean awaitsReport() {
    return reporting != null && !reporting.equals(Thread.currentThread());
  }

  @GuardedBy("lock")
  private void report(Gap gap, boolean here) {
    if (SYNCED.equals(gap)) {
      retainedTaken.complete(null);
    } else if (!reporter.mayBlock()) {
      reporter.report(gap);
    } else if (here) {
      reporting = Thread.currentThread();
      lock.unlock();
      try {
        finish(() -> callGapListener(gap));
      } finally {
        lock.lock();
      }
    } else {
      reporting = LibraryThreads.start("blipmq-gap", () -> callGapListener(gap));
    }
  }

  private void callGapListener(Gap gap) {
    try {
      reporter.report(gap);
    } finally {
      lock.lock();
      try {
        reporting = awaitsReport() ? reporting : null;
      } finally {
        lock.unlock();
      }
      signal();
    }
  }

  // ---- the pairing loop

  /** Notes that a receiver may be able to go on. May complete futures on this thread. */
  public final void signal() {
    marked = true;
    serve();
  }

  /** Marks work for the receivers that still wait. */
  @SuppressWarnings("GuardedBy") // the check does not see a lock in the finally block that frees it
  protected final void passOn() {
    assert lock.isHeldByCurrentThread();
    if (!futures.isEmpty() || !blocked.isEmpty()) {
      marked = true;
    }
  }

  /** Does the marked work, or leaves it to the lock's holder. */
  protected final void serve() {
    if ((!marked && deferred.isEmpty()) || lock.isHeldByCurrentThread()) {
      return;
    }
    finish(null);
    while (marked && lockForSignal()) {
      Runnable completion;
      List<Blocked> waking = List.of();
      try {
        marked = false;
        waking = removeBlocked();
        completion = pair();
      } finally {
        lock.unlock();
        // A thread that was woken under the lock would park again to get it.
        for (int i = 0; i < waking.size(); i++) {
          waking.get(i).woken().countDown();
        }
      }
      finish(completion);
    }
  }

  /** Does what had to wait until the lock was free. */
  private void finish(@Nullable Runnable completion) {
    Runnable callback;
    while (!lock.isHeldByCurrentThread() && (callback = deferred.poll()) != null) {
      callback.run();
    }
    if (completion != null) {
      completion.run();
    }
  }

  /** Removes the threads to wake: all with a predicate, and one without. */
  @GuardedBy("lock")
  private List<Blocked> removeBlocked() {
    List<Blocked> removed = new ArrayList<>(0);
    for (Blocked next = blocked.peek(); next != null; next = next.picks() ? blocked.peek() : null) {
      removed.add(next);
      blocked.remove();
    }
    return removed;
  }

  /** Pairs the first future with a delivery or a failure; returns its completion, if it can. */
  @GuardedBy("lock")
  private @Nullable Runnable pair() {
    Pending future = futures.peek();
    if (future == null) {
      return null;
    }
    Runnable completion;
    try {
      Delivery delivery = poll(1, false);
      BlipException reason = delivery == null ? endReason() : null;
      if (delivery != null) {
        future.paired = delivery;
        completion = () -> handOver(delivery, future::deliver);
      } else if (reason != null) {
        completion = () -> future.fail(reason);
      } else {
        return null;
      }
    } catch (RuntimeException | Error e) {
      completion = () -> future.fail(e);
    }
    futures.remove(future);
    passOn();
    return completion;
  }

  /** A future that leaves the queue before a cancellation or a timeout can complete it. */
  private final class Pending extends CompletableFuture<Delivery> implements WorkTracker.Receiver {
    /** Written under the lock before the future leaves the queue, and read only after that. */
    private @Nullable Delivery paired;

    @Override
    public boolean isWaiting() {
      lock.lock();
      try {
        return futures.contains(this);
      } finally {
        lock.unlock();
        serveElsewhere();
      }
    }

    void deliver() {
      if (paired != null) {
        super.complete(paired);
      }
    }

    private void withdraw() {
      lock.lock();
      try {
        futures.remove(this);
      } finally {
        lock.unlock();
      }
      serve();
      deliver();
    }

    @Override
    public boolean cancel(boolean mayInterrupt) {
      withdraw();
      return super.cancel(mayInterrupt);
    }

    @Override
    public boolean complete(Delivery value) {
      withdraw();
      return super.complete(value);
    }

    @Override
    public boolean completeExceptionally(Throwable failure) {
      withdraw();
      return super.completeExceptionally(failure);
    }

    void fail(Throwable failure) {
      super.completeExceptionally(failure);
    }
  }
}
