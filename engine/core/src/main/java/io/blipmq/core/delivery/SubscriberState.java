package io.blipmq.core.delivery;

import io.blipmq.api.Gap;
import io.blipmq.api.Message;
import io.blipmq.api.OverflowPolicy;
import io.blipmq.api.QoS;
import io.blipmq.api.StartPosition;
import io.blipmq.api.SubscribeOptions;
import io.blipmq.core.delivery.Bookmark.Mark;
import io.blipmq.core.delivery.Bookmark.Replay;
import io.blipmq.core.topic.DeliverySource;
import io.blipmq.core.topic.arrival.ArrivalClock;
import io.blipmq.core.topic.arrival.Missed;
import java.util.Objects;
import java.util.function.BooleanSupplier;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * What a subscriber without a group has got, and what it has missed. One thread at a time calls the
 * public methods, and the subscription's lock guards the rest.
 *
 * <p>First deliveries come in the order of arrival, so one {@link Mark} says which of them are
 * finished. A second mark covers the memory-only messages that have overtaken unconfirmed ones (see
 * {@link ArrivalMerge}). No mark moves while a gap is untold: a subscriber that is cut off before
 * the notice finds the gap again when it resumes.
 *
 * <p>Priorities break that order. Their mark moves only up to the oldest unread message, and a
 * resume uses it only to detect a gap.
 */
public final class SubscriberState {
  /** With priorities and at most this many cursors, every short poll moves the mark. */
  private static final int MAX_CURSORS_TO_SCAN = 8;

  private static final long NOT_AWAITED = -1;

  private final ConsumerState consumer;
  private final Subscription subscription;
  private final ArrivalClock clock;
  final boolean keepsMarks;
  private final boolean ordered;
  final boolean wantsRetained;
  private final Relay relay = new Relay();
  final GapDetector gaps;

  private Mark finished = Mark.START;
  private Mark passed = Mark.START;
  private @Nullable Replay replay;

  /** Null once the cursors have left behind everything that the bookmark covers. */
  private @Nullable BookmarkSeek resumption;

  private boolean scanOwed;
  private boolean marksLag;

  /** Null unless the subscriber {@linkplain #needCompleteBookmarks needs complete bookmarks}. */
  private @Nullable UnmarkedDeliveries unmarked;

  /** Whether a value was cleared without a message since the last scan began. */
  private volatile boolean rescanDue;

  /** The arrival number up to which the subscriber wants to catch up. */
  private long awaited = NOT_AWAITED;

  private boolean signalled;
  private boolean awaitsCredit;

  /**
   * Takes over the only consumer of a subscription without a group, before its first poll.
   *
   * @param keepsMarks false if nobody asks for a {@link #bookmark}
   */
  public static SubscriberState of(
      ConsumerState consumer, SubscribeOptions options, boolean keepsMarks) {
    var state = new SubscriberState(consumer, options, keepsMarks);
    Subscription subscription = consumer.subscription;
    subscription.lock.run(() -> {
      subscription.subscriber = state;
      if (state.ordered) {
        subscription.dispatcher.order(
            options.hasPublicationOrder() ? Dispatcher.Order.STRICT : Dispatcher.Order.OVERTAKING);
      }
    });
    return state;
  }

  private SubscriberState(ConsumerState consumer, SubscribeOptions options, boolean keepsMarks) {
    this.consumer = consumer;
    this.subscription = consumer.subscription;
    this.clock = subscription.services().arrivals();
    this.keepsMarks = keepsMarks;
    this.ordered = options.priority().isEmpty();
    this.wantsRetained = options.hasRetained();
    this.scanOwed = wantsRetained;
    this.gaps = new GapDetector(subscription, this::signal);
  }

  // ---- starting

  /**
   * Notes that the cursors are at a start position.
   *
   * @param since an arrival number that was drawn before they were placed
   */
  public void begin(StartPosition start, long since) {
    subscription.lock.run(() -> {
      boolean live = !Rewind.isPast(start);
      resumption = null;
      marksLag = false;
      if (unmarked != null) {
        unmarked.clear();
      }
      passed = Mark.START;
      if (live) {
        long through = finishedThrough(false);
        replay = null;
        finished = Mark.through(through < 0 ? since : through);
        // Memory-only messages may have overtaken an unconfirmed one before it subscribed.
        passed = Mark.through(since);
      } else {
        replay = new Replay(since, subscription.services().millis(), start);
        finished = Mark.START;
      }
      gaps.begin(finished, replay, null);
      gaps.checkStart(start);
    });
  }

  /** Adds a gap that no cursor can find. */
  public void addPossibleGap(String reason) {
    subscription.lock.run(() -> gaps.add(Missed.POSSIBLE, reason));
  }

  /** Makes every gap a possible one, because another broker may have delivered the messages. */
  public void doubtGaps() {
    subscription.lock.run(gaps::doubt);
  }

  /**
   * Moves from the latest message back to a bookmark. Requires the registry lock.
   *
   * @param missed what is known to be lost apart from the subscription's present topics
   * @param cleared whether a retained value may have been cleared without a message
   * @return whether there is a gap to tell
   */
  public boolean resume(Bookmark given, Missed missed, String reason, boolean cleared) {
    Replay begun = given.replay();
    Bookmark bookmark = OldPlace.converted(given, lastOld(begun));
    OldPlace old =
        begun != null && bookmark.finished().number() == 0
            ? new OldPlace(bookmark, lastOld(begun), begun.since())
            : null;
    BookmarkSeek resumed = new BookmarkSeek(bookmark, gaps, old);
    if (ordered) {
      subscription.resting.rewind(resumed.rewind(), () -> moveBack(resumed));
    } else {
      boolean skips = subscription.resting.mayFind(resumed.rewind());
      subscription.lock.run(() -> {
        gaps.begin(bookmark.finished(), bookmark.replay(), old);
        subscription.cursors.visitAll(resumed::noteSkipped);
        gaps.add(skips ? Missed.POSSIBLE : Missed.NONE, BookmarkSeek.SKIPPED);
        begin(new StartPosition.Latest(), clock.last());
      });
    }
    return subscription.lock.call(() -> {
      scanOwed = wantsRetained && (bookmark.scanOwed() || cleared);
      gaps.add(missed, reason);
      return gaps.hasUntold();
    });
  }

  private void moveBack(BookmarkSeek resumed) {
    Bookmark bookmark = resumed.bookmark();
    finished = bookmark.finished();
    passed = bookmark.passed();
    replay = bookmark.replay();
    resumption = resumed;
    gaps.begin(finished, replay, resumed.old());
    gaps.resumed(finished.max(passed));
    if (!resumed.placesPairs()) {
      subscription.expandTails();
    }
    subscription.cursors.visitAll(resumed::place);
    subscription.pairsWithoutCursors().forEach(resumed::place);
  }

  /** Returns the number up to which a replay's marks describe an {@link OldPlace}. */
  private long lastOld(@Nullable Replay begun) {
    return begun == null ? 0 : Math.min(clock.lastUnnumbered(), begun.since());
  }

  // ---- delivering

  /** Like {@link ConsumerState#poll}, and tells {@code told} of each gap in its place. */
  public int poll(DeliverySink sink, Consumer<Gap> told, int max, boolean lingers) {
    return subscription.lock.call(() -> {
      relay.sink = sink;
      relay.told = told;
      // This poll tells whatever it finds.
      signalled = true;
      try {
        int taken =
            max > 0 ? subscription.consumers.pollLocked(consumer.poller, relay, max, lingers) : 0;
        if (hasUnmarked()
            || (keepsMarks && !ordered && subscription.cursors().size() <= MAX_CURSORS_TO_SCAN)) {
          moveMark();
        }
        if (unmarked != null) {
          unmarked.polled(finished.max(passed));
        }
        if (gaps.hasHolesToJudge() && finishedThrough(true) >= finished.number()) {
          gaps.judgeHoles();
        }
        relay.tellGap();
        return taken;
      } finally {
        signalled = false;
      }
    });
  }

  /** Passes deliveries on, each after the gap before it, and moves the marks. */
  private final class Relay implements DeliverySink {
    DeliverySink sink = (cursor, offset, attempt, qos, message) -> false;
    Consumer<Gap> told = gap -> {};

    @Override
    public boolean accept(
        DeliverySource cursor, long offset, int attempt, QoS qos, Message message) {
      if (gaps.hasHolesToJudge() && isFirstDelivery(cursor, offset)) {
        gaps.judgeHoles();
      }
      tellGap();
      if (!keepsMarks || !ordered || !isFirstDelivery(cursor, offset)) {
        marksLag |=
            keepsMarks
                && ordered
                && attempt == 1
                && subscription.settings().overflow() == OverflowPolicy.DROP_NEW;
        return sink.accept(cursor, offset, attempt, qos, message);
      }
      Mark finishedBefore = finished;
      Mark passedBefore = passed;
      long number =
          cursor instanceof Cursor own
              ? own.backlog().walker.arrival()
              : Objects.requireNonNull(subscription.tails).offeredArrival;
      if (finished.number() == 0 && number <= lastOld(replay) && cursor instanceof Cursor own) {
        finishOld(own, offset);
      } else {
        finish(cursor, Mark.after(number, cursor, offset));
      }
      if (!sink.accept(cursor, offset, attempt, qos, message)) {
        finished = finishedBefore;
        passed = passedBefore;
        return false;
      }
      marksLag = false;
      if (resumption != null && resumption.endsBefore(finished)) {
        resumption = null;
      }
      return true;
    }

    private static boolean isFirstDelivery(DeliverySource cursor, long offset) {
      return !Cursor.wasRead(cursor, offset);
    }

    private void finish(DeliverySource cursor, Mark mark) {
      ArrivalMerge merge = subscription.dispatcher.merge();
      if (merge == null || !merge.isOvertaking()) {
        finished = finished.max(mark);
      } else if (merge.overtakesOnlyJournaled(mark.number())) {
        passed = passed.max(mark);
      } else {
        if (unmarked != null) {
          unmarked.add(mark);
        }
        GapDetector.noteUnmarked(
            subscription, cursor, mark.number(), finished.max(passed).number());
      }
    }

    private void finishOld(Cursor cursor, long offset) {
      ArrivalMerge merge = subscription.dispatcher.merge();
      Mark others =
          merge == null
              ? OldPlace.othersBelow(OldPlace.ALL)
              : merge.othersAmongOld(cursor, lastOld(replay));
      // After a resume, the other cursors may not have passed their finished messages yet.
      passed = finished.source() == Mark.source(cursor) ? passed.max(others) : others;
      finished = Mark.after(0, cursor, offset);
    }

    void tellGap() {
      Gap gap = gaps.take();
      if (gap != null) {
        scanOwed = wantsRetained;
        told.accept(gap);
      }
    }

    @Override
    public void revoked(Cursor cursor, long offset) {
      sink.revoked(cursor, offset);
    }

    @Override
    public void gone(Cursor cursor) {
      sink.gone(cursor);
    }
  }

  /** Returns whether the subscriber got an unread message before it resumed. */
  boolean hasFinished(Cursor cursor, long offset, Message message) {
    return resumption != null && resumption.covers(cursor, offset, message);
  }

  // ---- the bookmark

  /** Returns the place after everything that the sink has got. Takes no lock. */
  public Bookmark bookmark(long epoch) {
    Replay unfinished = replay != null && finished.number() < replay.since() ? replay : null;
    // A mark that says nothing is left out, so that subscribers at one place have equal bookmarks.
    Mark ahead = passed.isAfter(finished) ? passed : Mark.START;
    return new Bookmark(epoch, finished, ahead, unfinished, scanOwed || rescanDue);
  }

  /** Notes, before the first poll, that the caller withholds a bookmark that lags. */
  public void needCompleteBookmarks() {
    unmarked = new UnmarkedDeliveries(subscription);
  }

  /**
   * Returns whether the bookmark lies before messages that the sink has got. A backlog that drops
   * new messages keeps the old ones without their arrival numbers, so they move no mark. Neither do
   * the {@link UnmarkedDeliveries}.
   */
  public boolean bookmarkLags() {
    return marksLag || hasUnmarked();
  }

  private boolean hasUnmarked() {
    return unmarked != null && unmarked.anyAfter(finished.max(passed));
  }

  /** Moves the bookmark up to the next message that the subscriber may get. */
  public void advance() {
    subscription.lock.run(() -> {
      moveMark();
      if (unmarked != null) {
        // The journal may have stalled during a pause.
        unmarked.endPause();
      }
    });
  }

  private void moveMark() {
    long through = finishedThrough(false);
    if (through >= finished.number()) {
      gaps.judgeHoles();
    }
    if (through >= Math.max(1, lastOld(replay)) && !gaps.hasUntold() && consumer.ended == null) {
      finished = finished.max(Mark.through(through));
      marksLag = false;
    }
  }

  /** See {@link ArrivalMerge#finishedThrough}. */
  long finishedThrough(boolean confirmedOnly) {
    ArrivalMerge merge = subscription.dispatcher.merge();
    if (merge != null) {
      return merge.finishedThrough(confirmedOnly);
    }
    long through = Math.min(clock.last(), subscription.resting.firstArrival() - 1);
    for (Cursor cursor : subscription.cursors()) {
      through = Math.min(through, nextArrival(cursor, confirmedOnly) - 1);
    }
    return through;
  }

  /** Returns a lower bound for the number of a cursor's next message. */
  private long nextArrival(Cursor cursor, boolean confirmedOnly) {
    BacklogPosition.skipRejected(cursor);
    if (cursor.isAwake() && cursor.pending().hasMore()) {
      return 0;
    }
    long unconfirmed = cursor.partition().awaitArrival(cursor, cursor.position());
    if (cursor.isAtEnd()) {
      return confirmedOnly ? ArrivalClock.NONE : unconfirmed;
    }
    long next = cursor.backlog().readableArrival();
    subscription.dispatcher.checkReady(cursor);
    return Math.max(0, next);
  }

  // ---- retained values

  /** Returns whether the retained values must be sent, or sent again. */
  public boolean isScanOwed() {
    return scanOwed;
  }

  /** Makes a subscription's subscriber scan again, if it wants retained values. Any thread. */
  public static void rescan(Subscription subscription) {
    SubscriberState state = subscription.subscriber;
    if (state != null && state.wantsRetained) {
      subscription.lock.run(() -> {
        state.rescanDue = true;
        state.signal();
      });
    }
  }

  /** Returns whether {@link #rescan} was called since the last time; a scan is then owed. */
  public boolean takeRescan() {
    if (!rescanDue) {
      return false;
    }
    scanOwed = true;
    rescanDue = false;
    return true;
  }

  /** Notes that the subscriber has all retained values. */
  public void synced() {
    scanOwed = false;
  }

  /**
   * Returns whether the subscriber has read the confirmed messages up to an arrival number. If it
   * has not, it is signalled when it may have.
   */
  public boolean hasReached(long number) {
    return subscription.lock.call(() -> {
      boolean reached = finishedThrough(true) >= number;
      awaited = reached ? NOT_AWAITED : number;
      return reached;
    });
  }

  /**
   * Offers a message that no cursor delivers, if the consumer has credit for it. If it has none, it
   * is signalled when it gets more.
   */
  public boolean offer(Message message, BooleanSupplier sink) {
    return subscription.lock.call(() -> {
      awaitsCredit = !consumer.connection.hasCredit(message.size());
      if (awaitsCredit || !sink.getAsBoolean()) {
        return false;
      }
      consumer.connection.took(message.size(), QoS.AT_MOST_ONCE);
      return true;
    });
  }

  // ---- signals

  void creditAdded() {
    if (awaitsCredit) {
      awaitsCredit = false;
      consumer.poller.signal();
    }
  }

  /** A cursor can reach its end without a delivery, and so without the dispatcher's signal. */
  void signalIfAtEnd(Cursor cursor) {
    if ((awaited != NOT_AWAITED || gaps.hasHolesToJudge()) && cursor.isAtEnd()) {
      signal();
    }
  }

  /** Like {@link #signalIfAtEnd}, for a tail, whose entries the journal may refuse. */
  void signalIfAwaited() {
    if (awaited != NOT_AWAITED || gaps.hasHolesToJudge()) {
      signal();
    }
  }

  private void signal() {
    if (!signalled) {
      signalled = true;
      consumer.poller.signal();
    }
  }
}
