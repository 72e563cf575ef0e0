package io.blipmq.core.delivery;

import io.blipmq.api.BlipException;
import io.blipmq.api.Delivery;
import io.blipmq.api.Position;
import io.blipmq.api.QoS;
import io.blipmq.api.Settlement;
import io.blipmq.api.StartPosition;
import io.blipmq.api.SubscribeOptions;
import io.blipmq.api.internal.Printable;
import io.blipmq.api.internal.subscriber.ReusedOffsets;
import io.blipmq.core.delivery.attempt.Attempts;
import io.blipmq.core.port.RecordedListener;
import java.time.Duration;
import java.util.Comparator;
import java.util.HashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.Supplier;
import java.util.stream.Collectors;
import java.util.stream.LongStream;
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

  private static final int MAX_WORKER_NAME = 255;

  final Subscription subscription;
  volatile QoS qos;

  final AckDeadlines inFlight;
  final InFlightRuns runs = new InFlightRuns(this);

  /**
   * Cursors whose messages are bound to this consumer by key. Guarded by the subscription's lock.
   */
  final Set<Cursor> owed = new LinkedHashSet<>();

  /** Whether the last poll took from {@code owed}, so that the ready cursors go first next. */
  boolean tookOwed;

  /** Whether it has asked for the order of publication. */
  final boolean wantsOrder;

  final Poller poller;
  final ConnectedConsumer connection;

  /** The connection, unless a lease owner has taken this consumer over before its first poll. */
  ConsumerRole role;

  /** Null unless the loss of this consumer's worker counts against its messages. */
  @Nullable Isolation isolation;

  private volatile Supplier<String> peer = () -> "";
  private volatile String workerName = "";

  /** Whether the last poll stopped at a suspect (see {@link Attempts}) that it could not take. */
  boolean refusedSuspect;

  /** Completes when this consumer's dead letters are stored; null if none is being stored. */
  private final AtomicReference<@Nullable CompletableFuture<?>> deadLetters =
      new AtomicReference<>();

  /** Whether this consumer has missed a deadline, so that its acknowledgements may be late. */
  boolean wasOverdue;

  boolean oneRequest;

  /**
   * Whether it only stands for the holder of leases from before a restart, who has not come back.
   */
  boolean unclaimed;

  /** Why the consumer ended; null while it is active. Written under the lock. */
  volatile @Nullable BlipException ended;

  /** The number by which positions remember this consumer; 0 until one does. */
  private int number;

  /** For each cursor, a lower bound for the positions that this consumer held last. */
  private @Nullable Map<Cursor, Long> firstDeferred;

  /** Null until the first call of {@link #handedOut}. Guarded by the subscription's lock. */
  private @Nullable ReusedOffsets reused;

  /** Creates a consumer without credit. */
  ConsumerState(Subscription subscription, SubscribeOptions options, Runnable ready) {
    this.subscription = subscription;
    this.inFlight = new AckDeadlines(this, subscription.services());
    this.qos = options.qos();
    this.wantsOrder = options.hasPublicationOrder();
    this.poller = new Poller(this, options, ready);
    this.connection = new ConnectedConsumer(this);
    this.role = connection;
  }

  /**
   * Returns a message's credit automatically when it is settled or taken back. Deliveries at QoS 0
   * return none. For receivers that take only as many messages as they are asked for.
   */
  public void refill() {
    subscription.lock.run(() -> connection.refills = true);
  }

  /** Assigns this consumer to a worker. If the worker is lost, that counts against its messages. */
  public void join(Worker whose) {
    subscription.lock.run(() -> {
      if (ended == null) {
        connection.join(whose);
      }
    });
  }

  /**
   * Whether a missed deadline counts as a lost worker. An HTTP request has no connection to lose,
   * so silence is the only sign that its worker died.
   */
  boolean isLostAtDeadline() {
    return role != connection && isolation != null && subscription.countsLostWorkers();
  }

  /**
   * Takes over deliveries that its worker was running before the broker restarted, if the group has
   * kept them. That costs no credit. Other deliveries to that worker go back to the group.
   *
   * @return completes on any thread, with the number of each delivery's cursor, or 0 for a delivery
   *     that could not be resumed
   */
  public CompletableFuture<List<Integer>> resume(List<Running> running) {
    return subscription.keptLeases.resume(this, running);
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
    subscription.lock.run(() -> connection.pace = new Pace(this, strict));
  }

  /**
   * Limits each poll to this consumer's share of its group's unread messages. For a client without
   * credit of its own, which would otherwise take a whole burst.
   */
  public void shareBursts() {
    subscription.lock.run(() -> connection.sharesBursts = true);
  }

  /** Makes the ack deadline of a message begin only when the consumer reports its start. */
  public void expectReports() {
    subscription.lock.run(() -> inFlight.reported = true);
  }

  /** Notes, for reports, that this is a native client without the tag {@code progress}. */
  public void lacksProgress() {
    subscription.lock.run(() -> connection.lacksProgress = true);
  }

  /** Notes how many messages the client handles at a time; 0 if that is unknown. */
  public void concurrency(long messages) {
    subscription.lock.run(() -> {
      connection.concurrency = messages;
      connection.mayStartMore();
    });
  }

  /** Notes a heartbeat from the client. */
  public void alive() {
    subscription.lock.run(() -> {
      inFlight.lastReportNanos = subscription.services().nanos();
      endSilence();
    });
  }

  private void endSilence() {
    if (inFlight.silent) {
      inFlight.silent = false;
      signalPollers();
    }
  }

  /** Extends the deadline of each started message up to this limit, while the consumer is alive. */
  public void extendUpTo(Duration limit) {
    long nanos = limit.toDays() > 36_500 ? Duration.ofDays(36_500).toNanos() : limit.toNanos();
    subscription.lock.run(() -> inFlight.extendUpToNanos = nanos);
  }

  /** Returns whether this consumer has this attempt of a message in flight. */
  public boolean isInFlight(Delivery delivery) {
    return subscription.lock.call(() ->
        !isReplaced(delivery)
            && isInFlight(
                delivery.topic(), delivery.partition(), delivery.offset(), delivery.attempt()));
  }

  /** Like {@link #isInFlight(Delivery)}, without the message. */
  public boolean isInFlight(String topic, int partition, long offset, int attempt) {
    return subscription.lock.call(() -> {
      int id = subscription.cursorId(topic, partition);
      Cursor cursor = subscription.cursors.byId(id);
      if (cursor != null) {
        return cursor.taken().isInFlight(this, offset, attempt);
      }
      TailWindow window = subscription.window();
      return attempt == 1
          && window != null
          && window.of(id).stream().anyMatch(one -> one.offset == offset);
    });
  }

  /** Returns whether a polled message must not run until {@link #afterRecorded} has completed. */
  public boolean isWatched() {
    return connection.watched.get() > 0;
  }

  /**
   * Takes back this consumer's credit, and returns its unstarted messages as if they had never been
   * delivered. They stay if a QoS 0 message was delivered after one of them, because returning them
   * would change the order.
   */
  public void release() {
    subscription.lock.run(connection::release);
  }

  /** Returns whether its group keeps running jobs with their workers through a restart. */
  public boolean keepsLeases() {
    return subscription.keepsLeases();
  }

  /** Moves all partitions but the first to the latest message, unless it belongs to a group. */
  public void skipLaterPartitions() {
    if (!subscription.named()) {
      subscription.positions().skipLaterPartitions();
    }
  }

  /** Notes that this consumer has returned, and had to create its group again. */
  public void recreatedGroup() {
    subscription.recreated();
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
    subscription.lock.run(() -> {
      connection.addCredit(messages, bytes);
      SubscriberState state = subscription.subscriber;
      if (state != null) {
        state.creditAdded();
      }
    });
  }

  /** Sets the name that reports show for this consumer. */
  public void peer(Supplier<String> name) {
    peer = name;
  }

  /** Returns its name in reports, such as {@code 127.0.0.1:51402}; empty if none was set. */
  public String peer() {
    return peer.get();
  }

  /** Sets the name of this consumer's process, as its client gives it. A long name is cut. */
  public void workerName(String name) {
    workerName = Printable.cut(name, MAX_WORKER_NAME);
  }

  /** Returns the name of its process; empty if the client gave none. */
  public String workerName() {
    return workerName;
  }

  /** Changes the maximum QoS of later deliveries. */
  public void qos(QoS most) {
    qos = most;
  }

  /** Returns how many more messages this consumer may take. */
  public long credit() {
    return subscription.lock.call(() -> connection.credit);
  }

  /**
   * Takes the messages that are available, in offset order for each cursor. If it gets fewer than
   * {@code max} and the sink has refused none, {@code ready} runs when there are more.
   *
   * @return how many were taken
   */
  public int poll(DeliverySink sink, int max) {
    return subscription.consumers.poll(poller, sink, max, false);
  }

  /**
   * Like {@link #poll}, for a consumer that will poll again very soon. {@code ready} may not run
   * for messages that arrive in between, which spares publishers a wake-up.
   */
  public int pollAndLinger(DeliverySink sink, int max) {
    return subscription.consumers.poll(poller, sink, max, true);
  }

  /**
   * Returns whether the broker has taken a delivery back; the next poll reports it to the sink.
   * Takes no lock.
   */
  public boolean wasRevoked() {
    return connection.wasRevoked;
  }

  /** Sets the listener for canceled deliveries, and calls it for those that already are. */
  public void onCancel(CancelListener listener) {
    subscription.lock.run(() -> {
      connection.cancelListener = listener;
      inFlight.all().stream().filter(UnackedMessage::isCanceled).forEach(connection::canceled);
    });
  }

  /** Answers an inclusive range of a cursor's offsets; returns how many were not in flight. */
  public int settle(int cursorId, long from, long to, Disposition how) {
    return subscription.lock.call(() -> answer(cursorId, from, to, how));
  }

  /**
   * Acknowledges several ranges at once, so that the journal records them in one round.
   *
   * @param ranges three numbers for each: the cursor's id, and the first and the last offset
   * @param length how many of the numbers are used
   */
  public void accept(long[] ranges, int length) {
    subscription.lock.run(() -> {
      for (int i = 0; i < length; i += 3) {
        var ignored = answer((int) ranges[i], ranges[i + 1], ranges[i + 2], Disposition.ACCEPT);
      }
    });
  }

  private int answer(int cursorId, long from, long to, Disposition how) {
    int done = dispose(cursorId, from, to, how);
    // A client that has answered all its deliveries sends no more heartbeats.
    endSilence();
    long span = to - from;
    long asked = span < 0 || span >= Integer.MAX_VALUE ? Integer.MAX_VALUE : span + 1;
    return missed(how, (int) (Math.max(asked, done) - done));
  }

  /**
   * Notes a QoS 1 delivery of the Java API, which names its topic instead of a cursor. Settling it
   * then cannot settle a message of a later topic of that name. Called by the sink.
   */
  public void handedOut(Delivery delivery, int prefetch) {
    if (reused == null) {
      reused = new ReusedOffsets(prefetch);
    }
    reused.delivered(delivery);
  }

  private boolean isReplaced(Delivery delivery) {
    return reused != null && reused.isReplaced(delivery);
  }

  /** Answers deliveries of the Java API; returns how many were not in flight. */
  public int settle(List<Delivery> deliveries, Disposition how) {
    return subscription.lock.call(() -> {
      int done = 0;
      Delivery previous = null;
      int cursor = 0;
      Cursor byName = null;
      long from = 0;
      int count = 0;
      // Consecutive offsets of one cursor are settled as one range.
      for (Delivery delivery : deliveries) {
        // Such a delivery, which includes a retained value, was settled when it was made.
        if (delivery.message().qos().min(qos) == QoS.AT_MOST_ONCE) {
          done++;
          continue;
        }
        if (isReplaced(delivery)) {
          continue;
        }
        if (reused != null && how.equals(Disposition.ACCEPT)) {
          reused.settled(delivery);
        }
        boolean same =
            previous != null
                && previous.partition() == delivery.partition()
                && previous.storedIn().equals(delivery.storedIn());
        int next = same ? cursor : subscription.cursorId(delivery.storedIn(), delivery.partition());
        byName = same ? byName : foundByName(next, delivery);
        if (byName != null && !hasName(byName.taken().findDelivered(delivery.offset()), delivery)) {
          previous = null;
          continue;
        }
        previous = delivery;
        if (!same || delivery.offset() != from + count) {
          done += dispose(cursor, from, from + count - 1, how);
          cursor = next;
          from = delivery.offset();
          count = 0;
        }
        count++;
      }
      return missed(how, deliveries.size() - done - dispose(cursor, from, from + count - 1, how));
    });
  }

  /**
   * Returns a cursor if it reads a pattern topic that the delivery does not know of. The program
   * has built such a delivery, or it is from the topic that its name had before.
   */
  private @Nullable Cursor foundByName(int cursorId, Delivery delivery) {
    Cursor cursor = inPattern(cursorId);
    return cursor == null || cursor.topic().equals(delivery.storedIn()) ? null : cursor;
  }

  private @Nullable Cursor inPattern(int cursorId) {
    Cursor cursor = subscription.cursors.byId(cursorId);
    return cursor != null && cursor.brokerTopic().isPattern() ? cursor : null;
  }

  private static boolean hasName(@Nullable UnackedMessage unacked, Delivery delivery) {
    return unacked != null && delivery.topic().equals(unacked.message.nameOrNull());
  }

  private void acceptThrough(Delivery last) {
    int cursor = subscription.cursorId(last.storedIn(), last.partition());
    Cursor shared = inPattern(cursor);
    if (shared == null) {
      dispose(cursor, 0, last.offset(), Disposition.ACCEPT_THROUGH);
      return;
    }
    for (UnackedMessage one : inFlight.all()) {
      if (one.cursor == shared && one.offset <= last.offset() && hasName(one, last)) {
        dispose(cursor, one.offset, one.offset, Disposition.ACCEPT);
      }
    }
  }

  /**
   * Translates a settlement of the public API; returns how many deliveries were not in flight.
   *
   * @param reason the worker's reason for a retry or a rejection; may be empty
   */
  public int settle(Settlement settlement, String reason) {
    return switch (settlement) {
      case Settlement.Accept accept -> settle(accept.deliveries(), Disposition.ACCEPT);
      case Settlement.Retry retry ->
          settle(
              retry.deliveries(),
              Disposition.retry(retry.delay().map(Duration::toMillis).orElse(-1L), reason));
      case Settlement.Reject reject -> settle(reject.deliveries(), new Disposition.Reject(reason));
      case Settlement.AcceptThrough(Delivery last) ->
          subscription.lock.call(() -> {
            if (reused == null || !reused.isReplacedThrough(last)) {
              acceptThrough(last);
            }
            return 0;
          });
      case Settlement.Commit commit ->
          subscription.resting.rows.holding(commit.topic(), () -> commit(commit));
    };
  }

  private int commit(Settlement.Commit commit) {
    subscription.lock.run(() -> {
      throwIfEnded();
      new RangeSettlement(subscription.cursors.of(commit)).commit(commit.offset());
    });
    return 0;
  }

  private int dispose(int cursorId, long from, long to, Disposition how) {
    TailWindow window = subscription.window();
    int done = window == null ? 0 : window.dispose(cursorId, from, to, how);
    Cursor cursor = done > 0 ? null : subscription.cursors.byId(cursorId);
    if (cursor == null) {
      return done;
    }
    cursor.mayBeIdle();
    return cursor.dispositions().dispose(this, from, to, how);
  }

  /** Logs late acknowledgements. A cumulative one names no offsets, and so misses none. */
  private int missed(Disposition how, int count) {
    if (count > 0 && wasOverdue && Disposition.ACCEPT.equals(how)) {
      subscription.failureLog().lateAcknowledgement(false);
    }
    return count > 0 && Disposition.ACCEPT_THROUGH.equals(how) ? 0 : count;
  }

  /** Returns the subscription's positions in the partitions that this consumer reads. */
  public List<Position> positions() {
    return subscription.consumers.positions(this);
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
    var _ =
        letters.whenComplete((ignored, failure) -> {
          deadLetters.compareAndSet(letters, null);
          if (failure == null) {
            subscription.afterRecorded(listener);
          } else {
            listener.failed(DeadLetterWrite.refusal(failure));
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
    subscription.positions().seek(position);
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

  /** Returns whether it shares its messages with the other consumers of a group. */
  public boolean isInGroup() {
    return subscription.named() && !subscription.pattern().isEmpty();
  }

  /** Returns whether its subscription has no other consumer. */
  public boolean isAlone() {
    return subscription.lock.call(() -> subscription.consumers.all().size() <= 1);
  }

  /**
   * Returns whether messages without a key may wait in this consumer: its group has no other
   * consumer, no journal, and no rule about when or in which order they start. Takes no lock.
   */
  public boolean groupAllowsPrefetch() {
    return subscription.consumers.allowPrefetch;
  }

  /** Returns whether it reads a set of filters that outlasts its connection. */
  public boolean isPersistentSession() {
    return subscription.named() && subscription.pattern().isEmpty();
  }

  /** Returns whether it has unread messages that it would miss if the broker stopped now. */
  public boolean hasLastMessages() {
    return subscription.lock.call(() -> LastMessages.waitFor(this));
  }

  /** Detaches this consumer, and returns its unsettled messages to the subscription. Idempotent. */
  @Override
  public void close() {
    subscription.consumers.detach(this, CLOSED);
  }

  /** Returns this consumer's status. Requires the subscription's lock. */
  Status status() {
    long now = subscription.services().nanos();
    TailWindow window = subscription.window();
    LongStream times =
        LongStream.concat(
            inFlight.all().stream().mapToLong(unacked -> unacked.sinceNanos),
            window == null ? LongStream.empty() : window.sinceNanos());
    Duration since = Duration.ofNanos(now - times.min().orElse(now));
    long credit = role == connection ? connection.usableCredit() : Long.MAX_VALUE;
    boolean lossUncounted =
        connection.lacksProgress && qos == QoS.AT_LEAST_ONCE && subscription.countsLostWorkers();
    return new Status(peer(), workerName, credit, inFlight.size(), since, lossUncounted);
  }

  /** Applies a worker's rule for suspects to this consumer. Requires the subscription's lock. */
  void isolate(Isolation worker) {
    worker.join(this);
    isolation = worker;
  }

  /** Signals the clients that poll for this consumer. */
  void signalPollers() {
    role.pollers().forEach(Poller::signal);
  }

  /** Undoes the admission of a message that was not delivered after all. */
  void cancelReservation() {
    if (isolation != null) {
      isolation.cancel();
    }
  }

  /**
   * Notes that a message that this consumer held last has become a position; returns its number.
   */
  int deferred(Cursor cursor, long offset) {
    if (firstDeferred == null) {
      firstDeferred = new HashMap<>();
      number = subscription.consumers.nextConsumerNumber();
    }
    firstDeferred.merge(cursor, offset, Math::min);
    return number;
  }

  boolean heldLast(Attempts position) {
    return number != 0 && position.lastConsumer() == number;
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

  /** Returns the in-flight messages to the subscription, after this consumer has ended. */
  void leave() {
    connection.cancelUnsent();
    boolean lost = connection.isLost() && subscription.countsLostWorkers();
    List<UnackedMessage> all = inFlight.all();
    // Fail a key's last message first. Failing an earlier one would take the later ones back
    // without counting the loss against them.
    all.sort(Comparator.comparingLong(unacked -> lost ? -unacked.offset : unacked.offset));
    for (UnackedMessage unacked : all) {
      if (lost) {
        unacked.cursor.redeliveries().fail(unacked, DeadLetters.Cause.WORKER_LOST, "", 0);
      } else {
        unacked.cursor.redeliveries().giveBackIfInFlight(unacked);
      }
    }
    assert inFlight.size() == 0 : "a consumer has left with messages in flight";
    if (isolation != null) {
      isolation.leave(this);
    }
    role.ended();
  }

  /** Adds a delivered message, and starts its deadline. */
  void addInFlight(UnackedMessage unacked) {
    unacked.started = !inFlight.reported;
    unacked.sinceNanos = subscription.services().nanos();
    unacked.ackDeadlineNanos = unacked.sinceNanos + inFlight.deadlineNanos();
    inFlight.add(unacked);
    if (isolation != null) {
      isolation.added(unacked);
    }
    role.added(unacked);
    subscription.deliveries.delivered(unacked);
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
    unacked.extendedToNanos = null;
    if (isolation != null) {
      isolation.removed(unacked);
    }
    role.removed(unacked, byItself);
  }

  /** Removes the numbers of cursors that are gone, unless the sink is told of those anyway. */
  public void removeGoneCursors(Set<Integer> numbers) {
    subscription.lock.run(() -> {
      if (!inFlight.reported
          && (subscription.tails == null || numbers.size() > subscription.partitionCount())) {
        Set<Integer> shared =
            subscription
                .pairsWithoutCursors()
                .map(TailMemberships.Pair::id)
                .collect(Collectors.toSet());
        numbers.removeIf(id -> subscription.cursors.byId(id) == null && !shared.contains(id));
      }
    });
  }

  /** Returns how many partitions its subscription reads. */
  public int partitionCount() {
    return subscription.partitionCount();
  }

  /** Returns whether {@link #cursorGone} matters even for a cursor that has nothing left to do. */
  boolean watchesCursors() {
    return inFlight.reported || reused != null;
  }

  /** Forgets a cursor whose topic is gone. */
  void cursorGone(Cursor cursor) {
    owed.remove(cursor);
    if (firstDeferred != null) {
      firstDeferred.remove(cursor);
    }
    if (reused != null) {
      reused.cursorEnded();
    }
    connection.cursorGone(cursor);
  }

  /** Reports revoked deliveries to the sink, without waiting for the next poll. */
  public void showRevoked(DeliverySink sink) {
    if (connection.wasRevoked) {
      subscription.lock.run(() -> connection.showRevoked(sink));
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
      String peer,
      String worker,
      long credit,
      int inFlight,
      Duration oldest,
      boolean lossUncounted) {}

  /** Is told that a delivery's job was canceled. Called by any thread, and must not block. */
  @FunctionalInterface
  public interface CancelListener {
    void canceled(Cursor cursor, String topic, long offset, int attempt);
  }
}
