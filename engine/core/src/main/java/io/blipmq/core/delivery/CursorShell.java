package io.blipmq.core.delivery;

import io.blipmq.core.delivery.outcome.SettlementLedger;
import io.blipmq.core.port.PackedNumbers;
import io.blipmq.core.topic.Chunk;
import io.blipmq.core.topic.Partition;
import io.blipmq.core.topic.PartitionReader;
import java.util.function.Consumer;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/**
 * Lets a cursor sleep as little more than its position, and wakes it. Guarded by the subscription's
 * lock; publishers read {@code chunk} and {@code position} without it.
 *
 * <p>A pattern has a cursor on every topic that it matches, and most of them are idle. So all else
 * is in {@link CursorParts}, which a sleeping cursor lacks. A method that needs a part wakes the
 * cursor, which is charged and never refused. A loop over all cursors uses {@link #visit}, so that
 * they are not all awake at once.
 */
abstract sealed class CursorShell extends PartitionReader permits Cursor {
  private static final byte[] NOT_PACKED = {};

  /** {@link Subscription#CURSOR_BYTES} includes this many packed bytes. */
  private static final int USUAL_PACKED_BYTES = 20;

  final Subscription subscription;
  final Partition partition;

  /** Null while the cursor sleeps; {@code packed} and {@code kept} stand in for the parts then. */
  private @Nullable CursorParts parts;

  private byte[] packed = NOT_PACKED;
  private CursorParts.@Nullable Kept kept;

  private boolean settledAhead;

  /** Whether the cursor has ended, and so is not charged any more. */
  private boolean forgotten;

  /** The chunk to be read next; null if it has to be read from the log. */
  volatile @Nullable Chunk chunk;

  /** The offset to be read next. */
  volatile long position;

  CursorShell(Subscription subscription, Partition partition) {
    this.subscription = subscription;
    this.partition = partition;
  }

  private Cursor self() {
    return (Cursor) this;
  }

  /** Returns the number of unread messages. */
  long unread() {
    Chunk memory = chunk;
    long left = partition.visible() - position;
    return Math.max(0, memory == null ? left : partition.count() - memory.countAt(position));
  }

  @Override
  protected @Nullable Chunk chunk() {
    return chunk;
  }

  boolean isAwake() {
    return parts != null;
  }

  /** Returns whether the cursor sleeps, and has nothing to read. */
  boolean isAsleepAtEnd() {
    return parts == null && position >= partition.visible();
  }

  /** Returns whether some unread offsets were settled when the cursor last fell asleep. */
  boolean isSettledAhead() {
    return settledAhead;
  }

  CursorParts.@Nullable Kept kept() {
    return kept;
  }

  /** Returns the parts, after waking the cursor if it sleeps. */
  CursorParts parts() {
    CursorParts awake = parts;
    return awake == null ? unpack() : awake;
  }

  private CursorParts unpack() {
    assert subscription.lock.isHeld();
    var awake = new CursorParts(self(), new PackedNumbers.Reader(packed), kept);
    charge(-sleepingBytes());
    packed = NOT_PACKED;
    kept = null;
    setParts(awake);
    return awake;
  }

  final void setParts(CursorParts awake) {
    parts = awake;
    if (forgotten) {
      awake.ledger.outcomes().release();
    } else {
      subscription.cursors.awake.add(self(), awake);
      charge(CursorParts.BYTES);
    }
  }

  /** Gives up the parts, unless they hold a message. The caller must not be using any of them. */
  void sleep() {
    CursorParts awake = parts;
    if (awake == null || !awake.canPack()) {
      return;
    }
    var numbers = new PackedNumbers();
    kept = awake.pack(numbers);
    packed = numbers.toBytes();
    settledAhead = position < awake.recoveredEnd;
    parts = null;
    if (!forgotten) {
      subscription.cursors.awake.remove(awake);
      charge(sleepingBytes() - CursorParts.BYTES);
    }
  }

  /** Releases the memory of the parts for good. A last checkpoint may still read them. */
  void stopCharging() {
    CursorParts awake = parts();
    awake.ledger.outcomes().release();
    if (!forgotten) {
      subscription.cursors.awake.remove(awake);
      charge(-CursorParts.BYTES);
      forgotten = true;
    }
  }

  /** Returns what the sleeping cursor takes beyond {@link Subscription#CURSOR_BYTES}. */
  private int sleepingBytes() {
    return Math.max(0, packed.length - USUAL_PACKED_BYTES) + (kept == null ? 0 : kept.bytes());
  }

  private void charge(int bytes) {
    if (!forgotten) {
      subscription.services().budget().take(bytes);
    }
  }

  /** Runs an action; if that wakes the cursor, it sleeps again. */
  void visit(Consumer<Cursor> action) {
    boolean slept = parts == null;
    action.accept(self());
    if (slept) {
      sleep();
    }
  }

  /** Like {@link #visit}, with a result. */
  <T extends @Nullable Object> T inspect(Function<Cursor, T> question) {
    boolean slept = parts == null;
    T answer = question.apply(self());
    if (slept) {
      sleep();
    }
    return answer;
  }

  // ---- the parts

  public Backlog backlog() {
    return parts().backlog;
  }

  CursorCounters counters() {
    return parts().counters;
  }

  UnackedMessages taken() {
    return parts().taken;
  }

  SettlementLedger ledger() {
    return parts().ledger;
  }

  PendingMessages pending() {
    return parts().pending;
  }

  Redeliveries redeliveries() {
    return parts().redeliveries;
  }

  OutOfTurnMessages outOfTurn() {
    return parts().outOfTurn;
  }

  Dispositions dispositions() {
    return parts().dispositions;
  }

  CursorRecovery recovery() {
    return parts().recovery;
  }
}
