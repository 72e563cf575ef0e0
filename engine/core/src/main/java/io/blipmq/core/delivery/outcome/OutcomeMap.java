package io.blipmq.core.delivery.outcome;

import io.blipmq.core.port.Outcome;
import io.blipmq.core.port.OutcomeUpdate;
import java.util.Arrays;
import java.util.Map;
import java.util.TreeMap;

/**
 * Maps offsets to outcomes as a step function. Not thread-safe.
 *
 * <p>A step is an offset at which the outcome changes. Each block of 1,024 offsets holds its steps
 * in a sorted array, with 10 bits for the offset and 4 for the outcome. The last step always
 * returns to {@link Outcome#ACKNOWLEDGED}.
 */
final class OutcomeMap {
  private static final int BLOCK = 1_024;
  private static final int CODES = 16;
  private static final int BLOCK_BYTES = 88;
  private static final char[] NO_STEPS = {};

  private final TreeMap<Long, char[]> blocks = new TreeMap<>();
  private Outcome beforeFirstStep = Outcome.ACKNOWLEDGED;
  private long bytes = BLOCK_BYTES;

  long bytes() {
    return bytes;
  }

  Outcome get(long offset) {
    char[] steps = blocks.getOrDefault(offset / BLOCK, NO_STEPS);
    int count = countBefore(steps, offset % BLOCK + 1);
    if (count > 0) {
      return outcome(steps[count - 1]);
    }
    Map.Entry<Long, char[]> lower = blocks.lowerEntry(offset / BLOCK);
    return lower == null ? beforeFirstStep : outcome(lower.getValue()[lower.getValue().length - 1]);
  }

  /** Returns whether a range has only acknowledgements. The end is exclusive. */
  boolean isAcknowledged(long from, long to) {
    return get(from) == Outcome.ACKNOWLEDGED && (to == from + 1 || nextStep(from) >= to);
  }

  private long nextStep(long offset) {
    char[] steps = blocks.getOrDefault(offset / BLOCK, NO_STEPS);
    int count = countBefore(steps, offset % BLOCK + 1);
    if (count < steps.length) {
      return offset(offset / BLOCK, steps[count]);
    }
    Map.Entry<Long, char[]> higher = blocks.higherEntry(offset / BLOCK);
    return higher == null ? Long.MAX_VALUE : offset(higher.getKey(), higher.getValue()[0]);
  }

  /** Sets the outcome of a range that is not empty. The end is exclusive. */
  void set(long from, long to, Outcome outcome) {
    Outcome after = get(to);
    char[] first = get(from - 1) == outcome ? NO_STEPS : step(from, outcome);
    char[] last = after == outcome ? NO_STEPS : step(to, after);
    for (Long block = blocks.ceilingKey(from / BLOCK);
        block != null && block <= to / BLOCK;
        block = blocks.higherKey(block)) {
      replace(block, from, to, NO_STEPS);
    }
    replace(from / BLOCK, from, from, first);
    replace(to / BLOCK, to, to, last);
  }

  /** Replaces a block's steps in an inclusive range of offsets. */
  private void replace(long block, long first, long last, char[] added) {
    char[] steps = blocks.getOrDefault(block, NO_STEPS);
    int start = countBefore(steps, first - block * BLOCK);
    int end = countBefore(steps, last - block * BLOCK + 1);
    if (start == end && added.length == 0) {
      return;
    }
    char[] changed = Arrays.copyOf(steps, steps.length - (end - start) + added.length);
    System.arraycopy(added, 0, changed, start, added.length);
    System.arraycopy(steps, end, changed, start + added.length, steps.length - end);
    bytes += bytes(changed) - bytes(steps);
    if (changed.length == 0) {
      blocks.remove(block);
    } else {
      blocks.put(block, changed);
    }
  }

  /**
   * Forgets the outcomes up to the end of the first block, if that is not beyond an offset and
   * another block follows. Returns whether it did.
   */
  boolean forgetOldest(long limit) {
    if (blocks.size() < 2 || (blocks.firstKey() + 1) * BLOCK > limit) {
      return false;
    }
    long end = (blocks.firstKey() + 1) * BLOCK;
    long second = nextStep(end - 1) / BLOCK * BLOCK;
    // Keep a long run of one outcome at first. Its step may need a block, which goes next time.
    end = blocks.firstEntry().getValue().length > 1 ? end : second;
    if (end > limit) {
      return false;
    }
    beforeFirstStep = Outcome.FORGOTTEN;
    set(0, end, Outcome.FORGOTTEN);
    return true;
  }

  /** Visits the ranges that were not acknowledged, in order. */
  void forEach(OutcomeUpdate.Visitor visitor) {
    long from = 0;
    Outcome current = beforeFirstStep;
    for (Map.Entry<Long, char[]> block : blocks.entrySet()) {
      for (char step : block.getValue()) {
        long to = offset(block.getKey(), step);
        if (current != Outcome.ACKNOWLEDGED && from < to) {
          visitor.range(from, to, current);
        }
        from = to;
        current = outcome(step);
      }
    }
  }

  private static int countBefore(char[] steps, long place) {
    if (place <= 0 || place >= BLOCK) {
      return place <= 0 ? 0 : steps.length;
    }
    int found = Arrays.binarySearch(steps, (char) (place * CODES));
    return found < 0 ? ~found : found;
  }

  private static char[] step(long offset, Outcome outcome) {
    return new char[] {(char) (offset % BLOCK * CODES + outcome.code())};
  }

  private static long offset(long block, char step) {
    return block * BLOCK + step / CODES;
  }

  private static Outcome outcome(char step) {
    return Outcome.of(step % CODES);
  }

  private static long bytes(char[] steps) {
    return steps.length == 0 ? 0 : BLOCK_BYTES + (long) Character.BYTES * steps.length;
  }
}
