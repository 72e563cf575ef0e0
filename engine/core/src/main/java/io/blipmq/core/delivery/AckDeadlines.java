package io.blipmq.core.delivery;

import io.blipmq.core.runtime.Timeout;
import io.blipmq.core.topic.EngineServices;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/**
 * One consumer's messages in flight, in the order in which their deadlines are checked. A single
 * timer, set for the first, serves them all. Guarded by the subscription's lock.
 *
 * <p>Extending a deadline only changes a field. The next check computes the real deadline ({@link
 * #dueNanos}) and puts the message back into the list. The consumer's runs count as the end of the
 * list, and are expanded before anything reads it or adds to it. The {@link TailWindow} shares the
 * timer, and counts in {@link #size}.
 *
 * <p>A subscriber without a group loses no message for being stalled or silent. The message could
 * only return to the same subscriber, behind its first copy and behind newer messages.
 */
final class AckDeadlines extends Timeout {

  /** The deadline of a consumer that has none. */
  private static final long NEVER_NANOS = Duration.ofDays(3_650).toNanos();

  /** Remote consumers send a heartbeat each second, so a shorter silence costs no started job. */
  private static final long MIN_SILENCE_NANOS = 5_000_000_000L;

  /** A listener that loses a message after two missed heartbeats gets none until it is heard. */
  private static final long TWO_HEARTBEATS_NANOS = 2_000_000_000;

  /** The least time that a client gets to report that it has started on a message. */
  private static final long MIN_BUFFER_NANOS = 1_000_000_000;

  private final ConsumerState consumer;
  private final EngineServices services;

  /** Whether the broker's default deadline is disabled; one set on the group still applies. */
  boolean disabled;

  /** Whether the consumer reports when it starts on a message, and sends heartbeats. */
  boolean reported;

  /** How long the deadline of a started message is extended automatically; 0 for not at all. */
  long extendUpToNanos;

  /** Whether a listener has missed its heartbeats and a deadline. It then gets no messages. */
  boolean silent;

  long lastStartNanos = Long.MIN_VALUE;
  long lastReportNanos = Long.MIN_VALUE;

  private @Nullable UnackedMessage oldest;
  private @Nullable UnackedMessage youngest;
  private int size;
  private boolean timed;
  private long timerNanos;

  AckDeadlines(ConsumerState consumer, EngineServices services) {
    this.consumer = consumer;
    this.services = services;
  }

  /** Returns how many of the messages pass a test. */
  long count(Predicate<UnackedMessage> test) {
    consumer.runs.expand();
    long count = 0;
    for (UnackedMessage unacked = oldest; unacked != null; unacked = unacked.younger) {
      count += test.test(unacked) ? 1 : 0;
    }
    return count;
  }

  int size() {
    TailWindow window = consumer.subscription.window();
    return size + consumer.runs.size() + (window == null ? 0 : window.size());
  }

  /** Returns when the youngest message was delivered or started. There must be one. */
  long lastDeliveryNanos() {
    UnackedMessage last = youngest();
    TailWindow window = consumer.subscription.window();
    return Math.max(
        last == null ? Long.MIN_VALUE : last.sinceNanos,
        window == null || window.size() == 0 ? Long.MIN_VALUE : window.lastDeliveryNanos());
  }

  @Nullable UnackedMessage youngest() {
    consumer.runs.expand();
    return youngest;
  }

  /** Returns the ack deadline that applies to this consumer; one set on the group comes first. */
  long deadlineNanos() {
    Subscription group = consumer.subscription;
    if (group.hasOwnDeadline()) {
      return group.settings().ackDeadline().toNanos();
    }
    Duration own = consumer.role.defaultDeadline();
    return disabled ? NEVER_NANOS : (own.isZero() ? group.settings().ackDeadline() : own).toNanos();
  }

  /** Returns when a message will be taken back, unless its deadline is extended. */
  long dueNanos(UnackedMessage unacked) {
    long due = dueNanos(unacked.started, unacked.sinceNanos);
    Long asked = unacked.extendedToNanos;
    return asked == null || !unacked.started ? due : Math.max(due, asked);
  }

  long dueNanos(boolean started, long sinceNanos) {
    long deadline = deadlineNanos();
    if (!started) {
      // Prefetched messages do not expire while the consumer keeps starting on new ones.
      return Math.max(sinceNanos, lastStartNanos) + Math.max(deadline, MIN_BUFFER_NANOS);
    }
    long extended = sinceNanos + extendUpToNanos;
    if (heedsHeartbeats()) {
      extended = Math.min(extended, lastReportNanos + Math.max(deadline, MIN_SILENCE_NANOS));
    }
    return Math.max(sinceNanos + deadline, extended);
  }

  private boolean heedsHeartbeats() {
    return reported && extendUpToNanos > 0 && consumer.subscription.named();
  }

  /** Returns the next message whose deadline has passed, or null. The caller removes it. */
  private @Nullable UnackedMessage overdue(long now) {
    consumer.runs.expand();
    UnackedMessage unacked = oldest;
    while (unacked != null && unacked.ackDeadlineNanos <= now) {
      long due = dueNanos(unacked);
      if (due <= now) {
        silent = heedsHeartbeats() && lastReportNanos <= now - TWO_HEARTBEATS_NANOS;
        return unacked;
      }
      checkAgain(unacked, Math.min(due, now + deadlineNanos()));
      unacked = oldest;
    }
    return null;
  }

  void checkAgain(UnackedMessage unacked, long nanos) {
    remove(unacked);
    unacked.ackDeadlineNanos = nanos;
    add(unacked);
  }

  /** Returns a copy of the messages, in the order of their checks. */
  List<UnackedMessage> all() {
    consumer.runs.expand();
    return entries();
  }

  /** Like {@link #all}, without the messages in runs. */
  List<UnackedMessage> entries() {
    List<UnackedMessage> all = new ArrayList<>(size);
    for (UnackedMessage unacked = oldest; unacked != null; unacked = unacked.younger) {
      all.add(unacked);
    }
    return all;
  }

  void add(UnackedMessage unacked) {
    consumer.runs.expand();
    UnackedMessage before = youngest;
    UnackedMessage after = null;
    while (before != null && before.ackDeadlineNanos > unacked.ackDeadlineNanos) {
      after = before;
      before = before.older;
    }
    unacked.older = before;
    unacked.younger = after;
    if (before == null) {
      oldest = unacked;
    } else {
      before.younger = unacked;
    }
    if (after == null) {
      youngest = unacked;
    } else {
      after.older = unacked;
    }
    size++;
    checkAt(unacked.ackDeadlineNanos);
  }

  /** Sets the timer, unless it fires earlier anyway. */
  void checkAt(long nanos) {
    if (!timed || nanos < timerNanos) {
      timed = true;
      timerNanos = nanos;
      services.timers().schedule(this, nanos);
    }
  }

  void remove(UnackedMessage unacked) {
    UnackedMessage before = unacked.older;
    UnackedMessage after = unacked.younger;
    if (before == null) {
      oldest = after;
    } else {
      before.younger = after;
    }
    if (after == null) {
      youngest = before;
    } else {
      after.older = before;
    }
    unacked.older = null;
    unacked.younger = null;
    size--;
  }

  /**
   * Takes back the overdue messages, and sets the timer for the oldest that is left. Settlements
   * leave the timer alone, which keeps them cheap.
   */
  @Override
  protected void fire() {
    consumer.subscription.lock.run(() -> {
      long now = services.nanos();
      TailWindow window = consumer.subscription.window();
      long windowDue = window == null ? 0 : window.expandOverdue(this, now);
      for (UnackedMessage late = overdue(now); late != null; late = overdue(now)) {
        consumer.subscription.stalls.deadlinePassed(late.sinceNanos);
        if (late.started || consumer.subscription.named()) {
          takeBack(late);
        } else if (DropRules.of(late) == null) {
          checkAgain(late, now + deadlineNanos());
        } else {
          late.cursor.redeliveries().giveBackIfInFlight(late);
        }
      }
      timed = false;
      if (window != null && window.size() > 0) {
        checkAt(windowDue);
      }
      if (oldest != null) {
        checkAt(oldest.ackDeadlineNanos);
      }
    });
  }

  private void takeBack(UnackedMessage unacked) {
    if (!unacked.started) {
      consumer.connection.bufferExpired(unacked);
      return;
    }
    consumer.wasOverdue = true;
    if (consumer.isLostAtDeadline()) {
      unacked.cursor.redeliveries().fail(unacked, DeadLetters.Cause.WORKER_LOST, "", 0);
    } else {
      unacked.cursor.redeliveries().fail(unacked, DeadLetters.Cause.DEADLINE, "", -1);
    }
  }
}
