package io.blipmq.core.runtime;

import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.NoSuchElementException;
import java.util.PrimitiveIterator;
import java.util.stream.IntStream;

/**
 * A sorted set of numbers in small primitive arrays. They are ordered by a key that is stored with
 * each, or else by what the caller knows about them. Not thread-safe.
 */
public final class SortedIds {
  private static final int MAX_BLOCK = 256;

  private final boolean keyed;
  private final List<Block> blocks = new ArrayList<>(0);
  private int size;

  /** The block of the last search, which the next one is likely to need too. Only a hint. */
  private int recent;

  /** A place in the order. */
  @FunctionalInterface
  public interface Place {
    /** Returns whether an element comes before this place. */
    boolean follows(long key, int id);
  }

  private final class Block {
    long[] keys = {};
    int[] ids = {};
    int count;

    long key(int at) {
      return keyed ? keys[at] : 0;
    }

    void resize(int capacity) {
      keys = keyed ? Arrays.copyOf(keys, capacity) : keys;
      ids = Arrays.copyOf(ids, capacity);
    }

    void copy(int from, Block target, int to) {
      if (keyed) {
        System.arraycopy(keys, from, target.keys, to, count - from);
      }
      System.arraycopy(ids, from, target.ids, to, count - from);
    }

    int indexOf(Place place) {
      // Times, arrival numbers and many names rise, so the end is the likeliest place.
      if (count == 0 || place.follows(key(count - 1), ids[count - 1])) {
        return count;
      }
      int low = 0;
      int high = count - 1;
      while (low < high) {
        int middle = (low + high) >>> 1;
        if (place.follows(key(middle), ids[middle])) {
          low = middle + 1;
        } else {
          high = middle;
        }
      }
      return low;
    }
  }

  private SortedIds(boolean keyed) {
    this.keyed = keyed;
  }

  /** Creates a set that is ordered by key, and then by number. */
  public static SortedIds byKey() {
    return new SortedIds(true);
  }

  /** Creates a set without keys, for the methods that take a {@link Place}. */
  public static SortedIds byPlace() {
    return new SortedIds(false);
  }

  private static Place place(long key, int id) {
    return (otherKey, other) -> otherKey < key || (otherKey == key && other < id);
  }

  public int size() {
    return size;
  }

  public boolean isEmpty() {
    return size == 0;
  }

  /** Returns the lowest key; {@link Long#MAX_VALUE} if the set is empty. */
  public long firstKey() {
    return size == 0 ? Long.MAX_VALUE : blocks.getFirst().key(0);
  }

  /** Returns the first number of a set that is not empty. */
  public int first() {
    return blocks.getFirst().ids[0];
  }

  /** Adds a number that the set does not have. */
  public void add(long key, int id) {
    add(place(key, id), key, id);
  }

  /** Adds a number that the set does not have. */
  public void add(Place place, int id) {
    add(place, 0, id);
  }

  private void add(Place place, long key, int id) {
    if (blocks.isEmpty()) {
      blocks.add(new Block());
    }
    int index = blockOf(place);
    Block block = blocks.get(index);
    int at = block.indexOf(place);
    if (block.count == block.ids.length) {
      block.resize(block.count + block.count / 4 + 2);
    }
    block.copy(at, block, at + 1);
    if (keyed) {
      block.keys[at] = key;
    }
    block.ids[at] = id;
    block.count++;
    size++;
    if (block.count > MAX_BLOCK) {
      var upper = new Block();
      upper.count = block.count - MAX_BLOCK / 2;
      upper.resize(upper.count);
      block.copy(MAX_BLOCK / 2, upper, 0);
      block.count = MAX_BLOCK / 2;
      block.resize(block.count);
      blocks.add(index + 1, upper);
    }
  }

  /** Returns false if the set did not have the number under that key. */
  public boolean remove(long key, int id) {
    return remove(place(key, id), id);
  }

  /** Returns false if the set did not have the number at that place. */
  public boolean remove(Place place, int id) {
    if (size == 0) {
      return false;
    }
    int index = blockOf(place);
    Block block = blocks.get(index);
    int at = block.indexOf(place);
    if (at == block.count || block.ids[at] != id) {
      return false;
    }
    block.copy(at + 1, block, at);
    block.count--;
    size--;
    if (block.count == 0) {
      blocks.remove(index);
    } else if (block.count < block.ids.length / 2) {
      block.resize(block.count);
    }
    return true;
  }

  /** Returns the numbers in order. The set must not change meanwhile. */
  public IntStream stream() {
    return blocks.stream().flatMapToInt(block -> Arrays.stream(block.ids, 0, block.count));
  }

  /** Returns the numbers from a place on. The set must not change meanwhile. */
  public PrimitiveIterator.OfInt from(Place place) {
    return new PrimitiveIterator.OfInt() {
      private int index = blockOf(place);
      private int at = size == 0 ? 0 : blocks.get(index).indexOf(place);

      @Override
      public boolean hasNext() {
        return index < blocks.size() && at < blocks.get(index).count;
      }

      @Override
      public int nextInt() {
        if (!hasNext()) {
          throw new NoSuchElementException();
        }
        Block block = blocks.get(index);
        int id = block.ids[at++];
        if (at == block.count) {
          index++;
          at = 0;
        }
        return id;
      }
    };
  }

  /** Returns the first block that does not end before a place, or else the last block. */
  private int blockOf(Place place) {
    int low = 0;
    int high = blocks.size() - 1;
    int guess = recent;
    for (int step = 0; low < high; step++) {
      int middle = step < 2 ? Math.clamp(guess - step, low, high - 1) : (low + high) >>> 1;
      Block block = blocks.get(middle);
      if (place.follows(block.key(block.count - 1), block.ids[block.count - 1])) {
        low = middle + 1;
      } else {
        high = middle;
      }
    }
    recent = low;
    return low;
  }
}
