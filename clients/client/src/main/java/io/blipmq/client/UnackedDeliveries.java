package io.blipmq.client;

import io.blipmq.api.BlipException;
import io.blipmq.api.Delivery;
import io.blipmq.api.QoS;
import io.blipmq.api.Settlement;
import io.blipmq.api.spi.Logger;
import io.blipmq.wire.ClientFrame;
import java.util.ArrayList;
import java.util.Collection;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.Nullable;

/**
 * What one consumer got on this connection and has not settled, what it has to say about it, and
 * the credit that this frees. Any thread, under this object's lock; no future is completed and
 * nothing is sent while it is held.
 *
 * <p><b>Credit.</b> The broker takes one off for each delivery. It is given back here once for each
 * delivery that ends: settled (QoS 1), taken by the application (QoS 0), revoked by the broker, for
 * example because its ack deadline has passed, or forgotten by a seek. So what is unsettled and
 * what the broker may still send are never more than the prefetch together. It goes out in steps of
 * half the prefetch, beside the acknowledgements.
 *
 * <p><b>Connections.</b> A delivery says topic, partition and offset and not on which connection it
 * came. Settling one that came on a lost connection works if the broker has delivered it again by
 * now, and fails as not in flight otherwise.
 */
final class UnackedDeliveries {
  /** The most ranges that gather in one frame. */
  private static final int MAX_RANGES = 8_192;

  private static final Logger LOG = Logger.of(UnackedDeliveries.class);
  private static final long WARNING_INTERVAL_NANOS = 10_000_000_000L;

  private final int creditStep;
  private final Runnable wake;
  private final java.util.function.Consumer<Delivery> superseded;
  private @Nullable Long warnedNanos;
  private final Map<Integer, CursorState> byCursor = new HashMap<>();
  private final Map<Name, CursorState> byName = new HashMap<>();
  private @Nullable CursorState lastUsed;
  private List<PendingRequests> outgoing = new ArrayList<>();
  private int freed;
  private int unsettled;
  private boolean awake;

  /** Whether credit is to go out at once: who waits for what was revoked may have none left. */
  private boolean urgent;

  private @Nullable BlipException ended;

  private enum Removal {
    ACCEPT,
    RETRY,
    REJECT
  }

  private record Name(String topic, int partition) {}

  /**
   * Nothing unsettled yet.
   *
   * @param wake has the event loop call {@link #drain} soon; called without the lock
   * @param superseded is told of a delivery that was settled although a later attempt has come
   */
  UnackedDeliveries(int prefetch, Runnable wake, java.util.function.Consumer<Delivery> superseded) {
    this.superseded = superseded;
    creditStep = Math.max(1, prefetch / 2);
    this.wake = wake;
  }

  /** What the event loop has to send now. */
  record Batch(List<PendingRequests> outgoing, int credit) {}

  /** A cursor of this connection. Event loop. */
  synchronized void cursor(CursorState cursor) {
    byName.put(new Name(cursor.topic(), cursor.partition()), cursor);
    byCursor.put(cursor.cursor(), cursor);
    lastUsed = cursor;
  }

  /** The broker has dropped a cursor, after revoking what was in flight from it. Event loop. */
  synchronized void cursorGone(int id) {
    CursorState gone = byCursor.remove(id);
    if (gone != null) {
      byName.remove(new Name(gone.topic(), gone.partition()), gone);
      lastUsed = null;
    }
  }

  /** The place of a cursor, or null if the broker has not told it. Event loop. */
  synchronized @Nullable CursorState place(int cursor) {
    return byCursor.get(cursor);
  }

  /** Deliveries came. Event loop. */
  synchronized void delivered(CursorState cursor, List<Delivery> deliveries) {
    for (Delivery delivery : deliveries) {
      if (delivery.message().qos() == QoS.AT_LEAST_ONCE) {
        if (cursor.add(delivery)) {
          unsettled++;
        } else {
          freed++;
        }
      }
    }
  }

  /** Deliveries are not in flight any more; who takes the credit goes on. Event loop. */
  synchronized void revoked(CursorState cursor, long from, long to) {
    for (long offset = from; offset <= to && cursor.offsets().size() > 0; offset++) {
      if (cursor.revoke(offset)) {
        freed++;
        unsettled--;
        urgent = true;
      }
    }
  }

  /** The application took so many deliveries that nobody settles. */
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

  /** {@link io.blipmq.api.Consumer#ack}: no answer, gathered with its neighbours. */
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

  /** What earlier acknowledgements gathered, if nothing else was said since then. */
  private Optional<Ranges> openRanges() {
    return !outgoing.isEmpty()
            && outgoing.getLast() instanceof PendingRequests.Accept last
            && last.reply().isEmpty()
            && last.ranges().size() < MAX_RANGES
        ? Optional.of(last.ranges())
        : Optional.empty();
  }

  /** {@link io.blipmq.api.Consumer#settle}. */
  CompletableFuture<Void> settle(Settlement settlement, String reason) {
    var future = new CompletableFuture<Void>();
    PendingRequests.Reply atOnce = null;
    boolean first = false;
    if (settlement instanceof Settlement.Commit commit) {
      say(new PendingRequests.Commit(commit, new PendingRequests.Reply(future, 0)));
      return future;
    }
    synchronized (this) {
      if (ended != null) {
        return CompletableFuture.failedFuture(ended);
      }
      Ranges ranges = new Ranges();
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
        outgoing.add(outgoing(settlement, ranges, reason, reply));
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

  private static PendingRequests outgoing(
      Settlement settlement, Ranges ranges, String reason, PendingRequests.Reply reply) {
    Optional<PendingRequests.Reply> some = Optional.of(reply);
    return switch (settlement) {
      case Settlement.Accept accept -> new PendingRequests.Accept(false, ranges, some);
      case Settlement.AcceptThrough through -> new PendingRequests.Accept(true, ranges, some);
      case Settlement.Retry retry ->
          new PendingRequests.GiveBack(
              new ClientFrame.Action.Retry(retry.delay()), ranges, reason, some);
      case Settlement.Reject reject ->
          new PendingRequests.GiveBack(new ClientFrame.Action.GiveUp(), ranges, reason, some);
      case Settlement.Commit commit -> new PendingRequests.Commit(commit, reply);
    };
  }

  /** Returns whether this attempt of a message is in flight. */
  synchronized boolean isInFlight(Delivery delivery) {
    CursorState cursor = placeOf(delivery);
    return cursor != null
        && cursor.offsets().contains(delivery.offset())
        && cursor.attempt(delivery.offset()) == delivery.attempt();
  }

  /** Returns the offsets of those deliveries that are still in flight, a frame's worth each. */
  synchronized List<Ranges> inFlight(List<Delivery> deliveries) {
    List<Ranges> frames = new ArrayList<>(0);
    for (Delivery delivery : deliveries) {
      CursorState cursor = placeOf(delivery);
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

  /** Anything else to be said in its turn, for example a seek. */
  void say(PendingRequests what) {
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

  private boolean toSend() {
    boolean first = !awake;
    awake = true;
    return first;
  }

  /**
   * Takes deliveries out of what is in flight; how many were not there. The broker still takes an
   * acknowledgement of one that it took back, if nobody else has it.
   */
  private int remove(Collection<Delivery> deliveries, Removal how, Ranges ranges) {
    int missing = 0;
    for (Delivery delivery : deliveries) {
      if (delivery.message().qos() == QoS.AT_MOST_ONCE) {
        continue;
      }
      CursorState cursor = placeOf(delivery);
      if (cursor != null && cursor.attempt(delivery.offset()) > delivery.attempt()) {
        if (how == Removal.RETRY) {
          // That attempt has been counted, and the next one is here.
          missing++;
          continue;
        }
        superseded.accept(delivery);
      }
      if (cursor != null && cursor.remove(delivery.offset())) {
        ranges.add(cursor.cursor(), delivery.offset());
        freed++;
        unsettled--;
      } else if (cursor != null && how == Removal.ACCEPT && cursor.wasRevoked(delivery.offset())) {
        warnOfLate(delivery);
        ranges.add(cursor.cursor(), delivery.offset());
      } else {
        missing++;
      }
    }
    return missing;
  }

  private void warnOfLate(Delivery delivery) {
    long now = System.nanoTime();
    if (warnedNanos == null || now - warnedNanos >= WARNING_INTERVAL_NANOS) {
      warnedNanos = now;
      LOG.warn(
          "event=late_acknowledgement topic={} offset={} the broker had taken the message back, and"
              + " another consumer may process it too; extend the ack deadline, or set a longer"
              + " one",
          delivery.topic(),
          delivery.offset());
    }
  }

  private int removeThrough(Delivery last, Ranges ranges) {
    if (last.message().qos() == QoS.AT_MOST_ONCE) {
      return 0;
    }
    CursorState cursor = placeOf(last);
    boolean there = cursor != null && cursor.offsets().contains(last.offset());
    int count = cursor == null ? 0 : cursor.removeThrough(last.offset());
    if (cursor != null && count > 0) {
      ranges.add(cursor.cursor(), last.offset());
      freed += count;
      unsettled -= count;
    }
    return there ? 0 : 1;
  }

  private @Nullable CursorState placeOf(Delivery delivery) {
    CursorState cursor = lastUsed;
    if (cursor != null && cursor.holds(delivery.topic(), delivery.partition())) {
      return cursor;
    }
    cursor = byName.get(new Name(delivery.topic(), delivery.partition()));
    lastUsed = cursor == null ? lastUsed : cursor;
    return cursor;
  }

  /** Takes what is to be sent. Event loop, while attached. */
  synchronized Batch drain() {
    awake = false;
    List<PendingRequests> batch = outgoing;
    outgoing = batch.isEmpty() ? batch : new ArrayList<>();
    int credit = freed >= creditStep || urgent ? freed : 0;
    urgent = false;
    freed -= credit;
    return new Batch(batch.isEmpty() ? List.of() : batch, credit);
  }

  /** A seek was done: forgets what is in flight, and so many deliveries at QoS 0. Event loop. */
  void forget(int atMostOnce) {
    synchronized (this) {
      for (CursorState cursor : byCursor.values()) {
        freed += cursor.removeThrough(Long.MAX_VALUE);
      }
      unsettled = 0;
      freed += atMostOnce;
      urgent = true;
    }
    wake.run();
  }

  /** The connection is lost: nothing is in flight, and what was not sent yet fails. Event loop. */
  void reset(BlipException reason) {
    List<PendingRequests> unsent;
    synchronized (this) {
      byCursor.clear();
      byName.clear();
      lastUsed = null;
      freed = 0;
      unsettled = 0;
      awake = false;
      unsent = outgoing;
      outgoing = new ArrayList<>();
    }
    unsent.forEach(what -> what.reply().ifPresent(reply -> reply.failed(reason)));
  }

  /** From now on nothing can be settled; what was said before is still sent. */
  synchronized void end(BlipException reason) {
    if (ended == null) {
      ended = reason;
    }
  }
}
