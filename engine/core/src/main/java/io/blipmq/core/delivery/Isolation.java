package io.blipmq.core.delivery;

import io.blipmq.core.delivery.attempt.Attempts;
import io.blipmq.core.runtime.Timeout;
import java.util.LinkedHashSet;
import java.util.Set;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * The rule for suspects (see {@link Attempts}), applied to one worker's consumers in a group: a
 * connection's consumer, or the requests of one process. Guarded by the subscription's lock.
 *
 * <p>A suspect goes only to a worker that holds nothing, and that worker then gets nothing else.
 *
 * <p>Two deployments make suspects of all long jobs. So in a group that keeps its leases, a
 * suspect's first run is a <i>trial</i>: it needs only a few seconds before and after its start in
 * which the worker starts nothing else. If the worker dies with several messages, none is blamed,
 * and the next run is strictly alone.
 */
@SuppressWarnings("ReferenceEquality") // an entry has no value, only an identity
final class Isolation extends Timeout {

  private static final long TRIAL_NANOS = 3_000_000_000L;

  private final Subscription subscription;
  private final Worker worker;
  private final Set<ConsumerState> consumers = new LinkedHashSet<>();

  /** The suspect that keeps other messages away. */
  private @Nullable UnackedMessage isolated;

  /** The suspect that has been the worker's only message since its delivery. */
  private @Nullable UnackedMessage alone;

  /** Whether a message was refused, so that the consumers need a signal. */
  private boolean blocked;

  /** Whether a suspect expired, which suggests that the consumer waits for a whole batch. */
  private boolean answersInBatches;

  Isolation(Subscription subscription, Worker worker) {
    this.subscription = subscription;
    this.worker = worker;
  }

  void join(ConsumerState consumer) {
    consumers.add(consumer);
  }

  /** Removes a consumer that holds nothing any more. */
  void leave(ConsumerState consumer) {
    consumers.remove(consumer);
    if (consumers.isEmpty()) {
      assert isolated == null : "a suspect has outlived its worker";
      worker.forget(this);
      if (blocked) {
        subscription.services().timers().cancel(this);
      }
    }
  }

  boolean hasConsumers() {
    return !consumers.isEmpty();
  }

  boolean holdsNothing() {
    return consumers.stream().allMatch(consumer -> consumer.inFlight.size() == 0);
  }

  /** Returns whether the consumers will be signalled when the worker could take a suspect. */
  boolean isBlocked() {
    return blocked;
  }

  /** Returns whether a suspect keeps all other messages away. */
  boolean refusesOthers() {
    if (isolated == null) {
      return false;
    }
    blocked = true;
    return true;
  }

  /** Reserves the worker for a suspect; returns false if it cannot take one now. */
  boolean reserve(UnackedMessage suspect) {
    assert isolated == null : "a worker runs two suspects";
    if (answersInBatches) {
      return true;
    }
    boolean idle = holdsNothing();
    if (!(idle || (isTrial(suspect) && isQuiet() && mayJoin(suspect)))
        || !worker.admitSuspect(this)) {
      blocked = true;
      return false;
    }
    isolated = suspect;
    alone = idle ? suspect : alone;
    return true;
  }

  /** Ends a reservation, if there is one, because the message was not delivered. */
  void cancel() {
    if (isolated != null) {
      alone = alone == isolated ? null : alone;
      release();
    }
  }

  private boolean isTrial(UnackedMessage suspect) {
    // After a crash, an embedded broker could not tell whether the suspect had company.
    return subscription.keepsLeases() && !worker.isEmbedded() && suspect.attempts().isNewSuspect();
  }

  /** Returns whether the worker has started nothing lately. */
  private boolean isQuiet() {
    return isOver(held().mapToLong(held -> held.sinceNanos).max().orElseThrow());
  }

  /** A suspect endangers ordinary messages, so idle workers get the first chance to take it. */
  private boolean mayJoin(UnackedMessage suspect) {
    return held().allMatch(UnackedMessage::isSuspect)
        || isOver(suspect.setAside ? suspect.sinceNanos : subscription.services().nanos());
  }

  /** Returns whether a trial's time has passed since then; if not, sets the timer for its end. */
  private boolean isOver(long sinceNanos) {
    if (sinceNanos + TRIAL_NANOS <= subscription.services().nanos()) {
      return true;
    }
    subscription.services().timers().schedule(this, sinceNanos + TRIAL_NANOS);
    return false;
  }

  private Stream<UnackedMessage> held() {
    return consumers.stream().flatMap(consumer -> consumer.inFlight.all().stream());
  }

  /** Notes that a message is now in flight with the worker. */
  void added(UnackedMessage unacked) {
    alone = alone == unacked ? unacked : null;
    if (unacked == isolated && isTrial(unacked)) {
      subscription.services().timers().schedule(this, unacked.sinceNanos + TRIAL_NANOS);
    }
  }

  boolean runsAlone(UnackedMessage unacked) {
    return unacked == alone;
  }

  /** Notes that an attempt has failed; returns whether the message ran alone, as a suspect. */
  boolean failed(UnackedMessage unacked, boolean missedDeadline) {
    answersInBatches |= unacked == alone && missedDeadline;
    return unacked == alone;
  }

  /** Notes that a message has left the worker; null for messages of a run. */
  void removed(@Nullable UnackedMessage unacked) {
    alone = alone == unacked ? null : alone;
    if (unacked != null && unacked == isolated) {
      release();
      wake();
    } else if (blocked && holdsNothing()) {
      wake();
    }
  }

  private void release() {
    isolated = null;
    for (Isolation other : worker.suspectLeft()) {
      subscription.lock.later(() -> other.subscription.lock.run(other::wake));
    }
  }

  /** Signals the consumers if a message was refused. */
  void wake() {
    if (blocked) {
      blocked = false;
      consumers.forEach(ConsumerState::signalPollers);
    }
  }

  @Override
  protected void fire() {
    subscription.lock.run(() -> {
      UnackedMessage suspect = isolated;
      if (suspect != null && isTrial(suspect) && isQuiet()) {
        release();
      }
      wake();
    });
  }
}
