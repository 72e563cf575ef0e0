package io.blipmq.spring;

import io.blipmq.api.BlipException;
import io.blipmq.api.BlipMQ;
import io.blipmq.api.Consumer;
import io.blipmq.api.Gap;
import io.blipmq.api.Listening;
import io.blipmq.api.Units;
import io.blipmq.api.internal.Supervisor;
import io.blipmq.api.internal.WorkTracker;
import java.time.Duration;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.Executor;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.function.BooleanSupplier;
import org.apache.commons.logging.Log;
import org.apache.commons.logging.LogFactory;
import org.jspecify.annotations.Nullable;

/** The subscription of one listener method. It retries while the broker is down. Thread-safe. */
final class RunningListener implements AutoCloseable {
  private static final Duration DRAIN_STEP = Duration.ofMillis(500);
  private static final Log LOG = LogFactory.getLog(RunningListener.class);
  private static final long RETRY_SECONDS = 1;

  private final ListenerMethod method;
  private final BlipMQ broker;
  private final ListenerHandler handler;
  private final Executor executor;
  private final CompletableFuture<Listening> started = new CompletableFuture<>();

  /** Whether the application has gone on without this listener, because the broker was down. */
  private volatile boolean late;

  private volatile Optional<String> failure = Optional.empty();

  /** This field and those below are guarded by this object's monitor. */
  private @Nullable Subscribed subscribed;

  private @Nullable Thread waiter;
  private boolean closed;

  private record Subscribed(Consumer consumer, Listening listening) {}

  RunningListener(
      ListenerMethod method, BlipMQ broker, ListenerHandler handler, Executor executor) {
    this.executor = executor;
    this.method = method;
    this.broker = broker;
    this.handler = handler;
  }

  /**
   * Subscribes before it returns, so that a listener without a group misses nothing that the
   * application publishes. If the broker does not answer, it goes on in the background.
   *
   * @throws IllegalStateException if the broker refuses the subscription
   */
  void start() {
    try {
      if (!subscribe()) {
        startLate();
      }
    } catch (BlipException e) {
      throw new IllegalStateException(refusal(e), e);
    }
  }

  /** Like {@link #startInBackground}, and tells a listener without a group of a possible gap. */
  void startLate() {
    late = true;
    startInBackground();
  }

  /**
   * Waits until the method has handled the current values, if its annotation asks for that.
   *
   * @throws IllegalStateException if they are not complete in time
   */
  void awaitRetained() {
    Duration timeout = method.retainedTimeout().orElse(null);
    if (timeout == null) {
      return;
    }
    String problem = "@BlipListener " + method.name() + " lacks its current values: ";
    long beganNanos = System.nanoTime();
    try {
      started
          .get(timeout.toMillis(), TimeUnit.MILLISECONDS)
          .awaitRetained(timeout.minusNanos(System.nanoTime() - beganNanos));
    } catch (TimeoutException e) {
      throw new IllegalStateException(
          problem + "no broker answered within " + Units.text(timeout) + "; check blipmq.url", e);
    } catch (ExecutionException | BlipException e) {
      throw new IllegalStateException(problem + e.getMessage(), e);
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
      throw new IllegalStateException(problem + "the start was interrupted", e);
    }
  }

  /** Subscribes as soon as the broker answers. */
  synchronized void startInBackground() {
    if (!closed) {
      waiter = Supervisor.startPlatformTask("blipmq-subscriber", this::keepTrying);
    }
  }

  /** Returns why the broker refused the subscription after the application had started. */
  Optional<String> failure() {
    return failure;
  }

  private void keepTrying() {
    try {
      if (!subscribe()) {
        CompletableFuture.delayedExecutor(RETRY_SECONDS, TimeUnit.SECONDS).execute(this::startLate);
      }
    } catch (RuntimeException e) {
      if (!isClosed()) {
        LOG.error("event=listener_not_subscribed method=" + method.name(), e);
        failure = Optional.of(refusal(e));
        started.completeExceptionally(e);
      }
    }
  }

  private String refusal(RuntimeException e) {
    return "@BlipListener " + method.name() + " cannot subscribe: " + e.getMessage();
  }

  /** Returns false if the broker has not answered. */
  private boolean subscribe() {
    Consumer consumer;
    try {
      consumer = method.subscribe(broker, handler::missed);
    } catch (BlipException.TimedOut
        | BlipException.Disconnected
        | BlipException.NotLeader
        | BlipException.ShuttingDown e) {
      return false;
    }
    boolean listens = false;
    try {
      if (late && consumer.options().group().isEmpty() && !isClosed()) {
        Gap gap = Gap.possible("the broker could not be reached when the listener started");
        consumer.options().gapListener().orElse(this::warn).onGap(gap);
      }
      listens = listenUnlessClosed(consumer);
    } finally {
      if (!listens) {
        consumer.close();
      }
    }
    return true;
  }

  private void warn(Gap gap) {
    LOG.warn(
        "event=subscriber_gap topic=%s certain=false reason=\"%s\" handle gaps with onGap"
            .formatted(method.topic(), gap));
  }

  private synchronized boolean listenUnlessClosed(Consumer consumer) {
    waiter = null;
    if (closed) {
      return false;
    }
    Listening listening = handler.listen(consumer, executor);
    var ignored = listening.ended().whenComplete((end, reason) -> ended(reason));
    subscribed = new Subscribed(consumer, listening);
    started.complete(listening);
    return true;
  }

  /** Logs an abnormal end, such as a deleted topic. A lost connection does not end a listener. */
  private void ended(@Nullable Throwable reason) {
    if (reason != null) {
      LOG.error("event=listener_ended method=" + method.name(), reason);
    }
  }

  private synchronized boolean isClosed() {
    return closed;
  }

  /** Prepares for {@link #close} without waiting. */
  void startNoMoreJobs() {
    handler.startNoMoreJobs();
  }

  /** Returns the running listener if closing it now would destroy its backlog. */
  synchronized Optional<Listening> ifBacklogIsNotStored() {
    return Optional.ofNullable(subscribed)
        .filter(each ->
            each.consumer() instanceof WorkTracker<?> tracker && tracker.closingDestroysBacklog())
        .map(Subscribed::listening);
  }

  /**
   * Waits for the backlog while the method is being called, but not for a broker that is away or
   * for a late retry. The listener keeps running.
   */
  void drainWhileBusy(Listening listening, long deadlineNanos) {
    try {
      BooleanSupplier busy;
      do {
        busy = handler.watchCalls();
      } while (System.nanoTime() - deadlineNanos < 0
          && !listening.drain(DRAIN_STEP)
          && busy.getAsBoolean());
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
    }
  }

  /** Waits for the messages that are being handled, while the method makes progress. */
  @Override
  public void close() {
    close(false);
  }

  /** Waits for the running calls however long they take. Not for a listener's own thread. */
  void closeAfterCalls() {
    close(true);
  }

  private void close(boolean awaitsCalls) {
    Subscribed last;
    synchronized (this) {
      closed = true;
      last = subscribed;
      if (waiter != null) {
        waiter.interrupt();
      }
    }
    if (last != null) {
      last.listening().close();
      if (awaitsCalls) {
        last.listening().ended().exceptionally(logged -> null).join();
      }
      last.consumer().close();
    }
  }
}
