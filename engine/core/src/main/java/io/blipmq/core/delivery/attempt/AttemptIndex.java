package io.blipmq.core.delivery.attempt;

import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;

/**
 * {@link Attempts} in offset order, in sorted blocks, so that an element costs little more than a
 * reference. Guarded by the subscription's lock.
 */
final class AttemptIndex {
  private static final int MAX_BLOCK = 128;

  /** No block is empty. Each is under an offset above all earlier blocks, and not above its own. */
  private final TreeMap<Long, ArrayList<Attempts>> blocks = new TreeMap<>();

  /** No element is beyond this offset, which spares new messages the search. */
  private long highest = -1;

  /** Returns the first element at or after an offset, or null. */
  @Nullable Attempts ceiling(long offset) {
    if (offset > highest) {
      return null;
    }
    var block = blocks.floorEntry(offset);
    if (block == null || block.getValue().getLast().offset < offset) {
      block = blocks.higherEntry(offset);
    }
    return block == null ? null : block.getValue().get(search(block.getValue(), offset));
  }

  /** Adds an element whose offset is not in the index. */
  void add(Attempts attempts) {
    long offset = attempts.offset;
    highest = Math.max(highest, offset);
    var found = blocks.floorEntry(offset);
    ArrayList<Attempts> block = found == null ? new ArrayList<>() : found.getValue();
    if (found == null) {
      blocks.put(Long.MIN_VALUE, block);
    }
    int at = search(block, offset);
    assert at == block.size() || block.get(at).offset != offset : "offset listed twice: " + offset;
    block.add(at, attempts);
    if (block.size() > MAX_BLOCK) {
      List<Attempts> upper = block.subList(MAX_BLOCK / 2, block.size());
      blocks.put(upper.getFirst().offset, new ArrayList<>(upper));
      upper.clear();
      block.trimToSize();
    }
  }

  /** Removes an element, and merges its block into the previous one if both are small. */
  void remove(Attempts attempts) {
    var found = Objects.requireNonNull(blocks.floorEntry(attempts.offset));
    ArrayList<Attempts> block = found.getValue();
    block.remove(search(block, attempts.offset));
    var previous = blocks.lowerEntry(found.getKey());
    if (previous != null && previous.getValue().size() + block.size() <= MAX_BLOCK / 2) {
      previous.getValue().addAll(block);
      block.clear();
    }
    if (block.isEmpty()) {
      blocks.remove(found.getKey());
    } else if (Integer.bitCount(block.size()) == 1) {
      block.trimToSize();
    }
  }

  /** Returns the index of the first element at or after an offset. */
  private static int search(List<Attempts> block, long offset) {
    int low = 0;
    int high = block.size();
    while (low < high) {
      int middle = (low + high) >>> 1;
      if (block.get(middle).offset < offset) {
        low = middle + 1;
      } else {
        high = middle;
      }
    }
    return low;
  }
}
