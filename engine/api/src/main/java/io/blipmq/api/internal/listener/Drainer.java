package io.blipmq.api.internal.listener;

import io.blipmq.api.BlipException;
import io.blipmq.api.Consumer;
import io.blipmq.api.Delivery;
import io.blipmq.api.Position;
import io.blipmq.api.internal.LibraryThreads;
import io.blipmq.api.internal.Puller;
import io.blipmq.api.internal.WorkTracker;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.FutureTask;
import java.util.concurrent.Semaphore;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.function.BooleanSupplier;
import java.util.function.LongSupplier;
import org.jspecify.annotations.Nullable;

/**
 * Waits for the backlog of one listener, in a drain or a close. Thread-safe.
 *
 * <p>A subscription commits a QoS 0 message when it delivers it. So a drain notes the ends of the
 * partitions, and then waits until the messages before them have left each of these places in turn:
 * the subscription, the consumer's buffer, the receive in progress, and the listener's calls.
 *
 * <p>A call to a stalled broker can outlast the drain, so another thread makes it. That thread is
 * never interrupted, because an embedded broker may run callbacks on it.
 */
final class Drainer {
  private static final long MIN_PAUSE_NANOS = 1_000_000;
  private static final long MAX_PAUSE_NANOS = 50_000_000;

  /** Leaves time to ask the broker, even if other listeners have used up the patience. */
  private static final long MIN_FINISH_NANOS = 1_000_000_000;

  /** Asking for many positions is expensive, so each one lengthens the pause. */
  private static final long PAUSE_NANOS_PER_POSITION = 10_000;

  private final Consumer consumer;
  private final Puller<Delivery> intake;
  private final @Nullable WorkTracker<Delivery> tracker;

  /** Lets only one thread wait for a stalled broker, however many drains have timed out. */
  private final Semaphore looking = new Semaphore(1);

  private record Partition(String topic, int number) {}

  Drainer(Consumer consumer, Puller<Delivery> intake, @Nullable WorkTracker<Delivery> tracker) {
    this.consumer = consumer;
    this.intake = intake;
    this.tracker = tracker;
  }

  boolean drain(Duration timeout, BooleanSupplier listenerEnded) throws InterruptedException {
    long beganNanos = System.nanoTime();
    long timeoutNanos = Math.max(0, TimeUnit.NANOSECONDS.convert(timeout));
    return await(
        new Backlog(null),
        () -> listenerEnded.getAsBoolean() ? 0 : timeoutNanos - (System.nanoTime() - beganNanos));
  }

  /** Like {@link #drain}, for as long as the handler makes progress with the backlog. */
  boolean finish(Patience patience, BooleanSupplier listenerEnded) throws InterruptedException {
    long beganNanos = System.nanoTime();
    BooleanSupplier over =
        () -> patience.isOver() && System.nanoTime() - beganNanos >= MIN_FINISH_NANOS;
    return await(
        new Backlog(patience),
        () -> listenerEnded.getAsBoolean() || over.getAsBoolean() ? 0 : MAX_PAUSE_NANOS);
  }

  private boolean await(Backlog backlog, LongSupplier leftNanos) throws InterruptedException {
    LibraryThreads.dispatch(backlog.finished);
    try {
      for (long nanos; (nanos = leftNanos.getAsLong()) > 0; ) {
        try {
          return backlog.finished.get(Math.min(nanos, MAX_PAUSE_NANOS), TimeUnit.NANOSECONDS);
        } catch (TimeoutException notYet) {
          // The loop asks how much time is left.
        }
      }
      return false;
    } catch (ExecutionException e) {
      throw e.getCause() instanceof RuntimeException cause ? cause : new IllegalStateException(e);
    } finally {
      backlog.finished.cancel(false);
    }
  }

  /** The messages that one drain waits for. Only the thread that runs its task changes them. */
  private final class Backlog {
    final FutureTask<Boolean> finished = new FutureTask<>(this::awaitFinish);
    private final Map<Partition, Long> ends = new ConcurrentHashMap<>();

    /** The ends of the delivered messages whose topics the broker no longer lists. */
    private final Map<Partition, Long> unlistedEnds = new ConcurrentHashMap<>();

    private final @Nullable Patience patience;
    private boolean noted;

    Backlog(@Nullable Patience patience) {
      this.patience = patience;
    }

    private boolean awaitFinish() throws InterruptedException {
      return await(this::hasLeftConsumer)
          && await(intake.receiveBarrier())
          // The first check can have missed a message on its way from the buffer to a call.
          && !intake.holds(this::noteIfUnlisted)
          && await(() -> !intake.holds(this::contains))
          // A listener that is ending may have skipped calls.
          && !intake.isStopped()
          && (tracker == null || !tracker.hasEnded());
    }

    private boolean hasLeftConsumer() {
      if (tracker == null) {
        return isCommitted() && intake.isWaiting();
      }
      long rewinds = tracker.rewinds();
      return isCommitted() && !tracker.buffers(this::contains) && tracker.rewinds() == rewinds;
    }

    private boolean isCommitted() {
      List<Position> positions;
      try {
        positions = consumer.positions();
      } catch (BlipException lostOrEnded) {
        // The client reconnects, or the listener ends too.
        return false;
      }
      if (!noted) {
        positions.forEach(at -> ends.put(new Partition(at.topic(), at.partition()), at.end()));
        noted = true;
        if (tracker != null) {
          var _ = tracker.buffers(this::noteIfUnlisted) || intake.holds(this::noteIfUnlisted);
        }
        if (patience != null) {
          patience.await(this::contains);
        }
      }
      // A topic that has been created again, or has lost messages, can end before the noted end.
      return positions.stream()
          .allMatch(at -> at.committed() >= Math.min(at.end(), end(at.topic(), at.partition())));
    }

    /** Returns false, so that a search visits every delivery. */
    private boolean noteIfUnlisted(Delivery one) {
      var partition = new Partition(one.storedIn(), one.partition());
      if (!one.isRetained() && !ends.containsKey(partition)) {
        unlistedEnds.merge(partition, one.offset() + 1, Math::max);
      }
      return false;
    }

    private boolean contains(Delivery one) {
      var partition = new Partition(one.storedIn(), one.partition());
      long end = ends.getOrDefault(partition, unlistedEnds.getOrDefault(partition, 0L));
      return !one.isRetained() && one.offset() < end;
    }

    private long end(String topic, int partition) {
      return ends.getOrDefault(new Partition(topic, partition), 0L);
    }

    /** Polls a condition; returns false if the caller has stopped waiting. */
    private boolean await(BooleanSupplier condition) throws InterruptedException {
      for (long nanos = MIN_PAUSE_NANOS; !finished.isDone(); nanos += MIN_PAUSE_NANOS) {
        if (looking.tryAcquire(MAX_PAUSE_NANOS, TimeUnit.NANOSECONDS)) {
          try {
            if (condition.getAsBoolean()) {
              return true;
            }
          } finally {
            looking.release();
          }
          TimeUnit.NANOSECONDS.sleep(
              Math.min(nanos, MAX_PAUSE_NANOS) + ends.size() * PAUSE_NANOS_PER_POSITION);
        }
      }
      return false;
    }
  }
}
