package io.blipmq.journal.segment;

import io.blipmq.core.port.LogRecord;
import java.util.ArrayList;
import java.util.List;

/**
 * Which checkpoints the log has, as they are written or replayed, and how much follows the last.
 * One thread adds, marks and takes back; any may ask what there is.
 */
public final class Checkpoints {
  /** One more than are ever asked for: the last two, and one whose end is not synced yet. */
  private static final int KEPT = 3;

  /**
   * A checkpoint that has its end.
   *
   * @param segment the first record of the segment that it begins
   * @param end the record that ends it
   * @param bytes what it took, without what was published meanwhile
   */
  public record Complete(long segment, long end, long bytes) {}

  /** What there is at one time; replaced as a whole. */
  private record State(
      boolean open, long number, long segment, List<Complete> complete, SegmentList listed) {}

  private static final State NONE = new State(false, 0, 0, List.of(), SegmentList.NONE);

  private volatile State state = NONE;
  private State marked = NONE;
  private long openBytes;
  private long markedOpenBytes;
  private volatile long sinceBytes;
  private long markedSinceBytes;

  /** One from before where a start begins to read. */
  public void found(Complete checkpoint) {
    state = new State(false, 0, 0, List.of(checkpoint), SegmentList.NONE);
  }

  /** A record of the log, in a segment. */
  public void note(LogRecord record, long id, long bytes, long segment) {
    if (record instanceof LogRecord.CheckpointBegin begin) {
      begin(begin.number(), segment);
    } else if (record instanceof LogRecord.CheckpointEnd end) {
      end(end.number(), id);
    } else if (!(record instanceof LogRecord.Publish
        || record instanceof LogRecord.Release
        || record instanceof LogRecord.Applied)) {
      openBytes += bytes;
    }
  }

  private void begin(long number, long segment) {
    state = new State(true, number, segment, state.complete(), state.listed());
    openBytes = 0;
  }

  /** The segments before the one that has begun. */
  public void list(SegmentList segments) {
    State now = state;
    state = new State(now.open(), now.number(), now.segment(), now.complete(), segments);
  }

  /** The segments before the last one, complete or not. */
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
    }
  }

  /** So many bytes of any records. */
  @SuppressWarnings("NonAtomicVolatileUpdate") // one thread changes it
  public void add(long bytes) {
    sinceBytes += bytes;
  }

  /** Everything so far stays. */
  public void mark() {
    marked = state;
    markedOpenBytes = openBytes;
    markedSinceBytes = sinceBytes;
  }

  /** Takes back what came since the mark. */
  public void rollBack() {
    state = marked;
    openBytes = markedOpenBytes;
    sinceBytes = markedSinceBytes;
  }

  /** What was written since the last one ended, or since the log began. */
  public long sinceBytes() {
    return sinceBytes;
  }

  /** What the last one took; 0 if there is none. */
  public long lastBytes() {
    List<Complete> complete = state.complete();
    return complete.isEmpty() ? 0 : complete.getLast().bytes();
  }

  /**
   * The segment that the last complete checkpoint but one begins, of those that are synced through
   * a record; no start will need what comes before it, not even if the last one is damaged. 0 if
   * there is none.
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
