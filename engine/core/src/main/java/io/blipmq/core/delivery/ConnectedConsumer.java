package io.blipmq.core.delivery;

import io.blipmq.api.BlipException;
import io.blipmq.api.QoS;
import io.blipmq.core.delivery.attempt.AttemptStore;
import io.blipmq.core.port.RecordedListener;
import java.util.ArrayList;
import java.util.Collection;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.atomic.AtomicInteger;
import org.jspecify.annotations.Nullable;

/**
 * The role of a consumer whose deliveries end with its connection, or with its program if the
 * broker is embedded: it has credit, and hears about revoked deliveries. Guarded by the
 * subscription's lock.
 */
final class ConnectedConsumer implements ConsumerRole {
  private final ConsumerState consumer;
  private final Subscription subscription;
  private final AckDeadlines inFlight;

  /** The deliveries that the broker has taken back. Guarded by the subscription's lock. */
  private final List<Revocation> revoked = new ArrayList<>(0);

  volatile boolean wasRevoked;

  /** Null unless this consumer belongs to a connection, and its group keeps leases on restart. */
  @Nullable DeliveryGate gate;

  /**
   * The owner name under which {@link DeliveryRecorder} records its deliveries; null until it does.
   */
  @Nullable String keptName;

  boolean refills;

  ConsumerState.@Nullable CancelListener cancelListener;

  /** How many messages the client's listener handles at a time; 0 if unknown. */
  long concurrency;

  private @Nullable Worker worker;

  @Nullable Pace pace;

  boolean sharesBursts;

  /** Whether this consumer was refused a message because of those that it has in flight. */
  private boolean throttled;

  /** The latest message in flight that was followed by a delivery at QoS 0. */
  private @Nullable UnackedMessage beforeAtMostOnce;

  /** The number of in-flight messages that the journal must record before they may run. */
  final AtomicInteger watched = new AtomicInteger();

  boolean lacksProgress;

  long credit;

  long creditBytes;

  boolean byBytes;

  private record Revocation(Cursor cursor, long offset) {
    /** The offset that reports the removal of the whole cursor. */
    static final long GONE = -1;
  }

  ConnectedConsumer(ConsumerState consumer) {
    this.consumer = consumer;
    this.subscription = consumer.subscription;
    this.inFlight = consumer.inFlight;
  }

  void join(Worker whose) {
    worker = whose;
    consumer.isolate(new Isolation(subscription, whose));
    if (whose.isEmbedded()) {
      subscription.journal().embeddedAttached();
    }
  }

  boolean isLost() {
    return worker != null && worker.isLost();
  }

  @Override
  public @Nullable Owner owner() {
    return null;
  }

  @Override
  public Collection<Poller> pollers() {
    return List.of(consumer.poller);
  }

  @Override
  public boolean listens(Poller poller) {
    return credit > 0;
  }

  @Override
  public boolean hasCredit(int bytes) {
    return credit > 0
        && (!byBytes || creditBytes >= bytes)
        && (pace == null || pace.admits(inFlight.size()))
        && !isSaturated()
        && !holdsTooMuch();
  }

  private boolean holdsTooMuch() {
    return subscription.admission.share.isExceeded() && inFlight.size() > 0;
  }

  /** Under a limit, prefetched messages would hoard the slots, and then start in a burst. */
  private boolean isSaturated() {
    if (!subscription.admission.isLimited() || !inFlight.reported) {
      return false;
    }
    return concurrency > 0
        ? inFlight.size() >= concurrency
        : inFlight.all().stream().anyMatch(unacked -> !unacked.started);
  }

  /** Notes that the consumer may be able to start on a further message. */
  void mayStartMore() {
    if (throttled && subscription.admission.isLimited()) {
      leftFlight(0);
    }
  }

  @Override
  public void offered() {
    throttled |= isSaturated() || holdsTooMuch();
    if (pace != null) {
      pace.offered(inFlight.size());
      throttled |= !pace.admits(inFlight.size());
    }
  }

  long usableCredit() {
    return byBytes && creditBytes <= 0 ? 0 : credit;
  }

  /** Adds credit. A consumer that already had credit is already registered for signals. */
  void addCredit(int messages, long bytes) {
    boolean told = credit > 0 && !byBytes;
    credit += messages;
    creditBytes += bytes;
    byBytes |= bytes > 0;
    if (!told && consumer.ended == null && credit > 0) {
      subscription.dispatcher.await(consumer.poller);
    }
  }

  /** See {@link ConsumerState#release}. */
  void release() {
    TailWindow window = subscription.window();
    if (window != null) {
      window.expand();
    }
    cancelUnsent();
    credit = 0;
    subscription.dispatcher.stopWaiting(consumer.poller);
    if (beforeAtMostOnce == null || beforeAtMostOnce.started) {
      giveBackBuffer(true);
    }
  }

  void cancelUnsent() {
    if (gate != null) {
      gate.cancel();
    }
  }

  @Override
  public void added(UnackedMessage unacked) {
    if (gate != null) {
      gate.added(unacked);
    }
    AttemptStore store = subscription.attempts();
    if (store != null
        && isEmbedded()
        && subscription.countsLostWorkers()
        && (!unacked.isSuspect() || Objects.requireNonNull(consumer.isolation).runsAlone(unacked))
        && store.watches(unacked.history)) {
      unacked.running = true;
      watched.incrementAndGet();
      unacked.storeDelivery(null);
    }
  }

  @Override
  public void removed(UnackedMessage unacked, boolean byItself) {
    if (unacked == beforeAtMostOnce) {
      beforeAtMostOnce = null;
    }
    if (unacked.running) {
      unacked.running = false;
      watched.decrementAndGet();
      unacked.storeWait(0);
    }
    if ((gate != null && gate.withdraw(unacked)) || consumer.ended != null) {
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

  /**
   * Tells the client that a message in flight was canceled. That waits for the journal: otherwise a
   * handler could stop early, and its job would read as done if a crash lost the cancellation.
   */
  void canceled(UnackedMessage unacked) {
    cancelUnsent();
    subscription.afterRecorded(
        new RecordedListener() {
          @Override
          public void recorded() {
            subscription.lock.run(() -> tellCanceled(unacked));
          }

          @Override
          public void failed(BlipException reason) {
            recorded();
          }
        });
  }

  private void tellCanceled(UnackedMessage unacked) {
    ConsumerState.CancelListener listener = cancelListener;
    if (listener != null && unacked.state == EntryState.IN_FLIGHT && unacked.consumer == consumer) {
      int attempt = unacked.attempt;
      String topic = unacked.cursor.topicOf(unacked.message);
      subscription.lock.later(
          () -> listener.canceled(unacked.cursor, topic, unacked.offset, attempt));
    }
  }

  /** Notes that messages of a run were acknowledged. */
  void runAccepted(int count) {
    if (consumer.isolation != null) {
      consumer.isolation.removed(null);
    }
    leftFlight(count);
  }

  @Override
  public void ended() {
    if (isEmbedded()) {
      subscription.journal().embeddedLeft();
    }
  }

  /** Whether this consumer runs in the broker's own process, and so does not outlive a restart. */
  boolean isEmbedded() {
    return worker != null && worker.isEmbedded();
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
    buffer.forEach(unacked -> unacked.release(untouched));
    buffer.forEach(unacked -> unacked.cursor.redeliveries().giveBackIfInFlight(unacked));
    if (untouched) {
      subscription.dispatcher.returned(buffer);
    }
  }

  /** Whether deliveries may go into {@link InFlightRuns}: none needs its own timer or record. */
  boolean takesRuns() {
    AttemptStore store = subscription.attempts();
    return consumer.role == this
        && gate == null
        && pace == null
        && !subscription.keepsLeases()
        && !(isEmbedded() && store != null && store.isWatching());
  }

  @Override
  public void took(int bytes, QoS at) {
    if (at == QoS.AT_MOST_ONCE && inFlight.reported) {
      beforeAtMostOnce = inFlight.youngest();
      TailWindow window = subscription.window();
      if (window != null) {
        window.tookAtMostOnce();
      }
    }
    credit--;
    creditBytes -= bytes;
  }

  /** Notes that a delivery at QoS 0 followed an entry while it was in the {@link TailWindow}. */
  void precededAtMostOnce(UnackedMessage entry, long sinceNanos) {
    if (beforeAtMostOnce == null
        || beforeAtMostOnce.started
        || beforeAtMostOnce.sinceNanos <= sinceNanos) {
      beforeAtMostOnce = entry;
    }
  }

  /** Returns the credit of messages that are no longer in flight, so that more can be taken. */
  private void leftFlight(int count) {
    boolean hadCredit = credit > 0;
    credit += refills ? count : 0;
    if (credit > 0 && (!hadCredit || throttled)) {
      throttled = false;
      subscription.dispatcher.await(consumer.poller);
    }
  }

  private void revoke(Cursor cursor, long offset) {
    revoked.add(new Revocation(cursor, offset));
    if (!wasRevoked) {
      wasRevoked = true;
      consumer.poller.signal();
    }
  }

  void cursorGone(Cursor cursor) {
    if (inFlight.reported && cursor.counters().delivered > 0) {
      revoke(cursor, Revocation.GONE);
    }
  }

  void showRevoked(DeliverySink sink) {
    for (Revocation one : revoked) {
      if (one.offset() == Revocation.GONE) {
        sink.gone(one.cursor());
      } else {
        sink.revoked(one.cursor(), one.offset());
      }
    }
    revoked.clear();
    wasRevoked = false;
  }
}
