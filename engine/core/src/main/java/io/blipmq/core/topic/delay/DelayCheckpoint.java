package io.blipmq.core.topic.delay;

import io.blipmq.core.port.LogRecord;
import io.blipmq.core.port.LogRecord.DelayedPositions.Position;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.function.Consumer;
import java.util.function.Predicate;

/**
 * Writes the delayed messages to checkpoints. A message that is not in a hidden partition yet moves
 * there instead of being repeated, which a full log accepts too. Any thread.
 */
public final class DelayCheckpoint {
  private static final int SLICE = 32;

  private final DelayIndex index;

  // Guarded by the index.
  private List<Delayed> moved = new ArrayList<>();
  private boolean wanted;

  DelayCheckpoint(DelayIndex index) {
    this.index = index;
  }

  /** Notes that a journaled message has no position. Requires the index's monitor. */
  void wantMove() {
    wanted = true;
  }

  /** Returns and clears the request for a checkpoint that would free payloads. */
  public boolean takeRequest() {
    synchronized (index) {
      boolean due = wanted;
      wanted = false;
      return due;
    }
  }

  /**
   * Returns a writer for each slice of messages. A writer returns false while a release or
   * cancellation waits for the log, whose record must come last, and must then be called again
   * before the checkpoint ends.
   */
  public List<Predicate<Consumer<LogRecord>>> writers() {
    List<Delayed> all;
    synchronized (index) {
      moved = new ArrayList<>();
      all = index.byId.stream().filter(one -> !one.lane.memoryOnly).toList();
    }
    List<Predicate<Consumer<LogRecord>>> writers = new ArrayList<>();
    for (int i = 0; i < all.size(); i += SLICE) {
      List<Delayed> slice = new ArrayList<>(all.subList(i, Math.min(all.size(), i + SLICE)));
      writers.add(log -> write(slice, log));
    }
    return writers;
  }

  private boolean write(List<Delayed> slice, Consumer<LogRecord> log) {
    synchronized (index) {
      List<Position> positions = new ArrayList<>();
      for (Delayed one : slice) {
        if (one.removed || one.ending) {
          continue;
        }
        if (one.stored) {
          positions.add(one.position());
        } else {
          log.accept(withPayload(one));
        }
      }
      if (!positions.isEmpty()) {
        log.accept(new LogRecord.DelayedPositions(positions));
      }
      slice.removeIf(one -> one.removed || !one.ending);
      return slice.isEmpty();
    }
  }

  private LogRecord withPayload(Delayed one) {
    index.assignOffset(one);
    moved.add(one);
    return LogRecord.Delay.again(
            one.topic(),
            one.lane.partition,
            one.id,
            one.dueMillis,
            Objects.requireNonNull(one.message))
        .at(one.offset);
  }

  /** Frees the payloads that the checkpoint has moved, now that it is complete. */
  public void completed() {
    synchronized (index) {
      for (Delayed one : moved) {
        one.stored = true;
        index.hold(one, null);
      }
      moved = new ArrayList<>();
    }
  }
}
