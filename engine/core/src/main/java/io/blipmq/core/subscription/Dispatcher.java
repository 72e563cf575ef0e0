package io.blipmq.core.subscription;

import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Set;

/**
 * Whose turn it is in a subscription. Guarded by its lock.
 *
 * <p>{@code ready} has the cursors that may have something for any consumer, {@code waiting} the
 * consumers that have credit and found nothing. A cursor that becomes ready takes one consumer out
 * of {@code waiting} and tells it; a consumer whose poll leaves something behind tells the next
 * one. So no message waits for a busy consumer while another is idle, and a message usually wakes
 * only one. What a key binds to one consumer is in that one's {@code owed}.
 */
final class Dispatcher {
  private final DeferringLock lock;
  private final ArrayDeque<Cursor> ready = new ArrayDeque<>(1);
  private final Set<ConsumerState> waiting = new LinkedHashSet<>();
  private boolean lingers;
  private boolean paused;

  Dispatcher(DeferringLock lock) {
    this.lock = lock;
  }

  /** Whether the only consumer will poll again: then cursors stay ready, and nothing wakes them. */
  void linger(boolean comesBack) {
    lingers = comesBack;
  }

  boolean isPaused() {
    return paused;
  }

  /** From now on nobody gets anything, or those that wait are told. */
  void pause(boolean pause) {
    paused = pause;
    if (!pause) {
      waiting.forEach(consumer -> lock.later(consumer::signal));
      waiting.clear();
    }
  }

  /**
   * The one that was told is busy. All at once: if each told the next, the stack could overflow.
   */
  void tellOthers() {
    if (!waiting.isEmpty() && !paused) {
      for (ConsumerState next : waiting.stream().filter(this::isReadyFor).toList()) {
        waiting.remove(next);
        lock.later(next::signal);
      }
    }
  }

  /** Gives a consumer what it may have now. */
  int poll(ConsumerState consumer, DeliverySink sink, int max) {
    if (paused) {
      await(consumer);
      return 0;
    }
    waiting.remove(consumer);
    int taken = pollOwed(consumer, sink, max);
    taken += pollReady(consumer, sink, max - taken);
    if (!consumer.owed.isEmpty()) {
      // What came back was delivered with the rest of its key, and is owed no more.
      consumer.owed.removeIf(cursor -> !cursor.taken.hasOwned(consumer));
    }
    if (taken < max && consumer.credit > 0 && consumer.owed.isEmpty() && !isReadyFor(consumer)) {
      waiting.add(consumer);
    }
    tellNext();
    return taken;
  }

  private int pollOwed(ConsumerState consumer, DeliverySink sink, int max) {
    int taken = 0;
    if (!consumer.owed.isEmpty()) {
      for (Cursor cursor : List.copyOf(consumer.owed)) {
        taken += cursor.deliver(consumer, sink, max - taken);
        look(cursor);
      }
    }
    return taken;
  }

  /**
   * Cursors take turns, until none has anything. What comes after a cursor was looked at must be
   * found here: its consumer is not on the list of those that wait, and nobody else would tell it.
   */
  private int pollReady(ConsumerState consumer, DeliverySink sink, int max) {
    if (!consumer.isChoosy()) {
      return pollReady(consumer, sink, max, List.of());
    }
    List<Cursor> others = new ArrayList<>();
    int taken = pollReady(consumer, sink, max, others);
    ready.addAll(others);
    return taken;
  }

  /** The same; what the consumer does not read is put aside. */
  private int pollReady(ConsumerState consumer, DeliverySink sink, int max, List<Cursor> others) {
    int taken = 0;
    int turns = ready.size();
    // Turns end the loop only for a consumer that lingers, whose empty cursors stay ready.
    while (taken < max && !ready.isEmpty() && (turns > 0 || !lingers)) {
      Cursor cursor = ready.removeFirst();
      if (!consumer.reads(cursor.partition())) {
        others.add(cursor);
        continue;
      }
      cursor.ready = false;
      int got = cursor.deliver(consumer, sink, max - taken);
      taken += got;
      boolean more = cursor.hasMore() || (!lingers && cursor.awaitMore());
      if (more && cursor.refused) {
        if (cursor.ready) {
          ready.remove(cursor);
        }
        cursor.ready = true;
        ready.addFirst(cursor);
        return taken;
      }
      if ((more || lingers) && !cursor.ready) {
        cursor.ready = true;
        ready.addLast(cursor);
      }
      turns = got > 0 || more ? Math.max(turns - 1, 1) : turns - 1;
    }
    return taken;
  }

  /**
   * Looks at a cursor that may have something for any consumer: it becomes ready, or is woken by
   * what comes next. Whatever moves a cursor, or changes what it has, ends here.
   */
  void look(Cursor cursor) {
    if (!cursor.ready && (cursor.hasMore() || cursor.awaitMore())) {
      cursor.ready = true;
      ready.addLast(cursor);
      tellNext();
    }
  }

  /** A cursor has something that only this consumer may have. */
  void owes(ConsumerState consumer, Cursor cursor) {
    if (consumer.owed.add(cursor) && !paused && waiting.remove(consumer)) {
      lock.later(consumer::signal);
    }
  }

  /** A consumer has credit, and is to be told when there is something. */
  void await(ConsumerState consumer) {
    if (paused || (consumer.owed.isEmpty() && !isReadyFor(consumer))) {
      waiting.add(consumer);
    } else {
      waiting.remove(consumer);
      lock.later(consumer::signal);
    }
  }

  /** A consumer can't take anything now, or is gone. */
  void pass(ConsumerState consumer) {
    waiting.remove(consumer);
    tellNext();
  }

  /** A cursor is gone. */
  void forget(Cursor cursor) {
    ready.remove(cursor);
    cursor.ready = true;
  }

  /** Whether a cursor is ready that the consumer reads. */
  private boolean isReadyFor(ConsumerState consumer) {
    if (!consumer.isChoosy()) {
      return !ready.isEmpty();
    }
    for (Cursor cursor : ready) {
      if (consumer.reads(cursor.partition())) {
        return true;
      }
    }
    return false;
  }

  private void tellNext() {
    if (ready.isEmpty() || paused) {
      return;
    }
    for (ConsumerState next : waiting) {
      if (isReadyFor(next)) {
        waiting.remove(next);
        lock.later(next::signal);
        return;
      }
    }
  }
}
