package io.blipmq.journal.segment;

import io.blipmq.core.port.LogRecord;
import java.util.ArrayList;
import java.util.List;

/**
 * Tracks the log's checkpoints as they are written or replayed, and the bytes since the last one.
 * One thread updates it; any thread may query it.
 */
public final class Checkpoints {
  /** The last two checkpoints, plus one whose end is not synced yet. */
  private static final int KEPT = 3;

  /**
   * A checkpoint whose end record has been written.
   *
   * @param segment the first id of the segment that it begins
   * @param end the id of its end record
   * @param bytes its size, without the messages published meanwhile
   */
  public record Complete(long segment, long end, long bytes) {}

  /** An immutable snapshot, replaced as a whole. */
  private record State(
      boolean open, long number, long segment, List<Complete> complete, SegmentList listed) {}

  private static final State NONE = new State(false, 0, 0, List.of(), SegmentList.NONE);

  private volatile State state = NONE;
  private State marked = NONE;
  private long openBytes;
  private long markedOpenBytes;
  private volatile long sinceBytes;
  private long markedSinceBytes;
  private Definitions definitions = Definitions.NONE;
  private volatile Definitions markedDefinitions = Definitions.NONE;

  /** Registers a checkpoint from before the start of the replay. */
  public void found(Complete checkpoint) {
    state = new State(false, 0, 0, List.of(checkpoint), SegmentList.NONE);
  }

  /** Takes the next record of the log into account. */
  public void note(LogRecord record, long id, long bytes, long segment) {
    if (record instanceof LogRecord.CheckpointBegin begin) {
      begin(begin.number(), segment);
    } else if (record instanceof LogRecord.CheckpointEnd end) {
      end(end.number(), id);
    } else if (!(record instanceof LogRecord.Publish
        || record instanceof LogRecord.Release
        || (record instanceof LogRecord.Delay delay && delay.offset() != 0)
        || record instanceof LogRecord.Applied)) {
      openBytes += bytes;
      definitions = definitions.with(record, id, bytes);
    }
  }

  private void begin(long number, long segment) {
    state = new State(true, number, segment, state.complete(), state.listed());
    openBytes = 0;
  }

  /** Sets the list of the segments before the checkpoint that has just begun. */
  public void list(SegmentList segments) {
    State now = state;
    state = new State(now.open(), now.number(), now.segment(), now.complete(), segments);
  }

  /** Returns the list of the segments before the last checkpoint, complete or not. */
  public SegmentList listed() {
    return state.listed();
  }

  private void end(long number, long id) {
    State now = state;
    if (now.open() && now.number() == number) {
      List<Complete> complete = new ArrayList<>(now.complete());
      complete.add(new Complete(now.segment(), id, openBytes));
      if (complete.size() > KEPT) {
        complete.removeFirst();
      }
      state = new State(false, 0, 0, List.copyOf(complete), now.listed());
      sinceBytes = 0;
      definitions = Definitions.NONE;
    }
  }

  /** Counts written bytes of any kind of record. */
  @SuppressWarnings("NonAtomicVolatileUpdate") // only one thread changes it
  public void add(long bytes) {
    sinceBytes += bytes;
  }

  /** Sets the state to which {@link #rollBack} returns. */
  public void mark() {
    marked = state;
    markedOpenBytes = openBytes;
    markedSinceBytes = sinceBytes;
    if (!markedDefinitions.equals(definitions)) {
      markedDefinitions = definitions;
    }
  }

  /** Undoes the changes since the mark. */
  public void rollBack() {
    state = marked;
    openBytes = markedOpenBytes;
    sinceBytes = markedSinceBytes;
    definitions = markedDefinitions;
  }

  /** Returns the confirmed definitions that no complete checkpoint repeats yet. */
  public Definitions definitions() {
    return markedDefinitions;
  }

  /** Returns the bytes written since the last checkpoint ended, or since the log began. */
  public long sinceBytes() {
    return sinceBytes;
  }

  /** Returns the size of the last complete checkpoint; 0 if there is none. */
  public long lastBytes() {
    List<Complete> complete = state.complete();
    return complete.isEmpty() ? 0 : complete.getLast().bytes();
  }

  /**
   * Returns the first segment of the second-to-last checkpoint that is complete and synced; 0 if
   * there is none. Recovery never needs to replay earlier segments, even if the last checkpoint is
   * damaged.
   */
  public long fallback(long syncedId) {
    List<Complete> complete = state.complete();
    boolean one = false;
    for (int i = complete.size() - 1; i >= 0; i--) {
      if (complete.get(i).end() <= syncedId) {
        if (one) {
          return complete.get(i).segment();
        }
        one = true;
      }
    }
    return 0;
  }
}
