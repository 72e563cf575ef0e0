package io.blipmq.journal.compaction;

import static org.assertj.core.api.Assertions.assertThat;

import io.blipmq.core.port.LogNeeds;
import java.util.List;
import java.util.NavigableSet;
import java.util.TreeSet;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

final class DroppedRangesTest {
  private final NavigableSet<Long> needed = new TreeSet<>();
  private final DroppedRanges dropped = new DroppedRanges(new Offsets());

  @ParameterizedTest(name = "every {0} offsets")
  @ValueSource(ints = {1, 2})
  void partitionsThatTakeTurnsNeedOneRangeEach(int stride) {
    for (long offset = 0; offset < 10; offset += stride) {
      for (int topic = 1; topic <= 10_000; topic++) {
        assertThat(dropped.isNeeded(topic, 0, offset, offset)).isFalse();
        assertThat(dropped.isNeeded(topic, 1, offset, offset)).isFalse();
      }
    }
    assertThat(dropped.count()).isEqualTo(20_000);
    assertThat(dropped.isAnyNeeded()).isFalse();
    needed.add(8L);
    assertThat(dropped.isAnyNeeded()).isTrue();
  }

  @Test
  void aRangeEndsAtANeededMessage() {
    needed.add(5L);
    for (long offset = 0; offset < 10; offset++) {
      assertThat(dropped.isNeeded(1, 0, offset, offset)).isEqualTo(offset == 5);
    }
    assertThat(dropped.count()).isEqualTo(2);
    assertThat(dropped.isAnyNeeded()).isFalse();
    needed.add(0L);
    assertThat(dropped.isAnyNeeded()).isTrue();
  }

  /** Needs the same offsets of every partition. */
  private final class Offsets implements LogNeeds {
    @Override
    public Need need(int topic, int partition, long first, long last) {
      return needed.subSet(first, true, last, true).isEmpty() ? Need.NONE : Need.REQUIRED;
    }

    @Override
    public void evict(int topic, int partition, long last) {}

    @Override
    public void pinned(List<Pin> pins) {}

    @Override
    public String heaviest(List<Pin> pins) {
      return "";
    }
  }
}
