package io.blipmq.core.subscription;

import io.blipmq.core.port.Outcome;
import java.util.ArrayDeque;
import org.jspecify.annotations.Nullable;

/**
 * Remembers the latest {@value #MAX_RANGES} ranges that a cursor has settled without an
 * acknowledgement, and why. This explains why a message was not delivered. Guarded by the
 * subscription's lock.
 */
final class PassedOver {
  /** The memory charged for an instance, in bytes. */
  static final int BYTES = 1_000;

  private static final int MAX_RANGES = 16;

  private final ArrayDeque<Stretch> stretches = new ArrayDeque<>(MAX_RANGES);

  /** Ranges below this offset may have been forgotten. */
  private long forgottenTo;

  private record Stretch(long from, long to, Outcome reason) {}

  /** Adds a range of offsets. The end is exclusive. */
  void add(long from, long to, Outcome reason) {
    Stretch last = stretches.peekLast();
    if (last != null && last.reason() == reason && last.to() == from) {
      stretches.removeLast();
      stretches.addLast(new Stretch(last.from(), to, reason));
      return;
    }
    if (stretches.size() == MAX_RANGES) {
      forgottenTo = Math.max(forgottenTo, stretches.removeFirst().to());
    }
    stretches.addLast(new Stretch(from, to, reason));
  }

  /** Returns why an offset was skipped; null if it was not, or if that has been forgotten. */
  @Nullable Outcome reason(long offset) {
    for (Stretch stretch : stretches) {
      if (offset >= stretch.from() && offset < stretch.to()) {
        return stretch.reason();
      }
    }
    return null;
  }

  /**
   * Returns whether {@link #reason} is reliable for an offset: no forgotten range can contain it.
   */
  boolean isSureOf(long offset) {
    return offset >= forgottenTo;
  }
}
