package io.blipmq.core.delivery;

import io.blipmq.api.Message;
import io.blipmq.core.delivery.status.AttemptTimes;
import java.util.Arrays;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/**
 * One consumer's most recent deliveries, kept as runs of consecutive offsets. Guarded by the
 * subscription's lock.
 *
 * <p>Most messages are delivered once and acknowledged in order. A run holds such messages without
 * an {@link UnackedMessage} for each, and shares one timestamp and one memory charge among them.
 * Any other operation first calls {@link #expand}, which creates the entries that the deliveries
 * would have had. So the rules for retries, keys and deadlines deal with entries only.
 *
 * <p>All runs were delivered after all of the consumer's entries, so expanding keeps their order.
 */
final class InFlightRuns {
  /** A search that passes over this many runs expands them, because entries are found by hash. */
  private static final int MAX_PASSED = 32;

  private static final int INITIAL_CAPACITY = 4;

  private final ConsumerState consumer;
  private @Nullable Run oldest;
  private @Nullable Run newest;
  private int size;

  /** Consecutive offsets of one cursor, in flight for the first time since the same poll. */
  private static final class Run {
    final Cursor cursor;

    /** The offset of the first slot of {@link #messages}. */
    final long base;

    /** When the ack deadline is first checked. */
    final long checkNanos;

    /** Shared by the parts of a run that was split. */
    @Nullable Message[] messages;

    long from;

    /** The offset after its last message. */
    long end;

    long sinceNanos;
    boolean started;
    @Nullable Run next;

    Run(Cursor cursor, long base, long checkNanos, @Nullable Message[] messages) {
      this.cursor = cursor;
      this.base = base;
      this.checkNanos = checkNanos;
      this.messages = messages;
    }

    /** Removes its first message, and drops the reference so that the message can be collected. */
    Message removeFirst() {
      int slot = (int) (from++ - base);
      Message message = Objects.requireNonNull(messages[slot]);
      messages[slot] = null;
      return message;
    }
  }

  InFlightRuns(ConsumerState consumer) {
    this.consumer = consumer;
  }

  /** Returns the number of messages in all runs. */
  int size() {
    return size;
  }

  /**
   * Adds a delivery, and starts its deadline.
   *
   * @param samePoll whether the previous delivery was made in the same poll
   */
  void add(Cursor cursor, long offset, Message message, boolean samePoll) {
    Run run = newest;
    if (run == null || !samePoll || run.end != offset) {
      run = begin(cursor, offset);
    }
    int slot = (int) (run.end++ - run.base);
    if (slot == run.messages.length) {
      run.messages = Arrays.copyOf(run.messages, 4 * slot);
    }
    run.messages[slot] = message;
    size++;
  }

  private Run begin(Cursor cursor, long offset) {
    AckDeadlines deadlines = consumer.inFlight;
    long now = consumer.subscription.services().nanos();
    var messages = new @Nullable Message[INITIAL_CAPACITY];
    Run run = new Run(cursor, offset, now + deadlines.deadlineNanos(), messages);
    run.from = offset;
    run.end = offset;
    run.sinceNanos = now;
    run.started = !deadlines.reported;
    link(newest, run);
    newest = run;
    deadlines.checkAt(run.checkNanos);
    return run;
  }

  /**
   * Acknowledges or starts the messages of an inclusive range that are at the front of a run. If
   * the range concerns any other message of a run, or the action is another one, it expands the
   * runs instead, and the caller finds entries.
   *
   * @return to how many messages it has applied the action
   */
  int dispose(Cursor cursor, long from, long to, Disposition action) {
    int done = 0;
    int passed = 0;
    Run previous = null;
    for (Run run = oldest; run != null && from <= to; run = run.next) {
      if (run.cursor == cursor && run.from > to) {
        break;
      }
      if (run.cursor != cursor || run.end <= from) {
        if (done == 0 && ++passed > MAX_PASSED) {
          expand();
          break;
        }
        previous = run;
        continue;
      }
      int count = (int) (Math.min(run.end - 1, to) + 1 - run.from);
      boolean last = run.end > to;
      if (from <= run.from && action instanceof Disposition.Accept) {
        previous = accept(previous, run, count);
      } else if (from <= run.from && action instanceof Disposition.Start) {
        start(previous, run, count);
        previous = run;
      } else {
        expand();
        break;
      }
      done += count;
      if (last) {
        break;
      }
    }
    return done;
  }

  /** Acknowledges the first messages of a run; returns the run that now precedes the next one. */
  private @Nullable Run accept(@Nullable Run previous, Run run, int count) {
    AttemptTimes times = consumer.subscription.times;
    if (times != null && times.ended(run.sinceNanos, count)) {
      Message middle =
          Objects.requireNonNull(run.messages[(int) (run.from - run.base) + count / 2]);
      times.measure(middle, run.sinceNanos, true, count);
    }
    long bytes = 0;
    for (int i = 0; i < count; i++) {
      bytes += run.removeFirst().memoryBytes();
    }
    size -= count;
    boolean empty = run.from == run.end;
    if (empty) {
      link(previous, run.next);
      newest = newest == run ? previous : newest;
    }
    consumer.connection.runAccepted(count);
    run.cursor.taken().runAccepted(run.from - count, run.from, bytes);
    return empty ? previous : run;
  }

  /** Starts the deadline of the first messages of a run, and splits them off from the others. */
  private void start(@Nullable Run previous, Run run, int count) {
    Run front = run;
    if (run.from + count < run.end) {
      front = new Run(run.cursor, run.base, run.checkNanos, run.messages);
      front.from = run.from;
      run.from += count;
      front.end = run.from;
      front.next = run;
      link(previous, front);
    }
    front.started = true;
    front.sinceNanos = consumer.subscription.services().nanos();
    consumer.inFlight.lastStartNanos = front.sinceNanos;
  }

  private void link(@Nullable Run previous, @Nullable Run run) {
    if (previous == null) {
      oldest = run;
    } else {
      previous.next = run;
    }
  }

  /** Replaces all runs with an entry for each message. */
  void expand() {
    Run run = oldest;
    oldest = null;
    newest = null;
    size = 0;
    for (; run != null; run = run.next) {
      while (run.from < run.end) {
        var unacked = new UnackedMessage(run.cursor, run.from, run.removeFirst(), consumer);
        unacked.started = run.started;
        unacked.sinceNanos = run.sinceNanos;
        unacked.ackDeadlineNanos = run.checkNanos;
        run.cursor.taken().move(unacked, EntryState.IN_FLIGHT);
      }
    }
  }
}
