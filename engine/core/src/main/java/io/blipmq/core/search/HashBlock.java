package io.blipmq.core.search;

import java.util.Arrays;

/**
 * A hash table over consecutive offsets of one partition, at seven bytes for each slot. Each bucket
 * is a chain from its newest offset to its oldest. Not thread-safe.
 */
final class HashBlock {
  /** The most offsets in a block, so that a link fits in a {@code char}. */
  static final int MAX_OFFSETS = 1 << Character.SIZE;

  /** The hash of an offset that is not indexed. */
  static final int NONE = 0;

  private static final int SLOTS_PER_BUCKET = 4;
  private static final int MIN_SLOTS = 16;
  private static final int SLOT_BYTES =
      Integer.BYTES + Character.BYTES + Integer.BYTES / SLOTS_PER_BUCKET;

  private long first;
  private int size;
  private int[] hashes = {};

  /** The next older slot in the same bucket. The oldest slot links to itself. */
  private char[] links = {};

  /** The newest slot of each bucket, or -1. */
  private int[] heads = {};

  HashBlock(long first) {
    this.first = first;
    rebuild(new int[MIN_SLOTS]);
  }

  long first() {
    return first;
  }

  long end() {
    return first + size;
  }

  long bytes() {
    return (long) hashes.length * SLOT_BYTES;
  }

  /** Adds the hashes of the offsets from {@link #end} on. */
  void append(int[] newer) {
    if (size + newer.length > hashes.length) {
      rebuild(Arrays.copyOf(hashes, slots(size + newer.length)));
    }
    for (int hash : newer) {
      hashes[size] = hash;
      link(size++);
    }
  }

  /** Adds the hashes of the offsets just before {@link #first}. */
  void prepend(int[] older) {
    int[] all = Arrays.copyOf(older, slots(size + older.length));
    System.arraycopy(hashes, 0, all, older.length, size);
    first -= older.length;
    size += older.length;
    rebuild(all);
  }

  /** Returns the highest offset below {@code before} that has this hash, or -1. */
  long previous(int hash, long before) {
    long bound = before - first;
    boolean inChain = bound >= 0 && bound < size && hashes[(int) bound] == hash;
    int slot = inChain ? (int) bound : heads[bucket(hash)];
    while (slot >= 0 && (slot >= bound || hashes[slot] != hash)) {
      slot = links[slot] == slot ? -1 : links[slot];
    }
    return slot < 0 ? -1 : first + slot;
  }

  private static int slots(int offsets) {
    assert offsets <= MAX_OFFSETS : offsets;
    return Math.max(MIN_SLOTS, Integer.highestOneBit(offsets - 1) << 1);
  }

  private void rebuild(int[] all) {
    hashes = all;
    links = new char[all.length];
    heads = new int[all.length / SLOTS_PER_BUCKET];
    Arrays.fill(heads, -1);
    for (int slot = 0; slot < size; slot++) {
      link(slot);
    }
  }

  private void link(int slot) {
    if (hashes[slot] != NONE) {
      int bucket = bucket(hashes[slot]);
      links[slot] = (char) (heads[bucket] < 0 ? slot : heads[bucket]);
      heads[bucket] = slot;
    }
  }

  private int bucket(int hash) {
    return ((hash * 0x9E3779B9) >>> Character.SIZE) & (heads.length - 1);
  }
}
