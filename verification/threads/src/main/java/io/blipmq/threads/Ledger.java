package io.blipmq.threads;

import io.blipmq.api.Delivery;
import io.blipmq.api.Gap;
import java.util.ArrayList;
import java.util.BitSet;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;

/**
 * Records what the handler saw, and checks it against the promises. A message's text is its number;
 * each publisher has its own range of numbers and its own keys. Thread-safe.
 */
final class Ledger {
  private final Program program;
  private final Scope scope;
  private final BitSet seen = new BitSet();
  private final BitSet handled = new BitSet();

  /** The messages that need not come again. */
  private final BitSet concluded = new BitSet();

  private final Map<String, Integer> newestByKey = new HashMap<>();
  private final Set<String> runningKeys = new HashSet<>();
  private long newestOffset = -1;
  private final List<Long> runningOffsets = new ArrayList<>();

  /** A drain has reported that the messages before this offset are finished. */
  private long drainedTo;

  private int gaps;
  private boolean gapReported;

  Ledger(Program program, Scope scope) {
    this.program = program;
    this.scope = scope;
  }

  /** Records the start of a call; returns whether it is the first for this message. */
  synchronized boolean began(int number, Delivery delivery) {
    boolean first = !seen.get(number);
    seen.set(number);
    runningOffsets.add(delivery.offset());
    scope.check(delivery.offset() >= drainedTo, "a call after its drain", number);
    scope.check(
        !handled.get(number) || program.mayRepeat(), "a handled message came again", number);
    scope.check(first || program.isReliable(), "a QoS 0 message came twice", number);
    if (program.promisesOrder()) {
      scope.check(
          running() <= program.readers().getFirst().concurrency(),
          "too many calls at once",
          running());
      delivery.key().ifPresent(key -> checkKey(key, number, first));
    }
    if (first && program.isSerial()) {
      checkOffset(delivery);
    }
    return first;
  }

  private void checkKey(String key, int number, boolean first) {
    scope.check(runningKeys.add(key), "two calls at once for one key", number);
    int newest = newestByKey.merge(key, number, Math::max);
    if (first || program.promisesOrderThroughRetries()) {
      scope.check(newest == number, "a message was overtaken within its key", number);
    }
  }

  private void checkOffset(Delivery delivery) {
    long offset = delivery.offset();
    // In a group, other keys overtake a key that waits.
    if (!program.route().grouped() || program.load().keys() == 0) {
      scope.check(offset > newestOffset, "an offset was overtaken", offset);
    }
    if (program.promisesGaps() && offset > newestOffset + 1) {
      scope.check(
          gapReported, "offsets were skipped without a gap", newestOffset + " to " + offset);
    }
    newestOffset = offset;
    gapReported &= program.reportsGapsEarly();
  }

  synchronized void ended(int number, Delivery delivery, boolean returned) {
    runningOffsets.remove(Long.valueOf(delivery.offset()));
    delivery.key().ifPresent(runningKeys::remove);
    if (returned) {
      handled.set(number);
    }
    if (returned || !program.isReliable() || delivery.attempt() > program.maxRetries()) {
      concluded.set(number);
    }
  }

  synchronized void drained(long end) {
    drainedTo = Math.max(drainedTo, end);
    scope.check(
        runningOffsets.stream().allMatch(offset -> offset >= end),
        "drain returned during a call",
        this);
  }

  synchronized void gap(Gap gap) {
    scope.check(program.overflows() || program.cuts(), "a gap without a cause", gap);
    gaps++;
    gapReported = true;
  }

  synchronized int concluded() {
    return concluded.cardinality();
  }

  /** Returns whether a message after the publishers' last has been handled. */
  synchronized boolean heardProbe() {
    return handled.length() > program.load().total();
  }

  synchronized boolean hasUnreportedLoss() {
    return program.promisesGaps() && gaps == 0 && seen.nextClearBit(0) < program.load().total();
  }

  synchronized int running() {
    return runningOffsets.size();
  }

  @Override
  public synchronized String toString() {
    return "%d concluded, first open message %d, %d running, %d gaps"
        .formatted(concluded(), concluded.nextClearBit(0), running(), gaps);
  }
}
