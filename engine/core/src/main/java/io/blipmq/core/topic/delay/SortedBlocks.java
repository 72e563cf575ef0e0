package io.blipmq.core.topic.delay;

import java.util.ArrayList;
import java.util.Arrays;
import java.util.Comparator;
import java.util.List;
import java.util.function.Predicate;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * A sorted set in small arrays. An element costs about five bytes, where a tree's node takes forty.
 * Not thread-safe.
 */
final class SortedBlocks {
  private static final int MAX_BLOCK = 128;

  private final Comparator<Delayed> order;
  private final List<Delayed[]> blocks = new ArrayList<>(1);

  SortedBlocks(Comparator<Delayed> order) {
    this.order = order;
  }

  void add(Delayed added) {
    if (blocks.isEmpty()) {
      blocks.add(new Delayed[] {added});
      return;
    }
    int index = blockOf(one -> order.compare(one, added) >= 0);
    Delayed[] block = blocks.get(index);
    int at = ~Arrays.binarySearch(block, added, order);
    Delayed[] grown = Arrays.copyOf(block, block.length + 1);
    System.arraycopy(block, at, grown, at + 1, block.length - at);
    grown[at] = added;
    if (grown.length > MAX_BLOCK) {
      blocks.add(index + 1, Arrays.copyOfRange(grown, MAX_BLOCK / 2, grown.length));
      grown = Arrays.copyOf(grown, MAX_BLOCK / 2);
    }
    blocks.set(index, grown);
  }

  /** Returns false if the set did not have the element. */
  boolean remove(Delayed removed) {
    int index = blockOf(one -> order.compare(one, removed) >= 0);
    int at = blocks.isEmpty() ? -1 : Arrays.binarySearch(blocks.get(index), removed, order);
    if (at < 0) {
      return false;
    }
    Delayed[] block = blocks.get(index);
    int left = block.length - 1;
    boolean merges =
        index + 1 < blocks.size() && left + blocks.get(index + 1).length < MAX_BLOCK / 2;
    Delayed[] next = merges ? blocks.remove(index + 1) : new Delayed[0];
    Delayed[] rest = Arrays.copyOf(block, left + next.length);
    System.arraycopy(block, at + 1, rest, at, left - at);
    System.arraycopy(next, 0, rest, left, next.length);
    if (rest.length == 0) {
      blocks.remove(index);
    } else {
      blocks.set(index, rest);
    }
    return true;
  }

  @Nullable Delayed first() {
    return blocks.isEmpty() ? null : blocks.getFirst()[0];
  }

  /** Returns the first element that passes a test which all later ones pass too. */
  @Nullable Delayed first(Predicate<Delayed> reached) {
    if (blocks.isEmpty()) {
      return null;
    }
    Delayed[] block = blocks.get(blockOf(reached));
    int at = indexOf(block, reached);
    return at < block.length ? block[at] : null;
  }

  /** Returns the element before the place of this one. */
  @Nullable Delayed lower(Delayed than) {
    if (blocks.isEmpty()) {
      return null;
    }
    Predicate<Delayed> reached = one -> order.compare(one, than) >= 0;
    int index = blockOf(reached);
    int at = indexOf(blocks.get(index), reached);
    return at > 0 ? blocks.get(index)[at - 1] : index > 0 ? last(index - 1) : null;
  }

  /** Streams the elements from {@link #first(Predicate)} on. The set must not change meanwhile. */
  Stream<Delayed> from(Predicate<Delayed> reached) {
    return blocks.subList(blockOf(reached), blocks.size()).stream()
        .flatMap(Arrays::stream)
        .filter(reached);
  }

  Stream<Delayed> stream() {
    return from(one -> true);
  }

  /** Returns the first block with an element that passes, or else the last block. */
  private int blockOf(Predicate<Delayed> reached) {
    int low = 0;
    int high = blocks.size() - 1;
    while (low < high) {
      int middle = (low + high) >>> 1;
      if (reached.test(last(middle))) {
        high = middle;
      } else {
        low = middle + 1;
      }
    }
    return low;
  }

  private static int indexOf(Delayed[] block, Predicate<Delayed> reached) {
    int low = 0;
    int high = block.length;
    while (low < high) {
      int middle = (low + high) >>> 1;
      if (reached.test(block[middle])) {
        high = middle;
      } else {
        low = middle + 1;
      }
    }
    return low;
  }

  private Delayed last(int block) {
    return blocks.get(block)[blocks.get(block).length - 1];
  }
}
