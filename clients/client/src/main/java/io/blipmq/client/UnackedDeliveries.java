package io.blipmq.client;

import io.blipmq.api.BlipException;
import io.blipmq.api.Delivery;
import io.blipmq.api.QoS;
import io.blipmq.api.Settlement;
import io.blipmq.api.SubscribeOptions;
import io.blipmq.api.internal.CancelSignals;
import io.blipmq.api.internal.subscriber.ReusedOffsets;
import io.blipmq.wire.ClientFrame;
import java.util.ArrayList;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/**
 * Tracks a consumer's unsettled deliveries on the current connection, its queued settlements and
 * requests, and the credit that they free. Any thread may call it, under this object's lock. No
 * future is completed and nothing is sent while the lock is held.
 *
 * <p><b>Credit.</b> Each delivery costs the broker one credit. The credit is returned once, when
 * the delivery is settled (QoS 1), taken by the application (QoS 0), revoked by the broker, for
 * example after its ack deadline, or dropped by a seek. So the unsettled deliveries and the
 * broker's remaining credit never add up to more than the prefetch. Credit is sent in steps of half
 * the prefetch, along with the acknowledgements.
 *
 * <p><b>Connections.</b> A delivery has a topic, a partition and an offset, but does not identify
 * its connection. Settling a delivery from a lost connection succeeds if the broker has redelivered
 * it by then, and otherwise fails as not in flight. It also fails if the broker has given its
 * offset to another message.
 *
 * <p><b>Pattern topics.</b> Their cursors are registered under the pattern, and know the name of
 * each delivery in flight. A cumulative acknowledgement covers one name, so it is sent as ranges.
 *
 * <p><b>Repeats.</b> An acknowledgement can cross the redelivery that follows an ack deadline.
 * Without a group it is sure to settle that redelivery, which is therefore dropped.
 */
final class UnackedDeliveries {
  /** The maximum number of ranges in one frame. */
  private static final int MAX_RANGES = 8_192;

  private final int creditStep;
  private final boolean grouped;
  private final Runnable wake;
  private final ReusedOffsets reused;
  private final java.util.function.Consumer<Delivery> superseded;
  private final LateAckWarning lateWarning = new LateAckWarning();
  private final CursorTable cursors = new CursorTable();
  private List<PendingRequests> outgoing = new ArrayList<>();
  private int freed;
  private int unsettled;
  private boolean awake;

  /**
   * Whether to send credit at once, because the broker may need it to redeliver revoked messages.
   */
  private boolean urgent;

  private @Nullable BlipException ended;

  private enum Removal {
    ACCEPT,
    RETRY,
    REJECT
  }

  /**
   * Creates an instance without deliveries.
   *
   * @param wake schedules a call of {@link #drain} on the event loop; called without the lock
   * @param superseded receives a delivery that was settled after its next attempt had arrived
   */
  UnackedDeliveries(
      SubscribeOptions options, Runnable wake, java.util.function.Consumer<Delivery> superseded) {
    grouped = options.group().isPresent();
    this.superseded = superseded;
    creditStep = Math.max(1, options.prefetch() / 2);
    this.wake = wake;
    reused = new ReusedOffsets(options.prefetch());
  }

  /** The requests and the credit to send now. */
  record Batch(List<PendingRequests> outgoing, int credit) {}

  /** Registers a cursor that the broker has announced. Event loop. */
  synchronized void cursor(CursorState cursor) {
    cursors.add(cursor);
  }

  /** Removes and returns a cursor. The broker has already revoked its deliveries. Event loop. */
  synchronized @Nullable CursorState cursorGone(int id) {
    CursorState gone = cursors.remove(id);
    if (gone != null && gone.hasHadQos1()) {
      reused.cursorEnded();
    }
    return gone;
  }

  /** Returns the state of a cursor, or null if the broker has not announced it. Event loop. */
  synchronized @Nullable CursorState cursorState(int cursor) {
    return cursors.get(cursor);
  }

  /** Marks new QoS 1 deliveries as in flight. Event loop. */
  synchronized void delivered(CursorState cursor, List<Delivery> deliveries) {
    for (Delivery delivery : deliveries) {
      if (cursor.isAcknowledged(delivery)) {
        freed++;
        continue;
      }
      reused.delivered(delivery);
      if (delivery.message().qos() == QoS.AT_LEAST_ONCE) {
        if (cursor.add(delivery)) {
          unsettled++;
        } else {
          freed++;
        }
      }
    }
  }

  /** Passes deliveries on without settled repeats; no settlement can come in between. */
  synchronized <T> T withoutSettled(List<Delivery> deliveries, Function<List<Delivery>, T> next) {
    return next.apply(deliveries.stream().filter(one -> !isSettledRepeat(one)).toList());
  }

  private boolean isSettledRepeat(Delivery delivery) {
    CursorState cursor = cursorOf(delivery);
    return delivery.attempt() > 1
        && delivery.message().qos() == QoS.AT_LEAST_ONCE
        && cursor != null
        && !cursor.offsets().contains(delivery.offset());
  }

  /** Removes revoked deliveries and frees their credit; the caller then drains. Event loop. */
  synchronized void revoked(CursorState cursor, long from, long to) {
    if (!grouped) {
      cursor.expectRepeats(from, to);
    }
    for (long offset = from; offset <= to && cursor.offsets().size() > 0; offset++) {
      if (cursor.revoke(offset)) {
        freed++;
        unsettled--;
        urgent = true;
      }
    }
  }

  /** Frees the credit of QoS 0 deliveries that the application has taken. */
  void taken(int atMostOnce) {
    boolean first = false;
    synchronized (this) {
      freed += atMostOnce;
      if (freed >= creditStep) {
        first = !awake;
        awake = true;
      }
    }
    if (first) {
      wake.run();
    }
  }

  /** Queues acknowledgements that need no response, and merges them with preceding ones. */
  void acknowledge(Collection<Delivery> deliveries) {
    boolean first = false;
    synchronized (this) {
      if (ended != null) {
        return;
      }
      Optional<Ranges> open = openRanges();
      Ranges ranges = open.orElseGet(Ranges::new);
      remove(deliveries, Removal.ACCEPT, ranges);
      if (open.isEmpty() && !ranges.isEmpty()) {
        outgoing.add(new PendingRequests.Accept(false, ranges, Optional.empty()));
      }
      first = !ranges.isEmpty() && toSend();
    }
    if (first) {
      wake.run();
    }
  }

  /** Returns the ranges of the last queued request, if more acknowledgements can join it. */
  private Optional<Ranges> openRanges() {
    return !outgoing.isEmpty()
            && outgoing.getLast() instanceof PendingRequests.Accept last
            && last.reply().isEmpty()
            && last.ranges().size() < MAX_RANGES
        ? Optional.of(last.ranges())
        : Optional.empty();
  }

  /** Implements {@link io.blipmq.api.Consumer#settle}. */
  CompletableFuture<Void> settle(Settlement settlement, String reason) {
    var future = new CompletableFuture<Void>();
    PendingRequests.Reply atOnce = null;
    boolean first = false;
    if (settlement instanceof Settlement.Commit commit) {
      return call(new PendingRequests.Commit(commit, new PendingRequests.Reply(future, 0)), future);
    }
    synchronized (this) {
      if (ended != null) {
        return CompletableFuture.failedFuture(ended);
      }
      Ranges ranges = new Ranges();
      Settlement sent =
          settlement instanceof Settlement.AcceptThrough(Delivery last) && isInPattern(last)
              ? new Settlement.Accept(List.of())
              : settlement;
      int missing =
          switch (settlement) {
            case Settlement.Accept accept -> remove(accept.deliveries(), Removal.ACCEPT, ranges);
            case Settlement.AcceptThrough through -> removeThrough(through.last(), ranges);
            case Settlement.Retry retry -> remove(retry.deliveries(), Removal.RETRY, ranges);
            case Settlement.Reject reject -> remove(reject.deliveries(), Removal.REJECT, ranges);
            case Settlement.Commit ignored -> 0;
          };
      PendingRequests.Reply reply = new PendingRequests.Reply(future, missing);
      if (ranges.isEmpty()) {
        atOnce = reply;
      } else {
        outgoing.add(PendingRequests.of(sent, ranges, reason, reply));
        first = toSend();
      }
    }
    if (atOnce != null) {
      atOnce.complete(atOnce.missing());
    } else if (first) {
      wake.run();
    }
    return future;
  }

  /** Returns why the consumer has ended; null while it has not. */
  synchronized @Nullable BlipException ended() {
    return ended;
  }

  /** Returns whether this attempt of a message is in flight. */
  synchronized boolean isInFlight(ClientFrame.Running delivery) {
    CursorState cursor = cursors.find(delivery.topic(), delivery.partition(), delivery.offset());
    return cursor != null
        && cursor.offsets().contains(delivery.offset())
        && cursor.attempt(delivery.offset()) == delivery.attempt();
  }

  /** See {@link ReusedOffsets#isReplaced}. */
  synchronized boolean isReplaced(Delivery delivery) {
    return reused.isReplaced(delivery);
  }

  /** See {@link ReusedOffsets#isReplacedThrough}. */
  synchronized boolean isReplacedThrough(Delivery last) {
    return reused.isReplacedThrough(last);
  }

  /** Returns the attempt that is in flight at an offset, if there is one. */
  synchronized Optional<CancelSignals.Attempt> inFlight(int cursor, long offset) {
    return Optional.ofNullable(cursors.get(cursor))
        .filter(state -> state.offsets().contains(offset))
        .map(state ->
            new CancelSignals.Attempt(
                state.topicOf(offset), state.partition(), offset, state.attempt(offset)));
  }

  /** Returns the offsets of the deliveries that are still in flight, split into frames. */
  synchronized List<Ranges> inFlight(List<Delivery> deliveries) {
    List<Ranges> frames = new ArrayList<>(0);
    for (Delivery delivery : deliveries) {
      CursorState cursor = cursorOf(delivery);
      if (cursor != null && cursor.offsets().contains(delivery.offset())) {
        if (frames.isEmpty() || frames.getLast().size() >= MAX_RANGES) {
          frames.add(new Ranges());
        }
        frames.getLast().add(cursor.cursor(), delivery.offset());
      }
    }
    return frames;
  }

  /** Returns how many deliveries are not settled. */
  synchronized int count() {
    return unsettled;
  }

  /** Returns the deliveries that are not settled, each with the topic that stores it. */
  synchronized Map<ClientFrame.Running, String> all() {
    return cursors.running();
  }

  /** Returns the offsets in flight that a cumulative acknowledgement covers in a pattern topic. */
  synchronized List<Long> sameNameThrough(Delivery last) {
    CursorState cursor = cursorOf(last);
    return cursor == null ? List.of() : cursor.sameNameThrough(last);
  }

  private boolean isInPattern(Delivery delivery) {
    CursorState cursor = cursorOf(delivery);
    return cursor != null && cursor.isPattern();
  }

  /** Marks a delivery of an earlier connection as in flight. It took no credit, so frees none. */
  synchronized void resumed(int cursor, String storedIn, ClientFrame.Running delivery) {
    CursorState state = cursors.get(cursor);
    if (state == null) {
      state = new CursorState(cursor, storedIn, delivery.partition());
      cursor(state);
    }
    if (state.add(delivery.topic(), delivery.offset(), delivery.attempt())) {
      unsettled++;
      freed--;
    }
  }

  /** Queues any other request, such as a seek, in order with the settlements. */
  void enqueue(PendingRequests what) {
    boolean first = false;
    BlipException reason;
    synchronized (this) {
      reason = ended;
      if (reason == null) {
        outgoing.add(what);
        first = toSend();
      }
    }
    if (reason != null) {
      BlipException why = reason;
      what.reply().ifPresent(reply -> reply.failed(why));
    } else if (first) {
      wake.run();
    }
  }

  /** Queues a request, which is not sent any more once its future has failed. */
  <T> CompletableFuture<T> call(PendingRequests request, CompletableFuture<T> future) {
    enqueue(request);
    var ignored =
        future.exceptionally(failure -> {
          withdraw(request);
          return null;
        });
    return future;
  }

  private synchronized void withdraw(PendingRequests request) {
    outgoing.remove(request);
  }

  private boolean toSend() {
    boolean first = !awake;
    awake = true;
    return first;
  }

  /**
   * Removes deliveries and adds their offsets to the ranges; returns how many were not in flight. A
   * revoked delivery may still be acknowledged, which succeeds unless another consumer has it.
   */
  private int remove(Collection<Delivery> deliveries, Removal how, Ranges ranges) {
    int missing = 0;
    for (Delivery delivery : deliveries) {
      if (delivery.message().qos() == QoS.AT_MOST_ONCE) {
        continue;
      }
      CursorState cursor = reused.isReplaced(delivery) ? null : cursorOf(delivery);
      if (cursor != null && how != Removal.ACCEPT) {
        cursor.returned(delivery.offset());
      }
      if (cursor != null && cursor.attempt(delivery.offset()) > delivery.attempt()) {
        if (how == Removal.RETRY) {
          // The broker has already counted this attempt as failed, and delivered the next one.
          missing++;
          continue;
        }
        superseded.accept(delivery);
      }
      if (cursor != null && cursor.remove(delivery.offset())) {
        ranges.add(cursor.cursor(), delivery.offset());
        reused.settled(delivery);
        freed++;
        unsettled--;
      } else if (cursor != null && how == Removal.ACCEPT && cursor.wasRevoked(delivery.offset())) {
        acceptedLate(cursor, delivery.offset());
        ranges.add(cursor.cursor(), delivery.offset());
      } else {
        missing++;
      }
    }
    return missing;
  }

  private void acceptedLate(CursorState cursor, long offset) {
    if (!grouped) {
      cursor.expectRepeats(offset, offset);
    }
    lateWarning.log(cursor.topic(), offset, grouped);
  }

  private int removeThrough(Delivery last, Ranges ranges) {
    if (last.message().qos() == QoS.AT_MOST_ONCE) {
      return 0;
    }
    CursorState cursor = reused.isReplacedThrough(last) ? null : cursorOf(last);
    if (cursor == null) {
      return 1;
    }
    boolean there = cursor.offsets().contains(last.offset());
    if (cursor.isPattern()) {
      removeNameThrough(cursor, last, ranges);
      return there ? 0 : 1;
    }
    boolean late = !grouped && dropRepeatsThrough(cursor, last);
    int count = cursor.removeThrough(last.offset());
    if (count > 0 || late) {
      ranges.add(cursor.cursor(), last.offset());
      freed += count;
      unsettled -= count;
    }
    return there ? 0 : 1;
  }

  private void removeNameThrough(CursorState cursor, Delivery last, Ranges ranges) {
    List<Long> repeats = grouped ? List.of() : cursor.repeatsThrough(last.offset());
    for (long offset : cursor.sameNameThrough(last)) {
      if (repeats.contains(offset)) {
        superseded.accept(new Delivery(last.topic(), last.partition(), offset, 1, last.message()));
      }
      cursor.remove(offset);
      ranges.add(cursor.cursor(), offset);
      freed++;
      unsettled--;
    }
  }

  /** Drops what a cumulative acknowledgement overtakes; returns whether some of it is revoked. */
  private boolean dropRepeatsThrough(CursorState cursor, Delivery last) {
    for (long offset : cursor.repeatsThrough(last.offset())) {
      superseded.accept(new Delivery(last.topic(), last.partition(), offset, 1, last.message()));
    }
    return cursor.acceptRevokedThrough(last.offset());
  }

  private @Nullable CursorState cursorOf(Delivery delivery) {
    return cursors.find(delivery.storedIn(), delivery.partition(), delivery.offset());
  }

  /** Takes the queued requests and the credit that is due. Event loop, while attached. */
  synchronized Batch drain() {
    awake = false;
    List<PendingRequests> batch = outgoing;
    outgoing = batch.isEmpty() ? batch : new ArrayList<>();
    int credit = freed >= creditStep || urgent ? Math.max(0, freed) : 0;
    urgent = false;
    freed -= credit;
    return new Batch(batch.isEmpty() ? List.of() : batch, credit);
  }

  /** Frees the credit of all unsettled deliveries and of discarded QoS 0 ones, after a seek. */
  void forget(int atMostOnce) {
    synchronized (this) {
      for (CursorState cursor : cursors.all()) {
        freed += cursor.moved();
      }
      unsettled = 0;
      freed += atMostOnce;
      urgent = true;
    }
    wake.run();
  }

  /** Forgets all deliveries and fails unsent requests, after the connection is lost. Event loop. */
  void reset(BlipException reason) {
    List<PendingRequests> unsent;
    synchronized (this) {
      cursors.clear();
      reused.cursorEnded();
      freed = 0;
      unsettled = 0;
      awake = false;
      unsent = outgoing;
      outgoing = new ArrayList<>();
    }
    unsent.forEach(what -> what.reply().ifPresent(reply -> reply.failed(reason)));
  }

  /** Refuses further settlements. Queued ones are still sent. */
  synchronized void end(BlipException reason) {
    if (ended == null) {
      ended = reason;
    }
  }
}
