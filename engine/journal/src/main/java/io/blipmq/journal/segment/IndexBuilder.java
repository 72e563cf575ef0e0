package io.blipmq.journal.segment;

import io.blipmq.journal.format.IndexDescriptor;
import java.io.IOException;
import java.util.Arrays;

/**
 * The index of a growing segment: where each partition's messages are. A message costs a few stores
 * and no object. There is at most one entry per block and partition.
 *
 * <p>One thread stages entries without a lock, and publishes them once their records are written.
 * Any thread may look up published entries.
 */
public final class IndexBuilder {
  private static final int MIN_CAPACITY = 16;
  private static final int NONE = -1;

  /** Receives a partition and its range of offsets in the segment. */
  public interface Visitor {
    void partition(int topic, int partition, long firstOffset, long lastOffset, int entries);
  }

  private final Columns staged = new Columns(MIN_CAPACITY);
  private int stagedCount;

  /** For each partition: its key, first and last offset, and entries. Guarded by this. */
  private long[] keys;

  private long[] firstOffsets;
  private long[] lastOffsets;
  private PackedEntries[] packed;
  private int partitions;

  /** A hash table from a key to its index in those arrays, plus 1; 0 marks a free slot. */
  private int[] table;

  private int entries;

  /** The staged entries. */
  private static final class Columns {
    long[] keys;
    long[] first;
    long[] last;
    long[] positions;

    Columns(int size) {
      keys = new long[size];
      first = new long[size];
      last = new long[size];
      positions = new long[size];
    }

    void grow() {
      keys = Arrays.copyOf(keys, 2 * keys.length);
      first = Arrays.copyOf(first, 2 * first.length);
      last = Arrays.copyOf(last, 2 * last.length);
      positions = Arrays.copyOf(positions, 2 * positions.length);
    }
  }

  public IndexBuilder() {
    this(MIN_CAPACITY);
  }

  private IndexBuilder(int partitionCount) {
    int slots = Math.max(MIN_CAPACITY, Integer.highestOneBit(partitionCount) << 1);
    keys = new long[slots];
    firstOffsets = new long[slots];
    lastOffsets = new long[slots];
    packed = new PackedEntries[slots];
    table = new int[2 * slots];
  }

  /** Returns an empty builder with room for as many partitions as this one has. */
  public synchronized IndexBuilder next() {
    return new IndexBuilder(partitions);
  }

  /** Stages the record at a position, which holds a partition's offsets from first to last. */
  public void stage(int topic, int partition, long first, long last, long position) {
    if (stagedCount == staged.keys.length) {
      staged.grow();
    }
    staged.keys[stagedCount] = IndexDescriptor.key(topic, partition);
    staged.first[stagedCount] = first;
    staged.last[stagedCount] = last;
    staged.positions[stagedCount] = position;
    stagedCount++;
  }

  /** Stages a gap record. */
  public void stageGap(long id, long position) {
    stage(IndexDescriptor.GAPS, 0, id, id, position);
  }

  /** Makes the staged entries visible to lookups. */
  public void publish() {
    if (stagedCount > 0) {
      synchronized (this) {
        for (int i = 0; i < stagedCount; i++) {
          add(staged.keys[i], staged.first[i], staged.last[i], staged.positions[i]);
        }
      }
      stagedCount = 0;
    }
  }

  private void add(long key, long first, long last, long position) {
    int at = find(key);
    if (at == NONE) {
      at = insert(key);
      firstOffsets[at] = first;
    }
    if (packed[at].add(first, position)) {
      entries++;
    }
    lastOffsets[at] = Math.max(lastOffsets[at], last);
  }

  private int find(long key) {
    int mask = table.length - 1;
    for (int i = slot(key, mask); table[i] != 0; i = (i + 1) & mask) {
      if (keys[table[i] - 1] == key) {
        return table[i] - 1;
      }
    }
    return NONE;
  }

  private int insert(long key) {
    if (partitions == keys.length) {
      keys = Arrays.copyOf(keys, 2 * partitions);
      firstOffsets = Arrays.copyOf(firstOffsets, 2 * partitions);
      lastOffsets = Arrays.copyOf(lastOffsets, 2 * partitions);
      packed = Arrays.copyOf(packed, 2 * partitions);
      table = new int[4 * partitions];
      for (int i = 0; i < partitions; i++) {
        enter(keys[i], i);
      }
    }
    int at = partitions++;
    keys[at] = key;
    lastOffsets[at] = Long.MIN_VALUE;
    packed[at] = new PackedEntries();
    enter(key, at);
    return at;
  }

  private void enter(long key, int at) {
    int mask = table.length - 1;
    int i = slot(key, mask);
    while (table[i] != 0) {
      i = (i + 1) & mask;
    }
    table[i] = at + 1;
  }

  private static int slot(long key, int mask) {
    long mixed = key * 0x9E37_79B9_7F4A_7C15L;
    return (int) (mixed >>> 32) & mask;
  }

  /** Returns a partition's entries, starting with the last one at or before offset {@code from}. */
  synchronized IndexEntries entries(int topic, int partition, long from) {
    int at = find(IndexDescriptor.key(topic, partition));
    if (at == NONE) {
      return IndexEntries.NONE;
    }
    if (lastOffsets[at] < from) {
      return IndexEntries.endedAt(lastOffsets[at]);
    }
    return packed[at].from(from, lastOffsets[at]);
  }

  /** Visits each partition's entries. The visitor runs without the lock, so it may read files. */
  void scan(IndexEntries.Visitor visitor) throws IOException {
    for (long key : sortedKeys()) {
      int topic = (int) (key >> 32);
      visitor.partition(topic, (int) key, entries(topic, (int) key, Long.MIN_VALUE));
    }
  }

  public synchronized int partitions() {
    return partitions;
  }

  synchronized int entries() {
    return entries;
  }

  /** Visits all partitions in sorted order. */
  public synchronized void partitions(Visitor visitor) {
    for (long key : sortedKeys()) {
      int at = find(key);
      visitor.partition(
          (int) (key >> 32), (int) key, firstOffsets[at], lastOffsets[at], packed[at].count());
    }
  }

  private synchronized long[] sortedKeys() {
    long[] sorted = Arrays.copyOf(keys, partitions);
    Arrays.sort(sorted);
    return sorted;
  }

  /** Visits all entries, in the order of {@link #partitions(Visitor)}. */
  synchronized void entries(EntryVisitor visitor) {
    for (long key : sortedKeys()) {
      int at = find(key);
      IndexEntries all = packed[at].from(Long.MIN_VALUE, lastOffsets[at]);
      for (int i = 0; i < all.offsets().length; i++) {
        visitor.entry(all.offsets()[i], all.positions()[i]);
      }
    }
  }

  interface EntryVisitor {
    void entry(long offset, long position);
  }
}
