package io.blipmq.journal.segment;

import io.blipmq.journal.format.IndexDescriptor;
import java.io.IOException;
import java.util.Arrays;

/**
 * The index of a growing segment: where each partition's messages are. It uses primitive arrays, so
 * a message costs a few stores and no object. There is at most one entry per block and partition,
 * linked to the partition's previous entry.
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

  /**
   * For each partition: its key, first and last offset, newest entry, and number of entries.
   * Guarded by this.
   */
  private long[] keys;

  private long[] firstOffsets;
  private long[] lastOffsets;
  private int[] newest;
  private int[] counts;
  private int partitions;

  /** A hash table from a key to its index in those arrays, plus 1; 0 marks a free slot. */
  private int[] table;

  /** For each entry: its offset, its position, and the previous entry of its partition. */
  private long[] offsets;

  private long[] positions;
  private int[] older;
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
    this(MIN_CAPACITY, MIN_CAPACITY);
  }

  private IndexBuilder(int partitionCount, int entryCount) {
    int slots = Math.max(MIN_CAPACITY, Integer.highestOneBit(partitionCount) << 1);
    keys = new long[slots];
    firstOffsets = new long[slots];
    lastOffsets = new long[slots];
    newest = new int[slots];
    counts = new int[slots];
    table = new int[2 * slots];
    offsets = new long[Math.max(MIN_CAPACITY, entryCount)];
    positions = new long[offsets.length];
    older = new int[offsets.length];
  }

  /** Returns an empty builder with the capacity that this one needed. */
  public synchronized IndexBuilder next() {
    return new IndexBuilder(partitions, entries);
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
    int entry = newest[at];
    if (entry == NONE
        || positions[entry] >> IndexDescriptor.BLOCK_BITS
            != position >> IndexDescriptor.BLOCK_BITS) {
      newest[at] = addEntry(first, position, entry);
      counts[at]++;
    }
    lastOffsets[at] = Math.max(lastOffsets[at], last);
  }

  private int addEntry(long offset, long position, int before) {
    if (entries == offsets.length) {
      offsets = Arrays.copyOf(offsets, 2 * entries);
      positions = Arrays.copyOf(positions, 2 * entries);
      older = Arrays.copyOf(older, 2 * entries);
    }
    offsets[entries] = offset;
    positions[entries] = position;
    older[entries] = before;
    return entries++;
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
      newest = Arrays.copyOf(newest, 2 * partitions);
      counts = Arrays.copyOf(counts, 2 * partitions);
      table = new int[4 * partitions];
      for (int i = 0; i < partitions; i++) {
        enter(keys[i], i);
      }
    }
    int at = partitions++;
    keys[at] = key;
    lastOffsets[at] = Long.MIN_VALUE;
    newest[at] = NONE;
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
    int count = 1;
    int entry = newest[at];
    while (older[entry] != NONE && offsets[entry] > from) {
      entry = older[entry];
      count++;
    }
    long[] found = new long[count];
    long[] places = new long[count];
    entry = newest[at];
    for (int i = count - 1; i >= 0; i--) {
      found[i] = offsets[entry];
      places[i] = positions[entry];
      entry = older[entry];
    }
    return new IndexEntries(found, places, lastOffsets[at], false);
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
          (int) (key >> 32), (int) key, firstOffsets[at], lastOffsets[at], counts[at]);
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
      int[] chain = new int[counts[at]];
      int entry = newest[at];
      for (int i = chain.length - 1; i >= 0; i--) {
        chain[i] = entry;
        entry = older[entry];
      }
      for (int one : chain) {
        visitor.entry(offsets[one], positions[one]);
      }
    }
  }

  interface EntryVisitor {
    void entry(long offset, long position);
  }
}
