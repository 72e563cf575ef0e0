package io.blipmq.core.embedded;

import io.blipmq.api.BlipException;
import io.blipmq.api.Delivery;
import io.blipmq.api.Gap;
import io.blipmq.api.Message;
import io.blipmq.api.Position;
import io.blipmq.api.QoS;
import io.blipmq.api.Settlement;
import io.blipmq.api.StartPosition;
import io.blipmq.api.SubscribeOptions;
import io.blipmq.api.internal.CancelSignals;
import io.blipmq.api.internal.GuardedBy;
import io.blipmq.api.internal.Listeners;
import io.blipmq.api.internal.WorkTracker;
import io.blipmq.api.internal.listener.OwnSettlements;
import io.blipmq.api.internal.listener.StandardConsumer;
import io.blipmq.api.internal.subscriber.ReceiveQueue;
import io.blipmq.api.internal.subscriber.RetainedTopics;
import io.blipmq.core.Broker;
import io.blipmq.core.access.Completion;
import io.blipmq.core.access.Subscriber;
import io.blipmq.core.access.SubscriberSink;
import io.blipmq.core.admin.LocalCaller;
import io.blipmq.core.delivery.AckMarks;
import io.blipmq.core.delivery.ConsumerState;
import io.blipmq.core.delivery.Cursor;
import io.blipmq.core.delivery.Disposition;
import io.blipmq.core.delivery.SubscriptionSettings;
import io.blipmq.core.delivery.Worker;
import io.blipmq.core.port.LogThread;
import io.blipmq.core.registry.RecordedFuture;
import io.blipmq.core.runtime.Callbacks;
import io.blipmq.core.runtime.Timeout;
import io.blipmq.core.topic.BrokerTopic;
import io.blipmq.core.topic.DeliverySource;
import io.blipmq.core.topic.Partition;
import java.time.Duration;
import java.util.Collection;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

// style: the receivers, the sink and the prefetch share one buffer and its lock
/**
 * A consumer of an embedded broker. It takes messages from the subscription only on demand, so no
 * message waits here while another consumer of the group is idle. An unnamed subscription has no
 * other consumers, so it prefetches QoS 0 messages that do not expire. For {@code onMessage} it
 * does so at QoS 1 too unless it has priorities, and restarts their ack deadlines while they wait.
 * The only consumer of a group prefetches only for a quick handler, and gives the messages back
 * instead. The thread that has prefetched leaves its acknowledgements to its next poll.
 *
 * <p>A receiver that finds nothing spins for some microseconds before it parks, because waking a
 * thread costs the publisher more than that.
 *
 * <p>The engine calls the methods of the sink only while this consumer polls it, under the lock.
 */
final class EmbeddedConsumer extends ReceiveQueue
    implements StandardConsumer, SubscriberSink, WorkTracker<Delivery> {
  private static final int MAX_PREFETCH = 256;

  private static final Duration RESTART_PERIOD = Duration.ofMillis(500);

  /** A prefetched message loses the time since its last restart, so a short limit forbids that. */
  private static final long MIN_PROCESSING_SECONDS = 60;

  /** Spinning helps only if another processor can run the publisher meanwhile. */
  private static final boolean SPINS = Runtime.getRuntime().availableProcessors() > 1;

  /** Spin-wait hints, of about 20 ns each, before a receiver parks; more if the pause is long. */
  private static final int MAX_SPINS = 384;

  private static final int MIN_POLLS = 4;
  private static final int MIN_PAUSE = 8;
  private static final int MAX_PAUSE = 256;

  /** Methods without a timeout wait at least this long at a time. */
  private static final long ENDLESS_NANOS = Duration.ofHours(23).toNanos();

  private final Broker broker;
  private final Listeners<Delivery> listeners;
  private final ConsumerState consumer;

  /** Null unless publishers wait for this consumer while it moves. */
  private final SlowReaders.@Nullable Reader pace;

  /** Null for a consumer in a group. */
  private final @Nullable Subscriber subscriber;

  private final CancelSignals cancelSignals;
  private final SubscribeOptions options;

  @GuardedBy("lock")
  private final @Nullable RetainedTopics retained;

  /** The QoS 0 deliveries whose credit has not been returned. */
  @GuardedBy("lock")
  private int atMostOnceTaken;

  /** How many more messages the current poll must accept; any beyond those are prefetched. */
  @GuardedBy("lock")
  private int wanted;

  /** Whether the current poll may prefetch at QoS 1. */
  @GuardedBy("lock")
  private boolean prefetchesAll;

  /** Whether the options allow that. */
  private final boolean mayPrefetch;

  /** The listener's thread, while a {@link PrefetchCheck} watches such messages; else null. */
  private volatile @Nullable Thread prefetcher;

  /** Set before {@link #prefetcher} first is. */
  private @Nullable AckMarks marks;

  /** The one partition from which a group has prefetched; null if it has not. */
  @GuardedBy("lock")
  private @Nullable Partition prefetchedFrom;

  /** Null without a group, and once this consumer closes. */
  @GuardedBy("lock")
  private @Nullable HandlerPace handlerPace;

  @GuardedBy("lock")
  private final SpinPolicy spinPolicy = new SpinPolicy();

  /** The number of spin-wait hints between two polls. */
  @GuardedBy("lock")
  private int pause = MIN_PAUSE;

  /** How many deliveries the listeners handle at a time. */
  @GuardedBy("this")
  private long concurrency;

  private EmbeddedConsumer(
      Broker broker,
      Listeners<Delivery> listeners,
      SlowReaders slowReaders,
      String pattern,
      SubscribeOptions options) {
    super(pattern, options);
    this.broker = broker;
    this.listeners = new Listeners<>(listeners);
    this.options = options;
    this.retained =
        options.hasRetained() ? new RetainedTopics(options, broker.clock()::nanos) : null;
    this.subscriber =
        options.group().isEmpty()
            ? broker.access(LocalCaller.BROKER).followLocally(pattern, options, this::ready)
            : null;
    this.consumer =
        subscriber == null
            ? broker.subscribe(pattern, options, this::ready)
            : subscriber.consumer();
    this.pace = slowReaders.joined(consumer, options);
    this.handlerPace = subscriber == null ? new HandlerPace(broker.clock()::nanos) : null;
    long limitSeconds =
        Math.max(options.maxProcessingTime().toSeconds(), options.ackDeadline().toSeconds());
    this.mayPrefetch = options.priority().isEmpty() && limitSeconds >= MIN_PROCESSING_SECONDS;
    this.cancelSignals =
        new CancelSignals(
            one -> consumer.isInFlight(one.topic(), one.partition(), one.offset(), one.attempt()));
  }

  static EmbeddedConsumer attach(
      Broker broker,
      Listeners<Delivery> listeners,
      SlowReaders slowReaders,
      String pattern,
      SubscribeOptions options,
      @Nullable Worker worker) {
    if (broker.journaled()
        && !options.group().map(name -> broker.hasGroup(pattern, name)).orElse(true)) {
      LogThread.checkMayWait();
    }
    EmbeddedConsumer attached =
        new EmbeddedConsumer(broker, listeners, slowReaders, pattern, options);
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
    return onceRecorded(Objects.requireNonNull(take(null, Long.MAX_VALUE)));
  }

  @Override
  public Optional<Delivery> receive(Duration timeout) throws InterruptedException {
    return Optional.ofNullable(onceRecorded(take(null, nanos(timeout))));
  }

  @Override
  public List<Delivery> receiveBatch(int max, Duration timeout) throws InterruptedException {
    if (max < 1) {
      throw new BlipException.InvalidRequest("a batch of " + max + "; ask for 1 or more");
    }
    return onceRecorded(takeBatch(max, nanos(timeout)));
  }

  @Override
  public Optional<Delivery> receiveMatching(Predicate<? super Delivery> matching, Duration timeout)
      throws InterruptedException {
    return Optional.ofNullable(onceRecorded(take(matching, nanos(timeout))));
  }

  @Override
  public @Nullable Delivery takeSoon() {
    Delivery found;
    lock.lock();
    try {
      found = spinWithPrefetch();
    } finally {
      passOn();
      lock.unlock();
      serve();
    }
    return onceRecorded(found);
  }

  @GuardedBy("lock")
  private @Nullable Delivery spinWithPrefetch() {
    prefetchesAll = mayPrefetch;
    try {
      Delivery found = spin(1);
      if (found != null && handlerPace != null) {
        handlerPace.took();
      }
      return found;
    } finally {
      prefetchesAll = false;
    }
  }

  private <T extends @Nullable Object> T onceRecorded(T taken) {
    if (consumer.isWatched()) {
      awaitJournal();
    }
    return taken;
  }

  @Override
  @GuardedBy("lock")
  @SuppressWarnings("GuardedBy") // the check takes super.lock for another lock
  protected Delivery took(Delivery delivery) {
    if (pace != null) {
      pace.moved();
    }
    return super.took(delivery);
  }

  @Override
  protected void handOver(Delivery delivery, Runnable completion) {
    if (consumer.isWatched()) {
      var ignored =
          afterRecorded(new RecordedFuture()).whenComplete((done, failure) -> completion.run());
    } else {
      completion.run();
    }
  }

  @Override
  @GuardedBy("lock")
  @SuppressWarnings("GuardedBy") // the check takes super.lock for another lock
  protected @Nullable Delivery await(
      int count, @Nullable Predicate<? super Delivery> matching, long timeoutNanos)
      throws InterruptedException {
    Delivery found = matching == null && timeoutNanos > 0 ? spin(count) : null;
    return found != null ? found : super.await(count, matching, timeoutNanos);
  }

  @Override
  @GuardedBy("lock")
  @SuppressWarnings("GuardedBy") // the check takes super.lock for another lock
  protected long block(boolean picks, long nanos) throws InterruptedException {
    if (nanos >= ENDLESS_NANOS && broker.logNeedsCurrentThread()) {
      LogThread.checkMayWait();
    }
    return super.block(picks, nanos);
  }

  @GuardedBy("lock")
  private @Nullable Delivery spin(int count) {
    Delivery found = poll(count, true);
    if (found != null || !SPINS || !spinPolicy.shouldSpin()) {
      return found;
    }
    int spins = Math.max(MAX_SPINS, MIN_POLLS * pause);
    for (; found == null && spins > 0; spins -= pause) {
      pause();
      found = poll(count, true);
      if (found != null) {
        spinPolicy.succeeded();
        adapt(buffer.size() + 1);
      }
    }
    return found;
  }

  /** Spins without the lock, so that other receivers and the publisher can proceed. */
  @GuardedBy("lock")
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
  @GuardedBy("lock")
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

  // ---- the engine

  private void ready() {
    Callbacks.run(this::signal);
  }

  @Override
  public boolean hasEnded() {
    return sourceEnd() != null;
  }

  /** A publisher must not wait for a poll. */
  @Override
  protected boolean lockForSignal() {
    return lock.tryLock();
  }

  @Override
  @GuardedBy("lock")
  protected boolean refresh() {
    if (prefetcher != null && sourceEnd() != null) {
      buffer.removeIf(this::isUnsettled);
    } else if (isPrefetchRecalled()) {
      endPrefetch();
    } else if (consumer.wasRevoked()) {
      Collection<Runnable> outer = Callbacks.deferTo(deferred);
      try {
        consumer.showRevoked(this);
      } finally {
        Callbacks.deferTo(outer);
      }
    }
    return true;
  }

  @Override
  @GuardedBy("lock")
  protected boolean fetch(int count, boolean lingers) {
    int before = buffer.size();
    wanted = (int) Math.min(count, allowed());
    boolean prefetches =
        subscriber != null || (prefetchesAll && handlerPace != null && handlerPace.isQuick());
    int most = prefetches ? (int) Math.min(Math.max(count, MAX_PREFETCH), allowed()) : wanted;
    Collection<Runnable> outer = Callbacks.deferTo(deferred);
    try {
      int got = pollEngine(most, lingers);
      if (atMostOnceTaken > options.prefetch() / 2) {
        consumer.addCredit(atMostOnceTaken, 0);
        atMostOnceTaken = 0;
      }
      return got > 0 || buffer.size() != before || !gaps.isEmpty();
    } finally {
      Callbacks.deferTo(outer);
    }
  }

  private int pollEngine(int count, boolean spinning) {
    if (subscriber != null) {
      return spinning ? subscriber.pollAndLinger(this, count) : subscriber.poll(this, count);
    }
    return spinning ? consumer.pollAndLinger(this, count) : consumer.poll(this, count);
  }

  @Override
  protected @Nullable BlipException sourceEnd() {
    return consumer.ended().orElse(null);
  }

  @Override
  @GuardedBy("lock")
  public boolean accept(DeliverySource cursor, long offset, int attempt, QoS qos, Message message) {
    boolean settled = qos == QoS.AT_MOST_ONCE;
    if (!gaps.isEmpty() || (wanted <= 0 && !mayWait(cursor, message, settled))) {
      return false;
    }
    wanted--;
    String name = cursor.topicOf(message);
    if (retained != null) {
      retained.saw(name, message, false);
    }
    cancelSignals.delivered(name, cursor.partitionIndex(), offset, attempt);
    Delivery delivery =
        new Delivery(cursor.topic(), cursor.partitionIndex(), offset, attempt, message, this);
    buffer.add(delivery);
    if (settled) {
      atMostOnceTaken++;
    } else {
      consumer.handedOut(delivery, options.prefetch());
      if (wanted < 0 && subscriber == null && cursor instanceof Cursor own) {
        prefetchedFrom = own.partition();
      }
      if (wanted < 0 && prefetcher == null) {
        marks = marks == null ? new AckMarks(consumer) : marks;
        prefetcher = Thread.currentThread();
        broker.schedule(new PrefetchCheck(), RESTART_PERIOD);
      }
    }
    return true;
  }

  /** Returns whether the current poll may prefetch a message. */
  @GuardedBy("lock")
  private boolean mayWait(DeliverySource source, Message message, boolean settled) {
    BrokerTopic topic = source.brokerTopic();
    boolean allowed =
        subscriber != null
            ? settled || prefetchesAll
            : !settled
                && message.keyOrNull() == null
                && consumer.groupAllowsPrefetch()
                && source instanceof Cursor own
                && (buffer.size() == 1 || own.partition().equals(prefetchedFrom));
    return allowed && (topic == null || !topic.expires(message));
  }

  /** Returns whether the group, or a purge, forbids starting on the next prefetched message. */
  @GuardedBy("lock")
  private boolean isPrefetchRecalled() {
    return prefetchedFrom != null
        && (!consumer.groupAllowsPrefetch() || buffer.element().offset() < prefetchedFrom.purged());
  }

  /** Gives a group's prefetched messages back as if they had never been delivered. */
  @GuardedBy("lock")
  private void endPrefetch() {
    if (prefetchedFrom == null) {
      return;
    }
    prefetchedFrom = null;
    prefetcher = null;
    if (handlerPace != null) {
      handlerPace.reset();
    }
    List<Delivery> waiting = buffer.stream().filter(this::isUnsettled).toList();
    buffer.removeIf(this::isUnsettled);
    Collection<Runnable> outer = Callbacks.deferTo(deferred);
    try {
      consumer.settle(waiting, Disposition.RELEASE);
    } finally {
      Callbacks.deferTo(outer);
    }
  }

  private void endPrefetch(boolean forGood) {
    lock.lock();
    try {
      endPrefetch();
      handlerPace = forGood ? null : handlerPace;
    } finally {
      lock.unlock();
    }
    serve();
  }

  private boolean isUnsettled(Delivery entry) {
    return !isGap(entry) && needsSettling(entry);
  }

  /** Keeps a hanging handler from holding a group's messages, or using up the attempts of any. */
  private final class PrefetchCheck extends Timeout {
    @Override
    protected void fire() {
      if (!lock.tryLock()) {
        broker.schedule(this, RESTART_PERIOD);
        return;
      }
      List<Delivery> waiting;
      try {
        endPrefetch();
        waiting = buffer.stream().filter(EmbeddedConsumer.this::isUnsettled).toList();
        if (waiting.isEmpty() || subscriber == null) {
          prefetcher = null;
        } else if (sourceEnd() == null) {
          broker.schedule(this, RESTART_PERIOD);
        }
      } finally {
        lock.unlock();
      }
      consumer.settle(waiting, Disposition.START);
      serve();
    }
  }

  @Override
  @GuardedBy("lock")
  public boolean retained(String topic, int partition, long offset, Message message) {
    if (!gaps.isEmpty() || wanted <= 0) {
      return false;
    }
    wanted--;
    Objects.requireNonNull(retained).saw(topic, message, true);
    Message value = message.toBuilder().qos(QoS.AT_MOST_ONCE).build();
    buffer.add(new Delivery(topic, partition, offset, 0, value, this));
    atMostOnceTaken++;
    return true;
  }

  @Override
  @GuardedBy("lock")
  public void gap(Gap gap) {
    bufferGap(gap);
  }

  @Override
  @GuardedBy("lock")
  public void syncing() {
    Objects.requireNonNull(retained).syncing();
  }

  @Override
  @GuardedBy("lock")
  public void synced() {
    for (String topic : Objects.requireNonNull(retained).synced()) {
      buffer.add(RetainedTopics.cleared(topic, this));
    }
    bufferSynced();
  }

  @Override
  @GuardedBy("lock")
  public void revoked(Cursor cursor, long offset) {
    if (!buffer.isEmpty()) {
      buffer.removeIf(delivery ->
          delivery.offset() == offset
              && !delivery.isRetained()
              && delivery.partition() == cursor.partitionIndex()
              && delivery.storedIn().equals(cursor.topic()));
    }
  }

  // ---- settling

  @Override
  public void ack(Delivery delivery) {
    ack(List.of(delivery));
  }

  @Override
  public void ack(Collection<Delivery> deliveries) {
    OwnSettlements.reportAcks(listeners, deliveries);
    acknowledged(deliveries);
    consumer.settle(List.copyOf(deliveries), Disposition.ACCEPT);
  }

  @Override
  public void finish(Delivery delivery) {
    List<Delivery> one = List.of(delivery);
    acknowledged(one);
    if (Thread.currentThread().equals(prefetcher)) {
      Objects.requireNonNull(marks).add(delivery);
    } else {
      consumer.settle(one, Disposition.ACCEPT);
    }
  }

  @Override
  public CompletableFuture<Void> settle(Settlement settlement) {
    return settle(settlement, "");
  }

  @Override
  public CompletableFuture<Void> settle(Settlement settlement, String reason) {
    ackCheck().end();
    if (settlement instanceof Settlement.Accept accept) {
      acknowledged(accept.deliveries());
    }
    try {
      checkNotClosed();
      int missing = consumer.settle(settlement, reason);
      if (missing > 0 && consumer.ended().orElse(null) instanceof BlipException.ShuttingDown stop) {
        return CompletableFuture.failedFuture(stop);
      }
      var answer = answerOnceRecorded(new RecordedFuture(missing));
      OwnSettlements.report(listeners, settlement, answer);
      return answer;
    } catch (BlipException e) {
      return CompletableFuture.failedFuture(e);
    }
  }

  @Override
  public CompletableFuture<Void> extend(Delivery delivery, Duration time) {
    try {
      checkNotClosed();
      int missing = consumer.settle(List.of(delivery), Disposition.extend(time));
      RecordedFuture answer = new RecordedFuture(missing);
      answer.recorded();
      return answer;
    } catch (BlipException e) {
      return CompletableFuture.failedFuture(e);
    }
  }

  private void checkNotClosed() {
    if (sourceEnd() instanceof BlipException.Closed closed) {
      throw new BlipException.Closed(String.valueOf(closed.getMessage()));
    }
  }

  @Override
  public synchronized void addConcurrency(int deliveries) {
    concurrency += deliveries;
  }

  @Override
  public void listening(Listeners.Member<Delivery> listener, boolean running) {
    listeners.set(listener, running);
    if (!running) {
      endPrefetch(false);
    }
  }

  @Override
  public boolean hasReturned(Delivery delivery) {
    return listeners.hasReturned(delivery);
  }

  @Override
  public Retries retries() {
    SubscriptionSettings settings = consumer.subscription().settings();
    return new Retries(settings.maxRetries(), settings.retryBackoff(), settings.retryBackoffMax());
  }

  @Override
  public boolean closingDestroysBacklog() {
    return !forgoesBacklog() && (subscriber != null || !broker.journaled());
  }

  @Override
  public synchronized void extendUpTo(Duration limit) {
    ackCheck().end();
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

  private void canceled(Cursor cursor, String topic, long offset, int attempt) {
    cancelSignals.cancel(
        new CancelSignals.Attempt(topic, cursor.partitionIndex(), offset, attempt));
  }

  private boolean needsSettling(Delivery delivery) {
    return delivery.message().qos().min(options.qos()) == QoS.AT_LEAST_ONCE;
  }

  /**
   * A journal can refuse a record within a poll, whose locks a program's callback must not hold.
   */
  private RecordedFuture answerOnceRecorded(RecordedFuture future) {
    consumer.afterRecorded(
        Completion.of(failure ->
            Callbacks.run(failure == null ? future::recorded : () -> future.failed(failure))));
    return future;
  }

  private RecordedFuture afterRecorded(RecordedFuture future) {
    consumer.afterRecorded(future);
    return future;
  }

  @Override
  public CompletableFuture<Void> seek(StartPosition position) {
    BlipException reason = sourceEnd();
    if (reason != null) {
      return CompletableFuture.failedFuture(reason);
    }
    lock.lock();
    try {
      sought();
      // QoS 1 deliveries are removed by the next poll; see revoked().
      buffer.removeIf(delivery -> !needsSettling(delivery) && !delivery.isRetained());
    } finally {
      lock.unlock();
    }
    try {
      consumer.seek(position);
    } finally {
      serve();
    }
    return answerOnceRecorded(new RecordedFuture());
  }

  @Override
  public List<Position> positions() {
    return consumer.positions();
  }

  @Override
  public void close() {
    listeners.finishBacklogs();
    endPrefetch(true);
    broker.unsubscribe(consumer);
    end(consumer.ended().orElseThrow());
  }

  @Override
  public String toString() {
    return "Subscription[" + consumer.subscription().pattern() + "]";
  }
}
