package io.blipmq.journal.segment;

import static org.assertj.core.api.Assertions.assertThat;

import com.sun.management.ThreadMXBean;
import io.blipmq.journal.format.IndexDescriptor;
import java.lang.management.ManagementFactory;
import java.util.Arrays;
import org.junit.jupiter.api.Test;

final class IndexBuilderTest {
  private static final long BLOCK_BYTES = 1 << IndexDescriptor.BLOCK_BITS;

  private final IndexBuilder index = new IndexBuilder();

  @Test
  void aSegmentOfSmallMessagesInManyTopicsNeedsLittleMemory() {
    int messages = 1_000_000;
    int topics = 9_000;
    var threads = (ThreadMXBean) ManagementFactory.getThreadMXBean();
    long before = threads.getCurrentThreadAllocatedBytes();
    for (int i = 0; i < messages; i++) {
      index.stage(i % topics, 0, i / topics, i / topics, 64L * i);
      index.publish();
    }
    index.next();
    long allocated = threads.getCurrentThreadAllocatedBytes() - before;

    assertThat(index.entries()).isEqualTo(messages);
    assertThat(allocated / messages).as("bytes an entry, with garbage").isLessThan(20);
  }

  @Test
  void findsEntriesAtAnyDistance() {
    long[] offsets = new long[63];
    long[] positions = new long[offsets.length];
    for (int i = 0; i < offsets.length; i++) {
      offsets[i] = (1L << i) - 1;
      positions[i] = i * BLOCK_BYTES + (1L << i);
      index.stage(1, 0, offsets[i], offsets[i], positions[i]);
      index.stage(1, 0, offsets[i], offsets[i], positions[i] + 1);
    }
    index.publish();

    for (int i = 0; i < offsets.length; i++) {
      for (long from : new long[] {offsets[i], Math.min(2 * offsets[i], offsets[62])}) {
        IndexEntries found = index.entries(1, 0, from);
        assertThat(found.offsets()).isEqualTo(Arrays.copyOfRange(offsets, i, offsets.length));
        assertThat(found.positions()).isEqualTo(Arrays.copyOfRange(positions, i, offsets.length));
      }
    }
  }

  @Test
  void keepsAnOffsetThatIsBelowTheOneBefore() {
    index.stage(1, 0, Long.MAX_VALUE, Long.MAX_VALUE, 0);
    index.stage(1, 0, 5, 5, BLOCK_BYTES);
    index.stage(1, 0, 4, 4, 2 * BLOCK_BYTES);
    index.publish();

    assertThat(index.entries(1, 0, 0).offsets()).containsExactly(Long.MAX_VALUE, 5, 4);
  }
}
