package io.blipmq.core.delivery.outcome;

import static org.assertj.core.api.Assertions.assertThat;

import io.blipmq.core.port.LogRecord;
import io.blipmq.core.port.SettledRanges;
import java.util.ArrayList;
import java.util.BitSet;
import java.util.List;
import java.util.Random;
import org.junit.jupiter.api.Test;

/** That the records of a cursor mean what it has settled, whatever became of some of them. */
class SettledPropertyTest {
  private static final int RUNS = Boolean.getBoolean("blipmq.campaign") ? 200_000 : 2_000;
  private static final int STEPS = 60;
  private static final int OFFSETS = 80;

  private Random random = new Random();
  private SettledOffsets settledOffsets = new SettledOffsets(0);
  private BitSet expected = new BitSet();
  private final List<LogRecord.Settle> log = new ArrayList<>();
  private int differences;

  @Test
  void recordsMeanWhatWasSettled() {
    for (int seed = 0; seed < RUNS; seed++) {
      random = new Random(seed);
      moveTo(0);
      log.clear();
      store();
      for (int step = 0; step < STEPS; step++) {
        step(random.nextInt(100));
        assertThat(offsets(settledOffsets::contains)).as("seed %d", seed).isEqualTo(expected);
        checkRange(seed);
      }
      store();
      assertThat(offsets(replayed()::contains)).as("seed %d", seed).isEqualTo(expected);
    }
    assertThat(differences).isGreaterThan(RUNS);
  }

  /** Damage may take the record of a move back: what it asked for is not settled for that. */
  @Test
  void aLowerFloorIsThatOfAMoveWhoseRecordIsLost() {
    var ranges = new SettledRanges(0);
    ranges.add(new LogRecord.Settle(1, 1, 0, 50, List.of(60L, 70L)));
    ranges.add(new LogRecord.Settle(1, 1, 0, false, 10, List.of(20L, 21L)));

    assertThat(ranges.floor()).isEqualTo(10);
    assertThat(ranges.toList()).containsExactly(20L, 21L);
  }

  private void checkRange(int seed) {
    int from = random.nextInt(OFFSETS);
    int to = from + random.nextInt(OFFSETS - from);
    int missing = to - from - expected.get(from, to).cardinality();
    assertThat(settledOffsets.missing(from, to)).as("seed %d", seed).isEqualTo(missing);
    assertThat(settledOffsets.contains(from, to)).as("seed %d", seed).isEqualTo(missing == 0);
    assertThat(settledOffsets.firstUnsettled(from))
        .as("seed %d", seed)
        .isEqualTo(expected.nextClearBit(from));
  }

  private void step(int dice) {
    if (dice < 60) {
      int from = random.nextInt(OFFSETS);
      settle(from, Math.min(OFFSETS, from + 1 + random.nextInt(random.nextInt(8) == 0 ? 20 : 1)));
    } else if (dice < 80) {
      store();
    } else if (dice < 86) {
      settledOffsets.next(1, 1, 0, Long.MAX_VALUE);
      settledOffsets.wholeIsDue();
    } else if (dice < 92) {
      log.add(settledOffsets.whole(1, 1, 0, Long.MAX_VALUE));
    } else if (dice < 96) {
      moveTo(random.nextInt(OFFSETS));
    } else {
      store();
      restart();
    }
  }

  private void settle(int from, int to) {
    settledOffsets.add(from, to);
    expected.set(from, to);
  }

  private void store() {
    LogRecord.Settle record = settledOffsets.next(1, 1, 0, Long.MAX_VALUE);
    assertThat(record.ranges().size())
        .isLessThanOrEqualTo(settledOffsets.whole(1, 1, 0, Long.MAX_VALUE).ranges().size());
    differences += record.whole() ? 0 : 1;
    log.add(record);
  }

  private void moveTo(int offset) {
    settledOffsets = new SettledOffsets(offset);
    expected = new BitSet();
    expected.set(0, offset);
  }

  private void restart() {
    settledOffsets = new SettledOffsets(0);
    log.forEach(settledOffsets::recover);
  }

  private SettledRanges replayed() {
    var ranges = new SettledRanges(0);
    log.forEach(ranges::add);
    return ranges;
  }

  private static BitSet offsets(java.util.function.LongPredicate contains) {
    var offsets = new BitSet();
    for (int offset = 0; offset < OFFSETS; offset++) {
      offsets.set(offset, contains.test(offset));
    }
    return offsets;
  }
}
