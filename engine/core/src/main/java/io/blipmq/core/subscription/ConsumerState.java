package io.blipmq.core.subscription;

import io.blipmq.api.BlipException;
import io.blipmq.api.Delivery;
import io.blipmq.api.Position;
import io.blipmq.api.QoS;
import io.blipmq.api.Settlement;
import io.blipmq.api.StartPosition;
import io.blipmq.api.SubscribeOptions;
import io.blipmq.core.attempt.AttemptStore;
import io.blipmq.core.attempt.Attempts;
import io.blipmq.core.topic.Partition;
import java.time.Duration;
import java.util.ArrayList;
import java.util.BitSet;
import java.util.Comparator;
import java.util.HashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

// style: the protocols' single handle on a subscription; the classes it calls have the rules
/**
 * A consumer attached to a subscription. Any thread.
 *
 * <p>The consumer polls when it is signalled, as long as it has credit. Each message costs one
 * credit. Settling does not return the credit unless the consumer {@link #refill}s; otherwise it
 * adds credit itself.
 *
 * <p>Settlements name a cursor that {@link DeliverySink} has seen, and offsets in it. An offset
 * that is not in flight with this consumer is skipped and counted. A message that was taken back
 * from this consumer can still be acknowledged until another consumer gets it.
 */
public final class ConsumerState implements AutoCloseable {
  /** A shared instance, never thrown. Every HTTP request closes a consumer, so it must be cheap. */
  @SuppressWarnings("StaticAssignmentOfThrowable")
  private static final BlipException CLOSED =
      new BlipException.Closed("this consumer has been closed");

  final Subscription subscription;
  volatile QoS qos;
  private final Runnable ready;
  final AckDeadlines inFlight = new AckDeadlines(this);
  final InFlightRuns runs = new InFlightRuns(this);

  /**
   * Cursors whose messages are bound to this consumer by key. Guarded by the subscription's lock.
   */
  final Set<Cursor> owed = new LinkedHashSet<>();

  /** The deliveries that the broker has taken back. Guarded by the subscription's lock. */
  private final List<Revocation> revoked = new ArrayList<>(0);

  private volatile boolean wasRevoked;
  private final @Nullable BitSet partitions;

  /** The topics that this consumer prefers, the most urgent first. */
  final List<String> priority;

  /** The consumer that owns the messages polled here: this one, except in a {@link LeaseWaiter}. */
  ConsumerState holder = this;

  /** Null unless this consumer's deliveries are leases. */
  @Nullable LeaseOwner leaseOwner;

  /** Null unless this consumer belongs to a connection, and its group keeps leases on restart. */
  @Nullable DeliveryGate gate;

  /** The owner name under which {@link KeptLeases} records its deliveries; null until it does. */
  @Nullable String keptName;

  private volatile Supplier<String> peer = () -> "";
  boolean refills;
  private @Nullable Worker worker;
  private @Nullable Pace pace;

  /** Whether this consumer holds a suspect (see {@link Attempts}), and so gets nothing else. */
  boolean hasSuspect;

  /** Whether the last poll stopped at a suspect (see {@link Attempts}) that it could not take. */
  boolean refusedSuspect;

  /**
   * Whether this consumer let a suspect (see {@link Attempts}) expire, which suggests that it waits
   * for a whole batch before it answers.
   */
  boolean answersInBatches;

  /** Whether this consumer was refused a message because of those that it has in flight. */
  private boolean throttled;

  /** The latest message in flight that was followed by a delivery at QoS 0. */
  private @Nullable UnackedMessage beforeAtMostOnce;

  /** The number of in-flight messages that the journal must record before they may run. */
  private final AtomicInteger watched = new AtomicInteger();

  /** Completes when this consumer's dead letters are stored; null if none is being stored. */
  private final AtomicReference<@Nullable CompletableFuture<?>> deadLetters =
      new AtomicReference<>();

  /** Whether this consumer has missed a deadline, so that its acknowledgements may be late. */
  boolean wasOverdue;

  boolean oneRequest;
  private boolean lacksProgress;

  long credit;
  long creditBytes;
  boolean byBytes;

  /** Why the consumer ended; null while it is active. Written under the lock. */
  volatile @Nullable BlipException ended;

  /** The number by which positions remember this consumer; 0 until one does. */
  private int number;

  /** For each cursor, a lower bound for the positions that this consumer held last. */
  private @Nullable Map<Cursor, Long> firstDeferred;

  private record Revocation(Cursor cursor, long offset) {
    /** The offset that reports the removal of the whole cursor. */
    static final long GONE = -1;
  }

  /** Creates a consumer without credit. */
  ConsumerState(Subscription subscription, SubscribeOptions options, Runnable ready) {
    this.subscription = subscription;
    this.qos = options.qos();
    this.ready = ready;
    this.priority = options.priority();
    this.partitions = options.partitions().isEmpty() ? null : new BitSet();
    options.partitions().forEach(number -> Objects.requireNonNull(this.partitions).set(number));
  }

  /** Returns whether this consumer reads only some partitions. */
  boolean hasPartitionFilter() {
    return partitions != null;
  }

  boolean reads(Partition partition) {
    return partitions == null || partitions.get(partition.index());
  }

  /**
   * Returns a message's credit automatically when it is settled or taken back. Deliveries at QoS 0
   * return none. For receivers that take only as many messages as they are asked for.
   */
  public void refill() {
    subscription.lock.run(() -> refills = true);
  }

  /** Assigns this consumer to a worker. If the worker is lost, that counts against its messages. */
  public void join(Worker whose) {
    subscription.lock.run(() -> {
      if (ended == null) {
        worker = whose;
        if (whose.isEmbedded()) {
          subscription.embeddedAttached();
        }
      }
    });
  }

  /** Whether this consumer runs in the broker's own process, and so does not outlive a restart. */
  boolean isEmbedded() {
    return worker != null && worker.isEmbedded();
  }

  /**
   * Whether a missed deadline counts as a lost worker. An HTTP request has no connection to lose,
   * so silence is the only sign that its worker died.
   */
  boolean isLostAtDeadline() {
    return leaseOwner != null && leaseOwner.process != null && subscription.countsLostWorkers();
  }

  /**
   * Takes over deliveries that its worker was running before the broker restarted, if the group has
   * kept them. That costs no credit. Other deliveries to that worker go back to the group.
   *
   * @return completes on any thread, with the number of each delivery's cursor, or 0 for a delivery
   *     that could not be resumed
   */
  public CompletableFuture<List<Integer>> resume(List<Running> running) {
    return subscription.keptLeases().resume(this, running);
  }

  /** A delivery that a worker has from an earlier connection. */
  public record Running(String topic, int partition, long offset, int attempt) {}

  /** Marks this consumer as a single request, whose client is expected to come back. */
  public void forOneRequest() {
    subscription.lock.run(() -> {
      oneRequest = true;
      subscription.polled(true);
    });
  }

  /** Disables this consumer's ack deadline, unless one was set on its group. */
  public void disableDeadline() {
    subscription.lock.run(() -> inFlight.disabled = true);
  }

  /** Limits the messages in flight by how quickly this consumer answers; see {@link Pace}. */
  public void pace(boolean strict) {
    subscription.lock.run(() -> pace = new Pace(this, subscription, strict));
  }

  /**
   * Makes the ack deadline of a message begin only when the consumer reports it {@link #started}.
   */
  public void expectReports() {
    subscription.lock.run(() -> inFlight.reported = true);
  }

  /** Notes, for reports, that this is a native client without the tag {@code progress}. */
  public void lacksProgress() {
    subscription.lock.run(() -> lacksProgress = true);
  }

  /** Notes a heartbeat from the client. */
  public void alive() {
    subscription.lock.run(() -> inFlight.lastReportNanos = subscription.services().nanos());
  }

  /** Extends the deadline of each started message up to this limit, while the consumer is alive. */
  public void extendUpTo(Duration limit) {
    long nanos = limit.toDays() > 36_500 ? Duration.ofDays(36_500).toNanos() : limit.toNanos();
    subscription.lock.run(() -> inFlight.extendUpToNanos = nanos);
  }

  /** Starts the ack deadline of an inclusive range; returns how many offsets were not in flight. */
  public int started(int cursor, long from, long to) {
    return subscription.settle(this, cursor, from, to, Disposition.START);
  }

  /** Like {@link #started}, and also cancels any deadline extensions of these messages. */
  public int restart(int cursor, long from, long to) {
    return subscription.settle(this, cursor, from, to, Disposition.RESTART);
  }

  /** Starts the ack deadline of these deliveries again, and ends their extensions. */
  public void restart(List<Delivery> deliveries) {
    subscription.settle(this, deliveries, Disposition.RESTART);
  }

  /**
   * Extends the deadline of an inclusive range; returns how many offsets were not in flight.
   *
   * @throws BlipException.InvalidRequest if the time is not above zero
   */
  public int extend(int cursor, long from, long to, Duration time) {
    return subscription.settle(this, cursor, from, to, Disposition.Extend.by(time));
  }

  /** Like {@link #extend(int, long, long, Duration)}, for one delivery. */
  public int extend(Delivery delivery, Duration time) {
    return subscription.settle(this, List.of(delivery), Disposition.Extend.by(time));
  }

  /** Returns whether this consumer has this attempt of a message in flight. */
  public boolean isInFlight(Delivery delivery) {
    return subscription.isInFlight(this, delivery);
  }

  /** Returns whether a polled message must not run until {@link #afterRecorded} has completed. */
  public boolean isWatched() {
    return watched.get() > 0;
  }

  /**
   * Takes back this consumer's credit, and returns its unstarted messages as if they had never been
   * delivered. They stay if a QoS 0 message was delivered after one of them, because returning them
   * would change the order.
   */
  public void release() {
    subscription.lock.run(() -> {
      if (gate != null) {
        gate.cancel();
      }
      credit = 0;
      subscription.stopWaiting(this);
      UnackedMessage followed = beforeAtMostOnce;
      if (followed != null && !followed.started) {
        return;
      }
      giveBackBuffer(true);
    });
  }

  /** Returns whether its group keeps running jobs with their workers through a restart. */
  public boolean keepsLeases() {
    return subscription.keepsLeases();
  }

  /** Moves all partitions but the first to the latest message, unless it belongs to a group. */
  public void skipLaterPartitions() {
    if (!subscription.named()) {
      subscription.skipLaterPartitions();
    }
  }

  public Subscription subscription() {
    return subscription;
  }

  /**
   * Allows this consumer to take this many more messages and payload bytes.
   *
   * @param bytes 0 in every call if bytes are not limited
   */
  public void addCredit(int messages, long bytes) {
    subscription.addCredit(this, messages, bytes);
  }

  /** Sets the name that reports show for this consumer. */
  public void peer(Supplier<String> name) {
    peer = name;
  }

  /** Returns its name in reports, such as {@code 127.0.0.1:51402}; empty if none was set. */
  public String peer() {
    return peer.get();
  }

  /** Changes the maximum QoS of later deliveries. */
  public void qos(QoS most) {
    qos = most;
  }

  /** Returns how many more messages this consumer may take. */
  public long credit() {
    return subscription.lock.call(() -> credit);
  }

  /**
   * Takes the messages that are available, in offset order for each cursor. If it gets fewer than
   * {@code max} and the sink has refused none, {@code ready} runs when there are more.
   *
   * @return how many were taken
   */
  public int poll(DeliverySink sink, int max) {
    return subscription.poll(this, sink, max, false);
  }

  /**
   * Like {@link #poll}, for a consumer that will poll again very soon. {@code ready} may not run
   * for messages that arrive in between, which spares publishers a wake-up.
   */
  public int pollAndLinger(DeliverySink sink, int max) {
    return subscription.poll(this, sink, max, true);
  }

  /**
   * Returns whether the broker has taken a delivery back; the next poll reports it to the sink.
   * Takes no lock.
   */
  public boolean wasRevoked() {
    return wasRevoked;
  }

  /** Acknowledges an inclusive range of offsets; returns how many were not in flight. */
  public int accept(int cursor, long from, long to) {
    return subscription.settle(this, cursor, from, to, Disposition.ACCEPT);
  }

  /** Acknowledges this consumer's deliveries from a cursor, up to and including an offset. */
  public int acceptThrough(int cursor, long to) {
    subscription.settle(this, cursor, 0, to, Disposition.ACCEPT_THROUGH);
    return 0;
  }

  /**
   * Gives offsets back for another attempt.
   *
   * @param delayMillis how long to wait first; negative for the retry backoff
   */
  public int retry(int cursor, long from, long to, long delayMillis) {
    return retry(cursor, from, to, delayMillis, "");
  }

  /** Like {@link #retry(int, long, long, long)}, with the worker's reason. */
  public int retry(int cursor, long from, long to, long delayMillis, String reason) {
    return subscription.settle(this, cursor, from, to, new Disposition.Retry(delayMillis, reason));
  }

  /** Gives back a message that never reached a worker, without counting a failed attempt. */
  public void giveBack(int cursor, long offset) {
    subscription.settle(this, cursor, offset, offset, new Disposition.GiveBack(false));
  }

  /** Makes dead letters of an inclusive range of offsets; returns how many were not in flight. */
  public int reject(int cursor, long from, long to) {
    return reject(cursor, from, to, "");
  }

  /** Like {@link #reject(int, long, long)}, with the worker's reason. */
  public int reject(int cursor, long from, long to, String reason) {
    return subscription.settle(this, cursor, from, to, new Disposition.Reject(reason));
  }

  /** Carries out a settlement; returns how many of its deliveries were not in flight. */
  public int settle(Settlement settlement) {
    return settle(settlement, "");
  }

  /** Like {@link #settle(Settlement)}, with the worker's reason for a retry or a rejection. */
  public int settle(Settlement settlement, String reason) {
    return subscription.settle(this, settlement, reason);
  }

  /** Returns the subscription's positions in the partitions that this consumer reads. */
  public List<Position> positions() {
    return subscription.positions(this);
  }

  /**
   * Calls the listener once the journal has stored all settlements so far, which may be at once. A
   * message that this consumer has given up on is settled only after its dead letter is stored.
   */
  public void afterRecorded(RecordedListener listener) {
    CompletableFuture<?> letters = deadLetters.get();
    if (letters == null) {
      subscription.afterRecorded(listener);
      return;
    }
    var unused =
        letters.whenComplete((ignored, failure) -> {
          deadLetters.compareAndSet(letters, null);
          if (failure == null) {
            subscription.afterRecorded(listener);
          } else {
            listener.failed(DeadLetters.Sent.refusal(failure));
          }
        });
  }

  /** Makes {@link #afterRecorded} wait for a dead letter. */
  void awaitDeadLetter(CompletableFuture<?> stored) {
    deadLetters.updateAndGet(
        earlier -> earlier == null ? stored : CompletableFuture.allOf(earlier, stored));
  }

  /** Moves the subscription, for all its consumers. */
  public void seek(StartPosition position) {
    subscription.seek(position);
  }

  /**
   * Returns why this consumer has ended, if it has: it was closed, its topic or group was deleted,
   * or the broker is shutting down.
   */
  public Optional<BlipException> ended() {
    return Optional.ofNullable(ended);
  }

  /** Returns how many messages this consumer has in flight. */
  public int unsettled() {
    return subscription.lock.call(inFlight::size);
  }

  /** Detaches this consumer, and returns its unsettled messages to the subscription. Idempotent. */
  @Override
  public void close() {
    subscription.detach(this, CLOSED);
  }

  /** Returns this consumer's status. Requires the subscription's lock. */
  Status status() {
    long now = subscription.services().nanos();
    Duration since =
        Duration.ofNanos(
            now
                - inFlight.all().stream()
                    .mapToLong(unacked -> unacked.sinceNanos)
                    .min()
                    .orElse(now));
    boolean more = byBytes && creditBytes <= 0;
    boolean lossUncounted =
        lacksProgress && qos == QoS.AT_LEAST_ONCE && subscription.countsLostWorkers();
    return new Status(peer(), more ? 0 : credit, inFlight.size(), since, lossUncounted);
  }

  void signal() {
    ready.run();
  }

  /**
   * Notes that a message that this consumer held last has become a position; returns its number.
   */
  int deferred(Cursor cursor, long offset) {
    if (firstDeferred == null) {
      firstDeferred = new HashMap<>();
      number = subscription.nextConsumerNumber();
    }
    firstDeferred.merge(cursor, offset, Math::min);
    return number;
  }

  boolean heldLast(Attempts position) {
    return number != 0 && position.lastConsumer == number;
  }

  /**
   * Returns where a cumulative acknowledgement has to look for positions; the next begins later.
   */
  long takeFirstDeferred(Cursor cursor, long through) {
    if (firstDeferred == null || !firstDeferred.containsKey(cursor)) {
      return Long.MAX_VALUE;
    }
    long first = firstDeferred.get(cursor);
    firstDeferred.put(cursor, Math.max(first, through));
    return first;
  }

  boolean mayTake(int bytes) {
    if (leaseOwner != null) {
      return leaseOwner.mayTake();
    }
    if (hasSuspect || (pace != null && !pace.admits(inFlight.size()))) {
      throttled = true;
      return false;
    }
    return credit > 0 && (!byBytes || creditBytes >= bytes);
  }

  /**
   * Returns whether this consumer may take a suspect (see {@link Attempts}) now. If so, it gets
   * nothing else while it holds the suspect.
   */
  boolean admitSuspect() {
    if (leaseOwner != null) {
      return leaseOwner.admitSuspect();
    }
    if (worker == null || answersInBatches) {
      return true;
    }
    throttled |= inFlight.size() > 0;
    hasSuspect = inFlight.size() == 0 && worker.admitSuspect(this);
    refusedSuspect = !hasSuspect;
    return hasSuspect;
  }

  void suspectLeft() {
    if (hasSuspect && leaseOwner != null) {
      leaseOwner.suspectLeft();
    } else if (hasSuspect) {
      hasSuspect = false;
      Objects.requireNonNull(worker)
          .suspectLeft()
          .forEach(other -> subscription.lock.later(other::signal));
    }
  }

  /** Takes back all unstarted messages, in order, because the deadline of one has passed. */
  void bufferExpired(UnackedMessage first) {
    // Count an attempt unless the consumer is known to be busy with other messages. It may have
    // started on one of these, with the report still on its way.
    giveBackBuffer(
        inFlight.lastReportNanos > first.sinceNanos
            || inFlight.all().stream().anyMatch(unacked -> unacked.started));
  }

  /** Takes back the unstarted messages; counts no attempt if they are {@code untouched}. */
  private void giveBackBuffer(boolean untouched) {
    List<UnackedMessage> buffer = inFlight.all();
    buffer.removeIf(unacked -> unacked.started);
    for (UnackedMessage unacked : buffer) {
      unacked.attempt -= untouched ? 1 : 0;
      unacked.released = untouched;
    }
    buffer.forEach(unacked -> unacked.cursor.taken.giveBackIfInFlight(unacked));
  }

  /** Returns the in-flight messages to the subscription, after this consumer has ended. */
  void leave() {
    if (gate != null) {
      gate.cancel();
    }
    Worker whose = worker;
    boolean lost = whose != null && whose.isLost() && subscription.countsLostWorkers();
    List<UnackedMessage> all = inFlight.all();
    // Fail a key's last message first. Failing an earlier one would take the later ones back
    // without counting the loss against them.
    all.sort(Comparator.comparingLong(unacked -> lost ? -unacked.offset : unacked.offset));
    for (UnackedMessage unacked : all) {
      if (lost) {
        unacked.cursor.taken.fail(unacked, DeadLetters.Cause.WORKER_LOST, "", 0);
      } else {
        unacked.cursor.taken.giveBackIfInFlight(unacked);
      }
    }
    if (leaseOwner != null) {
      leaseOwner.ended();
    }
    if (whose != null) {
      whose.forget(this);
      if (whose.isEmbedded()) {
        subscription.embeddedLeft();
      }
    }
  }

  /** Whether deliveries may go into {@link InFlightRuns}: none needs its own timer or record. */
  boolean takesRuns() {
    AttemptStore store = subscription.attempts();
    return leaseOwner == null
        && gate == null
        && pace == null
        && !subscription.keepsLeases()
        && !(isEmbedded() && store != null && store.isWatching());
  }

  /** Adds a delivered message, and starts its deadline. */
  void addInFlight(UnackedMessage unacked) {
    unacked.started = !inFlight.reported;
    unacked.sinceNanos = subscription.services().nanos();
    unacked.ackDeadlineNanos = unacked.sinceNanos + inFlight.deadlineNanos();
    inFlight.add(unacked);
    if (leaseOwner != null) {
      leaseOwner.added(unacked);
    } else if (gate != null) {
      gate.added(unacked);
    }
    AttemptStore store = subscription.attempts();
    if (store != null
        && worker != null
        && worker.isEmbedded()
        && subscription.countsLostWorkers()
        && (hasSuspect || !unacked.isSuspect())
        && store.watches(unacked.history)) {
      unacked.running = true;
      watched.incrementAndGet();
      unacked.storeDelivery(null);
    }
  }

  void took(int bytes, QoS at) {
    if (at == QoS.AT_MOST_ONCE && inFlight.reported) {
      beforeAtMostOnce = inFlight.youngest();
    }
    credit--;
    creditBytes -= bytes;
  }

  void throwIfEnded() {
    BlipException reason = ended;
    if (reason != null) {
      throw BlipException.of(reason.code(), String.valueOf(reason.getMessage()));
    }
  }

  /** Removes an in-flight message, and reports it as revoked unless this consumer settled it. */
  void removeInFlight(UnackedMessage unacked, boolean byItself) {
    inFlight.remove(unacked);
    if (unacked == beforeAtMostOnce) {
      beforeAtMostOnce = null;
    }
    attemptOver(unacked);
    if (leaseOwner != null) {
      leaseOwner.removed(unacked, byItself);
      return;
    }
    if ((gate != null && gate.withdraw(unacked)) || ended != null) {
      return;
    }
    if (pace != null && byItself) {
      pace.answered(unacked, inFlight.size());
    }
    leftFlight(1);
    if (!byItself) {
      revoke(unacked.cursor, unacked.offset);
    }
  }

  /** Returns the credit of messages that are no longer in flight, so that more can be taken. */
  void leftFlight(int count) {
    boolean hadCredit = credit > 0;
    credit += refills ? count : 0;
    if (credit > 0 && (!hadCredit || throttled)) {
      throttled = false;
      subscription.refilled(this);
    }
  }

  private void revoke(Cursor cursor, long offset) {
    revoked.add(new Revocation(cursor, offset));
    if (!wasRevoked) {
      wasRevoked = true;
      subscription.lock.later(this::signal);
    }
  }

  /** Forgets a cursor whose topic is gone. */
  void cursorGone(Cursor cursor) {
    owed.remove(cursor);
    if (firstDeferred != null) {
      firstDeferred.remove(cursor);
    }
    if (inFlight.reported && cursor.counters.delivered > 0) {
      revoke(cursor, Revocation.GONE);
    }
  }

  private void attemptOver(UnackedMessage unacked) {
    if (unacked.history != null) {
      suspectLeft();
    }
    unacked.extendedToNanos = null;
    if (unacked.running) {
      unacked.running = false;
      watched.decrementAndGet();
      unacked.storeWait(0);
    }
  }

  /** Reports revoked deliveries to the sink, without waiting for the next poll. */
  public void showRevoked(DeliverySink sink) {
    if (wasRevoked) {
      subscription.lock.run(() -> {
        for (Revocation one : revoked) {
          if (one.offset() == Revocation.GONE) {
            sink.gone(one.cursor());
          } else {
            sink.revoked(one.cursor(), one.offset());
          }
        }
        revoked.clear();
        wasRevoked = false;
      });
    }
  }

  /**
   * The status of a consumer.
   *
   * @param peer as {@link ConsumerState#peer}
   * @param credit how many more messages it may take now
   * @param inFlight the number of its unsettled messages
   * @param oldest how long it has had the oldest of them; zero if it has none
   * @param lossUncounted whether its group counts lost workers, but cannot count this native client
   */
  public record Status(
      String peer, long credit, int inFlight, Duration oldest, boolean lossUncounted) {}

  /** An action on deliveries. */
  sealed interface Disposition {
    Disposition ACCEPT = new Accept(false);
    Disposition ACCEPT_THROUGH = new Accept(true);
    Disposition START = new Start(false);
    Disposition RESTART = new Start(true);

    record Accept(boolean through) implements Disposition {}

    record GiveBack(boolean untouched) implements Disposition {}

    record Reject(String reason) implements Disposition {}

    record Retry(long delayMillis, String reason) implements Disposition {}

    record Start(boolean endsExtension) implements Disposition {}

    record Extend(long millis) implements Disposition {
      static Extend by(Duration time) {
        if (!time.isPositive()) {
          throw new BlipException.InvalidRequest(
              "an extension of " + time + "; use more than zero");
        }
        return new Extend(TimeUnit.MILLISECONDS.convert(time));
      }
    }
  }

  /** Is told whether settlements were recorded. Called once, by any thread, and must not block. */
  public interface RecordedListener {
    /** The settlements are in the journal, or do not need to be. */
    void recorded();

    /**
     * The journal has refused the settlements, so their messages may be redelivered after a
     * restart.
     */
    void failed(BlipException reason);
  }
}
