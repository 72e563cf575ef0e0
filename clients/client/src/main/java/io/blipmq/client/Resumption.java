package io.blipmq.client;

import io.blipmq.api.BlipException;
import io.blipmq.api.Consumer;
import io.blipmq.api.Delivery;
import io.blipmq.api.Gap;
import io.blipmq.api.Message;
import io.blipmq.api.Position;
import io.blipmq.api.Settlement;
import io.blipmq.api.StartPosition;
import io.blipmq.api.SubscribeOptions;
import io.blipmq.api.TopicName;
import io.blipmq.api.internal.subscriber.RetainedTopics;
import io.blipmq.wire.ServerFrame;
import java.util.ArrayList;
import java.util.Collection;
import java.util.List;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.concurrent.CompletableFuture;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * Continues a subscription without a group on the next connection, and reports a gap if it cannot.
 * The program's threads call {@link #acknowledge} and {@link #settle}, and the event loop calls the
 * rest. This object's lock guards the {@link ResumePoint}, and comes before the other locks.
 *
 * <p>The broker resumes exactly from the client's bookmark, and reports gaps itself. If the client
 * has no bookmark, the next subscription starts after the last delivery that the program took, if
 * all deliveries came from one partition; at the original start position, if nothing was delivered;
 * and otherwise at the latest message. The broker then cannot say what was lost, so the client
 * reports a possible gap.
 */
final class Resumption {
  private static final long CHECK_NANOS = 1_000_000_000;

  /** Asking for many positions is expensive, so each one lengthens the pause. */
  private static final long CHECK_NANOS_PER_POSITION = 1_000_000;

  /** While nothing arrives, one check is skipped for each so many positions. */
  private static final int POSITIONS_PER_SKIP = 32;

  private static final Message ANY_VALUE = Message.of("value");

  private final String pattern;
  private final Consumer consumer;
  private final SubscribeOptions options;
  private final Inbox inbox;
  private final UnackedDeliveries unacked;
  private final ClientSession session;
  private final ResumePoint point;
  private final RetainedTopics retained;

  private @Nullable StartPosition sought;
  private boolean everAttached;
  private boolean checkDue;
  private long checkNanos = CHECK_NANOS;
  private int skippedChecks;
  private int cursorCount;

  /** Whether a notice has come since the last check. It may replace an awaited repeat. */
  private boolean advanced;

  /** The least number of positions that a check is expected to bring. */
  private int positionCount;

  /**
   * Whether the broker has yet to send the retained values again, for a gap that may be newer than
   * the bookmark from which the next connection would resume.
   */
  private boolean scanOwed;

  /**
   * Whether the last connection ended before those values came. The new one may not know of the
   * gap, so they are in doubt until it reports a gap or begins to send them.
   */
  private boolean scanInDoubt;

  Resumption(
      String pattern,
      Consumer consumer,
      Inbox inbox,
      UnackedDeliveries unacked,
      ClientSession session) {
    this.pattern = pattern;
    this.consumer = consumer;
    this.options = consumer.options();
    this.inbox = inbox;
    this.unacked = unacked;
    this.session = session;
    this.retained = new RetainedTopics(options, System::nanoTime);
    this.point = new ResumePoint(inbox::removeRetryOf);
  }

  /** Returns the bookmark for the next SUBSCRIBE, or an empty string if there is none. */
  synchronized String bookmark() {
    return point.bookmark();
  }

  /** Returns the options for the next SUBSCRIBE. Their start applies only without a bookmark. */
  SubscribeOptions options() {
    if (options.hasRetained()) {
      return options;
    }
    if (!inbox.hasBegun()) {
      return sought == null ? options : options.from(sought);
    }
    OptionalLong resumeAt = inbox.resumeAt();
    boolean onePartition = resumeAt.isPresent() && !TopicName.isPattern(pattern);
    return options.from(
        onePartition ? new StartPosition.Offset(resumeAt.getAsLong()) : new StartPosition.Latest());
  }

  /** Handles SUBSCRIBED, with the broker's first bookmark. */
  void attached(Optional<String> first) {
    boolean exact = first.isPresent() && !bookmark().isEmpty();
    synchronized (this) {
      if (!exact) {
        point.clear();
      }
      first.filter(text -> !text.isEmpty()).ifPresent(point::mark);
    }
    if (everAttached && !exact) {
      inbox.addGap(
          Gap.possible("the connection was lost, and the broker cannot resume this subscription"));
    }
    everAttached = true;
  }

  /** Buffers the deliveries of one frame in the inbox; returns whether it left some out. */
  boolean delivered(List<Delivery> deliveries) {
    List<Delivery> fresh;
    List<Delivery> finished = new ArrayList<>(0);
    // Under the locks, so that an acknowledgement either precedes a repeat or finds it.
    synchronized (this) {
      fresh =
          hasRepeats(deliveries)
              ? unacked.withoutSettled(deliveries, unsettled -> buffer(unsettled, finished))
              : buffer(deliveries, finished);
    }
    if (options.hasRetained()) {
      fresh.forEach(one -> retained.saw(one.topic(), one.message(), false));
    }
    if (!finished.isEmpty()) {
      unacked.acknowledge(finished);
      unacked.taken(Inbox.countAtMostOnce(finished));
    }
    return fresh.size() < deliveries.size();
  }

  private static boolean hasRepeats(List<Delivery> deliveries) {
    for (Delivery one : deliveries) {
      if (one.attempt() > 1) {
        return true;
      }
    }
    return false;
  }

  private List<Delivery> buffer(List<Delivery> deliveries, List<Delivery> finished) {
    List<Delivery> fresh = deliveries;
    if (!deliveries.isEmpty()) {
      if (scanInDoubt) {
        // Without a scan, only all changes in their order lead to the current values.
        scanInDoubt = false;
        point.forgetFinished();
      }
      fresh = point.received(deliveries, finished);
    }
    inbox.buffer(fresh);
    return fresh;
  }

  /** Handles a BOOKMARK, GAP, SCAN or RETAINED frame. */
  void noticed(ServerFrame.Notice notice) {
    advanced = true;
    switch (notice) {
      case ServerFrame.Bookmark bookmark -> mark(bookmark.text());
      case ServerFrame.Missed missed -> {
        scanOwed |= options.hasRetained() && lags();
        scanInDoubt = false;
        // The broker counts from the safe bookmark, so it may mean messages that have arrived.
        inbox.addGap(awaitsRepeats() ? Gap.possible(missed.gap().reason()) : missed.gap());
      }
      case ServerFrame.Scan scan -> {
        if (scan.done()) {
          scanned();
        } else {
          scanInDoubt = false;
          retained.syncing();
        }
      }
      case ServerFrame.Retained value -> {
        retained.saw(value.topic(), value.message(), true);
        inbox.buffer(
            List.of(
                new Delivery(
                    value.topic(),
                    value.partition(),
                    value.offset(),
                    0,
                    value.message(),
                    consumer)));
        inbox.signal();
      }
    }
  }

  private synchronized void mark(String bookmark) {
    point.mark(bookmark);
  }

  private synchronized boolean lags() {
    return point.lags();
  }

  private synchronized boolean awaitsRepeats() {
    return point.awaitsRepeats();
  }

  private void scanned() {
    scanOwed = false;
    List<Delivery> cleared =
        retained.synced().stream().map(topic -> RetainedTopics.cleared(topic, consumer)).toList();
    // They took no credit, so taking them must free none.
    unacked.taken(-cleared.size());
    inbox.buffer(cleared);
    inbox.bufferSynced();
    inbox.signal();
  }

  /** Handles the marker of a seek. */
  synchronized void moved(List<Delivery> discarded) {
    point.clear();
    unsee(discarded);
  }

  /** Notes that a seek has succeeded. */
  void sought(StartPosition position) {
    sought = position;
  }

  /** Notes that this connection has announced a cursor. */
  void announced() {
    positionCount = Math.max(positionCount, ++cursorCount);
  }

  synchronized void gone(CursorState cursor, boolean topicContinues) {
    cursorCount--;
    if (topicContinues) {
      point.paused(cursor.topic(), cursor.partition());
    } else {
      point.gone(cursor.topic(), cursor.partition());
    }
  }

  /** Handles a lost connection; returns how much credit the inbox's remaining deliveries hold. */
  int lost() {
    cursorCount = 0;
    advanced = false;
    boolean complete;
    synchronized (this) {
      List<Delivery> discarded = inbox.discardUnsettledTail();
      complete = point.lost(discarded);
      unsee(discarded);
      scanInDoubt = scanOwed;
    }
    if (!complete) {
      inbox.addGap(Gap.possible("a topic was deleted before its messages were read"));
    }
    return inbox.countAtMostOnce();
  }

  /** A discarded message may have cleared a value that the program still has. */
  private void unsee(List<Delivery> discarded) {
    if (options.hasRetained()) {
      discarded.stream()
          .filter(delivery -> delivery.size() == 0)
          .forEach(delivery -> retained.saw(delivery.topic(), ANY_VALUE, true));
    }
  }

  /** Notes acknowledgements, even without a connection; returns whether all were expected. */
  boolean acknowledge(Collection<Delivery> deliveries) {
    boolean all = true;
    synchronized (this) {
      for (Delivery delivery : deliveries) {
        all &= !unacked.isReplaced(delivery) && point.finish(delivery);
      }
    }
    return all;
  }

  private synchronized boolean acknowledgeThrough(Delivery last) {
    if (unacked.isReplacedThrough(last)) {
      return false;
    }
    if (last.storedIn().equals(last.topic())) {
      return point.finishThrough(last);
    }
    for (long offset : unacked.sameNameThrough(last)) {
      if (offset < last.offset()) {
        point.finish(new Delivery(last.storedIn(), last.partition(), offset, 1, last.message()));
      }
    }
    return point.finish(last);
  }

  private synchronized void committed(Settlement.Commit commit) {
    // A commit to the only subscribed name also counts in the pattern topic that stores it.
    boolean toOnlyName = commit.topic().equals(pattern) && !TopicName.isPattern(pattern);
    point.committed(
        toOnlyName ? new Settlement.Commit("", commit.partition(), commit.offset()) : commit);
  }

  /** Notes a settlement and sends it. An acknowledgement does not depend on the connection. */
  CompletableFuture<Void> settle(Settlement settlement, Supplier<CompletableFuture<Void>> send) {
    boolean noted =
        switch (settlement) {
          case Settlement.Accept accept -> acknowledge(accept.deliveries());
          case Settlement.AcceptThrough through -> acknowledgeThrough(through.last());
          case Settlement.Retry ignored -> false;
          case Settlement.Reject ignored -> false;
          case Settlement.Commit ignored -> false;
        };
    var result = new CompletableFuture<Void>();
    var ignored =
        send.get()
            .whenComplete((done, failure) -> {
              if (failure == null && settlement instanceof Settlement.Reject reject) {
                acknowledge(reject.deliveries());
              } else if (failure == null && settlement instanceof Settlement.Commit commit) {
                committed(commit);
              }
              if (failure == null || (noted && isOfLostConnection(failure))) {
                result.complete(null);
              } else {
                result.completeExceptionally(failure);
              }
            });
    if (settlement instanceof Settlement.Retry retry) {
      dropReturnedRepeats(retry.deliveries());
    }
    return result;
  }

  /** Giving back a lost connection's delivery gives back its repeat, which may be in the inbox. */
  private synchronized void dropReturnedRepeats(List<Delivery> deliveries) {
    for (Delivery one : deliveries) {
      if (point.isCarried(one) && unacked.inFlight(List.of(one)).isEmpty()) {
        inbox.removeRetryOf(one);
      }
    }
  }

  private boolean isOfLostConnection(Throwable failure) {
    return !inbox.hasEnded()
        && (failure instanceof BlipException.InvalidRequest
            || CarriedDeliveries.endsConnection(failure));
  }

  /**
   * Asks for the positions after a pause, while the safe bookmark waits for messages that are not
   * in flight. The broker does not say when such a message expires or becomes a dead letter.
   */
  void watch() {
    if (!checkDue && awaitsBroker()) {
      checkDue = true;
      session.after(checkNanos, this::check);
    }
  }

  private synchronized boolean awaitsBroker() {
    return point.awaitsBroker(unacked.count());
  }

  private void check() {
    // A crowd that waits to catch up would otherwise keep the broker busy with these answers.
    if (!isCheckWorthwhile()) {
      checkDue = false;
      if (!inbox.hasEnded()) {
        watch();
      }
      return;
    }
    skippedChecks = 0;
    advanced = false;
    var answer = new PendingRequests.Positions(new CompletableFuture<>(), new ArrayList<>());
    var ignored =
        answer
            .future()
            .whenComplete((positions, failure) -> {
              checkDue = false;
              if (failure == null) {
                reconcile(positions);
                watch();
              }
            });
    unacked.enqueue(new PendingRequests.Ask(answer));
  }

  private synchronized boolean isCheckWorthwhile() {
    point.noteRepeats();
    return awaitsBroker()
        && (advanced || point.lags() || ++skippedChecks > positionCount / POSITIONS_PER_SKIP);
  }

  private synchronized void reconcile(List<Position> positions) {
    positionCount = positions.size();
    checkNanos = CHECK_NANOS + positionCount * CHECK_NANOS_PER_POSITION;
    point.reconcile(positions);
  }
}
