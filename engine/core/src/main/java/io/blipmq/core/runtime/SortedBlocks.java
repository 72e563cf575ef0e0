package io.blipmq.core.runtime;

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
public final class SortedBlocks<T> {
  private static final int MAX_BLOCK = 128;

  private final Comparator<T> order;
  private final List<T[]> blocks = new ArrayList<>(1);

  public SortedBlocks(Comparator<T> order) {
    this.order = order;
  }

  /** Adds an element that the set does not have. */
  public void add(T added) {
    if (blocks.isEmpty()) {
      blocks.add(array(added));
      return;
    }
    int index = blockOf(one -> order.compare(one, added) >= 0);
    T[] block = blocks.get(index);
    int at = ~Arrays.binarySearch(block, added, order);
    T[] grown = Arrays.copyOf(block, block.length + 1);
    System.arraycopy(block, at, grown, at + 1, block.length - at);
    grown[at] = added;
    if (grown.length > MAX_BLOCK) {
      blocks.add(index + 1, Arrays.copyOfRange(grown, MAX_BLOCK / 2, grown.length));
      grown = Arrays.copyOf(grown, MAX_BLOCK / 2);
    }
    blocks.set(index, grown);
  }

  /** Returns false if the set did not have the element. */
  public boolean remove(T removed) {
    int index = blockOf(one -> order.compare(one, removed) >= 0);
    int at = blocks.isEmpty() ? -1 : Arrays.binarySearch(blocks.get(index), removed, order);
    if (at < 0) {
      return false;
    }
    T[] block = blocks.get(index);
    int left = block.length - 1;
    boolean merges =
        index + 1 < blocks.size() && left + blocks.get(index + 1).length < MAX_BLOCK / 2;
    T[] next = merges ? blocks.remove(index + 1) : Arrays.copyOf(block, 0);
    T[] rest = Arrays.copyOf(block, left + next.length);
    System.arraycopy(block, at + 1, rest, at, left - at);
    System.arraycopy(next, 0, rest, left, next.length);
    if (rest.length == 0) {
      blocks.remove(index);
    } else {
      blocks.set(index, rest);
    }
    return true;
  }

  public @Nullable T first() {
    return blocks.isEmpty() ? null : blocks.getFirst()[0];
  }

  /** Returns the first element that passes a test which all later ones pass too. */
  public @Nullable T first(Predicate<T> reached) {
    if (blocks.isEmpty()) {
      return null;
    }
    T[] block = blocks.get(blockOf(reached));
    int at = indexOf(block, reached);
    return at < block.length ? block[at] : null;
  }

  /** Returns the element before the place of this one. */
  public @Nullable T lower(T than) {
    if (blocks.isEmpty()) {
      return null;
    }
    Predicate<T> reached = one -> order.compare(one, than) >= 0;
    int index = blockOf(reached);
    int at = indexOf(blocks.get(index), reached);
    return at > 0 ? blocks.get(index)[at - 1] : index > 0 ? last(index - 1) : null;
  }

  /** Streams the elements from {@link #first(Predicate)} on. The set must not change meanwhile. */
  public Stream<T> from(Predicate<T> reached) {
    return blocks.subList(blockOf(reached), blocks.size()).stream()
        .flatMap(Arrays::stream)
        .filter(reached);
  }

  public Stream<T> stream() {
    return from(one -> true);
  }

  /** Returns the first block with an element that passes, or else the last block. */
  private int blockOf(Predicate<T> reached) {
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

  private int indexOf(T[] block, Predicate<T> reached) {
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

  @SuppressWarnings("unchecked") // no array leaves this class
  private T[] array(T only) {
    return (T[]) new Object[] {only};
  }

  private T last(int block) {
    return blocks.get(block)[blocks.get(block).length - 1];
  }
}
