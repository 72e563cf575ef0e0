package io.blipmq.core.embedded;

import io.blipmq.api.BlipException;
import io.blipmq.api.Consumer;
import io.blipmq.api.Delivery;
import io.blipmq.api.Gap;
import io.blipmq.api.Message;
import io.blipmq.api.Position;
import io.blipmq.api.QoS;
import io.blipmq.api.Settlement;
import io.blipmq.api.StartPosition;
import io.blipmq.api.SubscribeOptions;
import io.blipmq.api.internal.CancelSignals;
import io.blipmq.api.internal.LibraryThreads;
import io.blipmq.api.internal.Plural;
import io.blipmq.api.internal.WorkTracker;
import io.blipmq.core.Broker;
import io.blipmq.core.access.Subscriber;
import io.blipmq.core.access.SubscriberSink;
import io.blipmq.core.admin.LocalCaller;
import io.blipmq.core.delivery.ConsumerState;
import io.blipmq.core.delivery.Cursor;
import io.blipmq.core.delivery.Disposition;
import io.blipmq.core.delivery.Worker;
import io.blipmq.core.registry.RecordedFuture;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Iterator;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.locks.Condition;
import java.util.concurrent.locks.ReentrantLock;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

// style: one lock orders all ways to receive; a split would hide which thread wakes which
/**
 * A consumer of an embedded broker. It takes messages from the subscription only on demand, so no
 * message waits here while another consumer of the group is idle. An unnamed subscription has no
 * other consumers, so it prefetches QoS 0 messages that do not expire.
 *
 * <p>A receiver that finds nothing spins for some microseconds before it parks, because waking a
 * thread costs the publisher more than that.
 *
 * <p>The lock orders the receivers. The engine's signal takes it too, but never waits for it. While
 * it is held, the engine is only polled.
 *
 * <p>A gap holds later messages back until a receiver has taken the earlier ones and comes for the
 * next. That receiver reports the gap. For a future, a virtual thread does, because the engine's
 * signal may come from a thread that holds the registry lock.
 */
final class EmbeddedConsumer implements Consumer, SubscriberSink, WorkTracker<Delivery> {
  private static final int MAX_PREFETCH = 256;

  /** Spinning helps only if another processor can run the publisher meanwhile. */
  private static final boolean SPINS = Runtime.getRuntime().availableProcessors() > 1;

  /** Spin-wait hints, of about 20 ns each, before a receiver parks; more if the pause is long. */
  private static final int MAX_SPINS = 384;

  private static final int MIN_POLLS = 4;
  private static final int MIN_PAUSE = 8;
  private static final int MAX_PAUSE = 256;

  /** How many more messages {@link #receiveMatching} fetches in one step. */
  private static final int MATCH_BATCH = 64;

  private final Broker broker;
  private final ConsumerState consumer;

  /** Null for a consumer in a group. */
  private final @Nullable Subscriber subscriber;

  private final Notices notices;
  private final CancelSignals cancelSignals;
  private final SubscribeOptions options;
  private final boolean takesAhead;
  private final ReentrantLock lock = new ReentrantLock();

  /** Wakes one receiver for each arrival. Used by receivers that take any message. */
  private final Condition arrived = lock.newCondition();

  /** Wakes all receivers with a predicate, because one may want a message that another skips. */
  private final Condition looked = lock.newCondition();

  private final ArrayDeque<Delivery> taken = new ArrayDeque<>();
  private final ArrayDeque<CompletableFuture<Delivery>> futures = new ArrayDeque<>();
  private int atMostOnceTaken;

  /** How many more messages the current poll must accept; any beyond those are prefetched. */
  private int wanted;

  /**
   * Whether messages may be available without a signal from the engine. That is so after a full
   * poll, and after a poll by a spinning receiver, which asks for no signal.
   */
  private boolean mayHaveMore;

  /**
   * Whether the engine has signalled since the last poll began. The polling thread may receive that
   * signal itself during the poll, before it waits.
   */
  private boolean signalled;

  /** Whether a thread has been started to report a gap for the futures. */
  private boolean reportsForFutures;

  /** The number of spin-wait hints between two polls. */
  private int pause = MIN_PAUSE;

  /** How many deliveries the listeners handle at a time. Guarded by this object's monitor. */
  private long concurrency;

  /** How many more deliveries the consumer's limit allows. */
  private long left;

  private EmbeddedConsumer(Broker broker, String pattern, SubscribeOptions options) {
    this.broker = broker;
    this.options = options;
    this.left = options.limit();
    this.takesAhead = options.group().isEmpty();
    this.notices = new Notices(pattern, options);
    this.subscriber =
        takesAhead
            ? broker.access(LocalCaller.BROKER).followLocally(pattern, options, this::ready)
            : null;
    this.consumer =
        subscriber == null
            ? broker.subscribe(pattern, options, this::ready)
            : subscriber.consumer();
    this.cancelSignals =
        new CancelSignals(
            one -> consumer.isInFlight(one.topic(), one.partition(), one.offset(), one.attempt()));
  }

  static EmbeddedConsumer attach(
      Broker broker, String pattern, SubscribeOptions options, @Nullable Worker worker) {
    EmbeddedConsumer attached = new EmbeddedConsumer(broker, pattern, options);
    RecordedFuture recorded = new RecordedFuture();
    broker.afterRecorded(attached.consumer, recorded);
    try {
      recorded.await();
    } catch (BlipException | IllegalStateException e) {
      broker.unsubscribe(attached.consumer);
      throw e;
    }
    if (worker != null && options.group().isPresent() && broker.journaled()) {
      attached.consumer.join(worker);
      attached.awaitJournal();
    }
    attached.consumer.onCancel(attached::canceled);
    attached.consumer.refill();
    attached.consumer.addCredit(options.prefetch(), 0);
    return attached;
  }

  @Override
  public SubscribeOptions options() {
    return options;
  }

  /** Waits until the journal has stored the state needed to count a crash of this program. */
  private void awaitJournal() {
    RecordedFuture recorded = afterRecorded(new RecordedFuture());
    try {
      recorded.await();
    } catch (BlipException | IllegalStateException e) {
      // The journal is full or closed, or this is its thread. A crash is then not counted.
    }
  }

  // ---- receiving

  @Override
  public Delivery receive() throws InterruptedException {
    lock.lockInterruptibly();
    try {
      while (!await(1, Long.MAX_VALUE)) {}
      return give();
    } finally {
      unlock();
    }
  }

  @Override
  public Optional<Delivery> receive(Duration timeout) throws InterruptedException {
    lock.lockInterruptibly();
    try {
      return Optional.ofNullable(await(1, nanos(timeout)) ? give() : null);
    } finally {
      unlock();
    }
  }

  @Override
  public List<Delivery> receiveBatch(int max, Duration timeout) throws InterruptedException {
    if (max < 1) {
      throw new BlipException.InvalidRequest("a batch of " + max + "; ask for 1 or more");
    }
    lock.lockInterruptibly();
    try {
      if (!await(max, nanos(timeout))) {
        return List.of();
      }
      List<Delivery> batch;
      if (taken.size() <= max) {
        batch = new ArrayList<>(taken);
        taken.clear();
      } else {
        batch = new ArrayList<>(max);
        while (batch.size() < max) {
          batch.add(taken.removeFirst());
        }
      }
      left -= batch.size();
      return batch;
    } finally {
      unlock();
    }
  }

  @Override
  public Optional<Delivery> receiveMatching(Predicate<? super Delivery> matching, Duration timeout)
      throws InterruptedException {
    long nanos = nanos(timeout);
    while (true) {
      lock.lockInterruptibly();
      try {
        consumer.showRevoked(this);
        Delivery found = firstTaken(matching);
        if (found != null) {
          left--;
          return Optional.of(found);
        }
        if (take(MATCH_BATCH, false) == 0 && !reportGap()) {
          throwIfEnded();
          if (nanos <= 0) {
            return Optional.empty();
          }
          if (!signalled && !futuresWantTaken()) {
            if (!taken.isEmpty()) {
              arrived.signal();
            }
            nanos = looked.awaitNanos(nanos);
          }
        }
      } finally {
        unlock();
      }
    }
  }

  private @Nullable Delivery firstTaken(Predicate<? super Delivery> matching) {
    Iterator<Delivery> each = taken.iterator();
    while (each.hasNext()) {
      Delivery delivery = each.next();
      if (matching.test(delivery)) {
        each.remove();
        return delivery;
      }
    }
    return null;
  }

  @Override
  public CompletableFuture<Delivery> receiveAsync() {
    CompletableFuture<Delivery> future = new CompletableFuture<>();
    lock.lock();
    try {
      futures.add(future);
    } finally {
      lock.unlock();
    }
    serveFutures();
    return future;
  }

  /** Waits until {@code taken} has a delivery; returns false on timeout. Requires the lock. */
  private boolean await(int max, long timeoutNanos) throws InterruptedException {
    long nanos = timeoutNanos;
    int pauses = nanos > 0 && SPINS ? Math.max(MAX_SPINS, MIN_POLLS * pause) : 0;
    boolean paused = false;
    while (!poll(max, pauses > 0)) {
      if (reportGap()) {
        continue;
      }
      throwIfEnded();
      if (nanos <= 0) {
        return false;
      }
      if (signalled) {
        continue;
      }
      if (pauses > 0) {
        pauses -= pause;
        pause();
        paused = true;
      } else {
        nanos = arrived.awaitNanos(nanos);
        paused = false;
      }
    }
    if (paused) {
      adapt(taken.size());
    }
    return true;
  }

  /**
   * Reports a gap if one is due; false if none is. Requires the lock, and releases it meanwhile.
   */
  private boolean reportGap() {
    if (left <= 0 || !notices.isReportDue()) {
      return false;
    }
    Gap gap = notices.beginReport(Thread.currentThread());
    mayHaveMore = false;
    lock.unlock();
    try {
      notices.report(gap);
    } finally {
      lock.lock();
      notices.endReport();
      mayHaveMore = true;
    }
    return true;
  }

  private void reportGapForFutures() {
    lock.lock();
    try {
      reportsForFutures = false;
      if (taken.isEmpty()) {
        reportGap();
      }
    } finally {
      release();
      serveFutures();
    }
  }

  /** Spins without the lock, so that other receivers and the publisher can proceed. */
  private void pause() {
    int pauses = pause;
    lock.unlock();
    try {
      for (int i = 0; i < pauses; i++) {
        Thread.onSpinWait();
      }
    } finally {
      lock.lock();
    }
  }

  /**
   * Adapts the pause. A poll slows the publisher too, because both touch the same memory. So the
   * pause grows while it yields several messages but not a full poll. It shrinks if it yields one,
   * because that publisher may be waiting for a reply.
   */
  private void adapt(int arrived) {
    if (arrived == 1) {
      pause = Math.max(MIN_PAUSE, pause / 2);
    } else if (arrived < MAX_PREFETCH) {
      pause = Math.min(MAX_PAUSE, pause * 2);
    }
  }

  private static long nanos(Duration timeout) {
    return timeout.compareTo(Duration.ofDays(365)) > 0 ? Long.MAX_VALUE : timeout.toNanos();
  }

  /** Refills {@code taken} if necessary; returns whether it has a delivery. Requires the lock. */
  private boolean poll(int max, boolean spinning) {
    if (taken.isEmpty() || consumer.wasRevoked()) {
      take(max, spinning);
    }
    return !taken.isEmpty();
  }

  /** Takes more messages from the subscription, up to the consumer's limit. */
  private int take(int max, boolean spinning) {
    signalled = false;
    long allowed = left - taken.size();
    if (allowed <= 0) {
      return 0;
    }
    if (notices.awaitReport()) {
      consumer.showRevoked(this);
      return 0;
    }
    wanted = (int) Math.min(max, allowed);
    int count = takesAhead ? (int) Math.min(Math.max(max, MAX_PREFETCH), allowed) : wanted;
    mayHaveMore = spinning;
    int got = pollEngine(count, spinning);
    mayHaveMore |= got == count || notices.holdBack();
    return notices.holdBack() ? got + notices.takeCleared(taken, left - taken.size()) : got;
  }

  private int pollEngine(int count, boolean spinning) {
    if (subscriber != null) {
      return spinning ? subscriber.pollAndLinger(this, count) : subscriber.poll(this, count);
    }
    return spinning ? consumer.pollAndLinger(this, count) : consumer.poll(this, count);
  }

  /** Hands the first taken delivery to a receiver. */
  private Delivery give() {
    left--;
    return taken.removeFirst();
  }

  /** Also wakes the other receivers, so that they fail too. */
  private void throwIfEnded() {
    BlipException reason = ended();
    if (reason != null) {
      signalAll();
      throw BlipException.of(reason.code(), String.valueOf(reason.getMessage()));
    }
  }

  private @Nullable BlipException ended() {
    return left > 0
        ? consumer.ended().orElse(null)
        : new BlipException.Closed(
            "this consumer has reached its limit of " + Plural.plain(options.limit(), "message"));
  }

  @Override
  public boolean accept(Cursor cursor, long offset, int attempt, QoS qos, Message message) {
    boolean settled = qos == QoS.AT_MOST_ONCE;
    if (notices.holdBack()
        || (wanted <= 0 && (!settled || cursor.brokerTopic().expires(message)))) {
      mayHaveMore = true;
      return false;
    }
    wanted--;
    notices.saw(cursor.topic(), message, false);
    cancelSignals.delivered(cursor.topic(), cursor.partitionIndex(), offset, attempt);
    Delivery delivery =
        new Delivery(cursor.topic(), cursor.partitionIndex(), offset, attempt, message);
    taken.add(delivery);
    if (settled) {
      atMostOnceTaken++;
    } else {
      consumer.handedOut(delivery, options.prefetch());
    }
    return true;
  }

  @Override
  public boolean retained(String topic, int partition, long offset, Message message) {
    if (notices.holdBack() || wanted <= 0) {
      mayHaveMore = true;
      return false;
    }
    wanted--;
    notices.saw(topic, message, true);
    Message value = message.toBuilder().qos(QoS.AT_MOST_ONCE).build();
    taken.add(new Delivery(topic, partition, offset, 0, value));
    atMostOnceTaken++;
    return true;
  }

  @Override
  public void gap(Gap gap) {
    notices.add(gap);
  }

  @Override
  public void syncing() {
    notices.syncing();
  }

  @Override
  public void synced() {
    notices.synced();
  }

  @Override
  public void revoked(Cursor cursor, long offset) {
    if (!taken.isEmpty()) {
      taken.removeIf(delivery ->
          delivery.offset() == offset
              && !delivery.isRetained()
              && delivery.partition() == cursor.partitionIndex()
              && delivery.topic().equals(cursor.topic()));
    }
  }

  /**
   * Handles the engine's signal that messages are available. The caller holds no engine lock, but
   * may be a receiver that holds another consumer's lock. So this must not wait for the lock, or
   * two consumers that signal each other would deadlock.
   */
  private void ready() {
    if (!lock.isHeldByCurrentThread() && lock.tryLock()) {
      signalled();
    } else {
      LibraryThreads.start(
          "blipmq-ready",
          () -> {
            lock.lock();
            signalled();
          });
    }
  }

  /** Wakes receivers and serves futures. Requires the lock, and releases it. */
  private void signalled() {
    try {
      signal();
    } finally {
      lock.unlock();
    }
    serveFutures();
  }

  private void signalAll() {
    arrived.signalAll();
    looked.signalAll();
  }

  private void signal() {
    signalled = true;
    arrived.signal();
    looked.signalAll();
  }

  private void serveFutures() {
    while (true) {
      CompletableFuture<Delivery> future;
      Delivery delivery = null;
      BlipException ended = null;
      lock.lock();
      try {
        futures.removeIf(CompletableFuture::isDone);
        future = futures.peek();
        if (future == null) {
          return;
        }
        if (poll(1, false)) {
          delivery = give();
        } else if (left > 0 && notices.isReportDue()) {
          if (!reportsForFutures) {
            reportsForFutures = true;
            LibraryThreads.start("blipmq-gap", this::reportGapForFutures);
          }
        } else {
          ended = ended();
        }
        if (delivery == null && ended == null) {
          return;
        }
        futures.remove();
      } finally {
        release();
      }
      if (delivery != null && consumer.isWatched()) {
        completeOnceRecorded(future, delivery);
      } else {
        complete(future, delivery, ended);
      }
    }
  }

  private void completeOnceRecorded(CompletableFuture<Delivery> future, Delivery delivery) {
    var ignored =
        afterRecorded(new RecordedFuture())
            .whenComplete((done, failure) -> {
              complete(future, delivery, null);
              if (future.isCancelled()) {
                serveFutures();
              }
            });
  }

  private void complete(
      CompletableFuture<Delivery> future,
      @Nullable Delivery delivery,
      @Nullable BlipException ended) {
    if (delivery == null) {
      future.completeExceptionally(java.util.Objects.requireNonNull(ended));
    } else if (!future.complete(delivery)) {
      lock.lock();
      try {
        left++;
        taken.addFirst(delivery);
        signal();
      } finally {
        lock.unlock();
      }
    }
  }

  private void unlock() {
    boolean serve = futuresWantTaken();
    release();
    if (serve) {
      serveFutures();
    }
    if (consumer.isWatched()) {
      awaitJournal();
    }
  }

  /** Wakes the next receiver, releases the lock, and returns the credit of QoS 0 deliveries. */
  private void release() {
    int credit = 0;
    if (atMostOnceTaken > options.prefetch() / 2) {
      credit = atMostOnceTaken;
      atMostOnceTaken = 0;
    }
    passOn();
    lock.unlock();
    if (credit > 0) {
      consumer.addCredit(credit, 0);
    }
  }

  /** Wakes the next receiver if a message may be available. */
  private void passOn() {
    if (left <= 0) {
      signalAll();
    } else if (mayHaveMore) {
      signal();
    } else if (!taken.isEmpty()) {
      arrived.signal();
    }
  }

  /** Returns whether a waiting future may now get a message, or must fail at the limit. */
  private boolean futuresWantTaken() {
    return !futures.isEmpty() && (!taken.isEmpty() || mayHaveMore || left <= 0);
  }

  // ---- settling

  @Override
  public void ack(Delivery delivery) {
    ack(List.of(delivery));
  }

  @Override
  public void ack(Collection<Delivery> deliveries) {
    consumer.settle(List.copyOf(deliveries), Disposition.ACCEPT);
  }

  @Override
  public CompletableFuture<Void> settle(Settlement settlement) {
    return settle(settlement, "");
  }

  @Override
  public CompletableFuture<Void> settle(Settlement settlement, String reason) {
    try {
      return afterRecorded(new RecordedFuture(consumer.settle(settlement, reason)));
    } catch (BlipException e) {
      return CompletableFuture.failedFuture(e);
    }
  }

  @Override
  public CompletableFuture<Void> extend(Delivery delivery, Duration time) {
    try {
      int missing = consumer.settle(List.of(delivery), Disposition.extend(time));
      RecordedFuture answer = new RecordedFuture(needsSettling(delivery) ? missing : 0);
      answer.recorded();
      return answer;
    } catch (BlipException e) {
      return CompletableFuture.failedFuture(e);
    }
  }

  @Override
  public synchronized void addConcurrency(int deliveries) {
    concurrency += deliveries;
  }

  @Override
  public synchronized void extendUpTo(Duration limit) {
    if (!limit.isZero() || concurrency == 0) {
      consumer.extendUpTo(limit);
    }
  }

  @Override
  public void restart(List<Delivery> deliveries) {
    consumer.settle(deliveries, Disposition.RESTART);
  }

  @Override
  public boolean isInFlight(Delivery delivery) {
    return !needsSettling(delivery) || consumer.isInFlight(delivery);
  }

  @Override
  public CancelSignals cancelSignals() {
    return cancelSignals;
  }

  private void canceled(Cursor cursor, long offset, int attempt) {
    cancelSignals.cancel(
        new CancelSignals.Attempt(cursor.topic(), cursor.partitionIndex(), offset, attempt));
  }

  private boolean needsSettling(Delivery delivery) {
    return delivery.message().qos().min(options.qos()) == QoS.AT_LEAST_ONCE;
  }

  private RecordedFuture afterRecorded(RecordedFuture future) {
    consumer.afterRecorded(future);
    return future;
  }

  @Override
  public CompletableFuture<Void> seek(StartPosition position) {
    lock.lock();
    try {
      // QoS 1 deliveries are removed by the next poll; see revoked().
      taken.removeIf(delivery -> !needsSettling(delivery) && !delivery.isRetained());
    } finally {
      lock.unlock();
    }
    consumer.seek(position);
    return afterRecorded(new RecordedFuture());
  }

  @Override
  public List<Position> positions() {
    return consumer.positions();
  }

  @Override
  public void close() {
    broker.unsubscribe(consumer);
    lock.lock();
    try {
      taken.clear();
      signalAll();
    } finally {
      lock.unlock();
    }
    serveFutures();
  }
}
