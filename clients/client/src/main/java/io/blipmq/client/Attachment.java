package io.blipmq.client;

import io.blipmq.api.BlipException;
import io.blipmq.api.Consumer;
import io.blipmq.api.Delivery;
import io.blipmq.api.Gap;
import io.blipmq.api.SubscribeOptions;
import io.blipmq.api.internal.CancelSignals;
import io.blipmq.api.internal.Warnings;
import io.blipmq.api.spi.Logger;
import io.blipmq.wire.ClientFrame;
import io.blipmq.wire.ServerFrame;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.Nullable;

// style: credit, reports and reconnects all depend on the state of one connection
/**
 * A consumer's subscription at the broker, renewed on each connection. Event loop only; the {@link
 * Inbox} and the {@link UnackedDeliveries} have their own locks and are shared with the
 * application's threads.
 *
 * <p>The broker resumes a group at its committed position. A subscription without a group ends with
 * its connection, and a {@link Resumption} continues it.
 *
 * <p>While deliveries are unsettled, a timer tells the broker which ones the application has
 * started on, so that time in the inbox does not count towards their deadline. The first start
 * after a pause is reported at once; others need no report if they are settled before the timer
 * fires.
 */
final class Attachment {
  /** A revoked range cannot be longer than the largest possible number of deliveries in flight. */
  private static final long MAX_REVOKED = Integer.MAX_VALUE;

  private static final Logger LOG = Logger.of(Attachment.class);
  private static final long REPORT_NANOS = 10_000_000;
  private static final long HEARTBEAT_NANOS = 1_000_000_000;
  private static final Duration RETRY = Duration.ofSeconds(1);

  private final String pattern;
  private final Consumer consumer;
  private final SubscribeOptions options;
  private final Inbox inbox;
  private final ByteWindow bytes;
  private final UnackedDeliveries unacked;
  private final CarriedDeliveries carried;
  private final CancelSignals cancelSignals;
  private final ConsumerRegistry consumers;
  private final ClientSession session;
  private final CompletableFuture<Void> ready = new CompletableFuture<>();

  /** Null for a group. */
  private final @Nullable Resumption resumption;

  /** The credit that deliveries of the last connection hold while they wait in the inbox. */
  private int creditCarried;

  private @Nullable Connection connection;
  private int number;

  /** Whether the broker has confirmed the group, and has not reported it missing since. */
  private boolean expectsGroup;

  private long creditLeft;

  /** Credit that the options allow, but that has not been granted to the broker yet. */
  private long creditKept;

  /** Null if the prefetch is fixed, or the broker cannot take deliveries back. */
  private @Nullable Prefetch prefetch;

  private Duration extendUpTo = Duration.ZERO;

  /** How many deliveries the listeners handle at a time; 0 without a listener. */
  long concurrency;

  private Runnable cancelTimer = () -> {};
  private boolean reportDue;
  private long reportedNanos;
  private boolean releasing;

  /** Whether new deliveries wait in the inbox until the current read from the socket ends. */
  private boolean heldForRead;

  /** Whether a revocation since the last delivery has left a hole among the prefetched ones. */
  private boolean holeInInbox;

  private volatile boolean attached;
  private boolean ended;

  /** How often in a row a full broker has refused to renew the subscription. */
  private long refusals;

  Attachment(
      String pattern,
      Consumer consumer,
      Inbox inbox,
      UnackedDeliveries unacked,
      @Nullable Resumption resumption,
      ClientSession session) {
    this.pattern = pattern;
    this.consumer = consumer;
    this.options = consumer.options();
    this.inbox = inbox;
    this.bytes = new ByteWindow(inbox);
    this.unacked = unacked;
    this.carried =
        new CarriedDeliveries(
            unacked,
            call -> {
              var ignored = session.limit(call);
            });
    this.cancelSignals = new CancelSignals(carried::isInFlight);
    this.resumption = resumption;
    this.session = session;
    this.consumers = session.subscriptions();
  }

  /** Completes when the broker has accepted the subscription for the first time, or fails. */
  CompletableFuture<Void> ready() {
    return ready;
  }

  /** Returns whether the broker has this subscription now. Any thread. */
  boolean isAttached() {
    return attached;
  }

  Consumer consumer() {
    return consumer;
  }

  CarriedDeliveries carried() {
    return carried;
  }

  CancelSignals cancelSignals() {
    return cancelSignals;
  }

  /** Subscribes on a connection; the caller flushes. */
  void attach(Connection to) {
    connection = to;
    attached = false;
    creditLeft = 0;
    creditKept = (long) options.prefetch() - creditCarried;
    boolean adapts = options.group().isPresent() && !options.hasFixedPrefetch();
    prefetch = adapts ? new Prefetch(options.prefetch()) : null;
    inbox.brokerCredit(Long.MAX_VALUE);
    // A start on the lost connection must not count for the copy that comes again.
    var ignored = inbox.takeStarted();
    int credit = grant();
    boolean resumes = options.group().isEmpty() ? inbox.hasBegun() : expectsGroup;
    List<ClientFrame.Running> running = carried.running();
    boolean carries = options.group().isPresent();
    to.ask(
        new ClientFrame.Subscribe(
            pattern,
            resumption == null ? options : resumption.options(),
            credit,
            bytes.open(),
            true,
            resumes,
            carries ? Optional.of(running) : Optional.empty(),
            carries ? WorkerName.VALUE : "",
            carries,
            Optional.ofNullable(resumption).map(Resumption::bookmark),
            true,
            resumption != null,
            true),
        new ReplyHandler() {
          @Override
          public void succeeded(ServerFrame frame) {
            if (frame instanceof ServerFrame.Subscribed subscribed) {
              attached(to, subscribed, running);
            }
          }

          @Override
          public void failed(BlipException reason) {
            if (!CarriedDeliveries.endsConnection(reason)) {
              refused(to, reason);
            }
          }
        });
  }

  /** A consumer that has begun outlasts a full broker for as long as it would an outage. */
  private void refused(Connection to, BlipException reason) {
    if (expectsGroup && !ended && reason instanceof BlipException.SubscriptionNotFound) {
      Warnings.warn(
          Attachment.class,
          "event=group_recreated topic=%s group=%s"
                  .formatted(pattern, options.group().orElseThrow())
              + " the broker no longer had the group, so its position and backlog are lost; check"
              + " that the broker has the right journal");
      expectsGroup = false;
      attach(to);
      to.flush();
      return;
    }
    boolean passing = reason instanceof BlipException.QueueFull && ready.isDone() && !ended;
    if (!passing || RETRY.multipliedBy(refusals).compareTo(session.reconnectLimit()) >= 0) {
      end(reason);
      return;
    }
    if (refusals++ == 0) {
      LOG.warn(
          "event=resubscribe_refused topic={} trying again each second: {}",
          pattern,
          reason.getMessage());
    }
    cancelTimer =
        session.after(
            RETRY.toNanos(),
            () -> {
              attach(to);
              to.flush();
            });
  }

  private void attached(
      Connection to, ServerFrame.Subscribed answer, List<ClientFrame.Running> claimed) {
    number = answer.subscription();
    refusals = 0;
    expectsGroup = options.group().isPresent();
    attached = true;
    if (ended) {
      to.ask(new ClientFrame.Unsubscribe(number), ReplyHandler.NOBODY);
      to.flush();
      return;
    }
    consumers.attached(number, this);
    carried.attached(answer.resumed().isPresent(), claimed, answer.resumed().orElse(List.of()));
    if (resumption != null) {
      resumption.attached(answer.bookmark());
    }
    if (!extendUpTo.isZero() || concurrency > 0) {
      extendUpTo(extendUpTo);
    }
    ready.complete(null);
    flush();
  }

  /** Handles a CURSOR frame. */
  void cursor(ServerFrame.Cursor cursor) {
    if (cursor.isMoved()) {
      List<Delivery> discarded = inbox.restart();
      if (resumption != null) {
        resumption.moved(discarded);
      }
      unacked.forget(Inbox.countAtMostOnce(discarded));
    } else if (cursor.topic().isEmpty()) {
      CursorState gone = unacked.cursorGone(cursor.cursor());
      if (resumption != null && gone != null) {
        resumption.gone(gone, cursor.topicContinues());
        if (holeInInbox && !cursor.topicContinues()) {
          // The broker's own notice follows the prefetched messages, which are later than the loss.
          inbox.bufferGapFirst(Gap.possible("topic " + gone.topic() + " was deleted"));
          inbox.signal();
        }
      }
    } else {
      unacked.cursor(new CursorState(cursor.cursor(), cursor.topic(), cursor.partition()));
      if (resumption != null) {
        resumption.announced();
      }
    }
  }

  /** Returns the state of a cursor, or null if the broker has not announced it. */
  @Nullable CursorState cursorState(int cursor) {
    return unacked.cursorState(cursor);
  }

  /** Handles a DELIVER frame; returns false if the broker has exceeded its credit. */
  boolean delivered(CursorState cursorState, List<Delivery> deliveries) {
    creditLeft -= deliveries.size();
    if (creditLeft < 0) {
      return false;
    }
    holeInInbox = false;
    unacked.delivered(cursorState, deliveries);
    for (Delivery one : deliveries) {
      bytes.arrived(one.size());
      cancelSignals.delivered(one.topic(), one.partition(), one.offset(), one.attempt());
    }
    if (!reportDue && connection != null && unacked.count() > 0) {
      setTimer(REPORT_NANOS);
    }
    if (prefetch != null) {
      prefetch.arrived(deliveries.size(), session.nanoTime());
      inbox.brokerCredit(creditLeft);
    }
    if (concurrency > 0 && options.isForJobs()) {
      // After a pause of this process, the same read can bring a job and its revocation.
      holdForRead();
    }
    if (resumption == null) {
      inbox.buffer(deliveries);
    } else if (resumption.delivered(deliveries)) {
      flush();
    }
    return true;
  }

  /** Wakes the receivers for the deliveries so far. */
  void signal() {
    inbox.signal();
    if (!heldForRead) {
      renewSpentCredit();
    }
  }

  /** Handles a notice; returns false if the broker must not have sent it. */
  boolean noticed(ServerFrame.Notice notice) {
    creditLeft -= notice instanceof ServerFrame.Retained ? 1 : 0;
    if (resumption == null || creditLeft < 0) {
      return false;
    }
    resumption.noticed(notice);
    if (notice instanceof ServerFrame.Retained value) {
      bytes.arrived(value.message().size());
      renewSpentCredit();
    }
    return true;
  }

  private void holdForRead() {
    if (!heldForRead) {
      heldForRead = true;
      inbox.hold();
      consumers.afterRead(this::readComplete);
    }
  }

  private void readComplete() {
    heldForRead = false;
    inbox.resume();
    renewSpentCredit();
  }

  private void renewSpentCredit() {
    if ((prefetch != null && creditLeft == 0) || bytes.isLow()) {
      flush();
    }
  }

  private void setTimer(long nanos) {
    cancelTimer.run();
    reportDue = nanos == REPORT_NANOS;
    cancelTimer = session.after(nanos, this::report);
  }

  /** Reports started deliveries, and returns those that have waited too long in the inbox. */
  private void report() {
    reportDue = false;
    Connection to = connection;
    if (to == null || !attached || ended) {
      return;
    }
    long now = session.nanoTime();
    int buffered = inbox.size();
    Inbox.Style style = inbox.style();
    boolean stale =
        prefetch != null
            && !releasing
            && prefetch.isStale(buffered, style, now)
            && inbox.holdForRelease(style);
    releasing |= stale;
    inbox.tellNextStart();
    reportStarts();
    if (now - reportedNanos >= HEARTBEAT_NANOS && !extendUpTo.isZero()) {
      tellStarted(to, new Ranges());
    }
    if (stale) {
      release(to);
    }
    to.flush();
    if (unacked.count() > 0 && (buffered > 0 || !extendUpTo.isZero())) {
      setTimer(buffered > 0 ? REPORT_NANOS : HEARTBEAT_NANOS);
    }
  }

  /**
   * Tells the broker which deliveries the program has taken and not settled since the last time.
   */
  void reportStarts() {
    Connection to = connection;
    if (to != null && attached && !ended) {
      List<Ranges> started = unacked.inFlight(inbox.takeStarted());
      // Acknowledgements first: a release must not take back a delivery that has been handled.
      flush();
      started.forEach(some -> tellStarted(to, some));
      to.flush();
    }
  }

  private void tellStarted(Connection to, Ranges ranges) {
    reportedNanos = session.nanoTime();
    to.tell(progress(ClientFrame.Progress.Kind.STARTED, Duration.ZERO, ranges));
  }

  private void release(Connection to) {
    var answer = new CompletableFuture<Void>();
    to.ask(
        progress(ClientFrame.Progress.Kind.RELEASE, Duration.ZERO, new Ranges()),
        new PendingRequests.Reply(answer, 0));
    var ignored =
        answer.whenComplete((done, failure) -> {
          releasing = false;
          if (failure == null) {
            creditKept += creditLeft;
            creditLeft = 0;
            // A receiver that arrives during the flush must see that it has to ask for credit.
            inbox.brokerCredit(0);
          }
          inbox.resume();
          if (failure == null) {
            flush();
          }
        });
  }

  /** Fetches the released deliveries again, and completes the future when they have arrived. */
  void refill(CompletableFuture<Void> done) {
    Connection to = connection;
    if (to == null || prefetch == null) {
      done.complete(null);
      return;
    }
    prefetch.reopen();
    flush();
    // The deliveries can follow the first PONG, and the credit waits for a release under way.
    to.afterRoundTrips(releasing ? 3 : 2, () -> done.complete(null));
  }

  /**
   * Asks the broker to extend the deadlines of started deliveries, also after a reconnect. Zero
   * turns that off once the last listener has ended.
   */
  void extendUpTo(Duration asked) {
    Duration limit = asked.isZero() && concurrency > 0 ? extendUpTo : asked;
    extendUpTo = limit;
    Connection to = connection;
    if (to == null || !attached || ended) {
      return;
    }
    flush();
    var slots = new Ranges();
    if (concurrency > 0) {
      slots.add(0, concurrency);
    }
    to.tell(progress(ClientFrame.Progress.Kind.EXTEND_UP_TO, limit, slots));
    to.flush();
    if (unacked.count() > 0) {
      setTimer(REPORT_NANOS);
    }
  }

  private ClientFrame progress(ClientFrame.Progress.Kind kind, Duration time, Ranges ranges) {
    return new ClientFrame.Progress(number, kind, time, ranges.toList());
  }

  /** Handles a REVOKED frame; returns false if it names an unknown cursor or an invalid range. */
  boolean revoked(ServerFrame.Revoked revoked) {
    List<Inbox.RevokedRange> ranges = new ArrayList<>();
    for (ClientFrame.Range range : revoked.ranges()) {
      CursorState cursorState = unacked.cursorState(range.cursor());
      long count = range.to() - range.from() + 1;
      if (cursorState == null || count < 1 || count > MAX_REVOKED) {
        return false;
      }
      ranges.add(new Inbox.RevokedRange(cursorState, range.from(), range.to()));
    }
    if (resumption != null) {
      // The next frame may say that the topic was deleted.
      holdForRead();
    }
    holeInInbox |= inbox.revoked(ranges);
    ranges.forEach(range -> unacked.revoked(range.cursor(), range.from(), range.to()));
    flush();
    return true;
  }

  /** Handles a CANCELED frame, unless the delivery has been settled meanwhile. */
  void canceled(ServerFrame.Canceled canceled) {
    unacked.inFlight(canceled.cursor(), canceled.offset()).ifPresent(cancelSignals::cancel);
  }

  /** Sends the queued settlements and requests, and grants credit. */
  void flush() {
    Connection to = connection;
    if (to == null || !attached) {
      return;
    }
    UnackedDeliveries.Batch batch = unacked.drain();
    for (PendingRequests request : batch.outgoing()) {
      send(to, request);
    }
    if (resumption != null) {
      resumption.watch();
    }
    creditKept += batch.credit();
    int credit = releasing ? 0 : grant();
    int creditBytes = bytes.grant();
    if (credit > 0 || creditBytes > 0) {
      to.tell(new ClientFrame.Credit(number, credit, creditBytes));
    }
    to.flush();
  }

  /**
   * Returns the credit to grant now, within the prefetch and the limit, and counts it as granted.
   */
  private int grant() {
    long wanted =
        prefetch == null
            ? creditKept
            : prefetch.credit(inbox.demand(), creditLeft, session.nanoTime());
    int credit =
        (int) Math.max(0, Math.min(Math.min(wanted, inbox.room() - creditLeft), creditKept));
    creditKept -= credit;
    creditLeft += credit;
    if (prefetch != null) {
      inbox.brokerCredit(creditLeft);
    }
    return credit;
  }

  private void send(Connection to, PendingRequests request) {
    ClientFrame frame = request.frame(number);
    Optional<? extends ReplyHandler> reply = request.reply();
    if (request instanceof PendingRequests.Move move && resumption != null) {
      to.ask(frame, move.answer(resumption::sought));
    } else if (reply.isPresent()) {
      to.ask(frame, reply.get());
    } else {
      to.tell(frame);
    }
  }

  /** Discards the deliveries of a lost connection. */
  void lost(BlipException reason) {
    inbox.ackCheck().forget();
    connection = null;
    attached = false;
    cancelTimer.run();
    reportDue = false;
    if (resumption == null) {
      carried.lost(inbox.discard());
      unacked.reset(reason);
    } else {
      unacked.reset(reason);
      creditCarried = resumption.lost();
    }
  }

  /** Ends the consumer for good, and fails its pending calls. */
  void end(BlipException reason) {
    ended = true;
    cancelTimer.run();
    consumers.removed(number, this);
    inbox.end(reason);
    unacked.end(reason);
    carried.end(reason);
    unacked.reset(reason);
    ready.completeExceptionally(reason);
  }

  /** Sends the queued settlements and unsubscribes, after the application closed the consumer. */
  void detach() {
    if (ended) {
      return;
    }
    flush();
    Connection to = connection;
    if (to != null && attached) {
      to.ask(new ClientFrame.Unsubscribe(number), ReplyHandler.NOBODY);
      to.flush();
    }
    end(new BlipException.Closed("this consumer of " + pattern + " has been closed"));
  }
}
