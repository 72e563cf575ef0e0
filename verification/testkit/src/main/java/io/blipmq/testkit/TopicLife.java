package io.blipmq.testkit;

import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/** A topic from its creation to its deletion. Guarded by its {@link Promises}. */
public final class TopicLife {
  private static final int PAGE = 256;

  final String name;

  /** The least number of messages that its retention keeps. */
  long keeps;

  /** Messages sent to it, those that were refused included. */
  long sent;

  /** How many of those messages were delayed, and so got their offset later. */
  long delayed;

  /** Whether it was created explicitly, rather than by its first use. */
  boolean declared;

  /** Whether the memory for state has been short since its creation. */
  boolean crowded;

  boolean deleted;

  /** Whether the broker that deleted it still runs. */
  boolean deletedNow;

  /** When the log stored the deletion, by the model's clock; 0 if that is not known. */
  long deletionRecordedAt;

  /** For each partition, in pages of offsets, the number of the message there, plus one. */
  private final List<Map<Long, int[]>> places = new ArrayList<>();

  /** For each partition, the offset after the last one that is known to be assigned. */
  private final List<Long> ends = new ArrayList<>();

  TopicLife(String name, long keeps) {
    this.name = name;
    this.keeps = keeps;
  }

  /**
   * Notes that a crash may have replaced this topic with an earlier one of its name, if both the
   * earlier one's deletion and this one's creation were lost.
   */
  void mayBe(TopicLife earlier) {
    keeps = Math.min(keeps, earlier.keeps);
  }

  /** Records a message's offset; returns the number of another message there, or null. */
  @Nullable Integer put(int partition, long offset, int number) {
    while (places.size() <= partition) {
      places.add(new HashMap<>());
      ends.add(0L);
    }
    ends.set(partition, Math.max(ends.get(partition), offset + 1));
    int[] numbers = page(partition, offset);
    int at = (int) (offset % PAGE);
    if (numbers[at] != 0 && numbers[at] != number + 1) {
      return numbers[at] - 1;
    }
    numbers[at] = number + 1;
    return null;
  }

  /** Whether at least {@code many} offsets are known to be assigned after this one. */
  boolean isBehind(int partition, long offset, long many) {
    return partition < ends.size() && ends.get(partition) - offset > many;
  }

  /** Frees an offset for another message. */
  void free(int partition, long offset) {
    page(partition, offset)[(int) (offset % PAGE)] = 0;
  }

  private int[] page(int partition, long offset) {
    return places.get(partition).computeIfAbsent(offset / PAGE, key -> new int[PAGE]);
  }
}
