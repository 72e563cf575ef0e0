package io.blipmq.api;

import io.blipmq.api.internal.LeftUnsettledException;
import io.blipmq.api.internal.Printable;
import io.blipmq.api.internal.Warnings;
import io.blipmq.api.internal.WorkTracker;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.Executor;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.locks.Condition;
import java.util.concurrent.locks.ReentrantLock;
import org.jspecify.annotations.Nullable;

// style: one state machine under one lock
/**
 * A running listener, as returned by {@link Consumer#listen}. It runs until it is closed or its
 * consumer ends. Instances are thread-safe.
 *
 * <p>The listener takes only as many deliveries as it can handle concurrently, plus up to {@value
 * #MAX_WAITING} that wait behind an earlier delivery with the same key or partition. If the
 * executor rejects a task, the affected deliveries return to the subscription and the listener
 * stops.
 */
public final class Listening implements AutoCloseable {
  private static final int MAX_WAITING = 64;

  /** Limits how often the ack deadlines of waiting deliveries are restarted. */
  private static final long RESTART_NANOS = 10_000_000;

  private static final long SLOW_NANOS = 1_000_000_000;

  private final Consumer consumer;
  private final Executor executor;
  private final ListenOptions options;
  private final DeliveryListener listener;
  private final Intake intake;
  private final @Nullable WorkTracker<Delivery> tracker;

  /** Whether the broker takes back the deliveries behind a failed one of the same key. */
  private final boolean grouped;

  private final CompletableFuture<Void> ended = new CompletableFuture<>();
  private final ReentrantLock lock = new ReentrantLock();
  private final Condition quiet = lock.newCondition();

  /** The keys or partitions that have a running delivery. */
  private final Map<Object, Lane> busy = new HashMap<>();

  private final Set<Thread> handlers = new HashSet<>();

  /** The deliveries that wait for the broker to confirm their lease. Closing ends the waits. */
  private final Set<Runnable> confirmations = ConcurrentHashMap.newKeySet();

  private final AtomicInteger declared = new AtomicInteger();
  private final AtomicBoolean reported = new AtomicBoolean();

  /** Whether the program has asked for {@link #ended}, and so learns of a failure there. */
  private volatile boolean watched;

  private volatile boolean closing;
  private int running;
  private int waiting;
  private boolean over;
  private @Nullable Throwable why;

  private Listening(
      Consumer consumer, Executor executor, ListenOptions options, DeliveryListener listener) {
    this.consumer = consumer;
    this.executor = executor;
    this.options = options;
    this.listener = listener;
    this.intake = new Intake();
    this.tracker = trackerOf(consumer);
    this.grouped = consumer.options().group().isPresent();
  }

  static Listening start(
      Consumer consumer, Executor executor, ListenOptions options, DeliveryListener listener) {
    Listening listening = new Listening(consumer, executor, options, listener);
    listening.declare(consumer.options().maxProcessingTime(), options.concurrency());
    listening.intake.pull();
    return listening;
  }

  @SuppressWarnings("unchecked") // a consumer tracks its own deliveries
  private static @Nullable WorkTracker<Delivery> trackerOf(Consumer consumer) {
    return consumer instanceof WorkTracker<?> tracker ? (WorkTracker<Delivery>) tracker : null;
  }

  private void declare(Duration limit, int concurrency) {
    if (tracker != null) {
      tracker.addConcurrency(concurrency - declared.getAndSet(concurrency));
      tracker.extendUpTo(limit);
    }
  }

  /**
   * Returns a future that completes when the listener has stopped and its last call has returned.
   * It completes normally if this listener, its consumer or the broker was closed. Otherwise it
   * fails with the cause, such as {@link BlipException.TopicNotFound} if the topic was deleted.
   *
   * <p>That cause is also logged, on standard error if there is no logger. A lost connection or a
   * refused key goes to the uncaught exception handler too, unless this method has been called or
   * {@link ListenOptions#withFailures} is set.
   */
  public CompletableFuture<Void> ended() {
    watched = true;
    return ended.copy();
  }

  /**
   * Stops taking deliveries and waits until those already taken have been handled. If the calling
   * thread is interrupted, this method returns early with the interrupt status set. If called from
   * the listener itself, it does not wait. Closing again has no effect.
   *
   * <p>The consumer stays open. Close it after this method returns, or the last acknowledgements
   * will be lost.
   */
  @Override
  public void close() {
    intake.stop();
    closing = true;
    confirmations.forEach(Runnable::run);
    lock.lock();
    try {
      while (!(over && running == 0) && !handlers.contains(Thread.currentThread())) {
        quiet.await();
      }
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
    } finally {
      lock.unlock();
    }
  }

  /** Pulls deliveries from the consumer. Its methods are called one at a time. */
  private final class Intake extends Puller {
    Intake() {
      super(Listening.this.consumer, Runnable::run);
    }

    @Override
    boolean wants() {
      lock.lock();
      try {
        return running < options.concurrency() && waiting < MAX_WAITING;
      } finally {
        lock.unlock();
      }
    }

    @Override
    void got(Delivery delivery) {
      if (begins(delivery)) {
        start(delivery);
      }
    }

    @Override
    void ended(Throwable reason) {
      finish(DeliveryIterator.isOrderly(reason) ? null : reason);
    }

    @Override
    void idle() {
      finish(null);
    }
  }

  private void finish(@Nullable Throwable reason) {
    lock.lock();
    try {
      over = true;
      why = why == null ? reason : why;
    } finally {
      lock.unlock();
    }
    completeIfIdle();
  }

  private void completeIfIdle() {
    Throwable reason;
    lock.lock();
    try {
      if (!over || running > 0) {
        return;
      }
      reason = why;
      quiet.signalAll();
    } finally {
      lock.unlock();
    }
    declare(Duration.ZERO, 0);
    if (reason == null) {
      ended.complete(null);
    } else if (reported.compareAndSet(false, true)) {
      report(reason);
      ended.completeExceptionally(reason);
    }
  }

  /** A deletion, or an executor's shutdown, is somebody's decision and not an uncaught failure. */
  private void report(Throwable reason) {
    String text = Printable.value(UncaughtExceptions.describe(reason));
    Warnings.warn(Listening.class, "event=listener_ended reason=" + text);
    boolean decided =
        reason instanceof RejectedExecutionException
            || reason instanceof BlipException.TopicNotFound
            || reason instanceof BlipException.SubscriptionNotFound;
    if (!decided && !watched && !options.handlesFailures()) {
      UncaughtExceptions.report(reason);
    }
  }

  /**
   * Returns whether a delivery may be handled now; otherwise queues it behind its predecessor.
   *
   * <p>A hanging predecessor must not use up the attempts of a delivery that only waits, so its
   * deadline is extended until it starts. The extension comes before the delivery is queued. In the
   * other order, a handler could start it first, and the running job would keep the extension.
   */
  private boolean begins(Delivery delivery) {
    Object name = lane(delivery);
    boolean extended = tracker != null && name != null && mayWaitLong(name, delivery);
    if (extended) {
      var ignored = consumer.extend(delivery, WorkTracker.UNTIL_STARTED);
    }
    if (queues(name, delivery, extended)) {
      return false;
    }
    if (extended) {
      restart(delivery);
    }
    return true;
  }

  private boolean mayWaitLong(Object name, Delivery delivery) {
    lock.lock();
    try {
      Lane lane = busy.get(name);
      return lane != null
          && delivery.offset() != lane.runningOffset
          && (delivery.attempt() > 1 || System.nanoTime() - lane.beganNanos >= SLOW_NANOS);
    } finally {
      lock.unlock();
    }
  }

  /** Queues a delivery if its key or partition is busy; else marks it running and returns false. */
  private boolean queues(@Nullable Object name, Delivery delivery, boolean extended) {
    lock.lock();
    try {
      Lane lane = name == null ? null : busy.get(name);
      if (lane == null) {
        if (name != null) {
          busy.put(name, new Lane(delivery));
        }
        running++;
        return false;
      }
      // A redelivery voids the queued attempts of this message and of the later ones.
      while (grouped
          && options.order() == ListenOptions.Order.KEY
          && !lane.behind.isEmpty()
          && lane.behind.getLast().offset() >= delivery.offset()) {
        lane.behind.removeLast();
        waiting--;
      }
      lane.behind.add(delivery);
      lane.extended |= extended;
      waiting++;
      return true;
    } finally {
      lock.unlock();
    }
  }

  /** The delivery of a key or partition that is being handled, and those that wait behind it. */
  private static final class Lane {
    final ArrayDeque<Delivery> behind = new ArrayDeque<>(1);
    long runningOffset;

    /** Whether the deadline of a waiting delivery has been extended until it starts. */
    boolean extended;

    /** When the running delivery started. */
    long beganNanos = System.nanoTime();

    Lane(Delivery running) {
      runningOffset = running.offset();
    }

    @Nullable Delivery next() {
      Delivery next = behind.poll();
      if (next != null) {
        runningOffset = next.offset();
        beganNanos = System.nanoTime();
      }
      return next;
    }
  }

  private record Partition(String topic, int number) {}

  private record Key(Partition partition, String key) {}

  private @Nullable Object lane(Delivery delivery) {
    Partition partition = new Partition(delivery.topic(), delivery.partition());
    return switch (options.order()) {
      case NONE -> null;
      case PARTITION -> partition;
      case KEY -> {
        String key = delivery.message().keyOrNull();
        yield key == null ? null : new Key(partition, key);
      }
    };
  }

  private void start(Delivery delivery) {
    try {
      executor.execute(() -> handle(delivery));
    } catch (RejectedExecutionException e) {
      lock.lock();
      try {
        why = e;
      } finally {
        lock.unlock();
      }
      intake.stop();
      // The intake may queue one more delivery after it was stopped.
      for (Delivery first = delivery; first != null; first = successor(first)) {
        List<Delivery> refused = new ArrayList<>(List.of(first));
        refused.addAll(removeWaiting(first));
        var ignored = consumer.settle(Settlement.Retry.now(refused));
      }
      completeIfIdle();
    }
  }

  /** Handles a delivery, and then those that wait behind it. Runs on the executor. */
  private void handle(Delivery first) {
    enter(true);
    Delivery delivery = first;
    long restartedNanos = tracker == null || options.concurrency() == 1 ? 0 : System.nanoTime();
    long beganNanos = restartedNanos;
    while (delivery != null) {
      CompletableFuture<Void> givenBack = isVoid(delivery) ? null : call(delivery);
      if (givenBack != null && !givenBack.isDone()) {
        // The key stays busy until the broker has taken back the deliveries behind this one.
        Delivery failed = delivery;
        enter(false);
        var ignored = givenBack.whenComplete((done, failure) -> resume(failed));
        return;
      }
      delivery = successor(delivery);
      if (delivery != null
          && (System.nanoTime() - restartedNanos >= RESTART_NANOS || hasExtended(delivery))) {
        restartedNanos = System.nanoTime();
        restart(delivery);
        if (restartedNanos - beganNanos >= SLOW_NANOS
            && grouped
            && consumer.options().isForJobs()) {
          enter(false);
          startOnceConfirmed(delivery);
          return;
        }
      }
    }
    enter(false);
    completeIfIdle();
    intake.pull();
  }

  /**
   * Starts a job that has waited long only after an answer from the broker. A worker that is cut
   * off would not have heard that the job has gone to another.
   */
  private void startOnceConfirmed(Delivery next) {
    var answered = new CompletableFuture<Void>();
    Runnable proceed = () -> answered.complete(null);
    confirmations.add(proceed);
    var unused =
        consumer.extend(next, Duration.ofMillis(1)).whenComplete((done, failure) -> proceed.run());
    if (closing) {
      proceed.run();
    }
    var ignored =
        answered.thenRun(() -> {
          confirmations.remove(proceed);
          start(next);
        });
  }

  private void resume(Delivery failed) {
    Delivery next = successor(failed);
    if (next != null) {
      restart(next);
      start(next);
    } else {
      completeIfIdle();
      intake.pull();
    }
  }

  /** Returns whether the broker took a delivery back while it waited for its key or partition. */
  private boolean isVoid(Delivery delivery) {
    return tracker != null && grouped && lane(delivery) != null && !tracker.isInFlight(delivery);
  }

  private boolean isCanceled(Delivery delivery) {
    return tracker != null
        && tracker
            .cancelSignals()
            .isCanceled(
                delivery.topic(), delivery.partition(), delivery.offset(), delivery.attempt());
  }

  private boolean hasExtended(Delivery next) {
    lock.lock();
    try {
      return Objects.requireNonNull(busy.get(lane(next))).extended;
    } finally {
      lock.unlock();
    }
  }

  /** Restarts the ack deadline of a delivery and those behind it, which have only been waiting. */
  private void restart(Delivery next) {
    if (tracker == null) {
      return;
    }
    List<Delivery> waited = new ArrayList<>(List.of(next));
    lock.lock();
    try {
      Lane lane = Objects.requireNonNull(busy.get(lane(next)));
      lane.extended = false;
      waited.addAll(lane.behind);
    } finally {
      lock.unlock();
    }
    tracker.restart(waited);
  }

  private void enter(boolean in) {
    lock.lock();
    try {
      if (in) {
        handlers.add(Thread.currentThread());
      } else {
        handlers.remove(Thread.currentThread());
      }
    } finally {
      lock.unlock();
    }
  }

  /** Calls the listener. After a failure that blocks the key, returns the future of the retry. */
  private @Nullable CompletableFuture<Void> call(Delivery delivery) {
    try {
      if (isCanceled(delivery)) {
        // The broker drops a canceled job when it comes back.
        throw new RetryLaterException(Duration.ZERO);
      }
      listener.handle(delivery);
      consumer.ack(delivery);
      return null;
    } catch (LeftUnsettledException e) {
      return null;
    } catch (Throwable e) {
      if (e instanceof InterruptedException) {
        Thread.currentThread().interrupt();
      }
      boolean takesBackKey =
          grouped && delivery.message().keyOrNull() != null && lane(delivery) != null;
      if (takesBackKey && tracker == null && options.order() == ListenOptions.Order.KEY) {
        removeWaiting(delivery);
      }
      if (e instanceof RetryLaterException later) {
        var returned = consumer.retryLater(delivery, later.delay());
        return takesBackKey ? returned : null;
      }
      var answer =
          consumer.settle(
              Settlement.Retry.withBackoff(List.of(delivery)), UncaughtExceptions.describe(e));
      tell(delivery, e);
      return takesBackKey ? answer : null;
    }
  }

  private void tell(Delivery delivery, Throwable thrown) {
    try {
      options.onFailure().accept(delivery, thrown);
    } catch (RuntimeException | Error e) {
      UncaughtExceptions.report(e);
    }
  }

  /** Returns the next delivery with the same key or partition, or frees that key or partition. */
  private @Nullable Delivery successor(Delivery delivery) {
    Object lane = lane(delivery);
    Delivery next;
    boolean madeRoom = false;
    lock.lock();
    try {
      next = lane == null ? null : Objects.requireNonNull(busy.get(lane)).next();
      if (next == null) {
        running--;
        if (lane != null) {
          busy.remove(lane);
        }
      } else {
        madeRoom = waiting-- == MAX_WAITING;
      }
    } finally {
      lock.unlock();
    }
    if (madeRoom) {
      intake.pull();
    }
    return next;
  }

  /** Removes and returns the deliveries that wait behind a delivery. */
  private List<Delivery> removeWaiting(Delivery delivery) {
    Object lane = lane(delivery);
    lock.lock();
    try {
      Lane found = lane == null ? null : busy.get(lane);
      if (found == null) {
        return List.of();
      }
      ArrayDeque<Delivery> behind = found.behind;
      List<Delivery> all = List.copyOf(behind);
      waiting -= all.size();
      behind.clear();
      return all;
    } finally {
      lock.unlock();
    }
  }
}
